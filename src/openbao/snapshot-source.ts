import { Failure } from '../base/failure.ts';
import { sleep } from '../base/time.ts';
import { type Words, words } from '../base/words.ts';
import { leadershipOf, nodesOf } from './leader.ts';
import type { SnapshotLimits } from './limits.ts';
import type { ClusterAccess, Leadership, OpenBaoNode } from './node.ts';
import { caughtUpWith, type ServerRole } from './role.ts';
import { type ReadOptions, readSnapshot, type SnapshotStream, type StandbyOptions } from './snapshot.ts';
import { readState, type ServerState } from './state.ts';

/** Milliseconds in which a standby has to have caught up: it hears within half a second what the leader has written. */
const CATCH_UP_TIMEOUT_MS = 5_000;
const POLL_INTERVAL_MS = 250;
/** Milliseconds in which a standby has to respond. A slow one is no good source. */
const RESPONSE_TIMEOUT_MS = 2_000;

/** Which server gave a snapshot. */
export interface SnapshotSource {
  readonly role: ServerRole['name'];
  readonly address: string;
}

/** What a snapshot is to be read from. */
export interface SnapshotRequest extends Pick<ReadOptions, 'lastDelivery' | 'likelyBytes'> {
  readonly cluster: ClusterAccess;
  /** The active server, which gave the token. */
  readonly leader: OpenBaoNode;
  readonly clusterId: string;
  /** Kind of its seal, as `sys/seal-status` names it. */
  readonly sealType: string;
  readonly token: string;
  readonly limits: SnapshotLimits;
  /** Whether a standby may give the snapshot. */
  readonly standbys: boolean;
  /** Gets lines of progress, and one when the chosen standby fails to send the snapshot. */
  readonly log: (line: Words) => void;
}

/** A snapshot on its way, and where it comes from. */
export interface SourcedSnapshot extends SnapshotStream {
  readonly source: SnapshotSource;
  /**
   * Has to be called with the metadata of the archive, before anything is kept of it.
   * @throws {Failure} `snapshot-unproven` when it is older than what the leader had before the snapshot was begun
   */
  readonly requireRecent: (raft: { readonly index: number }) => void;
}

/**
 * Begins to read a snapshot: from a standby that has all data, where there is one and its version serves snapshots
 * itself; else from the leader.
 * @throws {Failure} as {@link readSnapshot}
 */
export async function openSnapshot(request: SnapshotRequest, signal: AbortSignal): Promise<SourcedSnapshot> {
  const { leader, clusterId, sealType, token, limits, lastDelivery, likelyBytes, standbys, log } = request;
  const begun = performance.now();
  const before = { ...(await leadershipOf(leader, signal)), clusterId };
  const read = async (server: OpenBaoNode, standby?: StandbyOptions): Promise<SourcedSnapshot> => {
    const budget = Math.max(0, limits.budget - (performance.now() - begun));
    const options = { ...limits, budget, lastDelivery, likelyBytes, log, ...(standby && { standby }) };
    const snapshot = await readSnapshot(server, token, options, signal);
    const source = { role: standby ? 'standby' : 'leader', address: server.address } as const;
    return { ...snapshot, source, requireRecent: (raft) => requireRecent(source, before, raft) };
  };
  // After a rekey, standbys seal the checksums of a snapshot with the old Shamir key until they restart. A restore
  // would refuse that.
  const maySend = standbys && sealType !== 'shamir';
  const standby = maySend ? await findStandby(request, before, signal) : undefined;
  if (standby === undefined) return read(leader);
  try {
    return await read(standby, { role: caughtUpWith(before), leader });
  } catch (error) {
    signal.throwIfAborted();
    if (!(error instanceof Failure) || error.code === 'yielded') throw error;
    // Up to 2.4 a standby points to its leader, as one does whose reads are switched off.
    if (error.code !== 'no-leader') log(words`${error.words}; reading from the leader instead`);
    return await read(leader);
  } finally {
    standby.close();
  }
}

/**
 * A standby that has all that the leader had. Close it when done. The address at which the leader was found is passed
 * over: if it responds as a standby now, it leads to any server, and no two connections to the same.
 */
async function findStandby(
  { cluster, leader }: SnapshotRequest,
  before: LeaderState,
  signal: AbortSignal,
): Promise<OpenBaoNode | undefined> {
  const nodes = await nodesOf(cluster);
  const others = nodes.filter(({ address }) => address !== leader.address);
  const end = performance.now() + CATCH_UP_TIMEOUT_MS;
  let found: OpenBaoNode | undefined;
  try {
    for (;;) {
      const inTime = AbortSignal.any([signal, AbortSignal.timeout(RESPONSE_TIMEOUT_MS)]);
      const states = await Promise.all(others.map((node) => readState(node, inTime)));
      found = others[lastCaughtUp(states, before)];
      const mayCatchUp = states.some(({ role }) => role === 'standby') && performance.now() < end;
      if (found !== undefined || !mayCatchUp) return found;
      await sleep(POLL_INTERVAL_MS, signal);
    }
  } finally {
    for (const node of nodes) if (node !== found) node.close();
  }
}

/** The state of the leader before a snapshot was begun. */
type LeaderState = Leadership & { readonly clusterId: string };

/**
 * The index of the last standby that has all that the leader had; -1 if there is none.
 *
 * Of several the last: a leader that steps down gives the lead to the first that has all data, in the order in which
 * they joined. That one could not take it while it sends a snapshot.
 */
export function lastCaughtUp(states: readonly ServerState[], leader: LeaderState): number {
  const { fits } = caughtUpWith(leader);
  return states.findLastIndex(
    ({ role, clusterId, leaderAddress = '', appliedIndex = 0 }) =>
      clusterId === leader.clusterId && fits({ isSelf: role !== 'standby', leaderAddress, appliedIndex }),
  );
}

/**
 * Refuses a snapshot that lacks something the leader had before. The index is enough: servers of one cluster have the
 * same entry at the same index of their logs, so its term is the same too.
 */
function requireRecent(
  { role, address }: SnapshotSource,
  before: Leadership,
  { index }: { readonly index: number },
): void {
  if (index >= before.appliedIndex) return;
  throw new Failure(
    'snapshot-unproven',
    `${address}: the snapshot of this ${role} ends at Raft index ${index}, ` +
      `but the leader already had ${before.appliedIndex} before`,
  );
}
