import { isTruncatedReport, readReport, type ReportedResult } from '../api/report.ts';
import { parseJson } from '../base/json.ts';
import { isTrue } from '../kube/conditions.ts';
import type { Job, JobCondition, Pod } from '../kube/kinds.ts';
import type { Stored } from '../kube/object.ts';
import { INSTANCE } from '../model/names.ts';
import {
  type Cause,
  hasPodEnded,
  lossOf,
  type Remains,
  reportedCause,
  type Terminated,
  terminatedOf,
  unreportedCause,
} from './job-failure.ts';
import { otherVersionIn } from './other-version.ts';
import { redirectedTo, redirectionHint, TARGET } from './target.ts';

/** How a Job ended. */
export interface JobOutcome {
  readonly uid: string;
  readonly job: string;
  readonly ended: Date;
  readonly succeeded: boolean;
  /** Where it put backups, or looked for them; undefined where that was not recorded. */
  readonly target: string | undefined;
  /** What the executor reported; undefined when it could not. */
  readonly report: ReportedResult | undefined;
  /** What failed, by the report of the executor or else by Kubernetes. */
  readonly failure: Cause | undefined;
  /** The exit code of the Job's program, if that has run. */
  readonly exitCode?: number | undefined;
  /** Whether the report is missing because the kubelet has truncated it. */
  readonly isTruncated?: boolean;
}

/** Annotation of a Job with its program's result, for a pod that is deleted because only sidecars still run. */
const ENDED = 'openbao.org/ended';

/** The mark that keeps the outcome of a Job when its pod goes. */
export function markOfEnd(terminated: Terminated): Record<string, string> {
  return { [ENDED]: JSON.stringify(terminated) };
}

/**
 * How a Job ended, or undefined while it runs. Only its program counts: a sidecar may run forever, or fail. A Job on a
 * lost node has failed, although Kubernetes waits for the pod as long as the node exists.
 */
export function outcomeOf(job: Stored<Job>, pods: readonly Stored<Pod>[], now: Date): JobOutcome | undefined {
  const pod = podOf(job, pods);
  const { uid, name, creationTimestamp, annotations } = job.metadata;
  const terminated = (parsed(annotations?.[ENDED]) as Terminated | undefined) ?? terminatedOf(pod);
  const end = endOf(job, { pod, terminated }, now);
  if (end === undefined) return undefined;
  const succeeded = end.type === 'Complete';
  const report = readReport(terminated?.message);
  const outcome = {
    uid,
    job: name,
    succeeded,
    report,
    exitCode: terminated?.exitCode,
    ...(isTruncatedReport(terminated?.message) && { isTruncated: true }),
    ended: new Date(end.lastTransitionTime ?? creationTimestamp),
    target: annotations?.[TARGET],
    failure: failureOf(end, { pod, terminated }, report?.failure),
  };
  // Nothing is decided on the report of another version, whose fields may mean something else.
  const failure = otherVersionIn(job, report, terminated?.message);
  return failure ? { ...outcome, succeeded: false, report: undefined, failure } : unlessRedirected(job, outcome);
}

/**
 * The outcome, or a failure without a report if the backup went to another place than the target. No restore looks for
 * the backup there, and what the run has seen there does not count.
 */
function unlessRedirected(job: Stored<Job>, outcome: JobOutcome): JobOutcome {
  const key = outcome.report?.backup?.key;
  const place = key === undefined ? undefined : redirectedTo(job, key);
  if (place === undefined) return outcome;
  const message = `the backup went to ${place} instead of ${outcome.target ?? ''}, where a restore looks for it`;
  const { namespace = 'default', labels } = job.metadata;
  const cronJob = `${labels?.[INSTANCE] ?? 'CLUSTER'}-backup`;
  const failure = { code: 'backup-unusable', message, hint: redirectionHint(cronJob, namespace) };
  return { ...outcome, succeeded: false, report: undefined, failure };
}

/** Code of a run that exited with 0, but whose report cannot be read. */
export const REPORT_LOST = 'report-lost';

