import type { BackupStatus } from '../../health/history.ts';
import { targetUrl } from '../../health/target.ts';
import { isTrue } from '../../kube/conditions.ts';
import { digestOf } from '../../seal-keys/keys.ts';
import type { ReadContext } from '../model/context.ts';
import { hasDefaultLogins } from '../model/default-logins.ts';
import { BACKUP_LOGIN } from '../openbao/backup-role.ts';
import type { ObservedBackups } from './backup/observe.ts';
import { type BackupChange, startOnceSteps } from './backup/steps.ts';

/**
 * Starts the backup of {@link isFirstBackupOwed}. The caller checks that backups are not suspended, as while a restore
 * is pending.
 */
export function firstBackupSteps(
  { cluster, names }: ReadContext,
  observed: ObservedBackups,
  status: BackupStatus,
): BackupChange[] {
  const target = targetUrl(observed.spec.target);
  // One name for each location, so that a run that fails is repeated only after its delay.
  const name = `${names.cluster}-first-${digestOf(`${cluster.metadata.uid} ${target}`)}`;
  // Kubernetes deletes the first Job once three retries have failed.
  const hasFailed = (status.consecutiveFailures ?? 0) > 0 && status.lastFailure?.job.startsWith(names.backup) === true;
  return hasFailed ? [] : startOnceSteps(observed, name);
}

/**
 * Whether a backup is to be made ahead of the schedule, since the location has none. Skipped if the spec configures its
 * own login.
 */
export function isFirstBackupOwed(
  { cluster }: ReadContext,
  { spec, secrets }: ObservedBackups,
  status: BackupStatus,
): boolean {
  const isWanted = hasDefaultLogins(cluster) && spec.schedule !== undefined && !spec.suspend;
  const isPossible = secrets.problem === undefined && isTrue(cluster.status?.conditions, BACKUP_LOGIN);
  return isWanted && isPossible && isEmpty(status, targetUrl(spec.target));
}

/**
 * Whether a listing has shown that the location has no backup, and it is not known to have had one. A backup of a
 * recreated, empty cluster would otherwise become the latest one, or hide that backups have vanished.
 */
function isEmpty(status: BackupStatus, target: string): boolean {
  const { count, targetFailure, lastSuccess, predecessor, unusable, lastLoss } = status;
  const signs = [targetFailure, lastSuccess, predecessor, unusable, lastLoss];
  return status.target === target && count === 0 && signs.every((sign) => sign === undefined);
}
