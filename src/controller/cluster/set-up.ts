import type { Condition } from '../../api/condition.ts';
import { asFailure } from '../../base/failure.ts';
import type { Finding } from '../../kube/conditions.ts';
import { PersistentVolumeClaim, Pod } from '../../kube/kinds.ts';
import type { Stored } from '../../kube/object.ts';
import { OpenBaoClusters } from '../../model/clusters.ts';
import type { ClusterContext, ReadContext } from '../model/context.ts';
import { isReady, serverOf } from '../../model/members.ts';
import { memberNames, volumeOf } from '../../model/names.ts';
import { isSetUp, volumesOf } from '../model/volumes.ts';
import { accessFinding } from '../openbao/maintenance.ts';
import { markVolumes } from './volumes.ts';

/** Milliseconds after which a set-up that failed is tried again although the cluster was not changed. */
const RETRY_INTERVAL = 5 * 60_000;

/** How far the first set-up of a cluster is. */
export interface SetUp {
  readonly done: boolean;
  /** Why it is not done yet. */
  readonly findings: readonly Finding[];
  /** Whether to check again soon, though nothing may change in Kubernetes. */
  readonly needsPolling: boolean;
  /** What is to be written for it: see {@link continueSetUp}. */
  readonly next?:
    | { readonly action: 'mark'; readonly member: string }
    | { readonly action: 'restart'; readonly first: First; readonly message: string };
}

const DONE: SetUp = { done: true, findings: [], needsPolling: false };
const UNDER_WAY: SetUp = { done: false, findings: [], needsPolling: false };

/**
 * Finds out how far the set-up of OpenBao is. It is done when OpenBao lets the operator in, whose role is made last. One that
 * failed half-way comes up all the same after a restart, with some of its requests undone, so it has to start over.
 */
export async function observeSetUp(ctx: ReadContext): Promise<SetUp> {
  const { operator, cluster, names } = ctx;
  if (cluster.status?.initialized === true) return DONE;
  // The cluster was deleted and made again, and its volumes were kept. The first one may have been lost since.
  if (volumesOf(operator, names).some(isSetUp)) return DONE;
  return observeFirstMember(ctx);
}

async function observeFirstMember(ctx: ReadContext): Promise<SetUp> {
  const { operator, cluster, names } = ctx;
  const [member = ''] = memberNames(names.members, 1);
  const volume = operator.claims.get(`${names.namespace}/${volumeOf(member)}`);
  const pod = operator.pods.get(`${names.namespace}/${member}`);
  if (volume === undefined || pod === undefined || pod.metadata.deletionTimestamp) return UNDER_WAY;
  const first = { pod, volume };
  // From 2.5.3 on, a server does not say at its next start why the set-up failed.
  if (isHalfBorn(pod)) return failedSetUp(ctx, first, lastFailure(cluster)?.message.replace(FAILED, ''));
  const failure = failureOf(pod);
  if (failure !== undefined) return failedSetUp(ctx, first, failure);
  return isReady(pod) ? observeLogin(ctx, first) : UNDER_WAY;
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
    // Right after its start it may have no leader yet.
    return { ...UNDER_WAY, needsPolling: true, findings: [accessFinding(asFailure(error))] };
  }
  if (known) return { ...DONE, next: { action: 'mark', member: first.pod.metadata.name } };
  // A server that does not get to the end of its set-up exits. So one that has never restarted was set up elsewhere.
  return hasRestarted(first)
    ? failedSetUp(ctx, first, undefined)
    : foreign(first, 'OpenBao is running, but does not know the operator');
}

/** How the message of a set-up that failed begins, also as earlier releases have written it. */
const FAILED = /^OpenBao (initialization failed|was not set up to its end): /;

/** What the status says of a set-up that failed. */
function lastFailure({ status }: ClusterContext['cluster']): Condition | undefined {
  return status?.conditions?.find(({ type, reason }) => type === 'Stalled' && reason === 'SetUpFailed');
}

function failedSetUp({ cluster, operator }: ReadContext, first: First, failure: string | undefined): SetUp {
  const message = `OpenBao initialization failed: ${failure ?? 'it was interrupted'}`;
  const { name, creationTimestamp } = first.volume.metadata;
  if (creationTimestamp < cluster.metadata.creationTimestamp)
    return foreign(first, `${message}. Volume ${name} is older than this OpenBaoCluster`);
  const isRetried = failure === undefined || isDue(cluster, operator.now());
  return {
    ...stalled('SetUpFailed', message),
    ...(isRetried && { next: { action: 'restart', first, message } }),
  };
}

