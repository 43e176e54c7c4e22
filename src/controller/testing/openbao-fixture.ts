import type { SimulatedClock } from '../../../simulation/machine/clock.ts';
import type { Disk } from '../../../simulation/openbao/disk.ts';
import { type Fields, NOT_FOUND, type Request, type Response, routeOf } from '../../../simulation/openbao/messages.ts';
import type { OpenBao } from '../../../simulation/openbao/openbao.ts';
import { type SealKey, sealKeyOf } from '../../../simulation/openbao/seal.ts';
import { type Server, type ServerSettings, VERSION } from '../../../simulation/openbao/server.ts';
import { below } from '../../../simulation/openbao/storage.ts';
import { type Token, TOKENS } from '../../../simulation/openbao/tokens.ts';
import type { StandIn } from '../../openbao/node.ts';
import type { CannedResponse } from '../../openbao/testing/replay-server.ts';
import { digestOf } from '../../seal-keys/keys.ts';
import type { Peer } from '../model/openbao.ts';
import { DirectNode, type SentRequest } from './direct-node.ts';
import { initRequests, type Origin } from './origin.ts';

/** A static seal key under the ID that the operator gives it. */
export function staticKey(key: Buffer | string): SealKey {
  return sealKeyOf(digestOf(key), Buffer.from(key));
}

/**
 * Arranges the servers of one cluster in the simulated OpenBao, and connects the operator to them. None runs until a
 * test starts it.
 */
export class OpenBaoFixture {
  readonly fake: OpenBao;
  /** What follows the name of a member in its host name. */
  domain = 'bao-internal.team.svc';
  /** Overrides the response of a running server if it returns one. An error is a fault of the network. */
  intercept: (request: SentRequest) => CannedResponse | Error | undefined = () => undefined;
  /** All requests of the operator except reads, such as `POST sys/storage/raft/promote bao-1`. */
  readonly writes: string[] = [];
  readonly #clock: SimulatedClock;
  /** Fields that replace those of a response, by member and path. */
  readonly #overrides = new Map<string, Fields>();

  constructor(fake: OpenBao, clock: SimulatedClock) {
    this.fake = fake;
    this.#clock = clock;
  }

