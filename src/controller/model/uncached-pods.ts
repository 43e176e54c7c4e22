import { finalConditionOf, JOB_UID, podOf } from '../../health/job-outcome.ts';
import { type Job, Pod } from '../../kube/kinds.ts';
import type { Stored } from '../../kube/object.ts';
import { isPartOf } from '../../model/names.ts';
import type { ReadContext } from './context.ts';

/** Milliseconds after the end of a Job from which a pod that the cache lacks counts as deleted. */
const LONGEST_LAG_MS = 5 * 60_000;

/**
 * The pods of a Job that has just ended, if the cache has none. Jobs and pods are watched separately, so its report
 * need not be lost.
 */
export async function readUncachedPods({ operator, signal }: ReadContext, job: Stored<Job>): Promise<Stored<Pod>[]> {
  const { namespace, uid } = job.metadata;
  const ended = Date.parse(finalConditionOf(job)?.lastTransitionTime ?? '');
  const hasJustEnded = operator.now().getTime() - ended < LONGEST_LAG_MS;
  if (!hasJustEnded || podOf(job, operator.pods.list(namespace)) !== undefined) return [];
  return operator.client.list(Pod, { namespace, labels: `${JOB_UID}=${uid}` }, signal);
}

/** Whether a Job of the cluster has ended with a report that the cache has yet to get. */
export async function awaitsReport(ctx: ReadContext): Promise<boolean> {
  const { operator, names } = ctx;
  for (const job of operator.jobs.list(names.namespace)) {
    if (!isPartOf(names.cluster, job)) continue;
    if ((await readUncachedPods(ctx, job)).length > 0) return true;
  }
  return false;
}
