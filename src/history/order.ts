/** Which of two backups is the later one. Clocks, the Raft log and the store can each be wrong about it. */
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
  const isLater = (one: BackupManifest, other: BackupManifest): boolean => {
    if (one.cluster.id !== other.cluster.id || stored(one) <= stored(other)) return false;
    // Such a date is no evidence, so the store decides unless the log contradicts it.
    if (isAhead(other.started, stored(other)))
      return isOtherLog(one, other) || one.raft.index >= other.raft.index;
    return (
      one.raft.index > other.raft.index &&
      isFirstHand(other.finished, stored(other)) &&
      !isOtherLog(one, other)
    );
  };
  const dated = manifests.toSorted((a, b) => a.started.getTime() - b.started.getTime() || byKey(a, b));
  let history: T[] = [];
  let lastStored = 0;
  for (const next of dated) {
    // Backups of other clusters do not affect the order.
    const earlier = history.findLastIndex(
      (each) => each.cluster.id === next.cluster.id && !isLater(each, next),
    );
    const later = history.slice(earlier + 1).findIndex((each) => isLater(each, next));
    const at = later < 0 ? history.length : earlier + 1 + later;
    history.splice(at, 0, next);
    // A backup from before a move of the bucket says nothing of its neighbours, and must not shield one whose clock was behind.
    if (lastStored > stored(next).getTime() && isFirstHand(next.finished, stored(next)))
      history = movedAfter(history, at, (each) => isLater(each, next));
    lastStored = Math.max(lastStored, stored(next).getTime());
  }
  return history;
}

/** The list with those of the items before a position that match moved right after it. */
function movedAfter<T>(items: readonly T[], at: number, matches: (item: T) => boolean): T[] {
  const { stay = [], move = [] } = Object.groupBy(items.slice(0, at), (each) =>
    matches(each) ? 'move' : 'stay',
  );
  return [...stay, ...items.slice(at, at + 1), ...move, ...items.slice(at + 1)];
}

/** Whether a store's time is that of a backup. After a move of the bucket it is that of the move. */
export function isFirstHand(finished: Date, stored: Date): boolean {
  return stored.getTime() <= finished.getTime() + SKEW;
}

/** Whether a backup is dated after the store received it, which no move of the bucket explains. */
function isAhead(started: Date, stored: Date): boolean {
  return started.getTime() > stored.getTime() + SKEW;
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
  if (at >= 0) return dropMisdatedOfOtherClusters(history.slice(at), accepted, modified);
  const acceptance = acceptanceIn(history, accepted);
  // A clock that was behind gives a later backup an earlier key.
  const limit = (parseObjectKey(accepted)?.time.getTime() ?? Infinity) + SKEW;
  const isCovered = ({ key, finished }: BackupManifest): boolean =>
    isAccepted(key, acceptance) && (modified?.get(key) ?? finished).getTime() <= limit;
  const open = history.slice(history.findIndex((each) => !isCovered(each)));
  return acceptedName(acceptance) !== undefined
    ? dropMisdatedOfOtherClusters(open, accepted, modified)
    : open;
}

/** Leaves out the backups of other clusters that were stored before the accepted one, although a clock that was ahead dates them later. */
function dropMisdatedOfOtherClusters<T extends BackupManifest>(
  open: readonly T[],
  accepted: string,
  modified?: StoredTimes,
): T[] {
  const { clusterId = '', time = new Date(0) } = parseObjectKey(accepted) ?? {};
  return open.filter(({ key, cluster, started }) => {
    const stored = modified?.get(key) ?? started;
    return !isAhead(started, stored) || stored >= time || cluster.id.startsWith(clusterId);
  });
}

type RaftPosition = BackupManifest['raft'];

const byLog = (a: RaftPosition, b: RaftPosition): number => a.index - b.index || a.term - b.term;

/**
 * Whether one backup is certainly newer than another: further in the Raft log, and started later.
 *
 * Neither alone can be trusted. Clocks can be set back, and so is the log of a cluster that was restored from an old
 * snapshot: judged by one of them, the backups made since would be deleted first. If the two disagree, both are kept.
 */
export function surpasses(one: BackupManifest, other: BackupManifest): boolean {
  return byLog(one.raft, other.raft) >= 0 && byStart(one, other) > 0;
}

function byStart(a: BackupManifest, b: BackupManifest): number {
  const byKey = Number(a.key > b.key) - Number(a.key < b.key);
  return a.started.getTime() - b.started.getTime() || byLog(a.raft, b.raft) || byKey;
}

/** For each backup, how many of the others {@link surpasses} it. It sorts instead of comparing all pairs. */
export function countSurpassing(backups: readonly BackupManifest[]): Map<BackupManifest, number> {
  const counts = new Map<BackupManifest, number>();
  // Positions of the backups that started later, furthest first. Unless the log went back, this only appends.
  const later: RaftPosition[] = [];
  for (const backup of backups.toSorted((a, b) => byStart(b, a))) {
    const count = countLeading(later, (position) => byLog(position, backup.raft) >= 0);
    counts.set(backup, count);
    later.splice(count, 0, backup.raft);
  }
  return counts;
}

/** Binary search: how many items match, in a list that has all matches at its start. */
export function countLeading<T>(items: readonly T[], matches: (item: T) => boolean): number {
  let [low, high] = [0, items.length];
  while (low < high) {
    const middle = (low + high) >>> 1;
    if (matches(items[middle] as T)) low = middle + 1;
    else high = middle;
  }
  return low;
}
