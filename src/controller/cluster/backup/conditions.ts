import type { BackupSpec } from '../../../api/cluster/backup.ts';
import type { Condition } from '../../../api/condition.ts';
import { sentence } from '../../../base/failure.ts';
import { shellWord } from '../../../base/shell.ts';
import { formatBytes } from '../../../base/units.ts';
import type { Finding } from '../../../kube/conditions.ts';
import { acceptCommand, failedRuns, type BackupStatus } from '../../../model/backup/history.ts';
import { unusableBackup } from '../../../model/backup/losses.ts';
import { withCommands } from '../../../model/backup/login.ts';
import { lateFrom, scheduleProblem } from '../../../model/backup/schedule.ts';
import { targetUrl } from '../../../model/backup/target.ts';
import type { Cause } from '../../../model/backup/job-failure.ts';
import type { ClusterNames } from '../../../model/names.ts';
import { missingSealKey, type SealKeys } from '../../../model/seal-keys.ts';

/** What decides whether a backup could be made now. */
export interface Readiness {
  /** What is wrong with the Secrets. */
  readonly secrets: string | undefined;
  /** Whether a Job tries the login. Otherwise only a role can be checked, and not a token. */
  readonly isLoginTried?: boolean;
  /** What OpenBao says of the login; undefined while it was not asked. */
  readonly login: Finding | undefined;
  /** What keeps a backup, or the Job that lists the target, from starting. */
  readonly stuck: string | undefined;
  /** What may keep backups from a store that cannot be reached. */
  readonly storageHint?: string | undefined;
  /** What does so for certain. */
  readonly storageBlocked?: string | undefined;
}

/** Whether a backup could be made now. Of several obstacles it names the one that has to go first. */
export function readyFinding(backup: BackupSpec, status: BackupStatus, seen: Readiness): Finding {
  const type = 'BackupReady';
  // What is known of the login may be about an earlier role.
  const checksLogin = seen.isLoginTried === true || backup.jwtAuthRole !== undefined;
  const login = checksLogin ? seen.login : undefined;
  const obstacle = [
    obstacleOf('SecretNotUsable', seen.secrets),
    login?.status === 'False' ? login : undefined,
    obstacleOf('NetworkClosed', seen.storageBlocked),
    obstacleOf('TargetNotUsable', targetTrouble(status, seen.storageHint)),
    obstacleOf('PodStuck', seen.stuck),
    obstacleOf('ScheduleNotValid', scheduleProblem(backup)),
  ].find((found) => found !== undefined);
  if (obstacle !== undefined) return { ...obstacle, type, status: 'False' };

  const place = targetUrl(backup.target);
  const isUnasked = checksLogin && login === undefined;
  const unasked = isUnasked ? 'OpenBao' : place;
  return isUnasked || status.target !== place
    ? { type, status: 'Unknown', reason: 'NotAsked', message: `${unasked} has not been checked yet` }
    : { type, status: 'True', reason: 'Ready', message: `backups go to ${place}` };
}

function obstacleOf(
  reason: Finding['reason'],
  message: string | undefined,
): Pick<Finding, 'reason' | 'message'> | undefined {
  return message === undefined ? undefined : { reason, message };
}

function targetTrouble({ targetFailure }: BackupStatus, storageHint: string | undefined): string | undefined {
  if (targetFailure === undefined) return undefined;
  const what = targetFailure.code === 'no-report' ? 'cannot list the backup target' : 'spec.backup.target';
  return `${what}: ${sentence(withStorageHint(targetFailure, storageHint))}`;
}

/** What decides whether backups are made as they should. */
export interface Health extends Pick<Readiness, 'storageHint'> {
  /** Why a run that should have started has not. */
  readonly stuck: string | undefined;
  readonly sealKeys: SealKeys;
  /** Name of the CronJob that makes backups. */
  readonly cronJob: string;
  readonly now: Date;
}

/** Whether a recent backup can be restored. Of several problems it names the most urgent. */
export function healthFinding(backup: BackupSpec, status: BackupStatus, seen: Health): Finding {
  const type = 'BackupHealthy';
  const { lastSuccess, count = 0 } = status;
  const problem = [
    obstacleOf('SealKeyMissing', missingSealKey(seen.sealKeys, lastSuccess)),
    unusableBackup(status),
    obstacleOf('PodStuck', seen.stuck),
    obstacleOf('LastRunFailed', failureMessage(status, seen.storageHint)),
    obstacleOf('Late', lateMessage(backup, status, seen)),
    obstacleOf('ScheduleNotValid', backup.suspend ? undefined : scheduleProblem(backup)),
    obstacleOf('TooOld', tooOldMessage(backup, status, seen.now)),
  ].find((found) => found !== undefined);
  if (problem !== undefined) return { type, status: 'False', ...problem };
  if (lastSuccess === undefined) {
    const message =
      count === 0
        ? 'no backup has been made yet'
        : `this cluster has made no backup yet. Those in the bucket (${count}) are from an earlier cluster with its name`;
    return { type, status: 'Unknown', reason: 'NoBackupYet', message };
  }
  const message = `latest verified backup: ${lastSuccess.key} (${formatBytes(lastSuccess.bytes)})`;
  return { type, status: 'True', reason: 'Proven', message };
}

