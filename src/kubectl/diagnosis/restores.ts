import type { OpenBaoRestore } from '../../api/restore.ts';
import type { Stored } from '../../kube/object.ts';
import { hasEnded, isRestoreOf } from '../../model/restores.ts';
import type { ClusterState } from '../state/cluster-state.ts';
import type { Advice, Subject } from './subject.ts';

/** Milliseconds for which a restore is shown after it has ended. */
const SHOWN_FOR = 24 * 3_600_000;

/** The restores of a cluster that are running or have ended recently. The last one matters most: it runs, comes next, or ended last. */
export function recentRestores({ cluster, restores, now }: ClusterState): Stored<OpenBaoRestore>[] {
  // One that ended before the cluster was created belongs to an earlier cluster with its name.
  const since = Math.max(now.getTime() - SHOWN_FOR, Date.parse(cluster.metadata.creationTimestamp));
  return restores
    .filter((restore) => isRestoreOf(cluster, restore))
    .filter((restore) => {
      const { completionTime = restore.metadata.creationTimestamp } = restore.status ?? {};
      return !hasEnded(restore) || Date.parse(completionTime) >= since;
    })
    .toSorted((a, b) => rankOf(a) - rankOf(b) || timeOf(a) - timeOf(b));
}

function rankOf(restore: Stored<OpenBaoRestore>): number {
  if (hasEnded(restore)) return 0;
  return (restore.status?.phase ?? 'Pending') === 'Pending' ? 1 : 2;
}

/** Of those that wait, the oldest comes next. */
function timeOf(restore: Stored<OpenBaoRestore>): number {
  const { metadata, status } = restore;
  const time = Date.parse(status?.completionTime ?? metadata.creationTimestamp);
  return hasEnded(restore) ? time : -time;
}

/** Advice on a restore that waits for the user, or whose result is unknown. A failed one has changed nothing, and needs none. */
export function adviceOnRestores(state: ClusterState, { kubectl }: Subject): Advice[] {
  const restore = recentRestores(state).findLast(({ status }) => status?.phase !== 'Failed');
  const { phase, message = '', waitingForUser } = restore?.status ?? {};
  if (restore === undefined || (phase !== 'Unknown' && waitingForUser !== true)) return [];
  const { name } = restore.metadata;
  const problem = phase === 'Unknown' ? 'may not have succeeded' : 'is waiting for you';
  return [
    {
      says: `The restore ${name} ${problem}: ${message}`,
      commands: [kubectl(`describe openbaorestore ${name}`)],
    },
  ];
}
