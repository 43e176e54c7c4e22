/** Picks the latest backup by dates and Raft positions. verdict.ts decides whether that backup can be trusted. */
import { nameToRestore } from '../archive/backup-names.ts';
import { ADOPTED } from '../archive/manifest.ts';
import { joinWords, type Words, words } from '../base/words.ts';
import type { ListedBackup } from './backup.ts';
import { type History, isAfter } from './history.ts';
import { byStart, CLOCK_SKEW_MS, countSurpassing, isOriginalUpload, overtakes, surpasses } from './order.ts';
import { isOtherLog } from './raft-log.ts';

/** Whether a time is further in the future than clock skew explains. */
export function isFuture(time: Date, now: Date): boolean {
  return time.getTime() > now.getTime() + CLOCK_SKEW_MS;
}

/** The options that narrow the search for the latest backup. */
export interface LatestFilter {
  /**
   * Only backups that were finished before this time count. For an adopted backup, whose manifest a later run has
   * written, only the start is known and counts instead.
   */
  readonly before?: Date | undefined;
  /** Backups of this origin are preferred if there are any, because another cluster may use the same location. */
  readonly origin?: string | undefined;
}

/**
 * Returns the backup that `latest` means, or with `before` the latest from before that time. A pre-restore backup is
 * never returned: its data was replaced on purpose, so a user has to name it.
 */
export function latestBackup(
  backups: readonly ListedBackup[],
  now: Date,
  { before, origin }: LatestFilter = {},
): ListedBackup | undefined {
  const eligible = backups.filter((backup) => isEligible(backup, before));
  const own = eligible.filter((backup) => origin !== undefined && backup.origin === origin);
  return newestBackup(own, now) ?? newestBackup(eligible, now);
}

function isEligible({ kind, started, finished, provenBy }: ListedBackup, before: Date | undefined): boolean {
  return kind !== 'pre-restore' && (before === undefined || (provenBy === ADOPTED ? started : finished) < before);
}

/**
 * Yields the backups of a cluster from before `first`. Each is the {@link latestBackup} from before the start of the
 * previous one, but the list is sorted only once.
 */
export function* earlierBackups(
  backups: readonly ListedBackup[],
  first: ListedBackup,
  { now, origin }: Pick<LatestFilter, 'origin'> & { readonly now: Date },
): Generator<ListedBackup> {
  const past = backups.filter(({ cluster, finished }) => cluster.id === first.cluster.id && !isFuture(finished, now));
  const taken = new Set([first.key]);
  let before = first.started;
  const isLeft = (backup: ListedBackup): boolean => !taken.has(backup.key) && isEligible(backup, before);
  const own = past.filter((backup) => origin !== undefined && backup.origin === origin);
  const newestOwn = newestLeft(own, isLeft);
  const newestOfAll = newestLeft(past, isLeft);
  for (;;) {
    const next = newestOwn() ?? newestOfAll();
    if (next === undefined) return;
    yield next;
    taken.add(next.key);
    before = next.started;
  }
}

/** Returns a function that finds the {@link newestBackup} of one cluster, while ever fewer backups are left. */
function newestLeft(
  backups: readonly ListedBackup[],
  isLeft: (backup: ListedBackup) => boolean,
): () => ListedBackup | undefined {
  const finished = backups.toSorted(byFinish);
  const started = backups.toSorted(byStart);
  // Only a backup that has started later can surpass another.
  const isSurpassed = (backup: ListedBackup): boolean =>
    started.findLast((other) => other === backup || (isLeft(other) && surpasses(other, backup))) !== backup;
  return () => {
    for (const list of [finished, started]) list.length = list.findLastIndex(isLeft) + 1;
    return lastOf(finished, (backup) => isLeft(backup) && !isSurpassed(backup));
  };
}

/**
 * Returns the newest backup of the cluster that made the most recent backup, and never one that is dated in the future.
 * The Raft index alone cannot decide: a lost cluster that was restored from an old backup has a lower index than the
 * history that it abandoned.
 */
export function newestBackup(backups: readonly ListedBackup[], now: Date): ListedBackup | undefined {
  const past = backups.filter(({ finished }) => !isFuture(finished, now));
  const id = past.toSorted(byFinish).at(-1)?.cluster.id;
  const own = past.filter(({ cluster }) => cluster.id === id);
  const surpassing = countSurpassing(own);
  return lastOf(own.toSorted(byFinish), (each) => surpassing.get(each) === 0);
}

/** Returns the matching backup that was finished last, or one that ran beside it and has newer data. */
function lastOf(
  finished: readonly ListedBackup[],
  matches: (backup: ListedBackup) => boolean,
): ListedBackup | undefined {
  const last = finished.findLast(matches);
  if (last === undefined) return undefined;
  const beside = finished.slice(finished.findLastIndex((backup) => finishTime(backup) <= +last.started) + 1);
  return beside.reduce((best, backup) => (overtakes(backup, best) && matches(backup) ? backup : best), last);
}

/** Sorts backups by when they were finished, oldest first. */
export function byFinish(a: ListedBackup, b: ListedBackup): number {
  return finishTime(a) - finishTime(b) || a.finished.getTime() - b.finished.getTime();
}

/**
 * Returns when a backup was finished, in milliseconds since 1970, but no later than the store received it. This
 * corrects a clock that was ahead, and is valid for copies too.
 */
export function finishTime({ finished, stored = finished }: ListedBackup): number {
  return Math.min(finished.getTime(), stored.getTime());
}

/**
 * Finds a backup that has an earlier date than `latest`, but may be newer because its clock was behind. Such a backup
 * has a higher Raft index, and the store received it later.
 */
export function findMisdated(
  { backups, restores }: Pick<History, 'backups' | 'restores'>,
  latest: ListedBackup,
  before?: Date,
): ListedBackup | undefined {
  const { stored, finished } = latest;
  if (stored === undefined) return undefined;
  // In a copy of the bucket, the store's times may be those of the copying. A restore or other servers then explain a
  // higher index better.
  const isExplained = (other: ListedBackup): boolean =>
    !isOriginalUpload(finished, stored) &&
    (isOtherLog(latest, other) || restores.some((restore) => isAfter(restore, other)));
  return backups.findLast((other) => {
    const { stored: time = stored } = other;
    return (
      other.kind !== 'pre-restore' &&
      other.origin === latest.origin &&
      other.cluster.id === latest.cluster.id &&
      other.raft.index > latest.raft.index &&
      other.finished < finished &&
      time > stored &&
      (before === undefined || time < before) &&
      !isExplained(other)
    );
  });
}

/** Returns the message that `latest` is ambiguous, for a backup that {@link findMisdated} has found. */
export function misdatedMessage(latest: ListedBackup, misdated: ListedBackup): Words {
  return joinWords([
    words`latest can mean two backups: ${nameToRestore(latest.key)} has the later date, `,
    words`but ${nameToRestore(misdated.key)} was stored later and has a higher Raft index`,
  ]);
}
