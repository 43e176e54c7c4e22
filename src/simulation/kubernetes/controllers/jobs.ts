import { controllerReference } from '../../../kube/apply.ts';
import { isTrue } from '../../../kube/conditions.ts';
import { Job, Pod } from '../../../kube/kinds.ts';
import type { Stored } from '../../../kube/object.ts';
import { isOwnedBy, isTerminating } from '../objects.ts';
import type { ControllerContext } from './context.ts';

/** How a Job has ended, and when; undefined while it runs. */
export function endOf({ status }: Stored<Job>): { readonly type: string; readonly time: number } | undefined {
  const end = status?.conditions?.find(({ type }) => type === 'Complete' || type === 'Failed');
  return end && { type: end.type, time: Date.parse(end.lastTransitionTime ?? '') };
}

/** Runs one pod for each Job. All are treated as having a `backoffLimit` of 0, as ours have. */
export function syncJobs(context: ControllerContext): void {
  for (const job of context.api.list(Job)) {
    const end = endOf(job);
    if (isTerminating(job)) continue;
    if (end === undefined) syncUnfinished(context, job);
    else if (isDue(context, end.time, job.spec?.ttlSecondsAfterFinished))
      context.api.delete(Job, job.metadata);
  }
}

function isDue({ now, wakeAt }: ControllerContext, since: number, seconds: number | undefined): boolean {
  if (seconds === undefined) return false;
  wakeAt(since + seconds * 1_000);
  return now >= since + seconds * 1_000;
}

function syncUnfinished(context: ControllerContext, job: Stored<Job>): void {
  const pods = context.api.list(Pod, { namespace: job.metadata.namespace });
  const pod = pods.find((one) => isOwnedBy(one, job) && !isTerminating(one));
  const startTime = job.status?.startTime;
  if (job.spec?.suspend === true) suspend(context, job, pod);
  else if (startTime === undefined) start(context, job);
  else followPod(context, job, pod, Date.parse(startTime));
}

function followPod(
  context: ControllerContext,
  job: Stored<Job>,
  pod: Stored<Pod> | undefined,
  started: number,
): void {
  if (pod === undefined || pod.status?.phase === 'Failed')
    finish(context, job, 'Failed', 'BackoffLimitExceeded');
  else if (pod.status?.phase === 'Succeeded') finish(context, job, 'Complete', 'CompletionsReached');
  else if (isDue(context, started, job.spec?.activeDeadlineSeconds)) {
    context.api.delete(Pod, pod.metadata);
    finish(context, job, 'Failed', 'DeadlineExceeded');
  }
}

function suspend(
  { api }: ControllerContext,
  { metadata, status }: Stored<Job>,
  pod: Stored<Pod> | undefined,
): void {
  if (pod !== undefined) api.delete(Pod, pod.metadata);
  if (isTrue(status?.conditions, 'Suspended')) return;
  const conditions = [
    { type: 'Suspended', status: 'True', reason: 'JobSuspended', lastTransitionTime: api.now() },
  ];
  api.patchStatus(Job, metadata, { conditions, active: null, startTime: null });
}

function start({ api, suffix }: ControllerContext, job: Stored<Job>): void {
  const { namespace, name } = job.metadata;
  const { metadata, spec } = job.spec?.template ?? {};
  const own = { namespace, name: `${name}-${suffix()}`, ownerReferences: [controllerReference(job)] };
  api.create(Pod, { metadata: { ...metadata, ...own }, spec });
  const conditions = job.status?.conditions?.map((condition) => ({
    ...condition,
    status: 'False',
    reason: 'JobResumed',
    lastTransitionTime: api.now(),
  }));
  api.patchStatus(Job, job.metadata, { active: 1, startTime: api.now(), conditions });
}

function finish(
  { api }: ControllerContext,
  { metadata, status }: Stored<Job>,
  type: string,
  reason: string,
): void {
  const time = api.now();
  const conditions = [
    ...(status?.conditions ?? []),
    { type, status: 'True', reason, lastTransitionTime: time },
  ];
  const counts = type === 'Complete' ? { succeeded: 1, completionTime: time } : { failed: 1 };
  api.patchStatus(Job, metadata, { conditions, active: null, ...counts });
}
