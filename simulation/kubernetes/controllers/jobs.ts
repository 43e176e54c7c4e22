import { controllerReference } from '../../../src/kube/apply.ts';
import { isTrue } from '../../../src/kube/conditions.ts';
import { Job, type JobCondition, Pod, type PodPhase } from '../../../src/kube/kinds.ts';
import type { Stored } from '../../../src/kube/object.ts';
import type { Json } from '../json.ts';
import { hasStopped, isOwnedBy, isTerminating } from '../objects.ts';
import type { ControllerContext } from './context.ts';
import { tryToCreatePod } from './pods.ts';

type Pods = readonly Stored<Pod>[];

/** How a Job has ended, and when, in milliseconds since the epoch; undefined while it runs. */
export function endOf({
  status,
}: Stored<Job>): { readonly type: JobCondition['type']; readonly time: number } | undefined {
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
      context.api.delete(Job, job.metadata, { dependents: 'Foreground' });
  }
}

function isDue({ now, wakeAt }: ControllerContext, since: number, seconds: number | undefined): boolean {
  if (seconds === undefined) return false;
  wakeAt(since + seconds * 1_000);
  return now >= since + seconds * 1_000;
}

function syncUnfinished(context: ControllerContext, job: Stored<Job>): void {
  const pods = context.api.list(Pod, { namespace: job.metadata.namespace }).filter((pod) => isOwnedBy(pod, job));
  const phase = phaseOf(job, pods);
  const failure = failureOf(context, job, phase);
  if (failure !== undefined) fail(context, job, pods, failure);
  else if (phase === 'Succeeded') {
    const fields = { active: null, succeeded: 1, completionTime: context.api.now() };
    report(context, job, ['SuccessCriteriaMet', 'Complete'], { reason: 'CompletionsReached', ...fields });
  } else if (job.spec?.suspend === true) suspend(context, job, pods);
  else if (phase === undefined) start(context, job, pods);
}

/**
 * The phase of the pod that counts, which is not one that a suspension has deleted; undefined if none has been started.
 */
function phaseOf({ spec, status }: Stored<Job>, pods: Pods): PodPhase | undefined {
  if (status?.active !== 1) return undefined;
  // Without a pod failure policy, a pod has failed as soon as it is deleted.
  const pod = pods.find((one) => !isTerminating(one)) ?? (spec?.podFailurePolicy && pods[0]);
  return pod?.status?.phase ?? 'Failed';
}

/** The reason for which a Job fails. */
function failureOf(
  context: ControllerContext,
  { spec = { template: {} }, status = {} }: Stored<Job>,
  phase: PodPhase | undefined,
): string | undefined {
  const target = status.conditions?.find(({ type }) => type === 'FailureTarget');
  if (target !== undefined) return target.reason;
  if (phase === 'Failed') return 'BackoffLimitExceeded';
  const started = spec.suspend === true || isTrue(status.conditions, 'Suspended') ? undefined : status.startTime;
  return started && isDue(context, Date.parse(started), spec.activeDeadlineSeconds) ? 'DeadlineExceeded' : undefined;
}

/** Deletes the running pods of a Job that fails, and reports the failure. It is `Failed` only when all have stopped. */
function fail(context: ControllerContext, job: Stored<Job>, pods: Pods, reason: string): void {
  const running = pods.filter((pod) => !hasStopped(pod));
  for (const { metadata } of running) context.api.delete(Pod, metadata);
  const types: JobCondition['type'][] = running.length > 0 ? ['FailureTarget'] : ['FailureTarget', 'Failed'];
  report(context, job, types, { reason, active: null, failed: job.status?.active });
}

function suspend(context: ControllerContext, job: Stored<Job>, pods: Pods): void {
  for (const { metadata } of pods) context.api.delete(Pod, metadata);
  report(context, job, ['Suspended'], { reason: 'JobSuspended', active: null });
}

function start(context: ControllerContext, job: Stored<Job>, pods: Pods): void {
  const { api, suffix } = context;
  const { namespace, name } = job.metadata;
  const { template: { metadata, spec } = {}, podFailurePolicy } = job.spec ?? {};
  const own = {
    namespace,
    name: `${name.slice(0, 57)}-${suffix()}`,
    ownerReferences: [controllerReference(job)],
  };
  const isStarted =
    (podFailurePolicy === undefined || pods.every(hasStopped)) &&
    tryToCreatePod(context, job, { metadata: { ...metadata, ...own }, spec }, 'Error creating');
  const time = api.now();
  const { conditions, startTime = time } = job.status ?? {};
  const resumed = { type: 'Suspended', status: 'False', reason: 'JobResumed', lastTransitionTime: time };
  api.patchStatus(Job, job.metadata, {
    ...(isTrue(conditions, 'Suspended') ? { conditions: [resumed], startTime: time } : { startTime }),
    ...(isStarted && { active: 1 }),
  });
}

/** Makes conditions true for a reason, and writes further fields of the status. */
function report(
  { api }: ControllerContext,
  { metadata, status }: Stored<Job>,
  types: readonly JobCondition['type'][],
  { reason, ...fields }: Json,
): void {
  const added = types.filter((type) => !isTrue(status?.conditions, type));
  if (added.length === 0) return;
  const conditions = [
    ...(status?.conditions ?? []).filter(({ type }) => !added.includes(type)),
    ...added.map((type) => ({ type, status: 'True', reason, lastTransitionTime: api.now() })),
  ];
  api.patchStatus(Job, metadata, { conditions, ...fields });
}