/** Marks the volume of a cluster that is set up, or deletes what a set-up that failed has left, so that it starts over. */
export async function continueSetUp(ctx: ClusterContext, { next }: SetUp): Promise<void> {
  if (next?.action === 'mark') await markVolumes(ctx, ctx.names, [next.member]);
  if (next?.action === 'restart') await deleteFailedSetUp(ctx, next.first, next.message);
}

/** Milliseconds between a volume and its first pod, at most: Kubernetes makes one after the other, and their times have whole seconds. */
const AT_ONCE = 2_000;

/** Whether the first server of a volume was ended. */
export function hasRestarted({ pod, volume }: First): boolean {
  const restarts = serverOf(pod)?.restartCount ?? 0;
  const [made, start] = [volume, pod].map(({ metadata }) => Date.parse(metadata.creationTimestamp));
  return restarts > 0 || (start ?? 0) - (made ?? 0) > AT_ONCE;
}

function foreign({ volume }: First, why: string): SetUp {
  const fix = `If you do not need its data, delete the volume ${volume.metadata.name} and its pod to start over`;
  return stalled('ForeignData', `${why}, so it was not touched. ${fix}`);
}

/** Deletes what a set-up has left. Nothing else may be there: that is asked again, since what is known may be old. */
async function deleteFailedSetUp(
  ctx: ClusterContext,
  { pod, volume }: First,
  message: string,
): Promise<void> {
  const { operator, cluster, names, signal } = ctx;
  const [now, there] = await Promise.all([
    operator.client.get(OpenBaoClusters, cluster.metadata, signal),
    operator.client.get(PersistentVolumeClaim, volume.metadata, signal),
  ]);
  const isKept = now?.status?.initialized === true || (there !== undefined && isSetUp(there));
  if (isKept || volumesOf(operator, names).length > 1) return;
  const note = `${message}. Starting over with a new volume`;
  operator.events.record(cluster, { type: 'Warning', reason: 'SetUpFailed', action: 'SetUp', note });
  // The claim goes once its pod is gone, and both are made again.
  for (const [kind, { metadata }] of [[PersistentVolumeClaim, volume] as const, [Pod, pod] as const]) {
    await operator.client.delete(kind, metadata, { uid: metadata.uid }, signal);
  }
}

/** Whether a request that failed is worth another try: the spec has changed since, or some time has passed. */
function isDue(cluster: ClusterContext['cluster'], now: Date): boolean {
  const before = lastFailure(cluster);
  if (before === undefined) return false;
  return (
    before.observedGeneration !== cluster.metadata.generation ||
    now.getTime() - new Date(before.lastTransitionTime).getTime() > RETRY_INTERVAL
  );
}

function stalled(reason: Finding['reason'], message: string): SetUp {
  return { ...UNDER_WAY, findings: [{ type: 'Stalled', status: 'True', reason, message }] };
}

/** Lines of OpenBao's log, which may come between other words. */
const LOG_LINES = /\s\d{4}-\d\d-\d\dT\S+ \[.*/g;

/** The request that failed and why, as OpenBao said before it exited. */
function failureOf(pod: Stored<Pod>): string | undefined {
  const [words] =
    /^(initialize\.\[|.*self-initialization failed)[^]*?(?=\n\s*\n|$(?![^]))/m.exec(quoted(lastWords(pod))) ??
    [];
  return words
    ?.replace(LOG_LINES, '')
    .replace(/\d+ errors? occurred:/g, '')
    .replace(/\s+(\* )?/g, ' ')
    .trim();
}

/**
 * A text with the messages of several lines that the log quotes as they are. From 2.6 on OpenBao also prints the failure there, and
 * Kubernetes may miss the last line of the output, which has no end.
 */
function quoted(output: string): string {
  return output.replaceAll(/^ {2}\| ?/gm, '').replaceAll('\\t', '\t');
}

/** Whether OpenBao can never start, since it was stopped in the moment in which it wrote its first data. */
function isHalfBorn(pod: Stored<Pod>): boolean {
  return /initialized but no seal configuration|cluster already has state|refusing to unseal/.test(
    lastWords(pod),
  );
}

function lastWords(pod: Stored<Pod>): string {
  const { state, lastState } = serverOf(pod) ?? {};
  return [state, lastState].map((one) => one?.terminated?.message ?? '').join('\n\n');
}
