import { conditionMessage } from '../../../advice/advice.ts';
import { adviceOnInitWait } from '../../../advice/choices.ts';
import { type InitWait, isInitProgressing } from '../../../api/cluster/init-from.ts';
import type { ClusterStatus } from '../../../api/cluster/status.ts';
import type { Finding } from '../../../api/condition.ts';
import { isTrue } from '../../../kube/conditions.ts';
import type { EventDetails } from '../../../kube/events.ts';
import type { ReadContext } from '../../model/context.ts';
import { pinnedImagesOf, pulledFindings } from '../../model/pinned-images.ts';
import { NOT_STALLED } from '../member-findings.ts';
import type { StatusUpdate } from '../status.ts';
import type { ObservedInit } from './observe.ts';
import type { InitPlan } from './plan.ts';
import { type InitProgress, loadHint, neededKeys } from './progress.ts';
import { initCondition, INITIALIZED, searchedFolder } from './state.ts';

/** Reasons whose search is repeated. */
const REPEATED: ReadonlySet<InitProgress['reason']> = new Set([
  'SourceUnusable',
  'NoBackup',
  'SourceInUse',
  'BackupsFound',
]);

/** Reasons with which the restore of the backup has begun. */
const WITH_RESTORE: ReadonlySet<InitProgress['reason']> = new Set([
  'Restoring',
  'AuditDeviceMisfit',
  'RestoreFailed',
  'Restored',
]);

/**
 * The status of a cluster that waits for its first data.
 * @param podless why the first member has no pod
 */
export function reportInit(ctx: ReadContext, seen: ObservedInit, plan: InitPlan, podless?: string): StatusUpdate {
  const isDone = plan.act === 'finish';
  const progress = steady(ctx, plan.progress);
  const { reason, message: what } = progress;
  const problem = isDone ? undefined : problemOfMember(seen, podless);
  const cause = problem === undefined ? withEmptyNote(ctx, reason, what) : `${what}; first member: ${problem}`;
  const isBlocked = !isDone && !isInitProgressing(progress);
  const wait = isBlocked ? waitIn(ctx, progress) : undefined;
  const message = wait ? messageOf(ctx, reason, { ...wait, cause }) : cause;
  const own: Finding<'Initialized'> = {
    type: INITIALIZED,
    status: isDone ? 'True' : 'False',
    reason,
    message,
  };
  const ready = seen.members.filter((member) => member.ready).length;
  const found = foundIn(ctx, seen, plan);
  const pinnedImages = pinnedImagesOf(ctx);
  return {
    fields: {
      members: `${ready}/${ctx.spec.replicas}`,
      replicas: seen.members.length,
      readyReplicas: ready,
      diskCheck: diskCheckAfter(ctx, plan),
      pinnedImages: pinnedImages.length > 0 ? pinnedImages : undefined,
      unusableSecrets: reason === 'SourceUnusable' ? unusableOwnSecret(seen) : undefined,
      initFrom: found && {
        ...found,
        ...setsIn(ctx, plan),
        ...wait,
      },
    },
    findings: [own, ...standardFindings(seen, message, isBlocked), ...pulledFindings(ctx, pinnedImages)],
    events: eventsFor(ctx, own, isBlocked, progress),
  };
}

/** The Secret of `spec.backup.target`, if the search lacks it. `status` prints the command that creates it. */
function unusableOwnSecret({ searches: [first] }: ObservedInit): ClusterStatus['unusableSecrets'] {
  const own = first?.unusable.filter(({ field }) => field.startsWith('spec.backup.target.'));
  return own?.length ? own : undefined;
}

function problemOfMember({ members }: ObservedInit, podless: string | undefined): string | undefined {
  return members.find(({ problem }) => problem)?.problem ?? podless;
}

/** The fields of `status.initFrom` about the first member. A cluster that starts empty has the usual one. */
function setsIn({ cluster }: ReadContext, { progress, sets }: InitPlan): ClusterStatus['initFrom'] {
  const { memberSet, emptySets, version } = { ...cluster.status?.initFrom, ...sets };
  return progress.reason === 'StartedEmpty' ? {} : { memberSet, emptySets, version };
}

/**
 * The next `status.diskCheck`. Restored data is what the source or a person has chosen, so it is compared with nothing.
 */
function diskCheckAfter({ diskCheck }: ReadContext, { progress }: InitPlan): ClusterStatus['diskCheck'] {
  return progress.reason === 'Restored' ? undefined : diskCheck;
}

/** The fields of `status.initFrom` that say what a person can do about a wait. */
function waitIn({ spec }: ReadContext, { message, choice, neededVersion, lacksSealKey }: InitProgress): InitWait {
  return {
    cause: message,
    ...(choice && { awaitsChoice: true, ...choice }),
    neededVersion,
    lacksSealKey,
    mayStartEmpty: spec.initFrom === undefined || undefined,
  };
}

