import { command } from '../../advice/actions.ts';
import { SETTINGS } from '../../api/settings.ts';
import type { BackupStatus } from '../../health/history.ts';
import { hasPodEnded, lossOf } from '../../health/job-failure.ts';
import { JOB_UID, type JobOutcome, outcomeOf, podOf } from '../../health/job-outcome.ts';
import { MAX_SKEW_MS } from '../../health/losses.ts';
import { matches } from '../../kube/apply.ts';
import type { Job, Pod } from '../../kube/kinds.ts';
import { isOwnedBy, type Stored } from '../../kube/object.ts';
import { startProblemOf } from '../../model/members.ts';
import { type Component, selectorOf } from '../../model/names.ts';
import type { ReadContext } from './context.ts';
import { readPodRefusal } from './pod-refusals.ts';

/** Milliseconds within which a schedulable pod starts. One that waits longer is not about to read a snapshot. */
const START_MS = 60_000;

/** Milliseconds after which Kubernetes has tried to create the pod of a Job. */
const FIRST_TRY_MS = 15_000;

/** A Job with its pod and its outcome. */
export interface Run {
  readonly job: Stored<Job>;
  readonly pod: Stored<Pod> | undefined;
  readonly outcome: JobOutcome | undefined;
}

/** The Jobs of one component, including those of earlier clusters with this name. */
export function jobsOf({ operator, names }: ReadContext, component: Component): Stored<Job>[] {
  return operator.jobs
    .list(names.namespace)
    .filter(({ metadata }) => matches(metadata.labels, selectorOf(names.cluster, component)));
}

/** The runs of one component, without those of earlier clusters with this name. */
export function runsOf(ctx: ReadContext, component: Component): Run[] {
  return allRunsOf(ctx, component).filter(({ job }) => isMadeFor(ctx.cluster, job));
}

/** The runs of one component, including those of earlier clusters with this name. */
export function allRunsOf(ctx: ReadContext, component: Component): Run[] {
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
  return podsOfNoRehearsal(ctx).filter((pod) => lossOf(pod, ctx.operator.now()) !== undefined);
}

/** Whether a pod opens a backup besides those of rehearsals, as for `recover` and `compare`. */
export function hasOtherSandbox(ctx: ReadContext): boolean {
  return podsOfNoRehearsal(ctx).some((pod) => pod.spec?.nodeName !== undefined && !hasPodEnded(pod));
}

function podsOfNoRehearsal(ctx: ReadContext): Stored<Pod>[] {
  const { operator, names } = ctx;
  const jobs = new Set(jobsOf(ctx, 'rehearsal').map(({ metadata }) => metadata.uid));
  return operator.pods
    .list(names.namespace)
    .filter(({ metadata }) => matches(metadata.labels, selectorOf(names.cluster, 'rehearsal')))
    .filter(({ metadata }) => !jobs.has(metadata.labels?.[JOB_UID] ?? ''));
}

/**
 * Whether a Job belongs to this cluster, not to an earlier one with its name. Jobs of CronJobs and restores have other
 * owners, and a new cluster may adopt a CronJob, so their origin variable decides.
 */
function isMadeFor(cluster: ReadContext['cluster'], job: Stored<Job>): boolean {
  return isOwnedBy(cluster, job) || originOf(job) === cluster.metadata.uid;
}

/** The UID of the cluster that a Job, or the template of one, was made for. */
export function originOf({ spec }: Pick<Job, 'spec'>): string | undefined {
  const variables = spec?.template.spec?.containers.flatMap(({ env = [] }) => env) ?? [];
  return variables.find(({ name }) => name === SETTINGS.origin.env)?.value;
}

/** Whether a run is neither finished nor suspended. */
export function isActive({ job, outcome }: Run): boolean {
  return outcome === undefined && job.spec?.suspend !== true;
}

/** Whether the stored status includes a run, so that its Job may be replaced. */
export function isCounted({ cluster }: ReadContext, { uid }: Pick<JobOutcome, 'uid'>): boolean {
  return cluster.status?.backup?.countedJobs?.includes(uid) === true;
}

