import { SKEW, countSurpassing } from './order.ts';
import { ADOPTED } from '../archive/manifest.ts';
import type { ListedBackup } from './backup.ts';
import { words, type Words } from '../base/words.ts';
import { nameToRestore } from '../archive/backup-names.ts';

/** Whether a time is further ahead than clock skew explains. */
export function isFuture(time: Date, now: Date): boolean {
  return time.getTime() > now.getTime() + SKEW;
}

/** What narrows down the latest backup. */
export interface LatestFilter {
  /** Only those that were finished before it count. For an adopted one, only its start is known. */
  readonly before?: Date | undefined;
  /** Backups of this origin are preferred, if there are any. Another cluster may use the same location. */
  readonly origin?: string | undefined;
}

/**
 * The backup that people mean by the latest, or by the latest from before a moment. One that was made before a restore
 * has data that was replaced on purpose, so it has to be named.
 */
export function latestBackup(
  backups: readonly ListedBackup[],
  now: Date,
  { before, origin }: LatestFilter = {},
): ListedBackup | undefined {
  const eligible = backups.filter(
    ({ kind, started, finished, provenBy }) =>
      kind !== 'pre-restore' &&
      (before === undefined || (provenBy === ADOPTED ? started : finished) < before),
  );
  const own = eligible.filter((backup) => origin !== undefined && backup.origin === origin);
  return newestBackup(own, now) ?? newestBackup(eligible, now);
}

/**
 * The newest backup of the cluster that made the last one; never one that is dated in the future. The Raft index alone is not
 * enough: a lost cluster that was restored from an old backup has a lower index than the history that it abandoned.
 */
export function newestBackup(backups: readonly ListedBackup[], now: Date): ListedBackup | undefined {
  const past = backups.filter(({ finished }) => !isFuture(finished, now));
  const id = lastOf(past)?.cluster.id;
  const own = past.filter(({ cluster }) => cluster.id === id);
  const surpassing = countSurpassing(own);
  return lastOf(own.filter((each) => surpassing.get(each) === 0));
}

/** The one that was finished last. */
function lastOf(backups: readonly ListedBackup[]): ListedBackup | undefined {
  return backups.toSorted(byFinish).at(-1);
}

/** Sorts backups by when they were finished, oldest first. */
export function byFinish(a: ListedBackup, b: ListedBackup): number {
  return timeOf(a) - timeOf(b) || a.finished.getTime() - b.finished.getTime();
}

/** A backup was not made after the store received it. This corrects a clock that was ahead, and is true of copies too. */
function timeOf({ finished, stored = finished }: ListedBackup): number {
  return Math.min(finished.getTime(), stored.getTime());
}

/** A backup with an earlier date than the latest that may be the newer one, because its clock was behind. */
export function findMisdated(
  backups: readonly ListedBackup[],
  latest: ListedBackup,
  before?: Date,
): ListedBackup | undefined {
  const { stored, finished } = latest;
  // The times of a copy of the bucket are those of the copying.
  if (stored === undefined || stored.getTime() > finished.getTime() + SKEW) return undefined;
  return backups.findLast(
    ({ stored: time = stored, ...other }) =>
      other.kind !== 'pre-restore' &&
      other.origin === latest.origin &&
      other.cluster.id === latest.cluster.id &&
      other.raft.index > latest.raft.index &&
      other.finished < finished &&
      time > stored &&
      (before === undefined || time < before),
  );
}

/** Why `latest` is ambiguous if {@link findMisdated} finds a backup. */
export function misdatedMessage(latest: ListedBackup, misdated: ListedBackup): Words {
  return words`latest can mean two backups: ${nameToRestore(latest.key)} has the later date, but ${nameToRestore(misdated.key)} was stored later and has a higher Raft index`;
}
