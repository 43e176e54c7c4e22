import { sleep } from '../base/time.ts';
import { withNodes } from './leader.ts';
import type { ClusterAccess } from './node.ts';
import { readState, type ServerState } from './state.ts';

/** Milliseconds within which a standby learns of a commit: with the next heartbeat of the leader. */
const HEARTBEAT = 500;

/**
 * Servers that do not have all data yet, or do not report it. All are read twice: by the second time each must have applied what
 * any of them had at the first.
 */
export function readLagging(cluster: ClusterAccess, signal: AbortSignal): Promise<ServerState[]> {
  return withNodes(cluster, async (nodes) => {
    const readAll = () => Promise.all(nodes.map((node) => readState(node, signal)));
    const newest = Math.max(...(await readAll()).map(({ appliedIndex = 0 }) => appliedIndex));
    await (cluster.standIn?.sleep ?? sleep)(HEARTBEAT, signal);
    return (await readAll()).filter(({ appliedIndex = -1 }) => appliedIndex < newest);
  });
}
