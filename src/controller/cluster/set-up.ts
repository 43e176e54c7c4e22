import type { Condition, Finding } from '../../api/condition.ts';
import type { Reason } from '../../api/reasons.ts';
import { asFailure } from '../../base/failure.ts';
import { PersistentVolumeClaim, Pod } from '../../kube/kinds.ts';
import type { Stored } from '../../kube/object.ts';
import { OpenBaoClusters } from '../../model/clusters.ts';
import { isReady, serverContainerStatus } from '../../model/members.ts';
import { memberNames } from '../../model/names.ts';
import { bringsData } from '../../model/old-volumes.ts';
import type { ClusterContext, ReadContext } from '../model/context.ts';
import { stateOfMember } from '../model/openbao.ts';
import { claimOf, isSetUp, isUnchecked, volumesOf } from '../model/volumes.ts';
import { accessFinding } from '../openbao/operator-access.ts';
import { isPartiallyInitialized, mayHangSince, parseSetUpFailure } from './set-up-failure.ts';
import { markVolumes } from './volumes.ts';

/** Milliseconds after which a failed set-up is retried although the spec is unchanged. */
const RETRY_INTERVAL_MS = 5 * 60_000;

/** Milliseconds that a restarted first member gets to become ready before it counts as hanging. */
const START_TIMEOUT_MS = 20_000;
/**
 * Milliseconds after the creation of the volume in which new pods are stopped when they seem to hang. Later ones may
 * just be slow to start.
 */
const STOP_PERIOD_MS = 3 * 60_000;

/** Milliseconds in which a server with data of its own unseals and leads, if it can do that alone. */
const ELECTION_TIMEOUT_MS = 30_000;

/** The state of a cluster's initial set-up. */
export interface SetUp {
  readonly done: boolean;
  /** Why it is not done yet. */
  readonly findings: readonly Finding[];
  /** Whether to check again soon, though nothing may change in Kubernetes. */
  readonly needsPolling: boolean;
  /** The next write: see {@link continueSetUp}. */
  readonly next?:
    | { readonly action: 'mark' | 'keep'; readonly member: string }
    | { readonly action: 'stop'; readonly pod: Stored<Pod> }
    | { readonly action: 'restart'; readonly first: First; readonly message: string };
}

const DONE: SetUp = { done: true, findings: [], needsPolling: false };
const UNDER_WAY: SetUp = { done: false, findings: [], needsPolling: false };

/**
 * Reads the state of OpenBao's set-up. It is done when the operator can log in, since its role is created last. After a
 * partial set-up a server may still come up, with some requests missing, so the set-up has to start over.
 */
export async function observeSetUp(ctx: ReadContext): Promise<SetUp> {
  const { operator, cluster, names } = ctx;
  if (cluster.status?.initialized === true) return DONE;
  // The cluster was recreated with its old volumes. The first volume may have been lost since.
  if (volumesOf(operator, names).some(isSetUp)) return DONE;
  return observeFirstMember(ctx);
}

async function observeFirstMember(ctx: ReadContext): Promise<SetUp> {
  const { operator, names } = ctx;
  const [member = ''] = memberNames(names.members, 1);
  const volume = claimOf(operator, names, member);
  const pod = operator.pods.get(`${names.namespace}/${member}`);
  if (volume === undefined || pod === undefined) return UNDER_WAY;
  const first = { pod, volume };
  // A hanging server reports its failure only while its pod terminates.
  if (isDeleted(pod) && (isDeleted(volume) || !isPartiallyInitialized(pod))) return UNDER_WAY;
  return observeFailure(ctx, first) ?? observeServer(ctx, first);
}

async function observeServer(ctx: ReadContext, first: First): Promise<SetUp> {
  const { pod, volume } = first;
  const mayBeKept = isUnchecked(volume) && serverContainerStatus(pod)?.state?.running !== undefined;
  const kept = mayBeKept ? await observeKeptData(ctx, first) : undefined;
  if (kept !== undefined) return kept;
  const found = isReady(pod) ? await observeLogin(ctx, first) : observeStart(ctx, first);
  return mayBeKept && !found.done && found.findings.length === 0 ? { ...found, needsPolling: true } : found;
}

/**
 * The set-up of a server with data that it cannot serve alone: it lacks the other members, or the seal key. Undefined
 * for any other server. A new one responds only once it leads.
 */
