import { PERMIT } from '../../api/permit.ts';
import { isLeftToSidecars, terminatedOf } from '../../health/job-failure.ts';
import { markOfEnd } from '../../health/job-outcome.ts';
import { controllerReference, matches } from '../../kube/apply.ts';
import { isRefusal } from '../../kube/failure.ts';
import { Job, Pod } from '../../kube/kinds.ts';
import { keyOf, type KubeManifest, type Stored } from '../../kube/object.ts';
import type { Run } from '../model/backup-runs.ts';
import type { ClusterContext } from '../model/context.ts';

/** Creates a Job, unless an earlier reconcile has just done so. */
export async function createJob({ operator, signal }: ClusterContext, job: KubeManifest<Job>): Promise<void> {
  try {
    await operator.client.create(Job, job, signal);
  } catch (error) {
    if (!isRefusal(error, 'AlreadyExists')) throw error;
  }
}

/**
 * Creates a Job that the cluster owns. If its name is taken, deletes that Job instead, which triggers another
 * reconcile.
 * @param previous this cluster's Job of that name
 */
export async function replaceJob(
  ctx: ClusterContext,
  job: KubeManifest<Job>,
  previous: Stored<Job> | undefined,
): Promise<void> {
  const { operator, cluster, signal } = ctx;
  const { metadata } = job;
  const old = previous ?? leftoverOf(cluster, job, operator.jobs.get(keyOf(metadata)));
  if (old === undefined)
    await createJob(ctx, {
      ...job,
      metadata: { ...metadata, ownerReferences: [controllerReference(cluster)] },
    });
  else await operator.client.delete(Job, metadata, { uid: old.metadata.uid }, signal);
}

/**
 * A Job left by an earlier cluster with the same name, also as an orphan. Any other Job may be a manual backup, and
 * must stay.
 */
function leftoverOf(
  { kind, metadata: { name } }: ClusterContext['cluster'],
  wanted: KubeManifest<Job>,
  job: Stored<Job> | undefined,
): Stored<Job> | undefined {
  const { ownerReferences: owners = [], labels } = job?.metadata ?? {};
  const isOrphan = owners.length === 0 && matches(labels, wanted.metadata.labels);
  return isOrphan || owners.some((owner) => owner.kind === kind && owner.name === name) ? job : undefined;
}

/** Lets one pod start that replaces or deletes data. Fails if another pod has taken its name. */
export async function permitPod({ operator, signal }: ClusterContext, { metadata, spec }: Stored<Pod>): Promise<void> {
  const { uid } = metadata;
  const schedulingGates = spec?.schedulingGates?.filter(({ name }) => name !== PERMIT);
  const patch = { metadata: { uid, annotations: { [PERMIT]: uid } }, spec: { schedulingGates } };
  operator.pods.learn(await operator.client.patch(Pod, metadata, patch, signal));
}

/**
 * Deletes pods in which only sidecars still run: Kubernetes would keep such a run active until its deadline, and block
 * the next one. The program's result is saved on the Job first.
 */
export async function endSidecars(
  { operator, signal }: Pick<ClusterContext, 'operator' | 'signal'>,
  runs: readonly Pick<Run, 'job' | 'pod'>[],
): Promise<void> {
  const { client, jobs } = operator;
  for (const { job, pod } of runs) {
    const terminated = terminatedOf(pod);
    if (pod === undefined || terminated === undefined || !isLeftToSidecars(pod)) continue;
    const { uid } = job.metadata;
    const metadata = { uid, annotations: markOfEnd(terminated) };
    jobs.learn(await client.patch(Job, job.metadata, { metadata }, signal));
    await client.delete(Pod, pod.metadata, { uid: pod.metadata.uid }, signal);
  }
}
