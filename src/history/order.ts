/**
 * Decides which of two backups is the later one. The executor's clock, the Raft log and the store's clock can each be
 * wrong about that.
 */
import { parseObjectKey } from '../archive/keys.ts';
import type { BackupManifest } from '../archive/manifest.ts';
import { byKey } from '../base/paths.ts';
import { type AcceptanceContext, acceptedName, backupName, isAccepted } from './acceptance.ts';
import type { ListedBackup } from './backup.ts';
import { isOtherLog } from './raft-log.ts';

/** The time at which the store received each snapshot, by the store's clock. */
export type StoredTimes = ReadonlyMap<string, Date>;

/**
 * Sorts backups into the order in which they were made. Their own dates decide, unless both the Raft log and the
 * store's clock contradict the dates. None of the three is reliable alone: clocks can be wrong, a restore resets the
 * log, and copies are stored in any order. A date that is ahead of the store's clock is wrong, and the store's time
 * takes its place. Runs that overlap are ordered by the log alone.
 */
export function inOrder<T extends BackupManifest>(manifests: readonly T[], modified?: StoredTimes): T[] {
  const stored = ({ key, finished }: BackupManifest): Date => modified?.get(key) ?? finished;
  // Whether the store's clock and the Raft log show that the first backup was made after the second.
  const isLater = (backup: BackupManifest, other: BackupManifest): boolean => {
    if (overtakes(backup, other)) return true;
    if (backup.cluster.id !== other.cluster.id || stored(backup) <= stored(other)) return false;
    // A date that is ahead of the store's clock is no evidence, so the store decides unless the log contradicts it.
    if (isAhead(other.started, stored(other)))
      return isOtherLog(backup, other) || backup.raft.index >= other.raft.index;
    return (
      backup.raft.index >= other.raft.index &&
      isOriginalUpload(other.finished, stored(other)) &&
      !isOtherLog(backup, other)
    );
  };
  const dateOf = (backup: BackupManifest): number =>
    (isAhead(backup.started, stored(backup)) ? stored(backup) : backup.started).getTime();
  const dated = manifests.toSorted((a, b) => dateOf(a) - dateOf(b) || byKey(a, b));
  let history: T[] = [];
  let lastStored = 0;
  for (const next of dated) {
    // `next` goes before the backups of its cluster that are known to be later. Other clusters do not affect the order.
    const earlier = history.findLastIndex((backup) => backup.cluster.id === next.cluster.id && !isLater(backup, next));
    const later = history.slice(earlier + 1).findIndex((backup) => isLater(backup, next));
    const at = later < 0 ? history.length : earlier + 1 + later;
    history.splice(at, 0, next);
    // The search above stops at a backup that was moved to this bucket, whose store time says nothing about the order.
    // A backup whose clock was behind may stand before the moved one, and still belongs after `next`.
    if (lastStored > stored(next).getTime() && isOriginalUpload(next.finished, stored(next)))
      history = movedAfter(history, at, (backup) => isLater(backup, next));
    lastStored = Math.max(lastStored, stored(next).getTime());
  }
  return history;
}

/** Whether the runs of two backups of the same servers overlapped, and the first got its snapshot last. */
export function overtakes(backup: BackupManifest, other: BackupManifest): boolean {
  const isOwn = backup.cluster.id === other.cluster.id && backup.origin === other.origin;
  return backup.raft.index > other.raft.index && isOwn && overlap(backup, other) && !isOtherLog(backup, other);
}

/** Whether each of two backups started before the other was finished. */
export function overlap(one: BackupManifest, other: BackupManifest): boolean {
  return one.started < other.finished && other.started < one.finished;
}

/** Returns the list with the matching items from before position `at` moved to right after that position. */
function movedAfter<T>(items: readonly T[], at: number, matches: (item: T) => boolean): T[] {
  const { stay = [], move = [] } = Object.groupBy(items.slice(0, at), (item) => (matches(item) ? 'move' : 'stay'));
  return [...stay, ...items.slice(at, at + 1), ...move, ...items.slice(at + 1)];
}

/** Whether a store's time is that of the original upload. After a move of the bucket, it is the time of the move. */
export function isOriginalUpload(finished: Date, stored: Date): boolean {
  return stored.getTime() <= finished.getTime() + CLOCK_SKEW_MS;
}

/**
 * Whether a backup is dated after the store received it. Only a wrong clock explains that, not a move of the bucket.
 */