  /** Takes the place of the network. The simulated time passes while the operator waits. */
  get standIn(): StandIn {
    return {
      open: (address) => new DirectNode(address, (request) => this.#respond(address, request)),
      sleep: (milliseconds) => this.#clock.run(milliseconds).then(() => undefined),
    };
  }

  /** The active server. @throws if there is none */
  get leader(): Server {
    const leader = this.fake.raft.servers.find(({ isLeader }) => isLeader);
    if (leader === undefined) throw new Error('there is no leader');
    return leader;
  }

  /** The Raft cluster, as the leader knows it. */
  get peers(): Peer[] {
    const { replica, settings } = this.leader;
    const peers = replica?.peers ?? [];
    return peers.map(({ id, isVoter }) => ({ node_id: id, leader: id === settings.id, voter: isVoter }));
  }

  /** The stored tokens by their IDs, without the root token of {@link request}. */
  get tokens(): Map<string, Token> {
    const all = below(this.leader.replica?.entries ?? new Map(), TOKENS) as [string, Token][];
    return new Map(all.filter(([, { policies }]) => !policies.includes('root')));
  }

  /** The server of a member. @throws if it does not run */
  server(member: string): Server {
    const server = this.fake.raft.at(this.#hostOf(member));
    if (server === undefined) throw new Error(`${member} does not run`);
    return server;
  }

  /** Starts a member in place of any that runs, by default on an empty disk and with nothing to join. */
  start(member: string, settings: Partial<ServerSettings> = {}, disk: Disk = {}): Server {
    this.stop(member);
    const own = { id: member, host: this.#hostOf(member), version: VERSION, ca: 'ca' };
    return this.fake.start({ ...own, keys: [staticKey('key')], ...settings }, disk);
  }

  /** Replaces all servers by a new cluster: the first member leads, and all may vote. */
  serve([first = '', ...others]: readonly string[], origin: Origin = {}): void {
    for (const server of this.fake.raft.servers) this.fake.stop(server);
    this.start(first, { keys: [staticKey(origin.sealKey ?? 'key')], initialize: initRequests(origin) });
    this.join(others);
    for (const member of others) this.setVote(member, true);
    if (origin.adminPolicy !== undefined) this.putToken('s.admin', 'auth/userpass/login', origin.adminPolicy);
  }

  /** Has members join without a vote. */
  join(members: readonly string[]): void {
    const { host, keys } = this.leader.settings;
    for (const member of members) this.start(member, { keys, joins: [host], joinsAsNonVoter: true });
    this.fake.raft.settle();
  }

  /** Kills the servers of these members. */
  stop(...members: readonly string[]): void {
    for (const server of this.fake.raft.servers) if (members.includes(server.settings.id)) this.fake.stop(server);
  }

  /** Seals the servers of these members. */
  seal(...members: readonly string[]): void {
    for (const member of members) this.server(member).seal();
    this.fake.raft.changed();
  }

  /** Gives or takes a vote. */
  setVote(member: string, isVoter: boolean): void {
    this.fake.raft.setVote(this.leader, member, isVoter);
  }

  /** Has the leader step down in favor of a member. If that is the leader itself, there is none for some seconds. */
  stepDownFor(member: string): void {
    this.fake.raft.favorite = this.#hostOf(member);
    this.fake.raft.resign(this.leader);
    this.fake.raft.favorite = undefined;
  }

  /** Replaces fields in a member's responses to a path. */
  override(member: string, path: string, fields: Fields): void {
    this.#overrides.set(`${member} ${path}`, fields);
  }

  /** Lets a member report that it has applied hardly any of the log. The simulated Raft itself never lags. */
  lag(member: string): void {
    this.override(member, 'sys/leader', { raft_applied_index: 1 });
  }

  /** Sends a request to the leader with a root token. @throws if it is refused */
  request(method: string, path: string, body: Fields = {}): Response {
    return this.#send({ method, path, body });
  }

  /** Sends the leader a snapshot, and lets the seconds pass in which it applies it. */
  async restore(upload: Buffer, isForced = false): Promise<void> {
    this.#send({ method: 'POST', path: `sys/storage/raft/snapshot${isForced ? '-force' : ''}`, upload });
    await this.#clock.run(10_000);
  }

  /** The data at a path; undefined if there is none. */
  read(path: string, method: 'GET' | 'LIST' = 'GET'): Fields | undefined {
    return (this.request(method, path).body as { readonly data?: Fields }).data;
  }

  /** Stores a token that does not expire, as if a login at `path` had created it. */
  putToken(id: string, path: string, ...policies: readonly string[]): void {
    const token: Token = { path, policies, expires: null, period: 0 };
    const { leader } = this;
    this.fake.raft.commit(leader, { entries: new Map(leader.replica?.entries).set(TOKENS + id, token) });
  }

  #send(request: Request): Response {
    const { fake, leader } = this;
    const response = fake.respond(leader, { ...request, token: fake.rootToken(leader) });
    if (response.status >= 300 && response !== NOT_FOUND) throw new Error(JSON.stringify(response.body));
    return response;
  }

  #hostOf(member: string): string {
    return `${member}.${this.domain}`;
  }

  #respond(address: string, request: SentRequest): CannedResponse | Error {
    const { method, path, query, body } = request;
    const about = [body.server_id ?? body.role].filter((word) => typeof word === 'string');
    if (method !== 'GET') this.writes.push([method, path, ...about].join(' '));
    const server = this.fake.raft.at(new URL(address).hostname);
    if (server === undefined) return new Error('connect ECONNREFUSED');
    if (server.isRestoring) return new Error('read ETIMEDOUT');
    const intercepted = this.intercept(request);
    if (intercepted !== undefined) return intercepted;
    const response = this.fake.respond(server, { ...request, ...routeOf(method, path, query) });
    const fields = this.#overrides.get(`${request.server} ${path}`);
    return fields === undefined ? response : { ...response, body: { ...(response.body as Fields), ...fields } };
  }
}
