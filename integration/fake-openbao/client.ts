import { Readable } from 'node:stream';
import type { Fields, Request, Response } from '../../simulation/openbao/messages.ts';
import { verifyStream } from '../../src/archive/verify-stream.ts';
import { serviceAccount, tokenIssuer } from '../servers/identities.ts';
import { ADMIN_AUDIENCE } from '../servers/openbao-config.ts';
import type { Action } from './actions.ts';
import { type Name, PASSWORD, type Servers } from './servers.ts';

/** What an action has shown, without anything random. */
export interface Outcome extends Fields {
  /** The total of a snapshot, which may differ a little. */
  readonly entries?: number | undefined;
}

type Of<Type extends Action['type']> = Extract<Action, { readonly type: Type }>;

const SNAPSHOT = 'sys/storage/raft/snapshot';
/** Milliseconds until followers have what their leader has committed. */
const REPLICATION_MS = 300;
/**
 * Milliseconds until autopilot knows of a new vote. Before that it promotes a removed peer again, which adds it back.
 */
const AUTOPILOT_MS = 2_500;

/** The field at a path of names in a response's body; undefined if there is none. */
export function fieldOf({ body }: Response, ...names: readonly string[]): unknown {
  return names.reduce<unknown>((parent, name) => (parent as Fields | null | undefined)?.[name], body);
}

/** Performs actions. The same code drives the real servers and the fake. */
export class Client {
  readonly servers: Servers;
  readonly tokens: string[] = [];
  readonly snapshots: { readonly archive: Buffer; readonly index: number }[] = [];
  /**
   * The ID and the administrator's token of each cluster, in the order of initialization. The token is older than each
   * snapshot, so it is valid after a restore.
   */
  readonly #clusters: { readonly id: unknown; readonly token: string }[] = [];

  constructor(servers: Servers) {
    this.servers = servers;
  }

  /** Performs an action, and does not wait for what follows from it. */
  async perform(action: Action): Promise<Outcome> {
    if ('token' in action) return this.#useToken(action);
    if (action.type === 'log in') return this.#keepToken(await this.#logIn(action.at, action.by, action.isValid));
    return this.#operate(action);
  }

