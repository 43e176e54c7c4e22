import { isTrue } from '../kube/conditions.ts';
import type { Pod } from '../kube/kinds.ts';
import type { Stored } from '../kube/object.ts';
import { TOOL_COMMANDS } from '../printed/tools.ts';
import { type ClusterNames, type ClusterPlace, isPartOf, memberNames } from './names.ts';
import { hasOnlyOwnGate } from './permit.ts';
import { ACTIVE, imageIn, PATHS, SERVER, SERVER_GROUP_ID, SERVER_USER_ID } from './server-pod.ts';

type ContainerStatus = NonNullable<NonNullable<Pod['status']>['containerStatuses']>[number];

/** One member as its pod shows it. OpenBao itself puts the labels on its pod. */
export interface Member extends ClusterPlace {
  readonly pod: string;
  readonly uid: string;
  readonly ready: boolean;
  /** Whether OpenBao itself is ready. Another container of its pod may not be. */
  readonly serves: boolean;
  readonly active: boolean;
  /** Whether it has run for a while, and is still uninitialized. */
  readonly empty: boolean;
  /** Whether it has not served for a while, since it does not run or is sealed: nothing is lost with its pod. */
  readonly idle: boolean;
  /** Whether it has not run for longer than any restart takes, or its node has not responded for a while. */
  readonly down: boolean;
  /** Whether it has run for long enough to have found a leader. */
  readonly settled: boolean;
  /** Whether it is known to be outside the Raft configuration, so that the quorum does not need it. */
  readonly outsider?: boolean | undefined;
  /** Index of its last applied Raft entry. Read only after a loss of the quorum. */
  readonly raftIndex?: number | undefined;
  /** Undefined until OpenBao has labelled the pod. */
  readonly sealed: boolean | undefined;
  readonly version: string | undefined;
  /** The image that the operator gave the member. */
  readonly image: string;
  /** Since when it is ready, or is not. */
  readonly since: Date;
  /** Whether it runs the StatefulSet's current revision, on a volume that is not being deleted. */
  readonly current: boolean;
  readonly leaving: boolean;
  /** When its pod should be gone, if it is being deleted. */
  readonly deadline?: Date | undefined;
  /** Undefined until its pod is scheduled. */
  readonly node?: string | undefined;
  /** Whether its node has stopped reporting. It may be off, or run behind a network fault. */
  readonly nodeLost?: boolean | undefined;
  /** Whether its volume is being deleted: it goes when the pod does. */
  readonly volumeLeaving: boolean;
  /** What keeps it from starting, in Kubernetes' words: an image that cannot be pulled, no node that fits. */
  readonly problem: string | undefined;
  /** Kubernetes' reason for {@link problem}, such as `CrashLoopBackOff` or `Unschedulable`. */
  readonly waitingReason?: string | undefined;
}

/** The members of a StatefulSet that have a pod, by ordinal. */
export function observeMembers(
  { namespace, cluster, members }: ClusterNames,
  pods: readonly Stored<Pod>[],
  moment: Moment,
): Member[] {
  const known = new Map(pods.filter((pod) => isPartOf(cluster, pod)).map((pod) => [pod.metadata.name, pod]));
  return memberNames(members)
    .map((name) => known.get(name))
    .filter((pod) => pod !== undefined)
    .map((pod) => ({ namespace, cluster, ...observe(pod, moment) }));
}

/** What is known besides the pods. */
interface Moment {
  /** The update revision of the StatefulSet, as its pods carry it. */
  readonly updateRevision: string | undefined;
  readonly now: Date;
  /** Members whose volumes are being deleted. */
  readonly losing?: ReadonlySet<string>;
}

/** What shows only once a member has run for a while. At startup, each is uninitialized, and calls itself sealed. */
function afterStart(pod: Stored<Pod>, now: Date): Pick<Member, 'settled' | 'empty'> & { readonly sealed?: undefined } {
  const settled = runningFor(pod, now) > START_MS;
  if (pod.metadata.labels?.['openbao-initialized'] !== 'false') return { settled, empty: false };
  return settled ? { settled, empty: true } : { settled, empty: false, sealed: undefined };
}