function isAhead(started: Date, stored: Date): boolean {
  return started.getTime() > stored.getTime() + CLOCK_SKEW_MS;
}

/** Whether a backup was stored before the accepted one, although a clock that was ahead has given it a later key. */
export function isMisdatedBefore(
  { started }: BackupManifest,
  stored: Date,
  accepted: string | undefined,
  history: readonly ListedBackup[],
): boolean {
  const limit =
    history.find(({ key }) => backupName(key) === backupName(accepted ?? ''))?.stored ??
    parseObjectKey(accepted ?? '')?.time;
  return limit !== undefined && isAhead(started, stored) && stored <= limit;
}

/** The amount by which correctly set clocks may differ. */
export const CLOCK_SKEW_MS = 10 * 60_000;

/** Combines an accepted key with the facts that it is checked against. `history` has its oldest backup first. */
export function acceptanceContext(history: readonly BackupManifest[], accepted: string | undefined): AcceptanceContext {
  const clusterIds = [...new Set(history.map(({ cluster }) => cluster.id))];
  return { accepted, newest: history.at(-1)?.key ?? '', clusterIds };
}

/**
 * Returns the part of a history from the accepted backup on. If that backup has been deleted since, its key decides
 * where the part begins. Without a valid acceptance, the result is the whole history.
 */
export function sinceAccepted<T extends BackupManifest>(
  history: readonly T[],
  accepted = '',
  modified?: StoredTimes,
): readonly T[] {
  const at = history.findIndex(({ key }) => backupName(key) === backupName(accepted));
  if (at >= 0) return history.slice(at);
  const acceptance = acceptanceContext(history, accepted);
  if (acceptedName(acceptance) === undefined) return history;
  const { clusterId = '', time } = parseObjectKey(accepted) ?? {};
  // A clock that was behind gives a later backup an earlier key, so the store's time must be early enough too.
  const limit = (time?.getTime() ?? Infinity) + CLOCK_SKEW_MS;
  const isCovered = ({ key, cluster, started, finished }: BackupManifest): boolean => {
    const stored = modified?.get(key) ?? finished;
    if (isAccepted(key, acceptance)) return stored.getTime() <= limit;
    // A clock that was ahead gives an earlier cluster's backup a later key.
    return time !== undefined && stored < time && isAhead(started, stored) && !cluster.id.startsWith(clusterId);
  };
  return history.slice(history.findIndex((backup) => !isCovered(backup)));
}

type RaftPosition = BackupManifest['raft'];

const byLog = (a: RaftPosition, b: RaftPosition): number => a.index - b.index || a.term - b.term;

/**
 * Whether one backup is certainly newer than another: it is at least as far in the Raft log, and it started later.
 *
 * Neither measure can be trusted alone. A clock can be set back, and so is the log of a cluster that is restored from
 * an old snapshot. By that measure alone, the backups made since would be deleted first. If the two measures disagree,
 * neither backup surpasses the other, and retention keeps both.
 */
export function surpasses(backup: BackupManifest, other: BackupManifest): boolean {
  return byLog(backup.raft, other.raft) >= 0 && byStart(backup, other) > 0;
}

/** Sorts backups by when they were started, oldest first. */
export function byStart(a: BackupManifest, b: BackupManifest): number {
  const byKey = Number(a.key > b.key) - Number(a.key < b.key);
  return a.started.getTime() - b.started.getTime() || byLog(a.raft, b.raft) || byKey;
}

/**
 * Counts for each backup how many others surpass it (see {@link surpasses}). It sorts instead of comparing all pairs.
 */
export function countSurpassing(backups: readonly BackupManifest[]): Map<BackupManifest, number> {
  const counts = new Map<BackupManifest, number>();
  // These are the Raft positions of the backups that started later, furthest first. Unless the log went back, each new
  // position is appended.
  const later: RaftPosition[] = [];
  for (const backup of backups.toSorted((a, b) => byStart(b, a))) {
    const count = countLeading(later, (position) => byLog(position, backup.raft) >= 0);
    counts.set(backup, count);
    later.splice(count, 0, backup.raft);
  }
  return counts;
}

/** Counts the matching items by binary search. The list must have all matching items at its start. */
export function countLeading<T>(items: readonly T[], matches: (item: T) => boolean): number {
  let low = 0;
  let high = items.length;
  while (low < high) {
    const middle = (low + high) >>> 1;
    if (matches(items[middle] as T)) low = middle + 1;
    else high = middle;
  }
  return low;
}
