import { sleep } from '../base/time.ts';
import { withNodes } from './leader.ts';
import type { ClusterAccess } from './node.ts';
import { readState, type ServerState } from './state.ts';

/** Milliseconds within which a standby learns of a commit: with the next heartbeat of the leader. */
const HEARTBEAT_MS = 500;

/**
 * Servers that do not have all data yet, or do not report it. All are read twice: by the second time each must have
 * applied what any of them had at the first. The second time is left out if they have that already.
 */
export function readLagging(cluster: ClusterAccess, signal: AbortSignal): Promise<ServerState[]> {
  return withNodes(cluster, async (nodes) => {
    const readAll = () => Promise.all(nodes.map((node) => readState(node, signal)));
    const first = await readAll();
    const newest = Math.max(...first.map(({ appliedIndex = 0 }) => appliedIndex));
    const isBehind = ({ appliedIndex = -1 }: ServerState): boolean => appliedIndex < newest;
    if (!first.some(isBehind)) return [];
    await (cluster.standIn?.sleep ?? sleep)(HEARTBEAT_MS, signal);
    return (await readAll()).filter(isBehind);
  });
}
