import { isTruncatedReport } from '../api/report.ts';
import type { Job, JobCondition, Pod } from '../kube/kinds.ts';
import type { Stored } from '../kube/object.ts';
import { startProblemOf } from '../model/members.ts';
import { NEXT_PROGRAM_COPIER, PROGRAM_COPIER } from '../model/sandbox-programs.ts';

type Container = NonNullable<Pod['spec']>['containers'][number];
/** How a container ended. */
export type Terminated = NonNullable<
  NonNullable<NonNullable<NonNullable<Pod['status']>['containerStatuses']>[number]['state']>['terminated']
>;

/** Why something failed. */
export interface Cause {
  readonly code: string;
  /** Tells failures of one code apart, where the executor reports that. The status does not store it. */
  readonly reason?: string | undefined;
  readonly message: string;
  readonly hint?: string | undefined;
}

/** Name of the container that the executor runs in. */
export const EXECUTOR = 'backup';

/** The executor's container in a Job, or in the template of one. */
export function executorIn({ spec }: Pick<Job, 'spec'>): Container | undefined {
  return spec?.template.spec?.containers.find(({ name }) => name === EXECUTOR);
}
/** Containers that runs are judged by: others in the pod are sidecars. */
const PROGRAMS: ReadonlySet<string> = new Set([EXECUTOR, 'verification']);

/** How the program of a run ended; undefined while it has not, or never began. */
export function terminatedOf(pod: Stored<Pod> | undefined): Terminated | undefined {
  return pod?.status?.containerStatuses?.find(({ name }) => PROGRAMS.has(name))?.state?.terminated;
}

/** Whether the program of a pod has ended, and a sidecar keeps Kubernetes from seeing the end of the run. */
export function isLeftToSidecars(pod: Stored<Pod>): boolean {
  const { containerStatuses = [] } = pod.status ?? {};
  return (
    terminatedOf(pod) !== undefined &&
    pod.metadata.deletionTimestamp === undefined &&
    !hasPodEnded(pod) &&
    containerStatuses.some(({ state }) => state?.terminated === undefined)
  );
}

/** Whether a pod has ended, and Kubernetes knows how. */
export function hasPodEnded({ status }: Stored<Pod>): boolean {
  return status?.phase === 'Succeeded' || status?.phase === 'Failed';
}

/** Milliseconds after which a pod that should be gone is not waited for any more. */
const OVERDUE_MS = 60_000;
const NODE_LOST = 'NodeLost';

/** The end of a pod whose node no longer responds. Kubernetes reports it as running until the node is removed. */
export function lossOf(pod: Stored<Pod>, now: Date): JobCondition | undefined {
  const { deletionTimestamp: end } = pod.metadata;
  if (end === undefined || hasPodEnded(pod) || now.getTime() - Date.parse(end) <= OVERDUE_MS) return undefined;
  const message = `node ${pod.spec?.nodeName ?? 'of the pod'} is not responding`;
  return { type: 'Failed', status: 'True', reason: NODE_LOST, message, lastTransitionTime: end };
}

/** Exit code of a program that was ended by SIGKILL. */
export const KILLED = 137;

/** What is left of a run that could not report anything. */
export interface Remains {
  readonly pod: Stored<Pod> | undefined;
  readonly terminated: Terminated | undefined;
}

/** Why a run failed without a report: the most specific cause that Kubernetes knows. */
export function unreportedCause(end: JobCondition, remains: Remains): Cause {
  const { reason, message = '' } = end;
  return reason === NODE_LOST ? { code: 'no-report', message } : causeOf(end, remains);
}

/**
 * The cause that a run has reported. An evicted program only sees SIGTERM, so the kubelet's reason replaces its words.
 */
export function reportedCause(reported: Cause, pod: Stored<Pod> | undefined): Cause {
  const { reason, message = reported.message } = pod?.status ?? {};
  if (reported.code !== 'interrupted' || reason !== 'Evicted') return reported;
  return { ...evicted(message.trim(), settingsOf(pod)), code: reported.code };
}

