import type { BackupSpec } from '../../api/cluster/backup.ts';
import { scheduleProblem } from '../../health/schedule.ts';
import { TARGET, targetUrl } from '../../health/target.ts';
import type { CronJob, ServiceAccount } from '../../kube/kinds.ts';
import type { KubeManifest } from '../../kube/object.ts';
import { type ClusterNames, labelsOf } from '../../model/names.ts';
import { withDigest } from '../model/job-digest.ts';
import { type ExecutorInput, executorJob } from './executor-pod.ts';
import { notifyVariables } from './notify-variables.ts';

/** A date that no year has: a CronJob needs a schedule, and one without a schedule of its own must never fire. */
export const NEVER = '0 0 31 2 *';

/** Marks Jobs that were created while backups were paused, to distinguish them from those that a user suspended. */
export const SUSPENDED_BY_OPERATOR = 'openbao.org/held';

/** The identity of backup Jobs. Its name is part of the contract: roles in OpenBao are bound to it. */
export function backupAccount(names: ClusterNames, backup: BackupSpec): KubeManifest<ServiceAccount> {
  return {
    metadata: {
      name: names.backupAccount,
      namespace: names.namespace,
      labels: labelsOf(names.cluster, 'backup'),
      annotations: backup.serviceAccountAnnotations,
    },
    automountServiceAccountToken: false,
  };
}

/**
 * The CronJob that makes backups; `kubectl create job --from=cronjob/<cluster>-backup` makes one on demand.
 * @param input its `backupsSuspended` suspends new runs, scheduled and manual, while members change: replacing a leader
 *   while it sends a snapshot would freeze the cluster. CronJob.suspend would not do, since it stops only the schedule.
 */
export function backupCronJob(input: ExecutorInput & { readonly backupsSuspended: boolean }): KubeManifest<CronJob> {
  const { names, backup, backupsSuspended } = input;
  const labels = labelsOf(names.cluster, 'backup');
  const schedule = scheduleProblem(backup) === undefined ? backup.schedule : undefined;
  const extras = { env: notifyVariables('backup', names.backup, backup.notifySecretRef) };
  // Whether runs are suspended is not part of the digest.
  const { metadata, spec } = withDigest({
    metadata: { labels, annotations: { [TARGET]: targetUrl(backup.target) } },
    spec: executorJob({ ...input, extras }, 'backup'),
  });
  return {
    metadata: { name: names.backup, namespace: names.namespace, labels },
    spec: {
      schedule: schedule ?? NEVER,
      timeZone: schedule && backup.timeZone,
      suspend: backup.suspend || schedule === undefined,
      concurrencyPolicy: 'Forbid',
      // A run that could not start for an hour is caught up once, not a hundred times.
      startingDeadlineSeconds: 3_600,
      successfulJobsHistoryLimit: 3,
      failedJobsHistoryLimit: 3,
      jobTemplate: {
        metadata: {
          labels,
          annotations: {
            ...metadata.annotations,
            ...(backupsSuspended && { [SUSPENDED_BY_OPERATOR]: 'true' }),
          },
        },
        spec: { ...spec, suspend: backupsSuspended },
      },
    },
  };
}
