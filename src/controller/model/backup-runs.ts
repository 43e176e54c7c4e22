import { SETTINGS } from '../../api/settings.ts';
import { matches } from '../../kube/apply.ts';
import type { Job, Pod } from '../../kube/kinds.ts';
import type { Stored } from '../../kube/object.ts';
import type { BackupStatus } from '../../model/backup/history.ts';
import { lossOf } from '../../model/backup/job-failure.ts';
import type { ReadContext } from './context.ts';
import { outcomeOf, podOf, type Outcome } from '../../model/backup/job-outcome.ts';
import { startProblemOf } from '../../model/members.ts';
import { selectorOf, type Component } from '../../model/names.ts';
import { readPodRefusal } from './pod-refusals.ts';

/** Milliseconds in which a pod that can run has begun to: one that waits for longer reads nothing yet. */
const START = 60_000;

/** Milliseconds after which Kubernetes has tried to create the pod of a Job. */
const FIRST_TRY = 15_000;

/** A Job with its pod and its outcome. */
export interface Run {
  readonly job: Stored<Job>;
  readonly pod: Stored<Pod> | undefined;
  readonly outcome: Outcome | undefined;
}

/** The Jobs of one part of a cluster, and of earlier ones that had its name. */
export function jobsOf({ operator, names }: ReadContext, component: Component): Stored<Job>[] {
  return operator.jobs
    .list(names.namespace)
    .filter(({ metadata }) => matches(metadata.labels, selectorOf(names.cluster, component)));
}

/** The runs of one part of a cluster. Those of an earlier cluster of its name do not count. */
export function runsOf(ctx: ReadContext, component: Component): Run[] {
  return allRunsOf(ctx, component).filter(({ job }) => isMadeFor(ctx.cluster, job));
}

function allRunsOf(ctx: ReadContext, component: Component): Run[] {
  const { operator, names } = ctx;
  const pods = operator.pods.list(names.namespace);
  const now = operator.now();
  return jobsOf(ctx, component).map((job) => ({
    job,
    pod: podOf(job, pods),
    outcome: outcomeOf(job, pods, now),
  }));
}

/** Rehearsal pods on lost nodes whose Job is gone. */
export function lostRehearsalPods(ctx: ReadContext): Stored<Pod>[] {
  const { operator, names } = ctx;
  const jobs = new Set(jobsOf(ctx, 'rehearsal').map(({ metadata }) => metadata.uid));
  return operator.pods
    .list(names.namespace)
    .filter(({ metadata }) => matches(metadata.labels, selectorOf(names.cluster, 'rehearsal')))
    .filter(({ metadata }) => !jobs.has(metadata.labels?.['batch.kubernetes.io/controller-uid'] ?? ''))
    .filter((pod) => lossOf(pod, operator.now()) !== undefined);
}

/**
 * Whether a Job was made for a cluster as it exists now. Jobs of the CronJob, scheduled and manual ones, and those of restores have
 * other owners: the variable that their backups carry identifies them. A new cluster may take the CronJob over from an earlier one.
 */
function isMadeFor({ metadata: { uid } }: ReadContext['cluster'], { metadata, spec }: Stored<Job>): boolean {
  const variables = spec?.template.spec?.containers.flatMap(({ env = [] }) => env) ?? [];
  return (
    metadata.ownerReferences?.some((owner) => owner.uid === uid) === true ||
    variables.some(({ name, value }) => name === SETTINGS.origin.env && value === uid)
  );
}

/** Whether a run has begun, or may do so at any time, and has not ended. */
export function isActive({ job, outcome }: Run): boolean {
  return outcome === undefined && job.spec?.suspend !== true;
}

/** How runs have ended, those that have. */
export function outcomesOf(runs: readonly Run[]): Outcome[] {
  return runs.map(({ outcome }) => outcome).filter((outcome) => outcome !== undefined);
}

/**
 * Why a run that should have started has not.
 * @param otherwise the likely cause where the pod names none: Kubernetes reports a missing Secret only in events
 */
export async function readStuck(
  ctx: ReadContext,
  runs: readonly Run[],
  otherwise?: string,
): Promise<string | undefined> {
  for (const run of runs) {
    const trouble = isActive(run) ? troubleWith(run, ctx.operator.now(), otherwise) : undefined;
    if (trouble === undefined) continue;
    const refusal = run.pod === undefined ? await readPodRefusal(ctx, 'Job', run.job) : undefined;
    // Each attempt has another pod name, and the status must not change with it.
    const cause = refusal?.replace(/pods? "[^"]*"/i, 'its pod');
    return `Job ${run.job.metadata.name} has not started: ${cause ?? trouble}`;
  }
  return undefined;
}

/** Whether a backup run may have changed the bucket while a Job listed it, or since. */
export function isOverlapped({ job }: Run, backups: readonly Run[], { lastSuccess }: BackupStatus): boolean {
  const started = Date.parse(job.metadata.creationTimestamp);
  return (
    Date.parse(lastSuccess?.time ?? '') >= started ||
    backups.some((run) =>
      run.outcome === undefined ? isRunning(run) : run.outcome.ended.getTime() >= started,
    )
  );
}

/** Whether the pod of a run is at work. */
export function isRunning({ pod, outcome }: Run): boolean {
  return outcome === undefined && pod?.status?.phase === 'Running';
}

/** Whether a run waits for room: for a node, or for a quota that lets Kubernetes create its pod. */
export function waitsForRoom(run: Run, now: Date): boolean {
  if (!isActive(run)) return false;
  const { job, pod } = run;
  if (pod === undefined) return troubleWith(run, now, undefined) !== undefined;
  return (
    job.status !== undefined &&
    pod.status?.conditions?.some(({ type, status }) => type === 'PodScheduled' && status === 'False') === true
  );
}

function troubleWith({ job, pod }: Run, now: Date, otherwise: string | undefined): string | undefined {
  if (pod !== undefined)
    return pod.status?.phase === 'Pending' ? (startProblemOf(pod) ?? otherwise) : undefined;
  const begun = job.status?.startTime;
  return begun === undefined || now.getTime() - new Date(begun).getTime() < FIRST_TRY
    ? undefined
    : `Kubernetes has not created its pod. See kubectl describe job ${job.metadata.name}`;
}

/**
 * Whether a run reads a snapshot now, or is about to: a leader that has to go meanwhile would freeze the cluster until
 * the reader is gone.
 */
export function isReading(run: Run, now: Date): boolean {
  if (!isActive(run)) return false;
  const { metadata, status } = run.job;
  const begun = new Date(status?.startTime ?? metadata.creationTimestamp);
  return run.pod?.status?.phase === 'Running' || now.getTime() - begun.getTime() < START;
}

/**
 * The Job that reads a snapshot of a cluster now, or is about to. One that an earlier cluster of its name has begun asks the same
 * members.
 * @param own name of a Job that does not count
 */
export function readingJob(ctx: ReadContext, own?: string): string | undefined {
  const now = ctx.operator.now();
  return allRunsOf(ctx, 'backup')
    .filter((run) => isReading(run, now))
    .map(({ job }) => job.metadata.name)
    .find((name) => name !== own);
}