/** The outcomes of the runs that have ended. */
export function outcomesOf(runs: readonly Run[]): JobOutcome[] {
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
    const problem = isActive(run) ? whyNotStarted(run, ctx.operator.now(), otherwise) : undefined;
    if (problem === undefined) continue;
    const refusal = run.pod === undefined ? await readPodRefusal(ctx, 'Job', run.job) : undefined;
    // Each attempt has another pod name, and the status must not change with it.
    const cause = refusal?.replace(/pods? "[^"]*"/i, 'its pod');
    return `Job ${run.job.metadata.name} has not started: ${cause ?? problem}`;
  }
  return undefined;
}

/**
 * Whether a time that a run has reported is after `since`, both in milliseconds. One in the future is from a wrong
 * clock, and does not count: it would be after everything that happens until then.
 */
export function isPastAndAfter(time: number, since: number, now: Date): boolean {
  return time > since && time <= now.getTime() + MAX_SKEW_MS;
}

/** Whether a backup run may have changed the bucket while a Job listed it, or since. */
export function isOverlapped({ job }: Run, backups: readonly Run[], { lastSuccess }: BackupStatus, now: Date): boolean {
  const started = Date.parse(job.metadata.creationTimestamp);
  const isSince = (ended: number): boolean => ended === started || isPastAndAfter(ended, started, now);
  return (
    isSince(Date.parse(lastSuccess?.time ?? '')) ||
    backups.some((run) => (run.outcome === undefined ? isRunning(run) : isSince(run.outcome.ended.getTime())))
  );
}

/** Whether the pod of a run is running. */
export function isRunning({ pod, outcome }: Run): boolean {
  return outcome === undefined && pod?.status?.phase === 'Running';
}

/** Whether a run waits for room: for a node, or for a quota that lets Kubernetes create its pod. */
export function waitsForRoom(run: Run, now: Date): boolean {
  if (!isActive(run)) return false;
  const { job, pod } = run;
  if (pod === undefined) return whyNotStarted(run, now, undefined) !== undefined;
  return (
    job.status !== undefined &&
    pod.status?.conditions?.some(({ type, status }) => type === 'PodScheduled' && status === 'False') === true
  );
}

/** Whether Kubernetes has tried to start a run, and something stands in the way. */
export function isStuck(run: Run, now: Date): boolean {
  const isLate = now.getTime() - Date.parse(run.job.status?.startTime ?? '') > START_MS;
  // A missing Secret shows only in events.
  return isActive(run) && whyNotStarted(run, now, isLate ? 'late' : undefined) !== undefined;
}

/** Why a run has not started in the time that this takes, as far as its pod shows that. */
export function whyStuck(run: Run, now: Date): string | undefined {
  const isLate = now.getTime() - Date.parse(run.job.metadata.creationTimestamp) > START_MS;
  return isLate ? whyNotStarted(run, now, undefined) : undefined;
}

function whyNotStarted({ job, pod }: Run, now: Date, otherwise: string | undefined): string | undefined {
  if (pod !== undefined) return pod.status?.phase === 'Pending' ? (startProblemOf(pod) ?? otherwise) : undefined;
  const { name, namespace = '' } = job.metadata;
  const begun = job.status?.startTime;
  return begun === undefined || now.getTime() - new Date(begun).getTime() < FIRST_TRY_MS
    ? undefined
    : `Kubernetes has not created its pod. See ${command('describe', { kind: 'job', name }, namespace)}`;
}

/** Whether a run reads a snapshot now, or is about to. Stopping the leader meanwhile would freeze the cluster. */
export function isReading(run: Run, now: Date): boolean {
  if (!isActive(run)) return false;
  const { metadata, status } = run.job;
  const begun = new Date(status?.startTime ?? metadata.creationTimestamp);
  return run.pod?.status?.phase === 'Running' || now.getTime() - begun.getTime() < START_MS;
}

/**
 * The Job that reads a snapshot now, or is about to. Jobs of an earlier cluster with this name count: they use the same
 * members.
 * @param own name of a Job to ignore
 */
export function readingJob(ctx: ReadContext, own?: string): string | undefined {
  const now = ctx.operator.now();
  return allRunsOf(ctx, 'backup')
    .filter((run) => isReading(run, now))
    .map(({ job }) => job.metadata.name)
    .find((name) => name !== own);
}
