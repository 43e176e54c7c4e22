import type { ReportedResult } from '../api/report.ts';
import { afterInventory, type BackupStatus, withoutBackups } from './history.ts';
import type { JobOutcome } from './job-outcome.ts';

/** Milliseconds after which the bucket is listed again. Just over an hour, so that hourly backups need no extra Job. */
const LIST_INTERVAL_MS = 65 * 60_000;

/** Annotation of an OpenBaoCluster: an RFC 3339 time. The operator lists the bucket unless it has done so since. */
export const LIST_BACKUPS = 'openbao.org/list-backups';

/** Milliseconds by which another clock may be ahead of the operator's. A later time would cause endless listings. */
export const MAX_SKEW_MS = 10_000;

/**
 * Whether to list the bucket again. An empty one has nothing to lose, and credentials that may not list leave no count.
 * @param requested value of the annotation {@link LIST_BACKUPS}
 * @param isStale whether the last listing no longer counts, however recent it is
 */
export function isListingDue(
  { count, listedTime, unusable }: BackupStatus,
  now: Date,
  { requested = '', isStale }: { readonly requested: string | undefined; readonly isStale: boolean },
): boolean {
  const listed = listedTime === undefined ? -Infinity : Date.parse(listedTime);
  const request = Date.parse(requested);
  if (listed < request && request <= now.getTime() + MAX_SKEW_MS) return true;
  if (count === undefined || (count === 0 && unusable === undefined)) return false;
  return isStale || now.getTime() - listed >= LIST_INTERVAL_MS;
}

/** Whether a run failed because the backup that it wanted to read, or the bucket, does not exist. */
export function foundNoBackup({ failure }: JobOutcome): boolean {
  return failure?.code === 'object-missing' || failure?.code === 'bucket-missing';
}

/**
 * Whether a listing shows that a backup is gone. It names only the newest ones, so an older one may be beyond its end.
 */
export function isMissingFrom({ inventory, recent = [] }: ReportedResult, key: string): boolean {
  if (inventory === undefined || recent.some((backup) => backup.key === key)) return false;
  const oldest = recent.at(-1)?.key;
  return recent.length >= inventory.count || (oldest !== undefined && oldest < key);
}

/**
 * The status after a listing that no backup run has overlapped, which corrects what was known.
 * @param origin UID of the cluster
 */
export function afterListing(before: BackupStatus, outcome: JobOutcome, target: string, origin: string): BackupStatus {
  if (outcome.target !== target) return before;
  const listed = afterInventory({ ...before, target: undefined }, outcome, target, origin);
  if (outcome.failure?.code === 'bucket-missing') return afterEmptying(listed);
  const { report } = outcome;
  if (report?.inventory === undefined) return listed;
  const unusable = unusableIn(hasNewer(listed, before) ? {} : before, report);
  const isGone = listed.lastSuccess !== undefined && isMissingFrom(report, listed.lastSuccess.key);
  return { ...listed, unusable, ...(isGone && { lastSuccess: undefined }) };
}

/** Whether a run whose report was lost has made a newer backup. It may have deleted the older ones. */
function hasNewer({ lastSuccess }: BackupStatus, before: BackupStatus): boolean {
  const known = [before.lastSuccess?.key, before.unusable?.backup];
  return lastSuccess !== undefined && known.every((key = '') => key < lastSuccess.key);
}

function unusableIn(before: BackupStatus, report: ReportedResult): BackupStatus['unusable'] {
  const { unusable: damaged } = report.inventory ?? {};
  if (damaged !== undefined) return { reason: 'BackupDamaged', backup: damaged };
  const { lastSuccess, unusable = lastSuccess && { reason: 'BackupMissing', backup: lastSuccess.key } } = before;
  if (unusable === undefined) return undefined;
  // One that was missing may be back, as after the removal of delete markers.
  const isBad = isMissingFrom(report, unusable.backup) || before.damaged?.includes(unusable.backup) === true;
  return isBad ? unusable : undefined;
}

/**
 * The status of a cluster that has made no backup yet, and whose listing ends before the backup that it started with.
 * That backup was deleted, or the store hides it, and perhaps later ones that need another seal key.
 * @param startedWith key of the backup that `spec.initFrom` has restored from the cluster's own folder
 */
export function withMissingStart(status: BackupStatus, startedWith: string | undefined): BackupStatus {
  const { recent = [], lastAttemptTime, unusable } = status;
  if (startedWith === undefined || (lastAttemptTime ?? unusable) !== undefined || recent.length === 0) return status;
  const isMissing = recent.every(({ key }) => key < startedWith);
  return isMissing ? { ...status, unusable: { reason: 'BackupMissing', backup: startedWith } } : status;
}

