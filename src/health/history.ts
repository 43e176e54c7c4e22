import type { ClusterStatus } from '../api/cluster/status.ts';
import type { ReportedBackup, ReportedResult } from '../api/report.ts';
import { parseObjectKey } from '../archive/keys.ts';
import { acceptsBackup } from '../history/acceptance.ts';
import { canBeLatest } from '../history/backup.ts';
import { sealKeyFields } from '../seal-keys/needed.ts';
import { earlierTargetsOf } from './earlier-targets.ts';
import type { Cause } from './job-failure.ts';
import { type JobOutcome, problemOf } from './job-outcome.ts';

/** `status.backup` of a cluster. */
export type BackupStatus = NonNullable<ClusterStatus['backup']>;
/** A backup in a status. */
export type BackupMade = NonNullable<BackupStatus['lastSuccess']>;

/** Backups that the status lists. */
const RECENT = 5;

/** The status for `target`. Of another bucket or prefix only a summary stays. */
export function statusFor(before: BackupStatus, target: string): BackupStatus {
  if (before.target === target) return before;
  const earlierTargets = earlierTargetsOf(before, target);
  if (before.target === undefined) return { ...before, earlierTargets };
  const { lastAttemptTime, lastFailure, consecutiveFailures, nextRun, dueSince, countedJobs } = before;
  return {
    lastAttemptTime,
    lastFailure,
    consecutiveFailures,
    nextRun,
    dueSince,
    countedJobs,
    earlierTargets,
  };
}

/** The outcomes that the status does not include yet, in the order in which they ended. */
export function uncountedOutcomes(before: BackupStatus, outcomes: readonly JobOutcome[]): JobOutcome[] {
  return outcomes
    .filter(({ uid }) => before.countedJobs?.includes(uid) !== true)
    .toSorted((a, b) => a.ended.getTime() - b.ended.getTime());
}

/** Why a run has not applied `retention`. */
export function retentionHeldIn({ held }: ReportedResult): BackupStatus['retentionHeld'] {
  if (held === undefined) return undefined;
  const { reason, message, key, lastGood, losses, moreLosses } = held;
  return { reason, message, backup: key, lastGood, losses, moreLosses };
}

/** What a backup run has found that needs a decision. It replaces what was known. */
function warningsIn(report: ReportedResult): BackupStatus {
  const { unusable } = report.inventory ?? {};
  return {
    retentionHeld: retentionHeldIn(report),
    unusable: unusable === undefined ? undefined : { reason: 'BackupDamaged', backup: unusable },
    // A run that could not list knows nothing about a predecessor, and a cut report may lack it.
    ...(report.inventory && (report.verdict ?? report.inventory.predecessor) && { predecessor: predecessorIn(report) }),
  };
}

function predecessorIn({ inventory }: ReportedResult): BackupStatus['predecessor'] {
  const { predecessor: found } = inventory ?? {};
  if (found === undefined) return undefined;
  const { count, newest, finished, clusters } = found;
  return { count, backup: newest, time: finished, ...(clusters !== undefined && { clusters }) };
}

/**
 * The status after one more run.
 * @param target the current target. A run that used an earlier one only counts as a success or failure
 */
export function afterRun(before: BackupStatus, outcome: JobOutcome, target: string): BackupStatus {
  const { report, ended, job } = outcome;
  const failure = problemOf(outcome);
  const { consecutiveFailures = 0 } = before;
  return {
    ...before,
    // Without its report, only a listing can find the backup.
    ...(outcome.succeeded && report === undefined && { target: undefined }),
    ...(report?.backup &&
      outcome.target === target && {
        ...listingFields(before, outcome),
        ...(canBeLatest(report.backup) && { lastSuccess: madeOf(report.backup) }),
        ...warningsIn(report),
      }),
    ...(failure && { lastFailure: { time: ended.toISOString(), job, ...causeFields(failure) } }),
    consecutiveFailures: hasBackup(outcome) ? 0 : consecutiveFailures + 1,
    lastAttemptTime: ended.toISOString(),
  };
}

/**
 * The status after a listing, unless a backup run has reported on the target meanwhile.
 * @param origin UID of the cluster. Backups of an earlier cluster with its name never become `lastSuccess`
 */
