import { lookup } from 'node:dns/promises';
import { isIP } from 'node:net';
import { Failure, type FailureCode } from '../base/failure.ts';
import { parseJson } from '../base/json.ts';
import { sleep } from '../base/time.ts';
import { connectionLost } from './connection.ts';
import { noLeader, severalLeaders } from './no-leader.ts';
import { type ClusterAccess, type Leadership, leadershipSchema, OpenBaoNode } from './node.ts';
import { withinQuota } from './rate-limit.ts';
import { LEADER, type ServerRole } from './role.ts';
import { socketPathOf } from './route.ts';
import { shortText, STATE_LIMIT } from './short-text.ts';
import type { SnapshotConnection } from './snapshot-connection.ts';
import { readState, type ServerState } from './state.ts';

/** How {@link findLeader} looks. */
export interface LeaderSearch {
  /** Milliseconds to wait for an election that is going on; 10 s when left out. */
  readonly timeout?: number;
  /** Refuse several active servers instead of taking the first: they belong to different clusters. */
  readonly mustBeOnly?: boolean;
  /** For requests that a standby forwards: without the active server, take one that knows it. */
  readonly orStandby?: boolean;
  readonly signal: AbortSignal;
}

const ELECTION_TIMEOUT_MS = 10_000;
const POLL_INTERVAL_MS = 500;

/**
 * The active server among the given addresses. Close it when done.
 *
 * Every server reports whether it is active. That of a name which stands for several servers is found by
 * asking each IP address; behind a load balancer, by asking again over new connections.
 * @throws {Failure} `server-unreachable`, `server-sealed` or `no-leader`, with one line for each address
 */
export async function findLeader(cluster: ClusterAccess, search: LeaderSearch): Promise<OpenBaoNode> {
  const end = performance.now() + (search.timeout ?? ELECTION_TIMEOUT_MS);
  for (;;) {
    const nodes = await nodesOf(cluster);
    const states = await statesOf(cluster, nodes, search.signal);
    const conflict = conflictIn(states, search);
    const active = conflict ? undefined : nodes[chooseServer(states, search)];
    for (const node of nodes) if (node !== active) node.close();
    if (active) return active;
    search.signal.throwIfAborted();
    const failure = conflict ?? noLeader(cluster.addresses, states, cluster.hints);
    // A deposed leader needs a few seconds to notice it.
    if (!isTemporary(failure, conflict) || performance.now() > end) throw failure;
    await sleep(POLL_INTERVAL_MS, search.signal);
  }
}

/** The index of the server to use; -1 if there is none. */
function chooseServer(states: readonly ServerState[], { orStandby }: LeaderSearch): number {
  const active = states.findIndex(({ role }) => role === 'active');
  const clusters = new Set(states.flatMap(({ clusterId }) => clusterId ?? []));
  if (active !== -1 || orStandby !== true || clusters.size > 1) return active;
  return states.findIndex(({ role, leaderAddress }) => role === 'standby' && Boolean(leaderAddress));
}

function conflictIn(states: readonly ServerState[], { mustBeOnly }: LeaderSearch): Failure | undefined {
  return mustBeOnly === true ? severalLeaders(states) : undefined;
}

function isTemporary(failure: Failure, conflict: Failure | undefined): boolean {
  return conflict !== undefined || failure.code === 'no-leader';
}

/**
 * A connection on which the active server itself, or one of another role, has just confirmed its role. What must reach
 * this server and no other goes over it.
 * @throws {Failure} `no-leader` when it has that role no more
 */
export async function pinConnection(server: OpenBaoNode, signal: AbortSignal, role = LEADER): Promise<OpenBaoNode> {
  return (await readLeadershipPinned(server, signal, role)).connection;
}

/**
 * The active server's own `sys/leader`. A proxy may send the next request to another server, even on the same
 * connection, so this is the response by which the server was recognized.
 * @throws {Failure} `no-leader` when it is not active any more
 */
export async function leadershipOf(leader: OpenBaoNode, signal: AbortSignal): Promise<Leadership> {
  const { connection, leadership } = await readLeadershipPinned(leader, signal, LEADER);
  connection.close();
  return leadership;
}

function readLeadershipPinned(
  server: OpenBaoNode,
  signal: AbortSignal,
  role: ServerRole,
): Promise<Fitting<OpenBaoNode>> {
  return firstToFit(
    { server, role },
    () => server.pinned(),
    (connection) => connection.leadership(signal),
  );
}

/** {@link pinConnection} for a snapshot. */
export async function connectForSnapshot(
  server: OpenBaoNode,
  signal: AbortSignal,
  role = LEADER,
): Promise<SnapshotConnection> {
  const { connection } = await firstToFit(
    { server, role },
    () => server.snapshotConnection(signal),
    async (connection) => {
      const { body, headers } = await withinQuota(() => connection.get('sys/leader'), signal);
      // A sealed or failing server responds with an error, and has no role.
      const leadership = leadershipSchema.safeParse(parseJson(await shortText(body, STATE_LIMIT))).data;
      if (leadership && role.fits(leadership) && headers.connection === 'close') throw connectionLost(server.address);
      return leadership;
    },
  );
  return connection;
}

