/** The description of a metric. */
export interface MetricText {
  readonly help: string;
  /** The labels that the metric has beside `namespace` and `name` of the cluster. */
  readonly labels?: readonly string[];
}

/**
 * The metrics of each cluster, from the operator and from the metrics file of the executor: the same alerts work with
 * both.
 */
export const CLUSTER_METRICS = {
  openbao_cluster_condition: {
    help: '1 for each condition in the status of the cluster, with its current status and reason.',
    labels: ['type', 'status', 'reason'],
  },
  openbao_cluster_created_timestamp_seconds: { help: 'Unix time at which the cluster was created.' },
  openbao_cluster_certificate_expiry_timestamp_seconds: {
    help: 'Unix time at which the certificate of the members or its CA expires, whichever is first.',
  },
  openbao_backup_last_run_timestamp_seconds: {
    help: 'Unix time at which the last backup run ended, successful or not.',
  },
  openbao_backup_last_success_timestamp_seconds: {
    help: 'Unix time at which the latest verified backup was finished. Absent if there is none.',
  },
  openbao_backup_overdue_seconds: {
    help: 'Seconds by which a scheduled backup is overdue, after the time allowed for its run; 0 if none is.',
  },
  openbao_backup_consecutive_failures: {
    help: 'Consecutive failed backup runs, with the failure code of the last one as cause; 0 after a successful run.',
    labels: ['cause'],
  },
  openbao_backup_size_bytes: { help: 'Size of the latest backup in bytes.' },
  openbao_backup_duration_seconds: { help: 'Duration of the latest backup in seconds.' },
  openbao_backup_leader_hold_seconds: {
    help: 'Seconds for which the latest backup read from the leader, which cannot step down meanwhile.',
  },
  openbao_backup_stored_copies: { help: 'Number of backups in the bucket.' },
  openbao_backup_stored_bytes: { help: 'Total size of the backups in the bucket in bytes.' },
  openbao_backup_last_loss_timestamp_seconds: {
    help: 'Unix time at which backups were last found gone or overwritten, although retention had not done it.',
  },
  openbao_backup_copy_healthy: {
    help: '1 while a copy is up to date; 0 if its last run failed, it is behind, or it cannot run.',
    labels: ['copy'],
  },
  openbao_backup_copy_latest_timestamp_seconds: {
    help: 'Unix time at which the latest backup in a copy was made. Absent if the copy has none.',
    labels: ['copy'],
  },
  openbao_cluster_rehearsal_last_success_timestamp_seconds: {
    help: 'Unix time at which the last successful rehearsal of a restore ended. Absent if there was none.',
  },
  openbao_cluster_rehearsal_duration_seconds: {
    help: 'Seconds from the start of its download until the sandbox was unsealed: a part of a recovery.',
  },
  openbao_cluster_rehearsal_data_age_seconds: {
    help: 'Age of the data in that sandbox in seconds: the recovery point.',
  },
  openbao_cluster_rehearsal_level: {
    help: 'Level that it reached: 1 backup complete, 2 accepted by a server, 3 unsealed, 4 secret read.',
  },
} as const satisfies Record<string, MetricText>;

/** Metrics only for the file, which nothing updates between runs. Prometheus compares them with the current time. */
export const FILE_METRICS = {
  openbao_backup_accounted_copies: {
    help:
      'Number of backups in the bucket, plus those that prune has deleted. ' +
      'Only in the metrics file, to detect a loss.',
  },
  openbao_backup_oldest_timestamp_seconds: {
    help: 'Unix time at which the oldest backup in the bucket started. Only in the metrics file, to detect a loss.',
  },
  openbao_backup_expected_timestamp_seconds: {
    help: 'Unix time by which the next run of backup-executor should have ended. Only in its metrics file.',
  },
} as const satisfies Record<string, MetricText>;