async function observeKeptData({ operator, names, openbao }: ReadContext, first: First): Promise<SetUp | undefined> {
  const { pod } = first;
  if (hasJustStarted(pod, operator.now())) return undefined;
  const member = pod.metadata.name;
  const { role, seal } = stateOfMember(await openbao.readStates(), names, member) ?? {};
  if (seal?.migration === true) return foreign(first, OTHER_SEAL, MOVE_IN);
  return role === 'standby' || role === 'sealed' ? { ...DONE, next: { action: 'keep', member } } : undefined;
}

function hasJustStarted(pod: Stored<Pod>, now: Date): boolean {
  const started = Date.parse(serverContainerStatus(pod)?.state?.running?.startedAt ?? '');
  return now.getTime() - started < ELECTION_TIMEOUT_MS;
}

/** No cluster of the operator has a Shamir seal, so no saved seal key opens such a disk. */
const OTHER_SEAL = 'The disk has data with a Shamir seal, as a Helm release with this name leaves it';
const MOVE_IN =
  'To keep its data, delete this OpenBaoCluster with deletionPolicy: Retain, start the old servers again, ' +
  'and do as the manual shows under "Move in". ';

const isDeleted = ({ metadata }: First['pod' | 'volume']): boolean => metadata.deletionTimestamp !== undefined;

function observeFailure(ctx: ReadContext, first: First): SetUp | undefined {
  // From 2.5.3 on, the next start does not repeat why the set-up failed.
  if (isPartiallyInitialized(first.pod)) return failedSetUp(ctx, first, lastFailure(ctx.cluster)?.message);
  const failure = parseSetUpFailure(first.pod);
  return failure === undefined ? undefined : failedSetUp(ctx, first, `${FAILED}: ${failure}`);
}

/**
 * A first member that is not ready may hang after an interrupted set-up. Its pod is deleted, so that it exits and
 * reports the cause. The volume is never deleted on this suspicion alone.
 */
function observeStart({ operator, cluster }: ReadContext, first: First): SetUp {
  const { pod, volume } = first;
  if (isOlderThanCluster(volume, cluster)) return UNDER_WAY;
  const stop: SetUp = { ...UNDER_WAY, next: { action: 'stop', pod } };
  if (waitsForDeletedVolume(first)) return stop;
  const since = mayHangSince(pod);
  if (since === undefined || !hasRestarted(first) || podDelay(first) > STOP_PERIOD_MS) return UNDER_WAY;
  return operator.now().getTime() - since.getTime() > START_TIMEOUT_MS ? stop : { ...UNDER_WAY, needsPolling: true };
}

/** Whether a pod was scheduled just before its volume was deleted. Each then waits for the other. */
function waitsForDeletedVolume({ pod, volume }: First): boolean {
  return (
    isDeleted(volume) && pod.spec?.nodeName !== undefined && serverContainerStatus(pod)?.state?.running === undefined
  );
}

function isOlderThanCluster({ metadata }: First['volume'], cluster: ReadContext['cluster']): boolean {
  return metadata.creationTimestamp < cluster.metadata.creationTimestamp;
}

/** The first member: its pod and its volume. */
interface First {
  readonly pod: Stored<Pod>;
  readonly volume: Stored<PersistentVolumeClaim>;
}

async function observeLogin(ctx: ReadContext, first: First): Promise<SetUp> {
  let known: boolean;
  try {
    known = await ctx.openbao.knowsOperator();
  } catch (error) {
    // Right after its start, OpenBao may have no leader yet.
    return { ...UNDER_WAY, needsPolling: true, findings: [accessFinding(asFailure(error))] };
  }
  if (known) return { ...DONE, next: { action: 'mark', member: first.pod.metadata.name } };
  // A server exits if its set-up fails, so one that never restarted was set up elsewhere.
  return hasRestarted(first)
    ? failedSetUp(ctx, first, undefined)
    : foreign(first, 'OpenBao is running, but does not know the operator');
}

const FAILED = 'OpenBao initialization failed';

/** The condition that reports a failed set-up. */
function lastFailure({ status }: ClusterContext['cluster']): Condition | undefined {
  return status?.conditions?.find(({ type, reason }) => type === 'Stalled' && reason === 'SetUpFailed');
}

