import { OpenBaoNode, type RawResponse, type StandIn } from '../../openbao/node.ts';
import type { CannedResponse } from '../../openbao/testing/replay-server.ts';
import { ID, recordings, withoutIds, type Recording } from '../../openbao/testing/recordings.ts';
import type { Peer } from '../model/openbao.ts';
import { MemoryLogins } from './memory-logins.ts';

/** The state of a member; `silent` for one that does not respond. */
type State = 'serving' | 'sealed' | 'uninitialized' | 'silent';

/** One server. */
export interface MemoryServer {
  readonly state: State;
  readonly appliedIndex: number;
  readonly clusterId: string;
}

/** A request as a server gets it, without the query of its path. */
export interface MemoryRequest {
  readonly server: string;
  readonly method: string;
  readonly path: string;
  readonly token: string | undefined;
  readonly body: Readonly<Record<string, unknown>>;
}

/**
 * The OpenBao of one cluster in memory, for `MemoryKube`. Its servers replay the recorded responses of the newest version. Only membership,
 * leader and voters are kept here.
 */
export class MemoryOpenBao {
  /** The Raft cluster. */
  peers: Peer[] = [];
  /** Whether a server knows the operator, and by which of its roles. */
  roles: readonly string[] = ['operator', 'restore'];
  /** Whether the login derived from the seal key exists, and accepts the operator's key. */
  hasRecoveryLogin = false;
  /** Once initialized, it enforces policies and takes the place of the two fields above. */
  readonly logins = new MemoryLogins();
  /** Overrides the response if it returns one. */
  intercept: (request: MemoryRequest) => CannedResponse | undefined = () => undefined;
  /** All requests except reads, such as `POST sys/storage/raft/promote bao-1`. */
  readonly writes: string[] = [];
  /** Members, by name. */
  readonly servers = new Map<string, MemoryServer>();
  readonly #recording: Recording;
  /** Marks that tokens have left, by path. */
  readonly #marks = new Map<string, unknown>();

  constructor(recording?: Recording) {
    const newest = recording ?? recordings().at(-1)?.[1];
    if (newest === undefined) throw new Error('no responses are recorded');
    this.#recording = newest;
  }

  /** Lets members serve together: the first of them leads, and all may vote. */
  serve(...members: readonly string[]): void {
    this.peers = members.map((id, index) => ({ node_id: id, leader: index === 0, voter: true }));
    for (const member of members) this.set(member);
  }

  /** Has members join without a vote. */
  join(...members: readonly string[]): void {
    this.peers = [...this.peers, ...members.map((id) => ({ node_id: id, leader: false, voter: false }))];
    for (const member of members) this.set(member);
  }

  /** Puts a member there, or changes it. */
  set(member: string, facts: Partial<MemoryServer> = {}): void {
    const before = this.servers.get(member) ?? { state: 'serving', appliedIndex: 100, clusterId: ID };
    this.servers.set(member, { ...before, ...facts });
  }

  /** Takes the place of the network. */
  get standIn(): StandIn {
    return {
      open: (address) => new MemoryNode(address, (request) => this.#respond(request)),
      sleep: () => Promise.resolve(),
    };
  }

  #respond(request: MemoryRequest): CannedResponse {
    const { server, method, path, body } = request;
    const about = [body.server_id ?? body.role].filter((word) => typeof word === 'string');
    if (method !== 'GET') this.writes.push([method, path, ...about].join(' '));
    const known = this.servers.get(server);
    if (known === undefined || known.state === 'silent') throw new Error('connect ECONNREFUSED');
    const own = this.intercept(request) ?? (known.state === 'serving' ? this.#own(request) : undefined);
    if (own !== undefined) return own;
    const response = this.#recorded(this.#situationOf(server, known), method, path);
    return this.#withClusterState(response, server, known);
  }

  #leader(): string | undefined {
    return this.peers.find(({ leader }) => leader)?.node_id;
  }

