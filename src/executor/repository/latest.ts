import { SKEW } from '../../snapshot/history.ts';
import { countSurpassing } from '../../snapshot/surpass.ts';
import type { ListedBackup } from './catalogue.ts';

/** Whether a time is further ahead than clock skew explains. */
export function isFuture(time: Date, now: Date): boolean {
  return time.getTime() > now.getTime() + SKEW;
}

/** What narrows down the latest backup. */
export interface LatestFilter {
  /** Only those that were finished before it count. */
  readonly before?: Date | undefined;
  /** Backups of this origin are preferred, if there are any. Another cluster may use the same location. */
  readonly origin?: string | undefined;
}

/**
 * The backup that people mean by the latest, or by the latest from before a moment. One that was made before a restore
 * has data that was replaced on purpose, so it has to be named by its key.
 */
export function latestBackup(
  backups: readonly ListedBackup[],
  now: Date,
  { before, origin }: LatestFilter = {},
): ListedBackup | undefined {
  const eligible = backups.filter(
    ({ kind, finished }) => kind !== 'pre-restore' && (before === undefined || finished < before),
  );
  const own = eligible.filter((backup) => origin !== undefined && backup.origin === origin);
  return newestBackup(own, now) ?? newestBackup(eligible, now);
}

/**
 * The newest backup of the cluster that made the last one; never one that is dated in the future. The Raft index alone is not
 * enough: a lost cluster that was restored from an old backup has a lower index than the history that it gave up.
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
  return backups
    .toSorted((a, b) => timeOf(a) - timeOf(b) || a.finished.getTime() - b.finished.getTime())
    .at(-1);
}

/** A backup was not made after the store received it. This corrects a clock that was ahead, and holds for copies too. */
function timeOf({ finished, stored = finished }: ListedBackup): number {
  return Math.min(finished.getTime(), stored.getTime());
}
