import { randomBytes } from 'node:crypto';
import { sleep } from '../../src/base/time.ts';
import { type HttpRequest, type HttpResponse, send } from './http.ts';
import { until } from './until.ts';

/** `sys/health` of a node, in a word. */
export type NodeState = 'active' | 'standby' | 'sealed' | 'uninitialized' | 'down';

/** The state of a node, by the HTTP status of `sys/health`. */
export const STATES: Readonly<Record<number, NodeState>> = {
  200: 'active',
  429: 'standby',
  501: 'uninitialized',
  503: 'sealed',
};

/** The state that a node reports; `down` if it does not respond within 3 s. */
export async function stateOf(address: string, ca: string | undefined): Promise<NodeState> {
  try {
    const response = await send(`${address}/v1/sys/health`, { ca, timeout: 3_000, keepAlive: true });
    return STATES[response.status] ?? 'down';
  } catch {
    return 'down';
  }
}

/** Errors of a node that has just lost leadership. A login that it cannot store is an "internal error". */
const NO_LEADER = /active cluster node not found|not the leader|leadership (lost|transfer)|internal error/;

/** A server as the Raft cluster knows it. */
export interface Peer {
  readonly node_id: string;
  readonly voter: boolean;
  readonly leader?: boolean;
}

/** How an {@link OpenBaoClient} reaches its cluster. */
export interface OpenBaoAccess {
  /** The address of each node, without a slash at the end. */
  readonly addresses: readonly string[];
  /** The authority to trust, as PEM; undefined without TLS. */
  readonly ca: string | undefined;
  /** Makes a token that the JWT role `admin` accepts. */
  readonly adminJwt: () => Promise<string>;
}

/**
 * What tests ask of an OpenBao that was set up by `selfInit` of `openbao-config.ts`, wherever it runs. Secrets live in
 * a KV store (version 1) at `secret/`.
 */
export class OpenBaoClient {
  readonly addresses: readonly string[];
  /** The authority to trust, as PEM; undefined without TLS. */
  readonly ca: string | undefined;
  readonly #adminJwt: () => Promise<string>;
  #token: string | undefined;
  #lastLeader: string | undefined;

  constructor({ addresses, ca, adminJwt }: OpenBaoAccess) {
    this.addresses = addresses;
    this.ca = ca;
    this.#adminJwt = adminJwt;
  }

  /** A token that may do everything. */
  async adminToken(): Promise<string> {
    this.#token ??= await this.login('admin', await this.#adminJwt());
    return this.#token;
  }

  /** Logs in with a JWT and returns the token. */
  async login(role: string, jwt: string): Promise<string> {
    const response = await this.sendToLeader('auth/jwt/login', { method: 'POST', body: { role, jwt } });
    const { auth } = jsonOf(response, `login as ${role}`) as { auth: { client_token: string } };
    return auth.client_token;
  }

  /** Sends a request to the leader, and retries if leadership has changed. */
  async sendToLeader(path: string, request: HttpRequest, tries = 10): Promise<HttpResponse> {
    const response = await send(`${await this.#leader()}/v1/${path}`, {
      ...request,
      ca: this.ca,
      keepAlive: true,
    });
    const hasLost = response.status === 307 || (response.status === 500 && NO_LEADER.test(response.body.toString()));
    if (!hasLost || tries === 1) return response;
    await sleep(500);
    return this.sendToLeader(path, request, tries - 1);
  }

  /**
   * Sends a request as admin, and returns the response with any status. Logs in again once, since a restore invalidates
   * the token.
   */
  async request(method: string, path: string, body?: unknown): Promise<HttpResponse> {
    const sendToLeader = async (): Promise<HttpResponse> => {
      const headers = { 'x-vault-token': await this.adminToken() };
      return this.sendToLeader(path, { method, headers, body });
    };
    const response = await sendToLeader();
    if (response.status !== 403) return response;
    this.#token = undefined;
    return sendToLeader();
  }

  /** The `data` at a path. */
  async read(path: string): Promise<unknown> {
    const { data } = jsonOf(await this.request('GET', path), `GET ${path}`) as { data: unknown };
    return data;
  }

  async write(path: string, data: object): Promise<void> {
    jsonOf(await this.request('POST', path, data), `POST ${path}`);
  }

  /** All servers of the Raft cluster. */
  async peers(): Promise<readonly Peer[]> {
    const response = await this.read('sys/storage/raft/configuration');
    return (response as { config: { servers: Peer[] } }).config.servers;
  }

  /** The value of a secret, or undefined when there is none. */
  async secret(name: string): Promise<string | undefined> {
    const response = await this.request('GET', `secret/${name}`);
    if (response.status === 404) return undefined;
    return (jsonOf(response, `GET secret/${name}`) as { data: { value: string } }).data.value;
  }

  setSecret(name: string, value: string): Promise<void> {
    return this.write(`secret/${name}`, { value });
  }

  /** Adds random secrets, which do not compress, until their sum is at least `bytes`. */
  async fill(bytes: number): Promise<void> {
    const each = 512 * 1_024;
    for (let done = 0; done < bytes; done += each) {
      await this.setSecret(`filling/${randomBytes(8).toString('hex')}`, randomBytes((each * 3) / 4).toString('base64'));
    }
  }

  /** The address of the active node; waits while there is none. */
  async #leader(): Promise<string> {
    const last = this.#lastLeader;
    if (last !== undefined && (await stateOf(last, this.ca)) === 'active') return last;
    this.#lastLeader = await until('the cluster has a leader', async () => {
      const states = await Promise.all(this.addresses.map((address) => stateOf(address, this.ca)));
      return this.addresses[states.indexOf('active')];
    });
    return this.#lastLeader;
  }
}

/** Parses a successful response, and throws with the server's message for any other. */
export function jsonOf(response: HttpResponse, what: string): unknown {
  const text = response.body.toString();
  if (response.status >= 300) throw new Error(`OpenBao responded with ${response.status} to ${what}: ${text}`);
  return text === '' ? undefined : JSON.parse(text);
}