  #situationOf(server: string, { state }: MemoryServer): string {
    if (state !== 'serving') return state;
    const leader = this.#leader();
    if (leader === server || this.peers.every(({ node_id: id }) => id !== server)) return 'active';
    return leader === undefined ? 'without its leader' : 'standby';
  }

  /** Standbys forward to the active server what they do not handle themselves. */
  #recorded(situation: string, method: string, path: string): CannedResponse {
    const { responses } = this.#recording;
    const request = `${method} ${withoutIds(path)}`;
    const found = responses[situation]?.[request] ?? (situation === 'standby' && responses.active?.[request]);
    return found || { status: 404, body: { errors: [] } };
  }

  /** A recorded response, updated with the state of this cluster. */
  #withClusterState(
    response: CannedResponse,
    server: string,
    { appliedIndex, clusterId }: MemoryServer,
  ): CannedResponse {
    const { body } = response;
    if (typeof body !== 'object' || body === null) return response;
    const now = {
      cluster_id: clusterId,
      leader_address: `https://${this.#leader() ?? server}:8200`,
      raft_applied_index: appliedIndex,
    };
    const changed = Object.entries(now).filter(([field]) => field in body);
    return { ...response, body: { ...body, ...Object.fromEntries(changed) } };
  }

  /** What depends on this cluster, or changes it. */
  #own(request: MemoryRequest): CannedResponse | undefined {
    const { method, path, token = '', body } = request;
    const checked = this.logins.respond(request);
    if (checked !== undefined) return checked;
    if (path === 'auth/openbao-operator/login') return this.#logIn(String(body.role));
    if (path === 'auth/openbao-operator-recovery/login') return this.#recover();
    if (path.startsWith('cubbyhole/')) return this.#mark(method, `${token} ${path}`, body);
    return this.#raft(request);
  }

  #raft({ method, path, body: { server_id: id } }: MemoryRequest): CannedResponse | undefined {
    switch (`${method} ${path}`) {
      case 'GET sys/storage/raft/configuration':
        return { body: { data: { config: { index: 100, servers: this.peers } } } };
      case 'GET sys/storage/raft/autopilot/state':
        return { body: { data: { servers: this.#healthy() } } };
      case 'POST sys/storage/raft/remove-peer':
        this.peers = this.peers.filter((peer) => peer.node_id !== id);
        return DONE;
      case 'POST sys/storage/raft/promote':
        return this.#vote(id, true);
      case 'POST sys/storage/raft/demote':
        return this.#vote(id, false);
      case 'PUT sys/step-down':
        return this.#stepDown();
      default:
        return undefined;
    }
  }

  #logIn(role: string): CannedResponse | undefined {
    if (this.roles.length === 0) return { status: 403, body: { errors: ['permission denied'] } };
    if (this.roles.includes(role)) return undefined;
    return { status: 400, body: { errors: [`invalid role name "${role}"`] } };
  }

  #recover(): CannedResponse {
    return this.hasRecoveryLogin
      ? { body: { auth: { client_token: 's.recovery' } } }
      : { status: 403, body: { errors: ['permission denied'] } };
  }

  #mark(method: string, place: string, body: unknown): CannedResponse {
    if (method !== 'GET') {
      this.#marks.set(place, body);
      return DONE;
    }
    const data = this.#marks.get(place);
    return data === undefined ? { status: 404, body: { errors: [] } } : { body: { data } };
  }

  /** Replaces the data by that of a backup, so that the marks and tokens of before are gone. */
  replaceData(): void {
    this.#marks.clear();
  }

  #healthy(): Record<string, { healthy: boolean }> {
    const isServing = (id: string): boolean => this.servers.get(id)?.state === 'serving';
    return Object.fromEntries(this.peers.map(({ node_id: id }) => [id, { healthy: isServing(id) }]));
  }

  #vote(id: unknown, voter: boolean): CannedResponse {
    const peer = this.peers.find(({ node_id: one }) => one === id);
    if (peer?.voter === voter) {
      const words = voter ? 'server is not a non-voter' : 'server is already a non-voter';
      return { status: 500, body: { errors: [`1 error occurred:\n\t* ${words}\n\n`] } };
    }
    this.peers = this.peers.map((one) => (one === peer ? { ...one, voter } : one));
    return DONE;
  }

  /** The next leader is the last one that serves and may vote. */
  #stepDown(): CannedResponse {
    const next = this.peers.findLast(
      ({ node_id: id, voter, leader }) => voter && !leader && this.servers.get(id)?.state === 'serving',
    );
    if (next !== undefined) this.peers = this.peers.map((peer) => ({ ...peer, leader: peer === next }));
    return DONE;
  }
}

const DONE: CannedResponse = { status: 204, body: '' };

/** A server without a network, but with the real client code. */
class MemoryNode extends OpenBaoNode {
  readonly #server: string;
  readonly #respond: (request: MemoryRequest) => CannedResponse;

  constructor(address: string, respond: (request: MemoryRequest) => CannedResponse) {
    super({ timeout: 5_000 }, address);
    this.#server = new URL(address).hostname.split('.')[0] ?? '';
    this.#respond = respond;
  }

  protected override send(
    { method, path, headers }: Parameters<OpenBaoNode['begin']>[0],
    content: Buffer | undefined,
  ): Promise<RawResponse> {
    try {
      const token = headers['x-vault-token'] as string | undefined;
      const body = JSON.parse(content?.toString() ?? '{}') as MemoryRequest['body'];
      const request = { server: this.#server, method, path: path.replace(/\?.*/, ''), token, body };
      const response = this.#respond(request);
      const text = typeof response.body === 'string' ? response.body : JSON.stringify(response.body ?? '');
      return Promise.resolve({ status: response.status ?? 200, body: text });
    } catch (error) {
      return Promise.reject(this.connectionFailure(error));
    }
  }
}
