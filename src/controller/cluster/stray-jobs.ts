import { Job } from '../../kube/kinds.ts';
import { isOwnedBy, type Stored } from '../../kube/object.ts';
import { allRunsOf, jobsOf, originOf } from '../model/backup-runs.ts';
import type { ClusterContext, ReadContext } from '../model/context.ts';

/**
 * Deletes the Jobs that would replace or delete this cluster's data, although they were made for another cluster with
 * its name.
 */
export async function deleteStrayJobs(ctx: ClusterContext): Promise<void> {
  const { operator, signal } = ctx;
  for (const { metadata } of strayJobs(ctx)) {
    if (await operator.client.delete(Job, metadata, { uid: metadata.uid }, signal))
      operator.log.info({ namespace: metadata.namespace, job: metadata.name }, 'deleted a Job of another cluster');
  }
}

function strayJobs(ctx: ReadContext): Stored<Job>[] {
  const { operator, cluster, names } = ctx;
  const isOfOther = (job: Pick<Job, 'spec'>): boolean => ![undefined, cluster.metadata.uid].includes(originOf(job));
  const cronJob = operator.cronJobs.get(`${names.namespace}/${names.backup}`);
  // Until the CronJob of an earlier cluster is updated, its Jobs are the only backups that this one gets.
  const isInherited = cronJob !== undefined && isOfOther(cronJob.spec.jobTemplate);
  const runs = [...allRunsOf(ctx, 'restore'), ...(isInherited ? [] : allRunsOf(ctx, 'backup'))];
  return [
    ...runs.filter(({ job, outcome }) => outcome === undefined && isOfOther(job)).map(({ job }) => job),
    // The Job of a copy is deleted even if it has ended: the cluster needs its name.
    ...jobsOf(ctx, 'copy').filter((job) => !isOwnedBy(cluster, job)),
  ];
}