/** The failure of a run whose result is needed. A lost report counts as one, since it may have had warnings. */
export function problemOf({ failure, succeeded, report, isTruncated }: JobOutcome): Cause | undefined {
  if (failure !== undefined || !succeeded || report !== undefined) return failure;
  return isTruncated === true
    ? {
        code: REPORT_LOST,
        message: 'the run has finished, but its result is unknown: the kubelet truncated its report',
        hint:
          'The pod has too many containers. Turn off sidecar injection for it, so that it has at most five, ' +
          'including init containers. Its log has the result.',
      }
    : {
        code: REPORT_LOST,
        message: 'the run has finished, but its result is unknown: its pod was deleted, or left no report',
        hint: 'Run it again. If this repeats, find out what deletes finished pods.',
      };
}

function failureOf(end: JobCondition, remains: Remains, reported: Cause | undefined): Cause | undefined {
  if (reported !== undefined) return reportedCause(reported, remains.pod);
  return end.type === 'Complete' ? undefined : unreportedCause(end, remains);
}

/** The condition by which Kubernetes has ended a Job. Its outcome may be known earlier. */
export function finalConditionOf({ status }: Stored<Job>): JobCondition | undefined {
  return status?.conditions?.find(
    ({ type, status: is }) => (type === 'Complete' || type === 'Failed') && is === 'True',
  );
}

function endOf(job: Stored<Job>, { pod, terminated }: Remains, now: Date): JobCondition | undefined {
  const end = finalConditionOf(job);
  if (terminated !== undefined && !restarts(job, terminated, pod)) {
    const type = terminated.exitCode === 0 ? 'Complete' : 'Failed';
    return {
      ...end,
      type,
      status: 'True',
      lastTransitionTime: terminated.finishedAt ?? end?.lastTransitionTime,
    };
  }
  // Jobs and pods are watched separately, so the pod's report may not have arrived yet.
  return pod === undefined || hasPodEnded(pod) ? end : lossOf(pod, now);
}

/**
 * Whether a run was ended by a drained node or by suspending its Job. The Job then starts another pod, unless it has
 * failed.
 */
function restarts(job: Stored<Job>, { exitCode }: Terminated, pod: Stored<Pod> | undefined): boolean {
  if (exitCode === 0 || pod === undefined) return false;
  return isTrue(pod.status?.conditions, 'DisruptionTarget') || wasSuspended(job, pod);
}

/**
 * Whether Kubernetes deleted a pod because its Job was suspended. The pod may still exist when the Job has been
 * resumed.
 */
function wasSuspended(job: Stored<Job>, { metadata }: Stored<Pod>): boolean {
  const { deletionTimestamp, deletionGracePeriodSeconds = 0 } = metadata;
  if (deletionTimestamp === undefined || job.metadata.annotations?.[ENDED] !== undefined) return false;
  return Date.parse(deletionTimestamp) - deletionGracePeriodSeconds * 1_000 <= suspendedUntil(job);
}

/** The time in milliseconds up to which a Job may have been suspended. Resuming a Job resets its start time. */
function suspendedUntil({ spec, status }: Stored<Job>): number {
  const { conditions = [], startTime } = status ?? {};
  if (spec?.suspend === true || isTrue(conditions, 'Suspended')) return Infinity;
  if (startTime !== undefined) return Date.parse(startTime);
  return conditions.some(({ type }) => type === 'Suspended') ? Infinity : -Infinity;
}

/** The label of a pod that has the UID of its Job. */
export const JOB_UID = 'batch.kubernetes.io/controller-uid';

/** The latest pod of a Job. It is matched by UID, since a pod of an earlier Job with this name may linger. */
export function podOf(job: Stored<Job>, pods: readonly Stored<Pod>[]): Stored<Pod> | undefined {
  const { uid } = job.metadata;
  return pods
    .filter(({ metadata }) => metadata.labels?.[JOB_UID] === uid)
    .toSorted((a, b) => a.metadata.creationTimestamp.localeCompare(b.metadata.creationTimestamp))
    .at(-1);
}

/** Whether the program of a pod may be running, now or later. */
export function mayRun(pod: Stored<Pod>, now: Date): boolean {
  return !hasPodEnded(pod) && terminatedOf(pod) === undefined && lossOf(pod, now) === undefined;
}

/** The object in a text, if there is one. */
function parsed(text = ''): object | undefined {
  const value = parseJson(text);
  return typeof value === 'object' && value !== null ? value : undefined;
}
