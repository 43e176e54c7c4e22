import { commandForUser } from '../../advice/actions.ts';
import type { ReportedFailure } from '../../api/report.ts';
import { Failure, type FailureCode, FAILURES } from '../../base/failure.ts';
import { sleep } from '../../base/time.ts';
import { formatDuration } from '../../base/units.ts';
import { warning, type Words, words } from '../../base/words.ts';
import { type JobOutcome, outcomeOf, podOf, problemOf } from '../../health/job-outcome.ts';
import { CoreEvent } from '../../kube/events.ts';
import { Job, Pod } from '../../kube/kinds.ts';
import type { KubeManifest, Ref, Stored } from '../../kube/object.ts';
import { startProblemOf } from '../../model/members.ts';
import type { Access } from '../connection/access.ts';
import { listIfAllowed } from '../state/if-allowed.ts';
import { findBlocker } from './blocking-pod.ts';

/** Milliseconds between polls. */
const POLL_INTERVAL_MS = 1_000;
/** Milliseconds that a pod may take to start before the cause is looked up. */
const NORMAL_START_MS = 15_000;

/** Progress output and cancellation of a long command. */
export interface CommandProgress {
  readonly log: (line: Words) => void;
  readonly signal: AbortSignal;
}

/** Options for waiting on a Job. Each change of its state is logged. */
export interface WaitOptions extends CommandProgress {
  /** Milliseconds to wait for the pod to start; the default is no limit. Waiting for a rehearsal does not count. */
  readonly startTimeout?: number;
}

/**
 * Waits until a Job has succeeded or failed.
 * @throws {Failure} when it was deleted, or its pod cannot start within `startTimeout`
 */
export function untilEnded(
  access: Pick<Access, 'client' | 'typed'>,
  { metadata }: Stored<Job>,
  wait: WaitOptions,
): Promise<JobOutcome> {
  return poll(access, metadata, wait, (job, pods) => outcomeOf(job, pods, new Date()));
}

/**
 * Waits until the pod of a Job runs.
 * @returns its name
 * @throws {Failure} as {@link untilEnded}, or that of a Job that has ended before
 */
export function untilRuns(
  access: Pick<Access, 'client' | 'typed'>,
  { metadata }: Stored<Job>,
  wait: WaitOptions,
): Promise<string> {
  return poll(access, metadata, wait, (job, pods) => {
    const outcome = outcomeOf(job, pods, new Date());
    if (outcome !== undefined) {
      throw jobFailure(outcome) ?? new Failure('interrupted', `the Job ${metadata.name} ended at once`);
    }
    const pod = podOf(job, pods);
    return pod?.status?.phase === 'Running' ? pod.metadata.name : undefined;
  });
}

/**
 * Waits until no other pod of the cluster opens a backup, before a Job that does is created.
 * @throws {Failure} `config` if one that does not end by itself is still there after `startTimeout`
 */
export async function untilTurnOf(
  access: Pick<Access, 'client' | 'typed'>,
  job: KubeManifest<Job>,
  { log, signal, startTimeout = Infinity }: WaitOptions,
): Promise<void> {
  const { name } = job.metadata;
  let since = Date.now();
  let logged = '';
  for (;;) {
    const blocker = await findBlocker(access, job, new Date());
    if (blocker === undefined) return;
    const { message, endsByItself } = blocker;
    if (endsByItself) since = Date.now();
    else if (Date.now() - since > startTimeout) throw cannotStart(name, message);
    if (message !== logged) log(`Job ${name}: waits: ${message}`);
    logged = message;
    await sleep(POLL_INTERVAL_MS, signal);
  }
}

function cannotStart(job: string, problem: string): Failure {
  return new Failure('config', `the pod of ${job} cannot start: ${problem}`);
}