function observe(pod: Stored<Pod>, { updateRevision, now, losing }: Moment): Omit<Member, keyof ClusterPlace> {
  const { name, uid, labels = {} } = pod.metadata;
  const readiness = readinessOf(pod);
  const state = stateIn(labels, readiness.ready);
  const volumeLeaving = losing?.has(name) === true;
  return {
    pod: name,
    uid,
    ...readiness,
    serves: readiness.ready || serverContainerStatus(pod)?.ready === true,
    ...state,
    idle: isIdle(pod, { ...readiness, ...state }, now),
    down: isDown(pod, now),
    ...afterStart(pod, now),
    image: imageIn(pod) ?? '',
    current: !volumeLeaving && (updateRevision === undefined || labels['controller-revision-hash'] === updateRevision),
    ...placeOf(pod),
    nodeLost: isNodeLost(pod),
    volumeLeaving,
    problem: startProblemOf(pod),
    waitingReason: startObstacleOf(pod)?.reason,
  };
}

function placeOf({ metadata, spec }: Stored<Pod>): Pick<Member, 'leaving' | 'deadline' | 'node'> {
  const { deletionTimestamp: end } = metadata;
  return {
    leaving: end !== undefined,
    deadline: end === undefined ? undefined : new Date(end),
    node: spec?.nodeName,
  };
}

/**
 * Whether the node of a pod has stopped reporting. For a silent node Kubernetes changes only the condition `Ready`. A
 * kubelet would give a reason.
 */
function isNodeLost(pod: Stored<Pod>): boolean {
  const { status, reason } = readyConditionOf(pod) ?? {};
  return status === 'False' && !reason && isTrue(pod.status?.conditions, 'ContainersReady');
}

function isIdle(pod: Stored<Pod>, { ready, since, sealed }: Pick<Member, 'ready' | 'since' | 'sealed'>, now: Date) {
  const runs = serverContainerStatus(pod)?.state?.running !== undefined;
  return !ready && now.getTime() - since.getTime() > START_MS && (!runs || sealed === true);
}

function isDown(pod: Stored<Pod>, now: Date): boolean {
  const { ready, since } = readinessOf(pod);
  const isSealed = runningFor(pod, now) > 0 && pod.metadata.labels?.['openbao-sealed'] === 'true';
  const limit = isNodeLost(pod) ? START_MS : RESTART_MS;
  return !ready && !isSealed && !failsBySidecar(pod) && now.getTime() - since.getTime() > limit;
}

/** Whether OpenBao is ready and another container is not. On a lost node all containers keep their last status. */
function failsBySidecar(pod: Stored<Pod>): boolean {
  const { containerStatuses = [] } = pod.status ?? {};
  return serverContainerStatus(pod)?.ready === true && containerStatuses.some(({ ready }) => !ready);
}

/**
 * Whether a member has stayed sealed since it started a while ago. Only the server knows whether it has data: OpenBao
 * labels a pod as initialized when it unseals.
 */
export function hasNeverUnsealed(pod: Stored<Pod>, now: Date): boolean {
  const { labels = {} } = pod.metadata;
  const { ready, since } = readinessOf(pod);
  const running = runningFor(pod, now);
  const isSealed = labels['openbao-sealed'] === 'true';
  return isSealed && !ready && running > START_MS && now.getTime() - since.getTime() >= running;
}

function readinessOf(pod: Stored<Pod>): Pick<Member, 'ready' | 'since'> {
  const since = new Date(readyConditionOf(pod)?.lastTransitionTime ?? pod.metadata.creationTimestamp);
  return { ready: isReady(pod), since };
}

function readyConditionOf({ status }: Stored<Pod>) {
  return status?.conditions?.find(({ type }) => type === 'Ready');
}

/** What keeps a member that had started from serving, if that is its node or the deletion of its pod. */
export function absenceOf({
  leaving,
  node,
  nodeLost,
}: Pick<Member, 'leaving' | 'node' | 'nodeLost'>): string | undefined {
  const causes = [leaving && 'Terminating', nodeLost === true && `node ${node ?? ''} does not respond`];
  return causes.filter(Boolean).join(', ') || undefined;
}

/** Whether a pod is ready. */
export function isReady({ status }: Pick<Pod, 'status'>): boolean {
  return isTrue(status?.conditions, 'Ready');
}

