import { type BackupSpec, backupTimeout } from '../api/cluster/backup.ts';
import type { Condition, Finding } from '../api/condition.ts';
import type { Reason } from '../api/reasons.ts';
import { controlCharacterProblem } from '../api/target-rules.ts';
import { sentence, withoutStop } from '../base/failure.ts';
import { shellWords } from '../base/shell.ts';
import { formatBytes } from '../base/units.ts';
import type { ClusterNames } from '../model/names.ts';
import { sharedKubectlCommands } from '../printed/kubectl.ts';
import { missingSealKey, type SealKeys } from '../seal-keys/keys.ts';
import { type BackupHealth, backupHealth, type HealthProblem } from './backup-health.ts';
import { type BackupStatus, failedRuns, isInherited, latestBackupBytes } from './history.ts';
import type { Cause } from './job-failure.ts';
import { REPORT_LOST } from './job-outcome.ts';
import { unusableBackup } from './losses.ts';
import { lateFrom, scheduleProblem } from './schedule.ts';
import { targetUrl } from './target.ts';

/** What decides whether a backup could be made now. */
export interface Readiness {
  /** What is wrong with the Secrets. */
  readonly secrets: string | undefined;
  /** Whether a Job tries the login. Otherwise only a role can be checked, and not a token. */
  readonly isLoginTried?: boolean;
  /** The result of the last check of the login; undefined before the first one. */
  readonly login: Finding<'BackupLogin'> | undefined;
  /** What keeps a backup, or the Job that lists the target, from starting. */
  readonly stuck: string | undefined;
  /** Why the pinned executor cannot be pulled, with the fix. */
  readonly image?: string | undefined;
  /** A likely cause if the store is unreachable. */
  readonly storageHint?: string | undefined;
  /** Why the network policies are certain to block the store. */
  readonly storageBlocked?: string | undefined;
  /** Why the CronJob does not follow the spec. */
  readonly unapplied?: string | undefined;
}

const UNTIL_SAME_VERSION = 'Until then backups are started, but none is counted, deleted, copied or restored';

/** Whether a backup could be made now. Of several obstacles it names the one to fix first. */
export function readyFinding(backup: BackupSpec, status: BackupStatus, seen: Readiness): Finding<'BackupReady'> {
  const type = 'BackupReady';
  // The stored result may be about an earlier role.
  const checksLogin = seen.isLoginTried === true || backup.jwtAuthRole !== undefined;
  const login = checksLogin ? seen.login : undefined;
  const obstacle = [
    obstacleOf('SecretNotUsable', seen.secrets),
    obstacleOf('TargetNotUsable', nameProblem(backup)),
    // Without the executor, no Job can try the login or the bucket.
    obstacleOf('PodStuck', seen.image),
    obstacleOf(
      'OtherVersion',
      status.executorProblem && `${withoutStop(status.executorProblem)}. ${UNTIL_SAME_VERSION}`,
    ),
    login?.status === 'False' ? login : undefined,
    obstacleOf('NetworkClosed', seen.storageBlocked),
    obstacleOf('TargetNotUsable', targetProblem(status, seen.storageHint)),
    obstacleOf('PodStuck', seen.stuck),
    obstacleOf('ScheduleNotValid', scheduleProblem(backup)),
    obstacleOf('NotApplied', seen.unapplied),
  ].find((found) => found !== undefined);
  if (obstacle !== undefined) return { ...obstacle, type, status: 'False' };

  const place = targetUrl(backup.target);
  const isUnasked = checksLogin && login?.status !== 'True';
  const unasked = isUnasked ? 'OpenBao' : place;
  return isUnasked || status.target !== place
    ? { type, status: 'Unknown', reason: 'NotAsked', message: `${unasked} has not been checked yet` }
    : { type, status: 'True', reason: 'Ready', message: `backups go to ${place}` };
}

function obstacleOf(
  reason: Reason<'BackupReady'>,
  message: string | undefined,
): Pick<Finding<'BackupReady'>, 'reason' | 'message'> | undefined {
  return message === undefined ? undefined : { reason, message };
}

/**
 * Reports a control character in a name of the target. The API server refuses such a name, but a stored resource may
 * have one.
 */
function nameProblem({ target }: BackupSpec): string | undefined {
  const problem = controlCharacterProblem(target);
  return problem && `spec.backup.target.${problem.field}: ${problem.description}`;
}

function targetProblem({ targetFailure }: BackupStatus, storageHint: string | undefined): string | undefined {
  if (targetFailure === undefined) return undefined;
  const isUnreported = ['no-report', REPORT_LOST].includes(targetFailure.code);
  const what = isUnreported ? 'cannot list the backup target' : 'spec.backup.target';
  return `${what}: ${sentence(withStorageHint(targetFailure, storageHint))}`;
}

