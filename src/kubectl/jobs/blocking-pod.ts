import { type Action, action, commandOf } from '../../advice/actions.ts';
import { hasPodEnded, lossOf } from '../../health/job-failure.ts';
import { Job, Pod } from '../../kube/kinds.ts';
import type { KubeManifest, Stored } from '../../kube/object.ts';
import { INSTANCE } from '../../model/names.ts';
import { type Access, type ReadOnlyClient } from '../connection/access.ts';
import { AD_HOC } from './ad-hoc-job.ts';

const COMPONENT = 'app.kubernetes.io/component';
const JOB_NAME = 'batch.kubernetes.io/job-name';

/** Why a Job waits for another pod. */
export interface Blocker {
  /** Names the other pod or its Job, and the command that removes it. */
  readonly message: string;
  /** Whether it will end soon without help. */
  readonly endsByItself: boolean;
}

/** Finds the pod that a Job has to wait for: only one pod of a cluster opens a backup at a time. */
export async function findBlocker(
  access: Pick<Access<ReadOnlyClient>, 'client' | 'typed'>,
  { metadata: { namespace, name }, spec }: KubeManifest<Job>,
  now: Date,
): Promise<Blocker | undefined> {
  const { labels = {} } = spec?.template.metadata ?? {};
  if (labels[COMPONENT] !== 'rehearsal') return undefined;
  const selector = `${INSTANCE}=${labels[INSTANCE] ?? ''},${COMPONENT}=rehearsal`;
  const pods = await access.client.list(Pod, { namespace, labels: selector });
  const other = pods.find(
    (pod) => pod.metadata.labels?.[JOB_NAME] !== name && pod.spec?.nodeName !== undefined && !hasPodEnded(pod),
  );
  return other && describeBlocker(access, other, now);
}

async function describeBlocker(
  access: Pick<Access<ReadOnlyClient>, 'client' | 'typed'>,
  pod: Stored<Pod>,
  now: Date,
): Promise<Blocker> {
  const { namespace, name, labels = {}, deletionTimestamp } = pod.metadata;
  const blocker = (cause: string, fix: Action, { endsByItself = false } = {}): Blocker => ({
    message: `only one pod opens a backup at a time, and ${cause}: ${commandOf(fix, access.typed)}`,
    endsByItself,
  });
  const loss = lossOf(pod, now);
  if (loss !== undefined) {
    const cause = `the pod ${name} cannot end: ${loss.message ?? ''}. If that node is down, remove the pod`;
    return blocker(cause, action('deletePods', { pods: [name], force: true }));
  }
  if (deletionTimestamp !== undefined) return { message: `the pod ${name} is ending`, endsByItself: true };
  const jobName = labels[JOB_NAME];
  const job = jobName === undefined ? undefined : await access.client.get(Job, { namespace, name: jobName });
  if (job === undefined)
    return blocker(`the pod ${name} is running. To remove it`, action('deletePods', { pods: [name] }));
  const remove = action('deleteJob', { job: job.metadata.name });
  return job.metadata.labels?.[COMPONENT] === AD_HOC
    ? blocker(`the Job ${jobName} of another recover or compare is running. If it is no longer in use`, remove)
    : blocker(`the rehearsal ${jobName} is running. To go first`, remove, { endsByItself: true });
}