/** @param failure the whole message, if the cause is known */
function failedSetUp({ cluster, operator }: ReadContext, first: First, failure: string | undefined): SetUp {
  const message = failure ?? `${FAILED}: it was interrupted`;
  const { name } = first.volume.metadata;
  if (isOlderThanCluster(first.volume, cluster))
    return foreign(first, `${message}. Volume ${name} is older than this OpenBaoCluster`);
  if (bringsData(first.volume) && failure === undefined)
    return foreign(first, `${message}. Volume ${name} may have had data before`);
  const isRetried = failure === undefined || isDue(cluster, operator.now());
  return {
    ...stalled('SetUpFailed', message),
    ...(isRetried && { next: { action: 'restart', first, message } }),
  };
}

/**
 * Marks the volume of a finished set-up or with kept data, stops a hanging server, or deletes the remains of a failed
 * set-up.
 */
export async function continueSetUp(ctx: ClusterContext, { next }: SetUp): Promise<void> {
  if (next?.action === 'mark') await markVolumes(ctx, ctx.names, [next.member]);
  if (next?.action === 'keep') await markVolumes(ctx, ctx.names, [next.member], { disk: 'kept' });
  if (next?.action === 'stop') {
    const { metadata } = next.pod;
    await ctx.operator.client.delete(Pod, metadata, { uid: metadata.uid }, ctx.signal);
    ctx.operator.log.info({ pod: metadata.name }, 'restarting the first member, which does not start');
  }
  if (next?.action === 'restart') await deleteFailedSetUp(ctx, next.first, next.message);
}

/** Most milliseconds between the creation of a volume and of its first pod. Their timestamps have whole seconds. */
const AT_ONCE_MS = 2_000;

/** Whether this is not the first server process on the volume. */
export function hasRestarted(first: First): boolean {
  return (serverContainerStatus(first.pod)?.restartCount ?? 0) > 0 || podDelay(first) > AT_ONCE_MS;
}

/** Milliseconds from the creation of the volume to that of the pod. */
function podDelay({ pod, volume }: First): number {
  return Date.parse(pod.metadata.creationTimestamp) - Date.parse(volume.metadata.creationTimestamp);
}

/** @param toKeep sentences that say how to keep the data, with a space at the end */
function foreign({ volume }: First, why: string, toKeep = ''): SetUp {
  const fix = `If you do not need its data, delete the volume ${volume.metadata.name} and its pod to start over`;
  return stalled('ForeignData', `${why}, so it was not touched. ${toKeep}${fix}`);
}

/**
 * Deletes the volume and pod of a failed set-up. Checks again that there is no other data, since the cache may be
 * stale.
 */
async function deleteFailedSetUp(ctx: ClusterContext, { pod, volume }: First, message: string): Promise<void> {
  const { operator, cluster, names, signal } = ctx;
  const [now, there] = await Promise.all([
    operator.client.get(OpenBaoClusters, cluster.metadata, signal),
    operator.client.get(PersistentVolumeClaim, volume.metadata, signal),
  ]);
  const isKept = now?.status?.initialized === true || (there !== undefined && isSetUp(there));
  if (isKept || volumesOf(operator, names).length > 1) return;
  const note = `${message}. Starting over with a new volume`;
  operator.events.record(cluster, { type: 'Warning', reason: 'SetUpFailed', action: 'SetUp', note });
  // The claim is removed once its pod is gone, and both are recreated.
  for (const [kind, { metadata }] of [[PersistentVolumeClaim, volume] as const, [Pod, pod] as const]) {
    await operator.client.delete(kind, metadata, { uid: metadata.uid }, signal);
  }
}

/** Whether to retry a failed request: the spec has changed, or some time has passed. */
function isDue(cluster: ClusterContext['cluster'], now: Date): boolean {
  const before = lastFailure(cluster);
  if (before === undefined) return false;
  return (
    before.observedGeneration !== cluster.metadata.generation ||
    now.getTime() - new Date(before.lastTransitionTime).getTime() > RETRY_INTERVAL_MS
  );
}

function stalled(reason: Reason<'Stalled'>, message: string): SetUp {
  return { ...UNDER_WAY, findings: [{ type: 'Stalled', status: 'True', reason, message }] };
}