export function afterInventory(
  before: BackupStatus,
  outcome: JobOutcome,
  target: string,
  origin: string,
): BackupStatus {
  const { report } = outcome;
  const failure = problemOf(outcome);
  const isKnown = before.target === target && before.targetFailure === undefined;
  if (isKnown || outcome.target !== target) return before;
  // Write-only credentials still make good backups; only their count stays unknown.
  if (failure !== undefined && failure.code !== 'store-forbidden') {
    return { ...before, target, targetFailure: causeFields(failure) };
  }
  const status = {
    ...before,
    // Without a count the bucket is not listed again.
    ...(failure && { count: undefined, bytes: undefined }),
    ...listingFields(before, outcome),
    ...(report && listedIn(before, report, origin)),
    listedTime: outcome.ended.toISOString(),
  };
  return withoutBackups(status, before.damaged ?? []);
}

function listedIn(before: BackupStatus, report: ReportedResult, origin: string): BackupStatus {
  const own = report.recent?.find((backup) => backup.origin === origin);
  const predecessor = predecessorIn(report);
  // The run that made a backup reports more about it than a listing does.
  const isNew = own !== undefined && canBeLatest(own) && own.key !== before.lastSuccess?.key;
  // A listing reports only lost engines, so it does not end a hold that the cluster's own run has found.
  const isJudged = report.verdict !== undefined && (own === undefined || report.held !== undefined);
  const held = isJudged && { retentionHeld: retentionHeldIn(report) };
  return { ...(isNew && { lastSuccess: madeOf(own) }), ...(predecessor && { predecessor }), ...held };
}

/**
 * The status without some backups. If `lastSuccess` is among them, the previous backup of the same OpenBao takes its
 * place.
 */
export function withoutBackups(status: BackupStatus, keys: readonly string[]): BackupStatus {
  if (keys.length === 0) return status;
  const recent = status.recent?.filter(({ key }) => !keys.includes(key));
  const latest = status.lastSuccess?.key;
  if (latest === undefined || !keys.includes(latest)) return { ...status, recent };
  const { clusterId } = parseObjectKey(latest) ?? {};
  return { ...status, recent, lastSuccess: regularBackups({ recent }).find(({ key }) => isOfCluster(key, clusterId)) };
}

/** Whether a backup is of an OpenBao: its name has the start of the cluster ID. */
export function isOfCluster(key: string, clusterId: string | undefined): boolean {
  return clusterId !== undefined && parseObjectKey(key)?.clusterId === clusterId.slice(0, 8);
}

/** Whether a backup is known to be of another OpenBao, as those from before a restore may be. */
export function isOfOtherCluster(key: string, clusterId: string | undefined): boolean {
  return clusterId !== undefined && parseObjectKey(key)?.clusterId !== undefined && !isOfCluster(key, clusterId);
}

/** The listed backups that can be the latest. A pre-restore backup has data that was replaced. */
export function regularBackups({ recent = [] }: BackupStatus): BackupMade[] {
  return recent.filter(canBeLatest);
}

/**
 * Whether a cluster follows several earlier ones, of which the last may be empty too. While it has no backup, a listing
 * reports the first of two as the predecessor of the second.
 */
export function hasSeveralPredecessors(status: BackupStatus): boolean {
  const [newest] = regularBackups(status);
  const { predecessor, lastSuccess } = status;
  if (predecessor?.clusters !== undefined) return true;
  if (predecessor === undefined || lastSuccess !== undefined || newest === undefined) return false;
  return newest.key !== predecessor.backup;
}

/**
 * The status with the predecessor of a cluster that has no backup yet. A listing cannot report it: it does not know the
 * live cluster.
 * @param clusterId OpenBao's own ID of the cluster
 */
export function withListedPredecessor(status: BackupStatus, clusterId: string | undefined): BackupStatus {
  const { predecessor, lastSuccess, count = 1 } = status;
  const [newest] = regularBackups(status);
  if ((predecessor ?? lastSuccess) !== undefined || newest === undefined) return status;
  return regularBackups(status).every(({ key }) => isOfOtherCluster(key, clusterId))
    ? { ...status, predecessor: { count, backup: newest.key, time: newest.time } }
    : status;
}

