import type { ClusterStatus } from '../../api/cluster/status.ts';
import type { ReportedBackup, ReportedResult } from '../../api/report.ts';
import { parseObjectKey } from '../../snapshot/keys.ts';
import { omittedBackups } from './cut-report.ts';
import type { Cause } from './job-failure.ts';
import type { Outcome } from './job-outcome.ts';

/** `status.backup` of a cluster. */
export type BackupStatus = NonNullable<ClusterStatus['backup']>;
/** A backup in a status. */
export type BackupMade = NonNullable<BackupStatus['lastSuccess']>;

/** Backups that the status lists. */
const RECENT = 5;

/** What of a status still holds when backups go to `target`: what it says of another bucket does not. */
export function statusFor(before: BackupStatus, target: string): BackupStatus {
  if (before.target === undefined || before.target === target) return before;
  const { lastAttemptTime, lastFailure, consecutiveFailures, nextRun, dueSince, countedJobs } = before;
  return { lastAttemptTime, lastFailure, consecutiveFailures, nextRun, dueSince, countedJobs };
}

/** Those that the status does not contain yet, in the order in which they ended. It names all that are still there. */
export function newsFor(before: BackupStatus, outcomes: readonly Outcome[]): Outcome[] {
  return outcomes
    .filter(({ uid }) => before.countedJobs?.includes(uid) !== true)
    .toSorted((a, b) => a.ended.getTime() - b.ended.getTime());
}

/** Annotation of an OpenBaoCluster: key of the backup that may differ from those before it. */
export const ACCEPTED = 'openbao.org/accepted-backup';

/** Why a run has deleted no old backup although `retention` says so. */
function heldIn({ held }: ReportedResult): BackupStatus['retentionHeld'] {
  return held && { reason: held.reason, message: held.message, backup: held.key };
}

/**
 * The status after one more run.
 * @param target where backups go now; a run that was begun before that was changed only counts
 */
export function afterRun(before: BackupStatus, outcome: Outcome, target: string): BackupStatus {
  const { report, ended, job, failure } = outcome;
  const { consecutiveFailures = 0 } = before;
  return {
    ...before,
    // Its pod was gone before its report was read: the target has to be listed.
    ...(outcome.succeeded && report === undefined && { target: undefined }),
    ...(report?.backup &&
      outcome.target === target && {
        ...found(before, outcome),
        lastSuccess: madeOf(report.backup),
        retentionHeld: heldIn(report),
      }),
    ...(failure && { lastFailure: { time: ended.toISOString(), job, ...wordsOf(failure) } }),
    consecutiveFailures: hasBackup(outcome) ? 0 : consecutiveFailures + 1,
    lastAttemptTime: ended.toISOString(),
  };
}

/**
 * The status after the target was listed, as for {@link afterRun}. A run that ended meanwhile has reported more.
 * @param origin of backups that this cluster made: its uid. Those of an earlier one of its name prove nothing about it
 */
export function afterInventory(
  before: BackupStatus,
  outcome: Outcome,
  target: string,
  origin: string,
): BackupStatus {
  const { report, failure } = outcome;
  const isKnown = before.target === target && before.targetFailure === undefined;
  if (isKnown || outcome.target !== target) return before;
  // Credentials that may only write make good backups; how many there are then stays unknown.
  if (failure !== undefined && failure.code !== 'store-forbidden') {
    return { ...before, target, targetFailure: wordsOf(failure) };
  }
  const own = report?.recent?.find((backup) => backup.origin === origin);
  return { ...before, ...found(before, outcome), ...(own && { lastSuccess: madeOf(own) }) };
}

/**
 * The status where the newest backup counts although another OpenBaoCluster of this name has made it: one that is applied again keeps
 * its data, and a restore brings data back.
 * @param clusterId OpenBao's own id of the cluster, which goes with the data
 */
export function withEarlierBackup(status: BackupStatus, clusterId: string | undefined): BackupStatus {
  const [newest] = status.recent ?? [];
  if (status.lastSuccess !== undefined || newest === undefined || clusterId === undefined) return status;
  const isSame = parseObjectKey(newest.key)?.clusterId === clusterId.slice(0, 8);
  return isSame ? { ...status, lastSuccess: newest } : status;
}

/** What a run saw of the target. */
function found(before: BackupStatus, { report, target }: Outcome): BackupStatus {
  const made = report?.backup && madeOf(report.backup);
  const listed = report?.recent?.map(madeOf).concat(omittedBackups(report, before.recent));
  const recent = listed ?? [...(made ? [made] : []), ...(before.recent ?? [])];
  return {
    ...(report?.inventory && { count: report.inventory.count, bytes: report.inventory.bytes }),
    recent: recent.slice(0, RECENT),
    target,
    targetFailure: undefined,
  };
}

/**
 * Runs in a row that failed, with the cause of the last one. One that made its backup and could not delete old ones
 * counts as well, though it breaks the row of those that made none.
 */
export function failedRuns(status: BackupStatus): { readonly count: number; readonly cause: string } {
  const { lastFailure, lastAttemptTime, consecutiveFailures = 0 } = status;
  return lastFailure === undefined || lastFailure.time !== lastAttemptTime
    ? { count: 0, cause: '' }
    : { count: Math.max(1, consecutiveFailures), cause: lastFailure.code };
}

/** Whether a run made a backup: one whose retention failed has done so all the same. */
export function hasBackup({ succeeded, report }: Outcome): boolean {
  return succeeded || report?.backup !== undefined;
}

function madeOf(backup: ReportedBackup & Pick<BackupMade, 'rootKeyRead'>): BackupMade {
  const { key, kind, bytes, sha256, started, finished, leaderSeconds, source, sealKeyId, provenBy } = backup;
  const seconds = (new Date(finished).getTime() - new Date(started).getTime()) / 1_000;
  const held = leaderSeconds !== undefined && { leaderSeconds };
  const from = source && { source: { role: source.role, address: source.address } };
  const { rootSealKeyId, rootKeyRead } = backup;
  const sealed = {
    ...(sealKeyId !== undefined && { sealKeyId }),
    ...(rootSealKeyId !== undefined && { rootSealKeyId }),
    ...(rootKeyRead === true && { rootKeyRead }),
  };
  return { key, kind, time: finished, bytes, sha256, seconds, ...held, ...from, ...sealed, provenBy };
}

/** Field by field: the API server refuses a status with one more than the schema has. */
function wordsOf({ code, message, hint }: Cause): Cause {
  return { code, message, ...(hint !== undefined && { hint }) };
}
