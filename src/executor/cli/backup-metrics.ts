import type { Reason } from '../../api/reasons.ts';
import type { Inventory, ReportedResult } from '../../api/report.ts';
import { SETTINGS, type Settings } from '../../api/settings.ts';
import { parseObjectKey } from '../../archive/keys.ts';
import { FAILURES } from '../../base/failure.ts';
import { parseDuration } from '../../base/units.ts';
import { backupHealth, type HealthProblem } from '../../health/backup-health.ts';
import { hasLimit } from '../../history/retention-limits.ts';
import { policyOf } from '../config/retention.ts';
import type { EndedRun } from './ended-run.ts';
import { isToleratedDrop, type LossMetrics, lossMetrics } from './loss-metrics.ts';
import { type CommandMetrics, type ConditionLabels, type MetricValues, secondsOf } from './metric-values.ts';

/** Milliseconds after its due time from which a run counts as late. */
const GRACE_MS = 60 * 60_000;

/** The metrics of `backup`. */
export const BACKUP_METRICS: CommandMetrics = {
  mayReplaceFile: true,
  update: (values, run, settings) => {
    describeReadiness(values, run);
    describeRun(values, run, settings);
    describeHealth(values, run);
    const loss = lossIn(values, run, settings);
    if (loss !== undefined) describeLoss(values, loss.after);
  },
};

/** The metrics of `check`, which finds out whether backups could be made, and makes none. */
export const CHECK_METRICS: CommandMetrics = {
  update: (values, run, settings) => {
    describeReadiness(values, run);
    describeHealth(values, run);
    const loss = lossIn(values, run, settings);
    // `check` does not see limits that `backup` gets as flags, so the next backup decides.
    if (loss !== undefined && !isToleratedDrop(loss.before, loss.after)) describeLoss(values, loss.after);
  },
};

function describeReadiness(values: MetricValues, run: EndedRun): void {
  const created = values.get('openbao_cluster_created_timestamp_seconds')?.value ?? secondsOf(run.now);
  values.set('openbao_cluster_created_timestamp_seconds', created);
  values.setCondition('BackupReady', readiness(run));
}

/** The values that show lost backups, before and after a run. Undefined if the run has no result. */
function lossIn(
  values: MetricValues,
  { data, now }: EndedRun,
  settings: Settings,
): { readonly before: LossMetrics; readonly after: LossMetrics } | undefined {
  if (data === undefined) return undefined;
  const before = {
    accounted: values.get('openbao_backup_accounted_copies')?.value,
    oldest: values.get('openbao_backup_oldest_timestamp_seconds')?.value,
    lastLoss: values.get('openbao_backup_last_loss_timestamp_seconds')?.value,
  };
  return { before, after: lossMetrics(before, data, { now, hasRetention: hasLimit(policyOf(settings)) }) };
}

function describeLoss(values: MetricValues, { accounted, oldest, lastLoss }: LossMetrics): void {
  values.set('openbao_backup_accounted_copies', accounted);
  values.set('openbao_backup_oldest_timestamp_seconds', oldest);
  values.set('openbao_backup_last_loss_timestamp_seconds', lastLoss);
}

function describeRun(values: MetricValues, { now, data, failure }: EndedRun, settings: Settings): void {
  const { interval = parseDuration(SETTINGS.interval.default, '--interval') } = settings;
  values.set('openbao_backup_last_run_timestamp_seconds', secondsOf(now));
  values.set('openbao_backup_expected_timestamp_seconds', secondsOf(now) + (interval + GRACE_MS) / 1_000);
  // As in the operator, a run that only could not delete old backups counts as one failure.
  const failures = data?.backup ? Number(failure !== undefined) : runsWithoutBackup(values) + 1;
  values.set('openbao_backup_consecutive_failures', failures, { cause: failure?.code ?? '' });
  if (data !== undefined) describeData(values, data);
}

function describeData(values: MetricValues, { backup, inventory, held }: ReportedResult): void {
  if (backup !== undefined) describeBackup(values, backup);
  // Without an inventory, retention has not seen the other backups.
  if (inventory !== undefined) values.setCondition('RetentionHeld', hold(held));
}

function describeBackup(values: MetricValues, backup: NonNullable<ReportedResult['backup']>): void {
  const { started, finished, bytes, leaderSeconds } = backup;
  values.set('openbao_backup_last_success_timestamp_seconds', secondsOf(finished));
  values.set('openbao_backup_size_bytes', bytes);
  values.set('openbao_backup_duration_seconds', secondsOf(finished) - secondsOf(started));
  values.set('openbao_backup_leader_hold_seconds', leaderSeconds);
}

/** The condition BackupReady, as the operator has it. */
function readiness({ failure }: EndedRun): ConditionLabels<'BackupReady'> {
  if (failure === undefined) return { status: 'True', reason: 'Ready' };
  const { exit } = FAILURES[failure.code];
  // Codes of the store. A backup that exists shows that the target can be used.
  const isOfStore = exit >= FAILURES['store-unreachable'].exit && exit < FAILURES['retention-failed'].exit;
  if (isOfStore) return { status: 'False', reason: 'TargetNotUsable' };
  return { status: 'Unknown', reason: 'NotAsked' };
}

/** The condition RetentionHeld. */
function hold(held: ReportedResult['held']): ConditionLabels<'RetentionHeld'> {
  if (held === undefined) return { status: 'False', reason: 'NotHeld' };
  return { status: 'True', reason: held.reason };
}

function runsWithoutBackup(values: MetricValues): number {
  const failures = values.get('openbao_backup_consecutive_failures');
  return failures === undefined || failures.labels.cause === 'retention-failed' ? 0 : failures.value;
}

/** When the last backup began, in seconds since 1970; 0 without one. */
export function lastBackupStart(values: MetricValues): number {
  const finished = values.get('openbao_backup_last_success_timestamp_seconds')?.value ?? 0;
  return finished - (values.get('openbao_backup_duration_seconds')?.value ?? 0);
}

/** Why the latest backup cannot be restored. A run that has not seen the bucket changes nothing. */
function unusableReason({ data = {}, now }: EndedRun, values: MetricValues): Reason<'BackupHealthy'> | undefined {
  if (data.backup !== undefined) return undefined;
  if (data.inventory === undefined) {
    const before = values.condition('BackupHealthy')?.reason;
    return before === 'BackupDamaged' || before === 'BackupMissing' ? before : undefined;
  }
  if (data.inventory.unusable !== undefined) return 'BackupDamaged';
  return lacksLastBackup(data.inventory, lastBackupStart(values), now) ? 'BackupMissing' : undefined;
}

/**
 * Whether the bucket lacks the last backup. One from a clock that was ahead does not count as the newest.
 * @param started when the last backup began, in seconds since 1970
 */
function lacksLastBackup({ count, newest = '' }: Inventory, started: number, now: Date): boolean {
  if (started === 0 || started > secondsOf(now)) return false;
  const time = parseObjectKey(newest)?.time;
  return time === undefined ? count === 0 : secondsOf(time) < started - 1;
}

/** Sets the condition BackupHealthy. */
export function describeHealth(values: MetricValues, run: EndedRun): void {
  const unusable = unusableReason(run, values);
  const problems: Partial<Record<HealthProblem, boolean>> = {
    ...(unusable !== undefined && { [unusable]: true }),
    LastRunFailed: (values.get('openbao_backup_consecutive_failures')?.value ?? 0) > 0,
  };
  const hasBackup = values.get('openbao_backup_last_success_timestamp_seconds') !== undefined;
  values.setCondition('BackupHealthy', backupHealth(problems, hasBackup));
}
