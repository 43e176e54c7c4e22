/** What makes BackupHealthy false, most urgent first. */
const PROBLEMS = [
  'SealKeyMissing',
  'BackupMissing',
  'BackupDamaged',
  'PodStuck',
  'LastRunFailed',
  'Late',
  'ScheduleNotValid',
  'TooOld',
] as const;

/** A reason of BackupHealthy with the status `False`. */
export type HealthProblem = (typeof PROBLEMS)[number];

/** The condition BackupHealthy, without its message. */
export type BackupHealth =
  | { readonly status: 'False'; readonly reason: HealthProblem }
  | { readonly status: 'Unknown'; readonly reason: 'NoBackupYet' }
  | { readonly status: 'True'; readonly reason: 'Proven' };

/**
 * Decides BackupHealthy, for the operator's status and for the executor's metrics file.
 * @param problems undefined or false for each one that was not found
 */
export function backupHealth(problems: Partial<Record<HealthProblem, unknown>>, hasBackup: boolean): BackupHealth {
  const reason = PROBLEMS.find((each) => (problems[each] ?? false) !== false);
  if (reason !== undefined) return { status: 'False', reason };
  return hasBackup ? { status: 'True', reason: 'Proven' } : { status: 'Unknown', reason: 'NoBackupYet' };
}
