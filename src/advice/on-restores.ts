import type { OpenBaoRestore } from '../api/restore.ts';
import { regularBackups } from '../health/history.ts';
import type { Stored } from '../kube/object.ts';
import { auditWaitIn, hasEnded, isPlanOnly, isRestoreOf, restoreAfter } from '../model/restores.ts';
import { action } from './actions.ts';
import type { Advice } from './advice.ts';
import { restoreOffer } from './choices.ts';
import type { ObservedCluster, Subject } from './subject.ts';

/** Milliseconds for which a restore is shown after it has ended. */
const SHOWN_FOR_MS = 24 * 3_600_000;

/**
 * The restores of a cluster that are running or have ended recently. The last one matters most: it runs, comes next, or
 * ended last.
 */
export function recentRestores({ cluster, restores, now }: ObservedCluster): Stored<OpenBaoRestore>[] {
  // One that ended before the cluster was created belongs to an earlier cluster with its name.
  const since = Math.max(now.getTime() - SHOWN_FOR_MS, Date.parse(cluster.metadata.creationTimestamp));
  return restores
    .filter((restore) => isRestoreOf(cluster, restore) && !isPlanOnly(restore))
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

/**
 * A sort key: the time of a restore in milliseconds since 1970. It is negative until the restore has ended, since the
 * oldest of those that wait comes next.
 */
function timeOf(restore: Stored<OpenBaoRestore>): number {
  const { metadata, status } = restore;
  const time = Date.parse(status?.completionTime ?? metadata.creationTimestamp);
  return hasEnded(restore) ? time : -time;
}

/**
 * Advice on a restore that waits for the user, or whose result is unknown. A failed one has changed nothing, and needs
 * none.
 */
export function adviceOnRestores(subject: Subject): Advice[] {
  const restore = recentRestores(subject).findLast(({ status }) => status?.phase !== 'Failed');
  const { phase, message = '', waitingForUser } = restore?.status ?? {};
  if (restore === undefined || (phase !== 'Unknown' && waitingForUser !== true)) return [];
  const { name } = restore.metadata;
  const problem = phase === 'Unknown' ? 'may not have succeeded' : 'is waiting for you';
  const next =
    auditWaitIn(restore) === 'spec'
      ? action('edit', { kind: 'openbaocluster', name: subject.names.cluster })
      : action('describe', { kind: 'openbaorestore', name });
  return [{ says: `The restore ${name} ${problem}: ${message}`, actions: [next] }];
}

/** Advice on a cluster that was to get the data of another one, and lacks it. */
export function adviceOnFailedCopy(subject: Subject): Advice[] {
  const restore = recentRestores(subject).at(-1);
  if (restore?.status?.phase !== 'Failed') return [];
  const { metadata, spec, status } = restore;
  const { target, cluster = subject.names.cluster } = spec?.source ?? {};
  if (target === undefined && cluster === subject.names.cluster) return [];
  const says = `The restore ${metadata.name} has failed, so this cluster lacks that data: ${status.message ?? ''}`;
  return [{ says, actions: [action('describe', { kind: 'openbaorestore', name: metadata.name })] }];
}

/**
 * A hint to back up after a restore. A store does not learn of every restore, so only a backup makes the restored data
 * the latest.
 */
export function hintOnRestore({ status, restores, names }: Subject): Advice[] {
  const [latest] = regularBackups(status.backup ?? {});
  const restore = latest && restoreAfter(latest.key, restores, names);
  if (restore?.status?.phase !== 'Completed') return [];
  const says =
    'The latest backup to restore still has the data from before this restore. ' +
    'If the restored data is right, back it up:';
  return [{ says, actions: [action('backUp', { cluster: names.cluster })] }];
}

/** The backups to choose from, if the last restore has failed because one has to be named. */
export function hintOnRefusal(subject: Subject): Advice[] {
  const restore = recentRestores(subject).at(-1);
  const refusal = restore?.status?.refusal;
  if (restore === undefined || refusal === undefined) return [];
  const says = `If you still want the restore ${restore.metadata.name}, repeat it with one of these backups:`;
  return [{ says, offer: restoreOffer(refusal, restore), actions: [] }];
}