function failureMessage(status: BackupStatus, storageHint: string | undefined): string | undefined {
  const { lastFailure } = status;
  if (lastFailure === undefined || failedRuns(status).count === 0) return undefined;
  return `${lastFailure.job}: ${sentence(withStorageHint(lastFailure, storageHint))}`;
}

/** Milliseconds for which a backup counts as recent when no schedule says when the next one is due. */
const MAX_UNSCHEDULED_AGE = 7 * 24 * 3_600_000;

function tooOldMessage(
  { schedule, suspend }: BackupSpec,
  { lastSuccess }: BackupStatus,
  now: Date,
): string | undefined {
  if (lastSuccess === undefined || (schedule !== undefined && !suspend)) return undefined;
  if (now.getTime() - Date.parse(lastSuccess.time) <= MAX_UNSCHEDULED_AGE) return undefined;
  const cause = suspend ? 'spec.backup.suspend is true' : 'spec.backup.schedule is not set';
  return `the latest backup is from ${lastSuccess.time}, and ${cause}. Back up now, and turn the schedule on`;
}

function lateMessage(
  { timeout }: BackupSpec,
  { dueSince }: BackupStatus,
  { cronJob, now }: Health,
): string | undefined {
  if (dueSince === undefined || now <= lateFrom(dueSince, timeout)) return undefined;
  return (
    `no backup since the one due at ${dueSince}. Run kubectl describe cronjob ${cronJob}, and check for quotas and for a run that is ` +
    'still active'
  );
}

/**
 * Whether old backups are kept until the latest one is accepted.
 * @param accepted key of the backup that was
 */
export function retentionFinding(
  { retentionHeld, lastSuccess }: BackupStatus,
  { namespace, cluster }: Pick<ClusterNames, 'namespace' | 'cluster'>,
  accepted: string | undefined,
): Finding[] {
  const type = 'RetentionHeld';
  if (retentionHeld === undefined || retentionHeld.backup === accepted) {
    const message =
      retentionHeld === undefined
        ? 'old backups are deleted as spec.backup.retention says'
        : `${retentionHeld.backup} was accepted: the next backup deletes old ones as spec.backup.retention says`;
    return lastSuccess === undefined ? [] : [{ type, status: 'False', reason: 'NotHeld', message }];
  }
  const { reason, message, backup, lastGood } = retentionHeld;
  const kept =
    lastGood === undefined
      ? 'No old backup is deleted until you accept this one'
      : `${lastGood} has the data from before, and is kept until you accept this one`;
  const what = `${message}. ${kept}. If its data is right, run`;
  const command = `kubectl ${acceptCommand(cluster, backup, `--namespace=${namespace}`)}`;
  return [
    { type, status: 'True', reason: reason as Finding['reason'], message: withCommands(what, [command]) },
  ];
}

const PREDECESSOR = 'PredecessorBackups';

/**
 * Whether backups of an earlier cluster with this name wait for a decision.
 * @param known conditions of the cluster
 */
export function predecessorFinding(
  { predecessor }: BackupStatus,
  { namespace, cluster }: Pick<ClusterNames, 'namespace' | 'cluster'>,
  known: readonly Pick<Condition, 'type'>[] = [],
): Finding[] {
  const type = PREDECESSOR;
  if (predecessor === undefined) {
    const message = 'no backups of an earlier cluster wait for a decision';
    return known.some((one) => one.type === type)
      ? [{ type, status: 'False', reason: 'Settled', message }]
      : [];
  }
  const { count, backup, time } = predecessor;
  const what =
    `the bucket has ${count} backup(s) of an earlier cluster with this name and other data, the latest from ${time}. If this cluster ` +
    'should have that data, restore it with the first command, which needs the seal key of that cluster. Otherwise run the second';
  const commands = [
    `kubectl openbao restore ${cluster} --namespace=${namespace} --backup=${shellWord(backup)}`,
    `kubectl ${acceptCommand(cluster, backup, `--namespace=${namespace}`)}`,
  ];
  return [{ type, status: 'True', reason: 'Undecided', message: withCommands(what, commands) }];
}

/**
 * For a cluster without `spec.backup`, of which the status may still tell something from before.
 * @param known its conditions
 */
export function unwantedFindings(known: readonly Pick<Condition, 'type'>[] = []): Finding[] {
  const message = 'no backups are made: spec.backup is not set';
  const others = ['BackupRestorable', 'RetentionHeld', PREDECESSOR].filter((one) =>
    known.some(({ type }) => type === one),
  );
  return ['BackupReady', 'BackupHealthy', ...others].map((type) => ({
    type,
    status: 'Unknown',
    reason: 'NotWanted',
    message,
  }));
}

/** The executor cannot know that it was the network of its own cluster that let it reach nothing. */
export function withStorageHint(cause: Cause, storageHint: string | undefined): Cause {
  return cause.code === 'store-unreachable' && storageHint !== undefined
    ? { ...cause, hint: storageHint }
    : cause;
}