/** The state that OpenBao writes into the labels of its pod. */
function stateIn(
  labels: Readonly<Record<string, string>>,
  ready: boolean,
): Pick<Member, 'active' | 'sealed' | 'version'> {
  const sealed = labels['openbao-sealed'];
  return {
    // A killed member keeps its old labels, so only those of a ready one count.
    active: ready && labels[ACTIVE] === 'true',
    sealed: sealed === undefined ? undefined : sealed === 'true',
    version: labels['openbao-version'],
  };
}

/** Milliseconds that a member may take until it knows its data. */
const START_MS = 60_000;
/** Milliseconds that a restart may take, with the pull of an image. */
const RESTART_MS = 5 * START_MS;

function runningFor(pod: Stored<Pod>, now: Date): number {
  const since = serverContainerStatus(pod)?.state?.running?.startedAt;
  return since === undefined ? 0 : now.getTime() - new Date(since).getTime();
}

/** The status of OpenBao's container. A service mesh may have put its own first. */
export function serverContainerStatus({ status }: Stored<Pod>): ContainerStatus | undefined {
  return status?.containerStatuses?.find(({ name }) => name === SERVER);
}

/** Why a pod cannot start, in Kubernetes' words. */
export function startProblemOf(pod: Stored<Pod>): string | undefined {
  return startObstacleOf(pod)?.message;
}

interface StartObstacle {
  readonly reason: string | undefined;
  readonly message: string;
}

function startObstacleOf({ spec, status }: Stored<Pod>): StartObstacle | undefined {
  const { conditions = [], initContainerStatuses = [], containerStatuses = [] } = status ?? {};
  const { reason, message } =
    conditions.find(({ type, status: is }) => type === 'PodScheduled' && is === 'False') ?? {};
  // The operator opens its own gate within seconds.
  const isOwnGate = reason === 'SchedulingGated' && hasOnlyOwnGate({ spec });
  if (message !== undefined && !isOwnGate) return { reason, message };
  return [...initContainerStatuses, ...containerStatuses]
    .map((one) => whyWaiting(one, ownerIn(spec)))
    .find((why) => why !== undefined);
}

/** The user and group that the volumes of a pod have to belong to, as chown takes them. */
function ownerIn(spec: Pod['spec']): string {
  const { runAsUser = SERVER_USER_ID, fsGroup = SERVER_GROUP_ID } = spec?.securityContext ?? {};
  return `${runAsUser}:${fsGroup}`;
}

/** Reasons for waiting that resolve themselves. */
const PASSING: ReadonlySet<string | undefined> = new Set(['ContainerCreating', 'PodInitializing']);

function whyWaiting({ state, lastState }: ContainerStatus, owner: string): StartObstacle | undefined {
  const waiting = state?.waiting;
  if (waiting === undefined || PASSING.has(waiting.reason)) return undefined;
  const words = errorIn(owner, lastState?.terminated?.message) ?? waiting.message;
  return { reason: waiting.reason, message: [waiting.reason, words].filter(Boolean).join(': ') };
}

/** The error that a program printed before it ended, or else its last line. */
function errorIn(owner: string, output = ''): string | undefined {
  const lines = output.split('\n').map((line) => line.trim());
  const first = lines.findIndex(
    (line) => !/\[(TRACE|DEBUG|INFO|WARN)\]/.test(line) && /error|fail|invalid/i.test(line),
  );
  // An error may go on in further lines, up to an empty one or the next line of the log.
  const end = lines.findIndex((line, index) => index > first && /^$|\[(TRACE|DEBUG|INFO|WARN|ERROR)\]/.test(line));
  const error = first < 0 ? lines.findLast(Boolean) : lines.slice(first, end < 0 ? undefined : end).join(' ');
  const words = error?.slice(0, 500);
  // Kubernetes gives a volume to the group of its pod, but not one of type hostPath, nor some of NFS.
  const isForeign = words?.includes(PATHS.data) === true && words.includes('permission denied');
  return isForeign
    ? `${words}. The volume belongs to another user. ` +
        `On its server or node, run ${TOOL_COMMANDS.changeOwner({ owner, path: 'FOLDER' })}`
    : words;
}