/** Polls a Job until `find` returns a value. */
async function poll<T>(
  access: Pick<Access, 'client' | 'typed'>,
  { namespace, name, uid }: Stored<Job>['metadata'],
  { log, signal, startTimeout = Infinity }: WaitOptions,
  find: (job: Stored<Job>, pods: readonly Stored<Pod>[]) => T | undefined,
): Promise<T> {
  const { client } = access;
  const since = Date.now();
  let logged = '';
  for (;;) {
    const job = await client.get(Job, { namespace, name }, signal);
    if (job?.metadata.uid !== uid) {
      throw new Failure('interrupted', `the Job ${name} was deleted before it ended`);
    }
    const pods = await client.list(Pod, { namespace, labels: `batch.kubernetes.io/job-name=${name}` }, signal);
    const found = find(job, pods);
    if (found !== undefined) return found;
    const pod = podOf(job, pods);
    const waited = Date.now() - since;
    const problem = await obstacleOf(access, job, pod, waited);
    if (problem !== undefined && waited > startTimeout) throw cannotStart(name, problem);
    const state = stateOf(job, pod, problem);
    if (state !== logged) log(`Job ${name}: ${state}`);
    logged = state;
    await sleep(POLL_INTERVAL_MS, signal);
  }
}

/** What keeps the pod of a Job from running, after `waited` milliseconds. */
async function obstacleOf(
  access: Pick<Access, 'client' | 'typed'>,
  job: Stored<Job>,
  pod: Stored<Pod> | undefined,
  waited: number,
): Promise<string | undefined> {
  if (job.spec?.suspend === true) return (await findBlocker(access, job, new Date()))?.message;
  return waited > NORMAL_START_MS ? whyNotStarted(access, job, pod) : undefined;
}

function stateOf({ spec }: Stored<Job>, pod: Stored<Pod> | undefined, problem: string | undefined): string {
  if (problem !== undefined) return `waits: ${problem}`;
  if (spec?.suspend === true)
    return 'waits for a leader, a change of members, a check of disks, a restore or a rotation of the seal key';
  return pod?.status?.phase === 'Running' ? 'runs' : 'starts';
}

/** Why the pod of a Job does not run yet: from its status, or else its last warning event. */
async function whyNotStarted(
  { client }: Pick<Access, 'client'>,
  job: Stored<Job>,
  pod: Stored<Pod> | undefined,
): Promise<string | undefined> {
  if (pod?.status?.phase === 'Running') return undefined;
  const problem = pod && startProblemOf(pod);
  return problem ?? lastWarning({ client }, (pod ?? job).metadata);
}

async function lastWarning({ client }: Pick<Access, 'client'>, { namespace, name }: Ref): Promise<string> {
  const events = await listIfAllowed({ client, namespace }, CoreEvent, []);
  const warnings = events.filter(({ type, involvedObject }) => type === 'Warning' && involvedObject.name === name);
  return warnings.at(-1)?.message ?? 'Kubernetes reports no cause';
}

/** The failure of a Job that has ended, with the executor's exit code; undefined if it reported success. */
export function jobFailure(outcome: JobOutcome): Failure | undefined {
  const failure = problemOf(outcome);
  if (failure === undefined) return undefined;
  return failureFrom({ ...failure, message: `${outcome.job}: ${failure.message}` });
}

/** Converts the failure in a report. */
export function failureFrom({ code, message, hint }: Omit<ReportedFailure, 'exitCode'>): Failure {
  const known = code in FAILURES ? (code as FailureCode) : 'interrupted';
  return new Failure(known, message, hint === undefined ? {} : { hint });
}

/** Milliseconds of the longest timer: a longer one would fire at once. */
const LONGEST_TIMER_MS = 2 ** 31 - 1;

/**
 * Waits for something that runs in Kubernetes. Ctrl-C and the limit end only the waiting, which a warning says.
 * @param what continues "stopped waiting, but"
 * @throws {Failure} `interrupted` after `waitLimit` milliseconds
 */
export async function warnIfInterrupted<T>(
  { log, signal: stop, waitLimit }: CommandProgress & { readonly waitLimit?: number | undefined },
  what: string,
  wait: (progress: CommandProgress) => Promise<T>,
): Promise<T> {
  const limits = waitLimit === undefined ? [] : [AbortSignal.timeout(Math.min(Math.ceil(waitLimit), LONGEST_TIMER_MS))];
  const signal = AbortSignal.any([stop, ...limits]);
  try {
    return await wait({ log, signal });
  } catch (error) {
    if (!signal.aborted) throw error;
    log(warning(`stopped waiting, but ${what}`));
    if (stop.aborted) throw error;
    throw new Failure('interrupted', `--wait: there is no result after ${formatDuration(waitLimit ?? 0)}`, {
      hint: words`${commandForUser('status', {})} shows how it ends. Do not start another one before that.`,
    });
  }
}