/** Connections that are tried until one leads to a server that fits: enough for a balancer before a handful of them. */
const TRIES = 20;

/** A connection to a server of the wanted role, and the response that showed it. */
interface Fitting<T> {
  readonly connection: T;
  readonly leadership: Leadership;
}

async function firstToFit<T extends { close(): void }>(
  { server, role }: { readonly server: OpenBaoNode; readonly role: ServerRole },
  open: () => T,
  readLeadership: (connection: T) => Promise<Leadership | undefined>,
): Promise<Fitting<T>> {
  for (let tries = 0; tries < TRIES; tries += 1) {
    const connection = open();
    try {
      const leadership = await readLeadership(connection);
      if (leadership && role.fits(leadership)) return { connection, leadership };
    } catch (error) {
      connection.close();
      throw error;
    }
    connection.close();
  }
  const lost = role.name === 'leader' ? 'is no longer the leader' : 'is not an up-to-date standby';
  throw new Failure('no-leader', `${server.address}: ${lost}`);
}

/** All servers of a cluster: one for each address, or for each IP address where a name has several. */
export async function nodesOf(cluster: ClusterAccess): Promise<OpenBaoNode[]> {
  if (cluster.standIn !== undefined) return cluster.addresses.map(cluster.standIn.open);
  const nodes = cluster.addresses.map(async (address) => {
    // A proxy resolves names itself.
    if (cluster.proxy !== undefined || socketPathOf(address)) return [new OpenBaoNode(cluster, address)];
    const { hostname } = new URL(address);
    const { namespace } = cluster;
    // Pods of that namespace look there first, too.
    const inNamespace =
      namespace === undefined || isAddress(hostname) ? [] : await ipsOf(`${hostname}.${namespace}.svc`);
    const ips = inNamespace.length > 0 ? inNamespace : await ipsOf(hostname);
    if (ips.length < 2 && inNamespace.length === 0) return [new OpenBaoNode(cluster, address)];
    return ips.map((ip) => new OpenBaoNode(cluster, address, { ip }));
  });
  return (await Promise.all(nodes)).flat();
}

/**
 * Does something with a connection to the leader, and closes it.
 * @throws {Failure} as {@link findLeader} does
 */
export async function withLeader<T>(
  cluster: ClusterAccess,
  search: LeaderSearch,
  work: (leader: OpenBaoNode) => Promise<T>,
): Promise<T> {
  const leader = await findLeader(cluster, search);
  try {
    return await work(leader);
  } finally {
    leader.close();
  }
}

/** Does something with connections to all servers of a cluster, and closes them. */
export async function withNodes<T>(
  cluster: ClusterAccess,
  work: (nodes: readonly OpenBaoNode[]) => Promise<T>,
): Promise<T> {
  const nodes = await nodesOf(cluster);
  try {
    return await work(nodes);
  } finally {
    for (const node of nodes) node.close();
  }
}

/** The state of each server of a cluster. Errors become part of the states. */
export function readStates(cluster: ClusterAccess, signal: AbortSignal): Promise<ServerState[]> {
  return withNodes(cluster, (nodes) => statesOf(cluster, nodes, signal));
}

async function statesOf(
  cluster: ClusterAccess,
  nodes: readonly OpenBaoNode[],
  signal: AbortSignal,
): Promise<ServerState[]> {
  const states = await Promise.all(nodes.map((node) => readState(node, signal)));
  // With a namespace, the operator asks for a tenant, who may name any address and must not read its responses.
  return cluster.namespace === undefined ? states : states.map(withoutResponse);
}

/** Failures whose messages do not quote a response. */
const WITHOUT_RESPONSE: ReadonlySet<FailureCode> = new Set(['server-unreachable', 'config', 'interrupted']);

function withoutResponse(state: ServerState): ServerState {
  if (state.failure === undefined || WITHOUT_RESPONSE.has(state.failure.code)) return state;
  const description = 'its response is not from OpenBao';
  const failure = new Failure('server-failed', `${state.address}: ${description}`, {
    hint: 'Check the address.',
  });
  return { ...state, description, failure };
}

function isAddress(host: string): boolean {
  return isIP(host.replace(/^\[|\]$/g, '')) !== 0;
}

/**
 * Addresses of one family only, since a server that has both would be counted twice. Empty if the name does not
 * resolve.
 */
async function ipsOf(host: string): Promise<string[]> {
  if (isAddress(host)) return [];
  try {
    const found = await lookup(host, { all: true });
    const family = found.some((one) => one.family === 4) ? 4 : 6;
    return found.filter((one) => one.family === family).map(({ address }) => address);
  } catch {
    return []; // The request to it will fail as well, and report why.
  }
}