function causeOf(end: JobCondition, { pod, terminated }: Remains): Cause {
  const { reason, message = describeExit(terminated) } = pod?.status ?? {};
  const field = settingsOf(pod);
  // Before the exit code: an evicted program is killed too.
  if (reason === 'Evicted') return evicted(message.trim(), field);
  if ([end.reason, reason].includes('DeadlineExceeded')) return overdue(pod);
  return initFailure(pod) ?? programFailure({ pod, terminated }, message);
}

function programFailure({ pod, terminated }: Remains, message: string): Cause {
  if (terminated?.exitCode === KILLED) return killed(terminated, settingsOf(pod));
  const isGone = pod === undefined && terminated === undefined;
  return { code: 'no-report', message: isGone ? 'the pod was deleted before it finished' : message };
}

/** The failure of an init container that kept the program from starting. */
function initFailure(pod: Stored<Pod> | undefined): Cause | undefined {
  const failed = pod?.status?.initContainerStatuses?.find(
    ({ name, state }) => (state?.terminated?.exitCode ?? 0) !== 0 && !isSidecar(pod, name),
  );
  if (failed === undefined) return undefined;
  const message = `init container ${failed.name} failed: ${describeExit(failed.state?.terminated)}`;
  return {
    code: 'no-report',
    message,
    ...([PROGRAM_COPIER, NEXT_PROGRAM_COPIER].includes(failed.name) && { hint: COPIER_HINT }),
  };
}

/** Whether an init container is a native sidecar, which may end in any way. */
function isSidecar({ spec }: Stored<Pod>, container: string): boolean {
  return spec?.initContainers?.find(({ name }) => name === container)?.restartPolicy === 'Always';
}

const COPIER_HINT =
  'Its image needs sh, cp, and bao or vault. ' +
  'With a distroless image, set spec.backup.rehearsal.image to the standard image of the same version.';

function killed({ reason = 'SIGKILL' }: Terminated, field: string): Cause {
  return {
    code: 'no-report',
    message: `the program was killed (${reason}), most likely because it exceeded its memory limit`,
    hint: `Raise ${field}.resources.limits.memory, or lower partSize or concurrency of spec.backup.target.`,
  };
}

function evicted(message: string, field: string): Cause {
  const isFull = /EmptyDir|ephemeral local storage|local ephemeral storage/.test(message);
  const hint = `Raise ${field}.resources.limits.ephemeral-storage.`;
  return { code: 'no-report', message, ...(isFull && { hint }) };
}

/** The field with the settings of a pod: rehearsals have their own. */
function settingsOf(pod: Stored<Pod> | undefined): string {
  const component = pod?.metadata.labels?.['app.kubernetes.io/component'];
  return component === 'rehearsal' || component === 'partial-restore' ? 'spec.backup.rehearsal' : 'spec.backup';
}

/**
 * The cause for a pod that exceeded its deadline. It may also have waited all the time, for its image or for a node.
 */
function overdue(pod: Stored<Pod> | undefined): Cause {
  const problem = pod && startProblemOf(pod);
  return {
    code: 'no-report',
    message: `the pod exceeded its deadline${problem === undefined ? '' : `: ${problem}`}`,
    hint: `If backups normally take this long, raise ${settingsOf(pod)}.timeout.`,
  };
}

function describeExit(terminated: Terminated | undefined): string {
  if (terminated === undefined) return 'the pod ended without a report';
  const { exitCode, message = '', reason = 'no output' } = terminated;
  if (isTruncatedReport(message))
    return `the program exited with code ${exitCode}, and the kubelet truncated its report. See the log of the pod`;
  const line = message.trimEnd().split('\n').at(-1) ?? '';
  return `the program exited with code ${exitCode}: ${line === '' ? reason : line.slice(0, 500)}`;
}
