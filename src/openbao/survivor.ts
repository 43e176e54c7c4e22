/** A snapshot without a leader. From OpenBao 2.5 on, an unsealed standby still gives one to a token that it knows. */
import { nodesOf } from './leader.ts';
import type { ClusterAccess, OpenBaoNode } from './node.ts';
import { SURVIVOR } from './role.ts';
import { type ReadOptions, readSnapshot } from './snapshot.ts';
import type { SourcedSnapshot } from './snapshot-source.ts';
import { readState, type ServerState } from './state.ts';

/**
 * The standby with the most data. Close it when done.
 * @returns undefined if there is none, one server is active, or they are of several clusters
 */
export async function findSurvivor(
  cluster: ClusterAccess,
  signal: AbortSignal,
): Promise<{ readonly node: OpenBaoNode; readonly state: ServerState } | undefined> {
  const nodes = await nodesOf(cluster);
  const all = await Promise.all(nodes.map(async (node) => ({ node, state: await readState(node, signal) })));
  const standbys = all.filter(({ state }) => state.role === 'standby');
  const isAlone =
    all.every(({ state }) => state.role !== 'active') &&
    new Set(standbys.map(({ state }) => state.clusterId)).size === 1;
  const [best] = isAlone
    ? standbys.toSorted((one, other) => (other.state.appliedIndex ?? 0) - (one.state.appliedIndex ?? 0))
    : [];
  for (const node of nodes) if (node !== best?.node) node.close();
  return best;
}

/**
 * Begins to read the snapshot of a standby without a leader. No leader can confirm that it is recent.
 * @throws {Failure} as {@link readSnapshot}
 */
export async function openSurvivorSnapshot(
  survivor: OpenBaoNode,
  token: string,
  options: ReadOptions,
  signal: AbortSignal,
): Promise<SourcedSnapshot> {
  const snapshot = await readSnapshot(survivor, token, { ...options, standby: { role: SURVIVOR } }, signal);
  return {
    ...snapshot,
    source: { role: 'standby', address: survivor.address },
    requireRecent: () => undefined,
  };
}