/** The message of the conditions during a wait, which names everything that is missing at once. */
function messageOf({ names, cluster, spec }: ReadContext, reason: InitProgress['reason'], wait: InitWait): string {
  const ways = adviceOnInitWait(reason, wait, { ...cluster.metadata, image: spec.image });
  const said = ways.map((advice) => conditionMessage(advice, names.namespace));
  if (wait.lacksSealKey === true) said.splice(1, 0, `Secret ${names.unsealKey} is missing too. ${loadHint(names)}`);
  return said.join('\n\n');
}

/**
 * Adds a warning to the message of a cluster that starts empty: a renamed namespace looks like a first installation.
 */
function withEmptyNote(ctx: ReadContext, reason: InitProgress['reason'], message: string): string {
  return isEmptyStart(ctx, reason)
    ? `${message}, so the cluster starts EMPTY. ` +
        'Backups under another pathPrefix, namespace or cluster name were not searched'
    : message;
}

function isEmptyStart({ spec }: ReadContext, reason: InitProgress['reason']): boolean {
  return reason === 'StartedEmpty' && spec.initFrom !== undefined;
}

/** Keeps the last state while a search is only repeated, which must not end the alert of the last search. */
function steady(ctx: ReadContext, progress: InitProgress): InitProgress {
  const before = initCondition(ctx);
  const isSameSpec = before?.observedGeneration === ctx.cluster.metadata.generation;
  if (progress.reason !== 'Searching' || !isSameSpec || !REPEATED.has(before.reason)) return progress;
  const {
    cause = before.message,
    awaitsChoice,
    candidates,
    moreCandidates,
    lacksSealKey,
  } = { ...ctx.cluster.status?.initFrom };
  return {
    reason: before.reason,
    message: cause,
    choice: awaitsChoice ? { candidates, moreCandidates } : undefined,
    lacksSealKey,
  };
}

function standardFindings({ data }: ObservedInit, message: string, isBlocked: boolean): Finding[] {
  const ofSetUp = (data.is === 'unknown' && data.setUp?.findings) || [];
  const stalled: Finding[] = [
    isBlocked ? { type: 'Stalled', status: 'True', reason: 'InitBlocked', message } : NOT_STALLED,
    ...ofSetUp,
  ];
  const isStalled = isTrue(stalled, 'Stalled');
  return [
    { type: 'Ready', status: 'False', reason: 'AwaitingRestore', message },
    {
      type: 'Reconciling',
      status: isStalled ? 'False' : 'True',
      reason: isStalled ? 'InitBlocked' : 'Progressing',
      message,
    },
    ...stalled,
  ];
}

const NO_WAIT = {
  awaitsChoice: undefined,
  cause: undefined,
  candidates: undefined,
  moreCandidates: undefined,
  lacksSealKey: undefined,
  neededVersion: undefined,
  mayStartEmpty: undefined,
};

/**
 * The location and the backup for `status.initFrom`. What was found stays while it is being restored, and afterwards.
 */
function foundIn(
  ctx: ReadContext,
  { searches: [first] }: ObservedInit,
  { progress }: InitPlan,
): ClusterStatus['initFrom'] {
  const { reason, backup, unchecked } = progress;
  const before = ctx.cluster.status?.initFrom;
  if (backup === undefined && WITH_RESTORE.has(reason)) return before && { ...before, ...NO_WAIT };
  if (first === undefined || reason === 'HadData') return undefined;
  const location = searchedFolder(ctx, first);
  return {
    location,
    ...(backup && { backup: backup.key, time: backup.started, sealKeyIds: neededKeys(backup) }),
    ...(unchecked !== undefined && { unchecked }),
  };
}

function eventsFor(
  ctx: ReadContext,
  { reason, status, message: note }: Finding<'Initialized'>,
  isBlocked: boolean,
  { unchecked }: InitProgress,
): EventDetails[] {
  if (initCondition(ctx)?.reason === reason || (status === 'False' && !isBlocked)) return [];
  return [
    {
      type: isBlocked || unchecked !== undefined || isDoubtful(ctx, reason) ? 'Warning' : 'Normal',
      reason,
      action: 'Initialize',
      note,
    },
  ];
}

/** Whether the cluster may start with other data than expected. */
function isDoubtful(ctx: ReadContext, reason: InitProgress['reason']): boolean {
  const isUnchecked = reason === 'Restored' && ctx.cluster.status?.initFrom?.unchecked !== undefined;
  return isUnchecked || isEmptyStart(ctx, reason);
}
