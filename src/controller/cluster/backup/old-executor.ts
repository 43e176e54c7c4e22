import type { Finding } from '../../../api/condition.ts';
import { hasRules, type RetentionSpec } from '../../../api/retention.ts';
import type { BackupStatus } from '../../../health/history.ts';
import type { JobOutcome } from '../../../health/job-outcome.ts';
import { hasLimit, parseLimits } from '../../../history/retention-limits.ts';

/** Whether an earlier executor is given no limit, and so keeps backups that should be deleted. */
function needsRules(retention: RetentionSpec): boolean {
  return hasRules(retention) && hasLimit(parseLimits(retention));
}

/** Whether a run has ignored `retention`. Its report decides, since different executors have had the same version. */
export function rulesFields({ report }: JobOutcome, retention: RetentionSpec = {}): BackupStatus {
  if (report?.backup === undefined) return {};
  return { executorTooOld: (needsRules(retention) && report.backup.knowsRules !== true) || undefined };
}

/** The condition RetentionHeld if the executor cannot apply `retention`. A suspected loss of data comes first. */
export function oldExecutorFinding(retention: RetentionSpec, status: BackupStatus): Finding[] | undefined {
  if (status.executorTooOld !== true || status.retentionHeld !== undefined || !needsRules(retention)) return undefined;
  const message =
    'the executor of the last backup is too old for keep, minAge and pinned in spec.backup.retention, ' +
    'so it deletes no backup. ' +
    'Remove or update spec.backup.executorImage, and back up again';
  return [{ type: 'RetentionHeld', status: 'True', reason: 'ExecutorTooOld', message }];
}