/** The data that external servers have now. */
export interface LiveServers {
  /** OpenBao's own ID of them. */
  readonly clusterId: string | undefined;
  readonly isEmpty: boolean;
  /** Keys of the backups that restores have sent to them. */
  readonly restored: readonly string[];
  /** Key in the annotation {@link ACCEPTED}. */
  readonly accepted: string | undefined;
}

/**
 * The status with a predecessor if external servers lack the data of the latest backup. Others run them, so they can
 * come back empty under the same OpenBaoCluster, and then no backup can log in to report that.
 */
export function withReplacedServers(
  status: BackupStatus,
  { clusterId, isEmpty, restored, accepted }: LiveServers,
): BackupStatus {
  const { predecessor, lastSuccess, count = 1 } = status;
  const [newest] = regularBackups(status);
  if (predecessor !== undefined || newest === undefined) return status;
  if (!isEmpty && !isOfOtherCluster(newest.key, clusterId)) return status;
  const isAccepted = lastSuccess !== undefined && acceptsBackup(accepted, lastSuccess.key);
  const chosen = [...restored, ...(isAccepted ? [lastSuccess.key] : [])];
  return chosen.some((key) => isOfCluster(key, clusterId))
    ? status
    : { ...status, predecessor: { count, backup: newest.key, time: newest.time } };
}

/** Whether a restore has brought another cluster's data, of which no backup has been made since. */
function wasReplaced({ recent: [newest] = [] }: BackupStatus, clusterId: string | undefined): boolean {
  return newest?.kind === 'pre-restore' && isOfOtherCluster(newest.key, clusterId);
}

/** Name of the latest backup, unless the predecessor has made it. */
export function successorBackup({ predecessor, lastSuccess }: BackupStatus): string | undefined {
  const { clusterId } = parseObjectKey(predecessor?.backup ?? '') ?? {};
  return lastSuccess && !isOfCluster(lastSuccess.key, clusterId) ? lastSuccess.key : undefined;
}

/**
 * The status without a predecessor that a person has settled: the next backup run would report the same.
 * @param clusterId OpenBao's own ID of the cluster, which a restore takes from the backup
 * @param accepted key in the annotation {@link ACCEPTED}
 */
export function withoutSettled(
  status: BackupStatus,
  clusterId: string | undefined,
  accepted: string | undefined,
): BackupStatus {
  const { predecessor, count } = status;
  if (predecessor === undefined) return status;
  const isAccepted = acceptsBackup(accepted, successorBackup(status) ?? '');
  const isSettled = isAccepted || count === 0 || isOfCluster(predecessor.backup, clusterId);
  return isSettled || wasReplaced(status, clusterId) ? { ...status, predecessor: undefined } : status;
}

/**
 * Makes the newest backup `lastSuccess` if it has this cluster's data, although an earlier OpenBaoCluster made it. That
 * happens when a cluster is recreated on its volumes, or restored.
 * @param clusterId OpenBao's own ID of the cluster, which is part of the data
 */
export function withEarlierBackup(status: BackupStatus, clusterId: string | undefined): BackupStatus {
  const [newest] = regularBackups(status);
  if (status.lastSuccess !== undefined || newest === undefined || clusterId === undefined) return status;
  return isOfCluster(newest.key, clusterId) ? { ...status, lastSuccess: newest } : status;
}

/**
 * The status whose `lastSuccess` has the data that the cluster has now: after a restore, the last backup can be of the
 * replaced cluster. While a predecessor is reported, it is still open which of the two is the cluster.
 * @param clusterId OpenBao's own ID of the cluster
 */
export function withOwnSuccess(status: BackupStatus, clusterId: string | undefined): BackupStatus {
  const { lastSuccess, predecessor } = status;
  if (lastSuccess === undefined || predecessor !== undefined) return status;
  if (canBeLatest(lastSuccess) && !isOfOtherCluster(lastSuccess.key, clusterId)) return status;
  return { ...status, lastSuccess: regularBackups(status).find(({ key }) => isOfCluster(key, clusterId)) };
}

/** Whether the latest backup was made before the cluster started with the data of an older one. */
export function isInherited({ lastSuccess, lastAttemptTime }: BackupStatus, startedWith: string | undefined): boolean {
  return lastAttemptTime === undefined && startedWith !== undefined && lastSuccess?.key !== startedWith;
}

