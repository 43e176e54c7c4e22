import { Gauge, type Registry } from 'prom-client';
import { backupTimeout } from '../../api/cluster/backup.ts';
import type { OpenBaoCluster } from '../../api/cluster/resource.ts';
import { clusterSpecSchema } from '../../api/cluster/spec.ts';
import { CLUSTER_METRICS, type MetricText } from '../../api/metrics.ts';
import { isFailing } from '../../health/copies.ts';
import { type BackupStatus, failedRuns, latestBackupBytes } from '../../health/history.ts';
import type { RehearsalStatus } from '../../health/rehearsals.ts';
import { lateFrom, timesOf } from '../../health/schedule.ts';
import type { Stored } from '../../kube/object.ts';
import { shownSpecOf } from '../../model/shown-spec.ts';

type Cluster = Stored<OpenBaoCluster>;
type Labels = Readonly<Record<string, string>>;

/** One sample of a cluster: its labels beside `namespace` and `name`, and its value. */
type Sample = readonly [labels: Labels, value: number];

type Sampler = (cluster: Cluster, now: Date) => readonly Sample[];

/** An unknown value is left out, since zero would be wrong. */
const only = (value: number | undefined): Sample[] => (value === undefined ? [] : [[{}, value]]);

const secondsOf = (time: string | undefined): number | undefined =>
  time === undefined ? undefined : new Date(time).getTime() / 1_000;

/** `status.backup`, unless `spec.backup` was removed. */
function backupOf({ spec, status }: Cluster): BackupStatus | undefined {
  return (spec as { readonly backup?: object } | undefined)?.backup && status?.backup;
}

/** A number out of `status.backup`. */
function ofBackup(read: (status: BackupStatus) => number | undefined): Sampler {
  return (cluster) => {
    const status = backupOf(cluster);
    return only(status && read(status));
  };
}

/** A number out of `status.backup.rehearsal`, while rehearsals are wanted. */
function ofRehearsal(read: (status: RehearsalStatus) => number | undefined): Sampler {
  return (cluster) => {
    const { backup } = shownSpecOf(cluster);
    const status = backup?.rehearsal && backupOf(cluster)?.rehearsal;
    return only(status && read(status));
  };
}

const SAMPLERS: Readonly<Record<keyof typeof CLUSTER_METRICS, Sampler>> = {
  openbao_cluster_condition: ({ status }) =>
    (status?.conditions ?? []).map(({ type, status: is, reason }) => [{ type, status: is, reason }, 1]),
  openbao_cluster_created_timestamp_seconds: ({ metadata }) => only(secondsOf(metadata.creationTimestamp)),
  openbao_cluster_certificate_expiry_timestamp_seconds: ({ status }) => only(secondsOf(status?.certificateExpiry)),
  openbao_backup_last_run_timestamp_seconds: ofBackup(({ lastAttemptTime }) => secondsOf(lastAttemptTime)),
  openbao_backup_last_success_timestamp_seconds: ofBackup(({ lastSuccess }) => secondsOf(lastSuccess?.time)),
  openbao_backup_overdue_seconds: (cluster, now) => only(overdue(cluster, now)),
  openbao_backup_consecutive_failures: (cluster) => {
    const status = backupOf(cluster);
    if (status === undefined) return [];
    const { cause, count } = failedRuns(status);
    return [[{ cause }, count]];
  },
  openbao_backup_size_bytes: ofBackup(({ lastSuccess }) => lastSuccess?.bytes),
  openbao_backup_duration_seconds: ofBackup(({ lastSuccess }) => lastSuccess?.seconds),
  openbao_backup_leader_hold_seconds: ofBackup(({ lastSuccess }) => lastSuccess?.leaderSeconds),
  openbao_backup_stored_copies: ofBackup(({ count }) => count),
  openbao_backup_stored_bytes: ofBackup(({ bytes }) => bytes),
  openbao_backup_last_loss_timestamp_seconds: ofBackup(({ lastLoss }) => secondsOf(lastLoss?.time)),
  openbao_backup_copy_healthy: (cluster) =>
    (backupOf(cluster)?.copies ?? []).map(({ name, reason }) => [{ copy: name }, Number(!isFailing(reason))]),
  openbao_backup_copy_latest_timestamp_seconds: (cluster) =>
    (backupOf(cluster)?.copies ?? []).flatMap(({ name, latest }): Sample[] =>
      latest ? [[{ copy: name }, Date.parse(latest.time) / 1_000]] : [],
    ),
  openbao_cluster_rehearsal_last_success_timestamp_seconds: ofRehearsal(({ time }) => secondsOf(time)),
  openbao_cluster_rehearsal_duration_seconds: ofRehearsal(({ recoverySeconds }) => recoverySeconds),
  openbao_cluster_rehearsal_data_age_seconds: ofRehearsal(({ dataAgeSeconds }) => dataAgeSeconds),
  openbao_cluster_rehearsal_level: ofRehearsal(({ level }) => level),
};

/**
 * Registers the metrics of each cluster. They are read from the status at each scrape, so every replica of the operator
 * has them from its start.
 * @param clusters returns the current clusters
 */
export function registerClusterMetrics(registry: Registry, clusters: () => readonly Cluster[], now: () => Date): void {
  for (const [name, samples] of Object.entries(SAMPLERS)) {
    const { help, labels = [] }: MetricText = CLUSTER_METRICS[name as keyof typeof CLUSTER_METRICS];
    new Gauge({
      name,
      help,
      labelNames: ['namespace', 'name', ...labels],
      registers: [registry],
      collect() {
        this.reset();
        for (const cluster of clusters()) {
          const { namespace, name: of } = cluster.metadata;
          for (const [more, value] of samples(cluster, now())) this.set({ namespace, name: of, ...more }, value);
        }
      },
    });
  }
}

function overdue(cluster: Cluster, now: Date): number | undefined {
  const status = backupOf(cluster);
  const { backup } = clusterSpecSchema.safeParse(cluster.spec).data ?? {};
  if (status === undefined || backup === undefined) return undefined;
  // The status is not updated while every reconcile of the cluster fails.
  const { dueSince } = timesOf(backup, status, now);
  if (dueSince === undefined) return 0;
  const timeout = backupTimeout(backup, latestBackupBytes(status));
  return Math.max(0, (now.getTime() - lateFrom(dueSince, timeout).getTime()) / 1_000);
}
