import type { FailureCode } from '../../../base/failure.ts';
import type { BackupStatus } from '../../../health/history.ts';
import { steadyBackoffDelay } from '../../../kube/backoff.ts';
import type { ReadContext } from '../../model/context.ts';
import type { ObservedBackups } from './observe.ts';
import type { BackupChange } from './steps.ts';

const MINUTE = 60_000;

/** Milliseconds for which the CronJob has to start a run that is due. */
const START_MS = 2 * MINUTE;
/** Milliseconds before the next scheduled run in which no other one starts: Kubernetes would let both run at once. */
const MARGIN_MS = 5 * MINUTE;

/** Milliseconds before a Job is repeated that has failed so many times in a row: from a minute to an hour. */
export function retryDelay(failures: number): number {
  return steadyBackoffDelay(failures, { first: MINUTE, longest: 60 * MINUTE });
}

/**
 * When to start a backup that the schedule has asked for, and that was not made, in milliseconds since 1970; undefined
 * if none is to start.
 * @param isOwed whether a backup that comes ahead of the schedule is still to be made
 */
export function retryTime(
  { secrets, backups }: Pick<ObservedBackups, 'secrets' | 'backups'>,
  status: BackupStatus,
  isOwed: boolean,
): number | undefined {
  if (secrets.problem !== undefined || backups.some(({ outcome }) => outcome === undefined)) return undefined;
  const { dueSince, lastAttemptTime = '' } = status;
  if (dueSince === undefined) return isOwed ? afterFailure(status) : undefined;
  const due = Date.parse(dueSince);
  return Date.parse(lastAttemptTime) >= due ? afterFailure(status) : due + START_MS;
}

/** Failures of runs that may have stored their backup. Another run would end in the same way. */
const NOT_REPEATED: ReadonlySet<string> = new Set<FailureCode>(['backup-unusable', 'other-version']);

/** When to repeat a failed backup, in milliseconds since 1970; undefined if it is not repeated. */
function afterFailure({ consecutiveFailures = 0, lastFailure }: BackupStatus): number | undefined {
  if (consecutiveFailures === 0 || lastFailure === undefined || NOT_REPEATED.has(lastFailure.code)) return undefined;
  return Date.parse(lastFailure.time) + retryDelay(consecutiveFailures);
}

/** Starts the backup of a {@link retryTime} that has come. `time` is in milliseconds since 1970. */
export function retrySteps(
  { operator, names }: ReadContext,
  { nextRun = '' }: BackupStatus,
  time: number,
): BackupChange[] {
  const now = operator.now().getTime();
  if (now < time || !(Date.parse(nextRun) - now > MARGIN_MS)) return [];
  // Named like the CronJob's own runs, so that the executor stores and reports it as scheduled.
  return [{ action: 'startRun', from: 'backup', name: `${names.backup}-${Math.floor(time / MINUTE)}` }];
}
