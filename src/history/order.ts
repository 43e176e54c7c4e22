import { byKey } from '../base/paths.ts';
import { acceptedName, backupName, isAccepted, type AcceptedIn } from './acceptance.ts';
import { isOtherLog } from './raft-log.ts';
import { parseObjectKey } from '../archive/keys.ts';
import type { BackupManifest } from '../archive/manifest.ts';

/** When the store received each snapshot, by its own clock. */
export type StoredTimes = ReadonlyMap<string, Date>;

/**
 * Backups in the order in which they were made. Their own dates decide, unless both the Raft log and the store's clock contradict
 * them. None of the three is reliable alone: clocks are wrong, restores reset the log, and copies are stored in any order.
 */
export function inOrder<T extends BackupManifest>(manifests: readonly T[], modified?: StoredTimes): T[] {
  const stored = ({ key, finished }: BackupManifest): Date => modified?.get(key) ?? finished;
  const isLater = (one: BackupManifest, other: BackupManifest): boolean =>
    one.cluster.id === other.cluster.id &&
    one.raft.index > other.raft.index &&
    stored(one) > stored(other) &&
    isFirstHand(other.finished, stored(other)) &&
    !isOtherLog(one, other);
  const dated = manifests.toSorted((a, b) => a.started.getTime() - b.started.getTime() || byKey(a, b));
  const history: T[] = [];
  for (const next of dated) {
    // Backups of other clusters do not affect the order.
    const earlier = history.findLastIndex(
      (each) => each.cluster.id === next.cluster.id && !isLater(each, next),
    );
    const later = history.slice(earlier + 1).findIndex((each) => isLater(each, next));
    history.splice(later < 0 ? history.length : earlier + 1 + later, 0, next);
  }
  return history;
}

/** Whether a store's time is that of a backup. After a move of the bucket it is that of the move. */
export function isFirstHand(finished: Date, stored: Date): boolean {
  return stored.getTime() <= finished.getTime() + SKEW;
}

/** Milliseconds by which correctly set clocks may differ. */
export const SKEW = 10 * 60_000;

/** What a person has accepted of a history, which has its oldest backup first. */
export function acceptanceIn(history: readonly BackupManifest[], accepted: string | undefined): AcceptedIn {
  const clusterIds = [...new Set(history.map(({ cluster }) => cluster.id))];
  return { accepted, newest: history.at(-1)?.key ?? '', clusterIds };
}

/** The part of a history from the accepted backup on. That backup may have been deleted since. */
export function sinceAccepted<T extends BackupManifest>(
  history: readonly T[],
  accepted = '',
  modified?: StoredTimes,
): readonly T[] {
  const at = history.findIndex(({ key }) => backupName(key) === backupName(accepted));
  if (at >= 0) return withoutFutureOfOthers(history.slice(at), accepted, modified);
  const acceptance = acceptanceIn(history, accepted);
  // A clock that was behind gives a later backup an earlier key.
  const limit = (parseObjectKey(accepted)?.time.getTime() ?? Infinity) + SKEW;
  const isCovered = ({ key, finished }: BackupManifest): boolean =>
    isAccepted(key, acceptance) && (modified?.get(key) ?? finished).getTime() <= limit;
  const open = history.slice(history.findIndex((each) => !isCovered(each)));
  return acceptedName(acceptance) !== undefined ? withoutFutureOfOthers(open, accepted, modified) : open;
}

/** Leaves out the backups of other clusters that were stored before the accepted one, although a clock that was ahead dates them later. */
function withoutFutureOfOthers<T extends BackupManifest>(
  open: readonly T[],
  accepted: string,
  modified?: StoredTimes,
): T[] {
  const { clusterId = '', time = new Date(0) } = parseObjectKey(accepted) ?? {};
  return open.filter(({ key, cluster, started }) => {
    const stored = modified?.get(key) ?? started;
    const isAhead = started.getTime() > stored.getTime() + SKEW;
    return !isAhead || stored >= time || cluster.id.startsWith(clusterId);
  });
}