/** What decides whether backups are made as they should. */
export interface BackupHealthFacts extends Pick<Readiness, 'storageHint'> {
  /** Why a run that should have started has not. */
  readonly stuck: string | undefined;
  readonly sealKeys: SealKeys;
  readonly names: Pick<ClusterNames, 'namespace' | 'cluster' | 'backup'>;
  /** Key of the backup that `spec.initFrom` has restored. */
  readonly startedWith?: string | undefined;
  readonly now: Date;
}

/** Whether a recent backup can be restored. Of several problems it names the most urgent. */
export function healthFinding(backup: BackupSpec, status: BackupStatus, seen: BackupHealthFacts): Finding {
  const { lastSuccess, count = 0 } = status;
  const unusable = unusableBackup(status);
  const problems: Partial<Record<HealthProblem, string | undefined>> = {
    SealKeyMissing: missingSealKey(seen.names, seen.sealKeys, lastSuccess, isInherited(status, seen.startedWith)),
    ...(unusable && { [unusable.reason]: unusable.message }),
    PodStuck: seen.stuck,
    LastRunFailed: (lastSuccess && nameProblem(backup)) ?? failureMessage(status, seen.storageHint),
    Late: lateMessage(backup, status, seen),
    ScheduleNotValid: backup.suspend ? undefined : scheduleProblem(backup),
    TooOld: tooOldMessage(backup, status, seen.now),
  };
  const health = backupHealth(problems, lastSuccess !== undefined);
  const messages: Partial<Record<BackupHealth['reason'], string | undefined>> = {
    ...problems,
    NoBackupYet: noBackupMessage(count, seen),
    Proven: lastSuccess && `latest verified backup: ${lastSuccess.key} (${formatBytes(lastSuccess.bytes)})`,
  };
  return { type: 'BackupHealthy', ...health, message: messages[health.reason] ?? '' };
}

function noBackupMessage(count: number, { startedWith }: BackupHealthFacts): string {
  if (startedWith !== undefined) return `no backup has been made since the cluster started with ${startedWith}`;
  return count === 0
    ? 'no backup has been made yet'
    : `this cluster has made no backup yet. Those in the bucket (${count}) are from an earlier cluster with its ` +
        'name. Only if this one has come back empty, and should have their data, restore it before the first backup';
}

function failureMessage(status: BackupStatus, storageHint: string | undefined): string | undefined {
  const { lastFailure } = status;
  if (lastFailure === undefined || failedRuns(status).count === 0) return undefined;
  return `${lastFailure.job}: ${sentence(withStorageHint(lastFailure, storageHint))}`;
}

/** Milliseconds for which a backup counts as recent if there is no schedule. */
const MAX_UNSCHEDULED_AGE_MS = 7 * 24 * 3_600_000;

function tooOldMessage(
  { schedule, suspend }: BackupSpec,
  { lastSuccess }: BackupStatus,
  now: Date,
): string | undefined {
  if (lastSuccess === undefined || (schedule !== undefined && !suspend)) return undefined;
  if (now.getTime() - Date.parse(lastSuccess.time) <= MAX_UNSCHEDULED_AGE_MS) return undefined;
  const cause = suspend ? 'spec.backup.suspend is true' : 'spec.backup.schedule is not set';
  return `the latest backup is from ${lastSuccess.time}, and ${cause}. Back up now, and turn the schedule on`;
}

function lateMessage(
  spec: BackupSpec,
  status: BackupStatus,
  { names: { namespace, backup }, now }: BackupHealthFacts,
): string | undefined {
  const { dueSince } = status;
  const timeout = backupTimeout(spec, latestBackupBytes(status));
  if (dueSince === undefined || now <= lateFrom(dueSince, timeout)) return undefined;
  return (
    `no backup since the one due at ${dueSince}. ` +
    `Run ${sharedKubectlCommands(shellWords({ namespace })).describe({ kind: 'cronjob', name: backup })}, ` +
    'and check for quotas and for a run that is still active'
  );
}

/**
 * The conditions of a cluster without `spec.backup` that used to have backups.
 * @param known its stored conditions
 */
export function unwantedFindings(known: readonly Pick<Condition, 'type'>[] = []): Finding[] {
  const message = 'no backups are made: spec.backup is not set';
  const others = (
    ['BackupRestorable', 'BackupsIntact', 'BackupCopied', 'RetentionHeld', 'PredecessorBackups'] as const
  ).filter((one) => known.some(({ type }) => type === one));
  return (['BackupReady', 'BackupHealthy', ...others] as const).map((type) => ({
    type,
    status: 'Unknown',
    reason: 'NotWanted',
    message,
  }));
}

/** Adds a hint about the cluster's network policies, which the executor cannot know about. */
export function withStorageHint(cause: Cause, storageHint: string | undefined): Cause {
  return cause.code === 'store-unreachable' && storageHint !== undefined ? { ...cause, hint: storageHint } : cause;
}