function afterEmptying(before: BackupStatus): BackupStatus {
  if (before.count === undefined) return before;
  const unusable = unusableIn(before, { inventory: { count: 0, bytes: 0 } });
  return {
    ...before,
    unusable,
    lastSuccess: undefined,
    recent: [],
    count: 0,
    bytes: 0,
    sealKeys: undefined,
    moreSealKeys: undefined,
    keptLosses: undefined,
  };
}

/** Damaged backups that the status remembers. */
const MAX_DAMAGED = 5;

/** Failures of a rehearsal that mean that the content of a backup is bad. */
const DAMAGE: ReadonlySet<string | undefined> = new Set(['snapshot-unproven', 'not-a-backup']);

/**
 * The status with what a rehearsal has found in the bucket.
 * @param isCurrent whether no backup run has overlapped it
 */
export function afterFindings(before: BackupStatus, outcome: JobOutcome, isCurrent: boolean): BackupStatus {
  if (outcome.target !== before.target) return before;
  const status = afterDamage(before, outcome, isCurrent);
  const { count = before.count } = outcome.report?.inventory ?? {};
  if (isCurrent && count === 0) return afterEmptying(status);
  // Its report does not name the backups, so a Job has to list them.
  const isSame = outcome.failure === undefined && status.unusable === undefined && count === before.count;
  return isSame ? status : { ...status, listedTime: undefined };
}

function afterDamage(before: BackupStatus, outcome: JobOutcome, isCurrent: boolean): BackupStatus {
  const { lastSuccess, damaged: known = [] } = before;
  const found = damagedIn(outcome, isCurrent ? lastSuccess : undefined);
  const whole = [...passedIn(outcome), ...(outcome.report?.rehearsal?.repaired ?? [])];
  const damaged = [...new Set([...found, ...known])].filter((key) => !whole.includes(key)).slice(0, MAX_DAMAGED);
  const status = withoutBackups({ ...before, damaged: damaged.length > 0 ? damaged : undefined }, damaged);
  return lastSuccess !== undefined && found.includes(lastSuccess.key)
    ? { ...status, unusable: { reason: 'BackupDamaged', backup: lastSuccess.key } }
    : status;
}

/** Keys of the backups that a rehearsal has read without a fault. */
function passedIn({ report, failure }: JobOutcome): (string | undefined)[] {
  const { key, older } = report?.rehearsal ?? {};
  // An older backup is read only after the latest has passed.
  if (older === undefined) return failure === undefined ? [key] : [];
  return older.result === 'verified' ? [key, older.key] : [key];
}

function namedIn({ older, damaged = [] }: NonNullable<ReportedResult['rehearsal']>): readonly string[] {
  return older?.result === 'damaged' ? [older.key] : damaged;
}

/**
 * Keys of the backups that a rehearsal has found damaged. A rehearsal that found no usable backup names none, but it
 * has tried the latest.
 */
function damagedIn({ report, failure }: JobOutcome, latest: BackupStatus['lastSuccess']): readonly string[] {
  const { rehearsal } = report ?? {};
  if (rehearsal !== undefined) return namedIn(rehearsal);
  return DAMAGE.has(failure?.code) && latest !== undefined && latest.kind !== 'pre-restore' ? [latest.key] : [];
}

/** How many backups a run should have found and did not. Executors that do not report their deletions give 0. */
export function vanishedInRun(before: BackupStatus, { report, target }: JobOutcome): number {
  const { backup, inventory } = report ?? {};
  if (backup === undefined || inventory?.deleted === undefined || target !== before.target) return 0;
  const { count, lastSuccess, recent: [newest] = [] } = before;
  // Of runs that overlap, the one that ends last may have listed first.
  if (count === undefined || [lastSuccess, newest].some((known) => known && known.time >= backup.finished)) return 0;
  return Math.max(0, count + 1 - inventory.deleted - inventory.count);
}

/** How many backups a listing should have found and did not. */
export function vanishedInListing(before: BackupStatus, after: BackupStatus): number {
  // Without a target, a run has lost its report and may have deleted any number.
  if (before.target === undefined || before.count === undefined || after.count === undefined) return 0;
  return Math.max(0, before.count - after.count);
}

/** Why the latest backup cannot be restored, for a condition. */
export function unusableBackup({
  unusable,
  lastSuccess,
}: BackupStatus): { readonly reason: 'BackupMissing' | 'BackupDamaged'; readonly message: string } | undefined {
  if (unusable === undefined) return undefined;
  const left =
    lastSuccess === undefined
      ? 'No other backup of this cluster is known'
      : `The latest one left is ${lastSuccess.key}`;
  return unusable.reason === 'BackupMissing'
    ? {
        reason: 'BackupMissing',
        message: `${unusable.backup} is gone from the bucket. ${left}. Back up now, and find out who deleted it`,
      }
    : {
        reason: 'BackupDamaged',
        message: `${unusable.backup} is damaged or incomplete. ${left}. Back up now`,
      };
}