/** What a run saw of the target. */
function listingFields(before: BackupStatus, { report, target, ended }: JobOutcome): BackupStatus {
  const made = report?.backup && madeOf(report.backup);
  // The run reports more about its own backup than about the listed ones.
  const listed = report?.recent
    ?.map((each) => (each.key === made?.key ? made : madeOf(each)))
    .concat(omittedBackups(report, before));
  const recent = listed ?? [...(made ? [made] : []), ...(before.recent ?? [])];
  return {
    ...(report?.inventory && {
      count: report.inventory.count,
      bytes: report.inventory.bytes,
      ...sealKeyFields(report.inventory),
      versions: versionsIn(report.inventory),
      listedTime: ended.toISOString(),
      verdict: report.verdict,
      keptLosses: report.keptLosses,
    }),
    recent: recent.filter(({ key }) => before.damaged?.includes(key) !== true).slice(0, RECENT),
    target,
    targetFailure: undefined,
  };
}

function versionsIn({ versions, newest = '' }: NonNullable<ReportedResult['inventory']>): BackupStatus['versions'] {
  return versions?.map(({ key = newest, ...rest }) => ({ ...rest, key }));
}

/**
 * The number of consecutive failed runs, with the last cause. A run that made its backup but could not delete old ones
 * counts as one, although it resets `consecutiveFailures`.
 */
export function failedRuns(status: BackupStatus): { readonly count: number; readonly cause: string } {
  const { lastFailure, lastAttemptTime, consecutiveFailures = 0 } = status;
  return lastFailure === undefined || lastFailure.time !== lastAttemptTime
    ? { count: 0, cause: '' }
    : { count: Math.max(1, consecutiveFailures), cause: lastFailure.code };
}

/** Whether a run made a backup, even if its retention failed. */
export function hasBackup({ succeeded, report }: JobOutcome): boolean {
  return succeeded || report?.backup !== undefined;
}

function madeOf(backup: ReportedBackup & Pick<BackupMade, 'rootKeyRead' | 'raftIndex'>): BackupMade {
  const { key, kind, bytes, sha256, started, finished, leaderSeconds, source, sealKeyId, provenBy } = backup;
  const seconds = (new Date(finished).getTime() - new Date(started).getTime()) / 1_000;
  const blocked = leaderSeconds !== undefined && { leaderSeconds };
  const from = source && { source: { role: source.role, address: source.address } };
  const { rootSealKeyId, rootKeyRead, raftIndex } = backup;
  const position = raftIndex !== undefined && { raftIndex };
  const sealed = {
    ...(sealKeyId !== undefined && { sealKeyId }),
    ...(rootSealKeyId !== undefined && { rootSealKeyId }),
    ...(rootKeyRead === true && { rootKeyRead }),
  };
  return {
    key,
    kind,
    time: finished,
    bytes,
    sha256,
    seconds,
    ...blocked,
    ...from,
    ...sealed,
    ...position,
    provenBy,
  };
}

/** Copies field by field: the API server refuses a status with unknown fields. */
export function causeFields({ code, message, hint }: Cause): Cause {
  return { code, message, ...(hint !== undefined && { hint }) };
}

/**
 * The backups that a cut report had no room for in `recent`, taken from the earlier status. None unless the counts add
 * up: otherwise backups were added or deleted that the report does not name.
 */
export function omittedBackups<T extends { readonly key: string }>(
  { cut, recent = [], inventory }: ReportedResult,
  before: { readonly recent?: readonly T[] | undefined; readonly count?: number | undefined },
): T[] {
  if (cut !== true || inventory === undefined || (inventory.deleted ?? 0) > 0) return [];
  const { oldest = '', count } = inventory;
  const known = before.recent ?? [];
  const added = recent.filter((listed) => known.every(({ key }) => key !== listed.key));
  if (before.count !== count - added.length) return [];
  const older = known.filter(({ key }) => key >= oldest && recent.every((listed) => key < listed.key));
  return older.slice(0, Math.max(0, count - recent.length));
}

/** The size of a cluster's latest backup, which time limits and resources follow. */
export function latestBackupBytes(status: BackupStatus | undefined): number | undefined {
  return (status?.lastSuccess ?? status?.recent?.[0])?.bytes;
}
