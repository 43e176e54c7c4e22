/**
 * Which of the given servers are no members of their cluster. Vault says so in its health. OpenBao (2.4.0 to 2.6.2)
 * does not: after `remove-peer` it stays a healthy standby that forwards requests, and only its Raft index stands
 * still. Nor does it report its ID, so it cannot be looked up among the leader's members.
 */
import * as z from 'zod';
import type { ClusterAccess, OpenBaoNode } from './node.ts';
import { readLagging } from './replication.ts';
import type { ServerState } from './state.ts';

/** Where the leader lists its members. */
export const MEMBERS_PATH = 'sys/storage/raft/autopilot/state';

const memberSchema = z.object({
  /** Host and port of its cluster address. */
  address: z.string(),
  /** The Raft index that it has last reported as applied, which is some seconds old. */
  last_index: z.number().default(0),
});
const membersSchema = z.object({ data: z.object({ servers: z.record(z.string(), memberSchema) }) });

/** A member, as its leader knows it. */
export type KnownMember = Readonly<z.output<typeof memberSchema>>;

/** The members that a leader has; undefined if the token may not read them, or autopilot is off. */
export async function readAutopilotMembers(
  leader: OpenBaoNode,
  token: string,
  signal: AbortSignal,
): Promise<KnownMember[] | undefined> {
  const response = await leader.request('GET', MEMBERS_PATH, { token, signal }).catch(() => undefined);
  signal.throwIfAborted();
  const members = Object.values(membersSchema.safeParse(response).data?.data.servers ?? {});
  return members.length === 0 ? undefined : members;
}

/** Milliseconds for each request. A silent server is asked up to four times, and must not hold up a restore. */
const TIMEOUT_MS = 5_000;

/** The given servers that do not get the leader's data. */
export interface Absentees {
  /** Addresses of the servers that are shown to be no members. */
  readonly notMembers: readonly string[];
  /** The absent servers that may still be members, and so may come back. */
  readonly awaited: readonly Pick<ServerState, 'address' | 'role' | 'description'>[];
  /** Whether the leader's members were needed, and could not be read. */
  readonly isUnchecked: boolean;
}

/**
 * Finds the servers that do not get the leader's data, and those among them that are no members.
 * @param leader the address at which it was found. That may be of a load balancer, so it is never one of them
 * @param members as {@link readAutopilotMembers}. It is called only if a server is in doubt
 */
export async function findAbsentees(
  cluster: ClusterAccess,
  leader: string,
  members: () => Promise<readonly KnownMember[] | undefined>,
  signal: AbortSignal,
): Promise<Absentees> {
  const quick = { ...cluster, timeout: Math.min(cluster.timeout, TIMEOUT_MS) };
  const read = async (): Promise<ServerState[]> =>
    (await readLagging(quick, signal)).filter(({ address }) => address !== leader);
  const first = await read();
  const isInDoubt = first.some(({ isRemoved }) => isRemoved !== true);
  const known = isInDoubt ? await members() : undefined;
  // A server's index counts only if it was read after those of the members.
  const absent = known === undefined ? first : await read();
  const isOut = (state: ServerState): boolean => isNoMember(state, known, cluster.addresses);
  return {
    notMembers: absent.filter(isOut).map(({ address }) => address),
    awaited: absent.filter((state) => !isOut(state)),
    isUnchecked: isInDoubt && known === undefined,
  };
}

/**
 * Whether it is proven that a server is no member. In doubt it is one.
 * @param given the addresses of all servers
 */
export function isNoMember(
  { address, isRemoved, appliedIndex = 0 }: ServerState,
  members: readonly KnownMember[] | undefined,
  given: readonly string[],
): boolean {
  if (isRemoved === true) return true;
  if (members === undefined) return false;
  // An index only grows. So a server that has less than each member has reported is none of them.
  if (appliedIndex > 0) return members.every(({ last_index: reported }) => appliedIndex < reported);
  // A sealed or silent server has no index. It is no member if each of them has another of the addresses.
  const hosts = new Set(members.map((member) => hostOf(`tcp://${member.address}`)));
  const others = new Set(given.map(hostOf)).difference(new Set([hostOf(address), undefined]));
  return hosts.size === members.length && hosts.isSubsetOf(others);
}

/**
 * The host of a server's address.
 * @param address a URL, which an IP address may follow
 */
export function hostOf(address: string): string | undefined {
  return URL.parse(address.replace(/ .*/, ''))?.hostname.toLowerCase();
}

/** The servers that a restore waits for. */
export function membersAmong(states: readonly ServerState[], notMembers: readonly string[] = []): ServerState[] {
  return states.filter(({ address, isRemoved }) => isRemoved !== true && !notMembers.includes(address));
}
