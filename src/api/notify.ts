/**
 * The variables with the URLs that a run reports to. They are secrets, so they have no flags. Each command has its own:
 * a rehearsal that succeeds must not hide that backups have stopped.
 */
export const NOTIFY_VARIABLES = {
  backup: { success: 'BACKUP_SUCCESS_URL', failure: 'BACKUP_FAILURE_URL' },
  copy: { success: 'COPY_SUCCESS_URL', failure: 'COPY_FAILURE_URL' },
  rehearse: { success: 'REHEARSAL_SUCCESS_URL', failure: 'REHEARSAL_FAILURE_URL' },
} as const;

/** A command that reports its outcome to URLs. */
export type NotifyingCommand = keyof typeof NOTIFY_VARIABLES;

/** Which of the two URLs a run calls. */
export type RunStatus = 'success' | 'failure';

/** The keys of a `notifySecretRef`. */
export const NOTIFY_KEYS = { success: 'successUrl', failure: 'failureUrl' } as const;

/** Variable with the name of the CronJob that a Job was made from. Only set together with a `notifySecretRef`. */
export const CRON_JOB_VARIABLE = 'BACKUP_CRON_JOB';
