import { APP_IMAGES } from '../../../scripts/app-images.ts';
import type { BackupSpec } from '../../../src/api/cluster/backup.ts';
import type { ClusterSpec } from '../../../src/api/cluster/spec.ts';
import { backupAccount } from '../../../src/controller/manifests/backup-cron-job.ts';
import { executorJob } from '../../../src/controller/manifests/executor-pod.ts';
import { type JobOutcome, outcomeOf } from '../../../src/health/job-outcome.ts';
import { type Desired, desired } from '../../../src/kube/apply.ts';
import { Job, Pod, ServiceAccount } from '../../../src/kube/kinds.ts';
import type { Stored } from '../../../src/kube/object.ts';
import type { ClusterNames } from '../../../src/model/names.ts';
import { ADMIN_AUDIENCE } from '../../servers/openbao-config.ts';
import type { NamespaceAccess } from './access.ts';

/** A cluster into which something is restored. */
export interface Destination {
  readonly names: ClusterNames;
  readonly spec: ClusterSpec;
}

/**
 * A Job that restores the newest backup of the cluster `from`, with the ServiceAccount that it needs: that of a backup
 * with another command and more rights.
 */
export function restoreJob(name: string, from: string, to: Destination, backup: BackupSpec): Desired[] {
  const image = APP_IMAGES['backup-executor'];
  const input = { ...to, image, backup: { ...backup, jwtAuthRole: 'admin' }, audience: ADMIN_AUDIENCE };
  return [
    desired(ServiceAccount, backupAccount(to.names, backup)),
    desired(Job, { metadata: { name }, spec: executorJob(input, 'restore', `--cluster=${from}`, '--skip-backup') }),
  ];
}

/** Lists the pods that a Job has at this moment. */
export function podsOfJob(space: NamespaceAccess, name: string): Promise<readonly Stored<Pod>[]> {
  return space.client.list(Pod, { namespace: space.name, labels: `batch.kubernetes.io/job-name=${name}` });
}

/** Waits until a Job of the executor has succeeded or failed, and returns its outcome. */
export async function endOf(space: NamespaceAccess, name: string): Promise<JobOutcome> {
  const job = await space.until(Job, name, 'has ended', (object) => outcomeOf(object, [], new Date()) !== undefined);
  const outcome = outcomeOf(job, await podsOfJob(space, name), new Date());
  if (outcome === undefined) throw new Error(`the Job ${name} has started again`);
  return outcome;
}