  async #operate(action: Exclude<Action, Of<'log in' | 'use token' | 'revoke token'>>): Promise<Outcome> {
    switch (action.type) {
      case 'start':
        return this.#start(action);
      case 'stop':
        return this.servers.stop(action.at, action.isOrderly).then(() => ({}));
      case 'disk':
        return this.servers.changeDisk(action.at, action.change).then(() => ({}));
      case 'send':
        return this.#send(action);
      case 'snapshot':
        return this.#snapshot(action.at);
      case 'restore':
        return this.#restore(action);
      case 'step down':
        return this.#stepDown(action.at);
      case 'remove peer':
        return this.#removePeer(action);
    }
  }

  /** A request without a token. */
  get(at: Name, path: string): Promise<Response> {
    return this.servers.send(at, { method: 'GET', path });
  }

  /**
   * The status of `sys/health`, the number of the cluster whose ID it has or -1, and the token of that cluster's
   * administrator.
   */
  async health(at: Name): Promise<{ status: number; cluster: number; token: string | undefined }> {
    const response = await this.get(at, 'sys/health');
    const cluster = this.#clusters.findIndex(({ id }) => id === fieldOf(response, 'cluster_id'));
    return { status: response.status, cluster, token: this.#clusters[cluster]?.token };
  }

  /** The Raft index that a server has applied; NaN if it is sealed. */
  async index(at: Name): Promise<number> {
    return Number(fieldOf(await this.get(at, 'sys/leader'), 'raft_applied_index'));
  }

  async #asAdmin(at: Name, request: Request): Promise<Response> {
    return this.servers.send(at, { ...request, token: (await this.health(at)).token });
  }

  /** Waits until a server is active, or until it is not. Returns false if a minute passes first. */
  async #until(at: Name, isActive: boolean): Promise<boolean> {
    for (let waited = 0; waited < 60_000; waited += 100) {
      if (((await this.health(at)).status === 200) === isActive) return true;
      await this.servers.pass(100);
    }
    return false;
  }

  async #start(action: Of<'start'>): Promise<Outcome> {
    const { at } = action;
    await this.servers.start(at, action);
    if (!action.initializes) return {};
    const isActive = await this.#until(at, true);
    const id = fieldOf(await this.get(at, 'sys/health'), 'cluster_id');
    const login = await this.#logIn(at, 'jwt', true);
    this.#clusters.push({ id, token: String(fieldOf(login, 'auth', 'client_token')) });
    return { isActive, status: login.status };
  }

  async #send({ at, times = 1, ...request }: Of<'send'>): Promise<Outcome> {
    const before = await this.index(at);
    const statuses: number[] = [];
    for (let count = 0; count < times; count++) statuses.push((await this.#asAdmin(at, request)).status);
    // A real index also rises by itself, so it says something only after a request that has to write.
    const hasWritten = request.method === 'POST' && statuses.some((status) => status < 300);
    return { statuses, ...(hasWritten && { indexRose: (await this.index(at)) > before }) };
  }

  async #logIn(at: Name, by: Of<'log in'>['by'], isValid: boolean): Promise<Response> {
    if (by === 'userpass') {
      const body = { password: isValid ? PASSWORD : 'wrong' };
      return this.servers.send(at, { method: 'POST', path: 'auth/userpass/login/alice', body });
    }
    const claims = serviceAccount('tests', 'admin', isValid ? ADMIN_AUDIENCE : 'elsewhere');
    // The clock of the fake runs ahead.
    const jwt = await tokenIssuer().sign({ ...claims, exp: Math.floor(Date.now() / 1_000) + 86_400 });
    return this.servers.send(at, { method: 'POST', path: 'auth/jwt/login', body: { role: 'admin', jwt } });
  }

  #keepToken(login: Response): Outcome {
    if (login.status === 200) this.tokens.push(String(fieldOf(login, 'auth', 'client_token')));
    return {
      status: login.status,
      policies: (fieldOf(login, 'auth', 'policies') as string[] | undefined)?.toSorted(),
    };
  }

  async #useToken(action: Of<'use token' | 'revoke token'>): Promise<Outcome> {
    const requests = action.type === 'use token' ? ['GET secret/a', 'GET sys/mounts'] : ['POST auth/token/revoke-self'];
    const statuses: number[] = [];
    for (const [method = '', path = ''] of requests.map((request) => request.split(' ')))
      statuses.push((await this.servers.send(action.at, { method, path, token: this.tokens[action.token] })).status);
    return { statuses };
  }

  /**
   * Takes a snapshot. It logs in first, as the executor does: whether a standby has applied anything since its start
   * must not depend on chance.
   */
  async #snapshot(at: Name): Promise<Outcome> {
    await this.#logIn(at, 'jwt', true);
    await this.servers.pass(REPLICATION_MS);
    const { status, body: archive } = await this.#asAdmin(at, { method: 'GET', path: SNAPSHOT });
    if (!Buffer.isBuffer(archive)) return { status };
    const {
      raft,
      sealKeyId,
      rootKeyId,
      members,
      contents,
      engines = [],
    } = await verifyStream(Readable.from([archive]));
    this.snapshots.push({ archive, index: raft.index });
    const table = fieldOf(await this.#asAdmin(at, { method: 'GET', path: 'sys/mounts' }), 'data') as Record<
      string,
      Fields
    >;
    const byPath = engines.map(({ id, entries, lasting, ...engine }) => {
      const path = Object.keys(table).find((one) => table[one]?.uuid === id);
      // Two entities share an entry by chance, so those of the identity engine count only in the total.
      const counts = path === 'identity/' ? { hasUserData: lasting > 0 } : { entries, lasting };
      return JSON.stringify({ path, ...engine, ...counts });
    });
    return {
      status,
      sealKeyId,
      rootKeyId,
      members: members.toSorted((one, other) => one.id.localeCompare(other.id)),
      engines: byPath.sort(),
      mounts: contents?.mounts,
      entries: contents?.entries,
    };
  }

  async #restore({ at, snapshot, isForced }: Of<'restore'>): Promise<Outcome> {
    const taken = this.snapshots[snapshot];
    if (taken === undefined) throw new Error(`there is no snapshot ${snapshot}`);
    const before = await this.index(at);
    const path = isForced ? `${SNAPSHOT}-force` : SNAPSHOT;
    const response = await this.#asAdmin(at, { method: 'POST', path, upload: taken.archive });
    if (response.status !== 204) return { status: response.status, errors: fieldOf(response, 'errors') };
    // By then the server has begun, and responds only when it is done.
    await this.servers.pass(1_000);
    return { status: 204, indexPassedBoth: (await this.index(at)) > Math.max(before, taken.index) };
  }

  async #stepDown(at: Name): Promise<Outcome> {
    const { status } = await this.#asAdmin(at, { method: 'POST', path: 'sys/step-down' });
    return { status, becameStandby: await this.#until(at, false) };
  }

  async #removePeer({ at, peer }: Of<'remove peer'>): Promise<Outcome> {
    await this.servers.pass(AUTOPILOT_MS);
    const request = { method: 'POST', path: 'sys/storage/raft/remove-peer', body: { server_id: peer } };
    return { status: (await this.#asAdmin(at, request)).status };
  }
}
