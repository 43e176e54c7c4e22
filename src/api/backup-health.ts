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
type HealthProblem = (typeof PROBLEMS)[number];

/** What is known of a cluster's backups. */
export interface HealthFacts {
  /** Whether a backup was ever made. */
  readonly hasBackup: boolean;
  /** Runs that have failed in a row. One that made its backup and then failed counts too. */
  readonly failedRuns: number;
  /** The other problems. Any value but undefined means that one was found. */
  readonly problems: Partial<Readonly<Record<HealthProblem, unknown>>>;
}

/** The condition BackupHealthy, without its message. */
export type BackupHealth =
  | { readonly status: 'False'; readonly reason: HealthProblem }
  | { readonly status: 'Unknown'; readonly reason: 'NoBackupYet' }
  | { readonly status: 'True'; readonly reason: 'Proven' };

/** Decides BackupHealthy, for the operator's status and for the executor's metrics file. */
export function backupHealth({ hasBackup, failedRuns, problems }: HealthFacts): BackupHealth {
  const found = { ...problems, LastRunFailed: failedRuns > 0 ? failedRuns : undefined };
  const reason = PROBLEMS.find((each) => found[each] !== undefined);
  if (reason !== undefined) return { status: 'False', reason };
  return hasBackup ? { status: 'True', reason: 'Proven' } : { status: 'Unknown', reason: 'NoBackupYet' };
}
