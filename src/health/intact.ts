import type { Inventory } from '../api/report.ts';
import type { BackupStatus } from './history.ts';

/** Backups that have vanished or were overwritten. */
export type LostBackups = NonNullable<BackupStatus['lastLoss']>;

/** The condition about vanished and overwritten backups. */
export const BACKUPS_INTACT = 'BackupsIntact';

/** Milliseconds for which a loss keeps the condition `False`. */
const LOSS_LASTS_MS = 24 * 3_600_000;

/**
 * The longest gap between two listings that still gives an exact count. The bucket is listed about every hour. After a
 * longer gap, the operator may have missed runs and their deletions.
 */
const MAX_GAP_MS = 3 * 3_600_000;

/** What a Job has found in the bucket. */
export interface BucketSighting {
  /** How many backups are missing that the retention of backup runs has not deleted. */
  readonly missing: number;
  readonly inventory?: Inventory | undefined;
  /** When the Job ended. */
  readonly ended?: Date;
  /** Whether no other backup run may have changed the bucket meanwhile. */
  readonly isAlone?: boolean;
  /** Whether `spec.backup.retention` has limits. */
  readonly hasRetention?: boolean;
}

/** What a {@link BucketSighting} means. */
export interface BucketAssessment {
  /** Backups that neither retention nor `prune` has deleted. */
  readonly vanished: number;
  /** Backups that were overwritten, if that is news. */
  readonly overwritten: number;
  readonly fields: Pick<BackupStatus, 'lastLoss' | 'lastListing'>;
}

/** Compares what a Job has found with the status. */
export function assessLoss(before: BackupStatus, seen: BucketSighting, now: Date): BucketAssessment {
  const { inventory } = seen;
  const vanished = Math.max(0, seen.missing - prunedSince(before, inventory));
  // Executors report an overwrite for a week.
  const isKnown = timeOf(inventory?.overwritten?.last) <= timeOf(before.lastLoss?.time);
  const { count: overwritten = 0, first } = (isKnown ? undefined : inventory?.overwritten) ?? {};
  const lastLoss = {
    time: now.toISOString(),
    count: vanished,
    ...(overwritten > 0 && { overwritten }),
    ...intactTime(before, seen, now, first),
  };
  const isLoss = overwritten > 0 || isAlarming(before, seen, vanished);
  return { vanished, overwritten, fields: { ...listingIn(before, seen), ...(isLoss && { lastLoss }) } };
}

/** Whether vanished backups are a loss to report. */
function isAlarming(before: BackupStatus, seen: BucketSighting, vanished: number): boolean {
  const { count = vanished, lastListing, consecutiveFailures = 0 } = before;
  if (vanished === 0) return false;
  if (2 * vanished > count) return true;
  // A few count only if the number is exact.
  const { oldest, pruned } = seen.inventory ?? {};
  if (lastListing?.pruned === undefined || pruned === undefined) return false;
  // A run that has overlapped, failed or was missed may have deleted backups without a report.
  const isRecent = Number(seen.ended) - timeOf(lastListing.time) <= MAX_GAP_MS;
  if (seen.isAlone !== true || consecutiveFailures > 0 || !isRecent) return false;
  // Where nothing else deletes, a lifecycle rule is the retention. It takes the oldest backups first.
  return seen.hasRetention === true || pruned !== 0 || oldest === lastListing.oldest;
}

/** Milliseconds since 1970; NaN without a time. */
const timeOf = (time = ''): number => Date.parse(time);

function prunedSince({ lastListing }: BackupStatus, inventory: Inventory | undefined): number {
  const earlier = lastListing?.pruned;
  const pruned = inventory?.pruned;
  if (earlier === undefined || pruned === undefined) return 0;
  // The count starts again if its record was deleted.
  return pruned < earlier ? pruned : pruned - earlier;
}

function listingIn({ lastListing }: BackupStatus, { inventory, ended }: BucketSighting): BucketAssessment['fields'] {
  if (inventory === undefined || ended === undefined) return {};
  const { oldest, pruned = lastListing?.pruned, versioned } = inventory;
  return { lastListing: { time: ended.toISOString(), oldest, pruned, versioned } };
}

/** For a versioned bucket, the last time at which it was known to be intact. An attack may span several listings. */
function intactTime(
  { lastListing, lastLoss }: BackupStatus,
  { inventory }: BucketSighting,
  now: Date,
  firstOverwrite: string | undefined,
): Pick<LostBackups, 'asOf'> {
  if ((inventory?.versioned ?? lastListing?.versioned) !== true) return {};
  const times = [
    // Kubernetes rounds the end of a Job down to a second, in which its manifest may have been stored.
    timeOf(lastListing?.time) + 1_000,
    timeOf(firstOverwrite),
    lastLoss && isRecentLoss(lastLoss, now) ? timeOf(lastLoss.asOf) : NaN,
  ].filter((time) => !Number.isNaN(time));
  return times.length === 0 ? {} : { asOf: new Date(Math.min(...times)).toISOString() };
}

/** Whether a loss still keeps the condition `BackupsIntact` false. */
export function isRecentLoss({ time }: LostBackups, now: Date): boolean {
  return now.getTime() - Date.parse(time) < LOSS_LASTS_MS;
}
