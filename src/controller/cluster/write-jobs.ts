import { createHash } from 'node:crypto';
import { controllerReference } from '../../kube/apply.ts';
import { isRefusal } from '../../kube/failure.ts';
import { Job, Pod } from '../../kube/kinds.ts';
import { keyOf, type KubeManifest, type Stored } from '../../kube/object.ts';
import type { Run } from '../model/backup-runs.ts';
import type { ClusterContext } from '../model/context.ts';
import { isLeftToSidecars, lossOf, terminatedOf } from '../../model/backup/job-failure.ts';
import { markOfEnd } from '../../model/backup/job-outcome.ts';

/** Annotation with a digest of what a Job was made from. */
const ASKED = 'openbao.org/asked';

/**
 * Marks a Job with all that it is asked, to distinguish it from one of the same name that was asked for something else.
 * @param more what its outcome depends on besides its own spec
 */
export function withDigest(job: KubeManifest<Job>, more: string): KubeManifest<Job> {
  const mark = createHash('sha256')
    .update(JSON.stringify([job.spec, more]))
    .digest('hex')
    .slice(0, 16);
  const { metadata } = job;
  return { ...job, metadata: { ...metadata, annotations: { ...metadata.annotations, [ASKED]: mark } } };
}

/** Whether a Job that is there was asked the same. */
export function hasSameDigest(there: Stored<Job> | undefined, job: KubeManifest<Job>): boolean {
  return there?.metadata.annotations?.[ASKED] === job.metadata.annotations?.[ASKED];
}

/**
 * Creates a Job for a cluster. One of its name has to go first, and its end brings us here again.
 * @param there the one of this cluster; that of an earlier cluster may be there as well
 */
export async function replaceJob(
  { operator, cluster, signal }: ClusterContext,
  job: KubeManifest<Job>,
  there: Stored<Job> | undefined,
): Promise<void> {
  const { metadata } = job;
  const old = there ?? leftoverOf(cluster, operator.jobs.get(keyOf(metadata)));
  if (old !== undefined) {
    await operator.client.delete(Job, metadata, { uid: old.metadata.uid }, signal);
    return;
  }
  try {
    const owned = { ...metadata, ownerReferences: [controllerReference(cluster)] };
    await operator.client.create(Job, { ...job, metadata: owned }, signal);
  } catch (error) {
    // We have made it a moment ago, and have not seen it yet.
    if (!isRefusal(error, 'AlreadyExists')) throw error;
  }
}

/** A Job that an earlier cluster of the same name has left. Others may have been made on demand, and hold a backup. */
function leftoverOf(
  { kind, metadata: { name } }: ClusterContext['cluster'],
  job: Stored<Job> | undefined,
): Stored<Job> | undefined {
  const isLeft = job?.metadata.ownerReferences?.some((owner) => owner.kind === kind && owner.name === name);
  return isLeft === true ? job : undefined;
}

/**
 * Deletes Jobs whose pods are lost, once the status counts them. For Kubernetes they still run, so that the CronJob would
 * begin no other run.
 */
export async function deleteLostJobs(
  { operator, cluster, signal }: ClusterContext,
  runs: readonly Run[],
): Promise<void> {
  const counted = new Set(cluster.status?.backup?.countedJobs);
  for (const { job, pod } of runs) {
    const { uid } = job.metadata;
    if (pod === undefined || lossOf(pod, operator.now()) === undefined || !counted.has(uid)) continue;
    await operator.client.delete(Job, job.metadata, { uid }, signal);
  }
}

/**
 * Ends pods in which only sidecars still run: for Kubernetes such a run would last until its deadline, and block the next one.
 * Its Job keeps how the program ended.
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
