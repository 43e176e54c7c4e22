import { isSameRelease } from '../../../model/image-version.ts';
import { isBound } from '../../../model/old-volumes.ts';
import { auditWaitIn, hasEnded, INIT_INPUTS } from '../../../model/restores.ts';
import type { ReadContext } from '../../model/context.ts';
import { earlierVersionOf, firstImage } from './first-image.ts';
import { nextSet } from './member-set.ts';
import type { ObservedInit } from './observe.ts';
import { type InitProgress, missingKey } from './progress.ts';
import { failureCode, foundBy, mayFail, showsNoBackup, type StoreSearch } from './search.ts';
import { placeholderOf } from './state.ts';

/**
 * Milliseconds after which a failed restore is retried although nothing has changed. Each attempt takes a new volume.
 */
const RESTORE_RETRY_MS = 15 * 60_000;
/**
 * Milliseconds after which a failed search is retried: short while users are likely to wait for it, longer afterwards.
 */
const SEARCH_RETRY_MS = { first: 30_000, later: 5 * 60_000 } as const;
/** Milliseconds after the creation of a cluster for which {@link SEARCH_RETRY_MS} is short. */
const FIRST_HOUR_MS = 60 * 60_000;

/**
 * Milliseconds after which a claim that is not bound counts as having no kept disk. Kubernetes binds a reserved one at
 * once.
 */
const BIND_TIMEOUT_MS = 2 * 60_000;

/**
 * The next step:
 * - `wait`: apply nothing
 * - `search`: apply what a search needs, and no member
 * - `start`: apply the first member too
 * - `restore`: create the OpenBaoRestore
 * - `discard`: delete the placeholder, or a claim that has no volume
 * - `retry`: delete the OpenBaoRestore and the search that led to it
 * - `finish`: leave the cluster to the usual reconcile
 */
export interface InitPlan {
  readonly act: 'wait' | 'search' | 'start' | 'restore' | 'discard' | 'retry' | 'finish';
  readonly progress: InitProgress;
  /** Changes of these fields of `status.initFrom`. */
  readonly sets?:
    { readonly memberSet: string } | { readonly emptySets: string[] } | { readonly version: string | undefined };
}

/** Decides the next step of a cluster that waits for its first data. It sends no request. */
export function planInit(ctx: ReadContext, seen: ObservedInit): InitPlan {
  const { leaving, volume, data } = seen;
  // The member of the old volume may still run, and have the only copy.
  if (leaving !== undefined)
    return { act: 'wait', progress: searching(`waiting for the old volume ${leaving} to be deleted`) };
  if (volume?.metadata.deletionTimestamp !== undefined) return { act: 'search', progress: pending(seen) };
  switch (data.is) {
    case 'none':
      return withoutMember(ctx, seen);
    case 'unknown':
      return whileUnknown(ctx, seen);
    case 'placeholder':
      return withPlaceholder(ctx, seen);
    case 'restored':
      return { act: 'finish', progress: restored(ctx, seen) };
    case 'older':
    case 'kept':
      return {
        act: 'finish',
        progress: { reason: 'HadData', message: 'the volume had data: nothing was restored' },
      };
  }
}

const searching = (message: string): InitProgress => ({ reason: 'Searching', message });

/** The state while a placeholder may exist. The cluster has not started empty until that is gone. */
function pending(seen: ObservedInit): InitProgress {
  const progress = afterRestore(seen) ?? seen.progress;
  return progress.reason === 'StartedEmpty'
    ? searching('removing the placeholder, to start without a backup')
    : progress;
}

function withoutMember(ctx: ReadContext, seen: ObservedInit): InitPlan {
  const { restore, progress } = seen;
  const ofRestore = afterRestore(seen);
  if (ofRestore !== undefined) {
    const startsOver = restore === undefined || !hasEnded(restore) || isRetryDue(ctx, seen);
    return startsOver ? { act: 'retry', progress: searching('starting over') } : { act: 'search', progress: ofRestore };
  }
  if (progress.reason === 'StartedEmpty') return { act: 'finish', progress };
  return asksDisks(ctx, seen) ? startNextSet(ctx, progress) : { act: 'search', progress };
}

function startNextSet(ctx: ReadContext, progress: InitProgress): InitPlan {
  const { memberSet: stored, emptySets = [] } = ctx.cluster.status?.initFrom ?? {};
  const memberSet = nextSet(ctx, progress.backup, emptySets);
  // The next reconcile has the names of that set, unless claims of the other one exist.
  const hasNames = memberSet === ctx.names.members || memberSet === stored;
  return { act: hasNames ? 'start' : 'search', progress, sets: { memberSet } };
}

/**
 * Whether a first member may start. Kept disks need no backup, so they are also asked while the store is down or
 * nobody has chosen one.
 */
function asksDisks(
  { spec }: ReadContext,
  { progress: { reason }, searches: [first], sealKeys }: ObservedInit,
): boolean {
  const isDown = first !== undefined && ['store-unreachable', 'store-failed'].includes(failureCode(first) ?? '');
  const isUndecided = spec.initFrom === undefined && (reason === 'BackupsFound' || reason === 'SourceUnusable');
  return reason === 'Restoring' || ((isDown || isUndecided) && sealKeys.state !== 'missing');
}

/**
 * The step from a first member without data to the other set, if that is next. A set that a user's claims have chosen
 * stays.
 */
function toOtherSet(ctx: ReadContext, seen: ObservedInit): InitPlan | undefined {
  const { members } = ctx.names;
  const { memberSet, emptySets: before = [] } = ctx.cluster.status?.initFrom ?? {};
  if (memberSet !== members || !asksDisks(ctx, seen)) return undefined;
  const emptySets = [...new Set([...before, members])];
  if (nextSet(ctx, seen.progress.backup, emptySets) === members) return undefined;
  return { act: 'discard', progress: seen.progress, sets: { emptySets } };
}

function isNeverBound({ operator }: ReadContext, { volume }: ObservedInit): boolean {
  if (volume === undefined || isBound(volume)) return false;
  return operator.now().getTime() - Date.parse(volume.metadata.creationTimestamp) > BIND_TIMEOUT_MS;
}

/**
 * The next step while the data of the first member is unknown. A volume that exists may have data, so its member starts
 * whatever the search finds.
 */
function whileUnknown(ctx: ReadContext, seen: ObservedInit): InitPlan {
  const { volume, progress, sealKeys } = seen;
  const hasSet = ctx.sets.active !== undefined;
  const isEmpty = progress.reason === 'StartedEmpty';
  if (isEmpty && !hasSet && placeholderOf(volume) === undefined) return { act: 'finish', progress };
  if (sealKeys.state !== 'missing')
    return (
      (isNeverBound(ctx, seen) ? toOtherSet(ctx, seen) : undefined) ?? {
        act: 'start',
        progress: pending(seen),
      }
    );
  return {
    act: hasSet ? 'wait' : 'search',
    progress: isEmpty || hasSet ? missingKey(ctx, progress.backup) : progress,
  };
}

function withPlaceholder(ctx: ReadContext, seen: ObservedInit): InitPlan {
  const { progress, sealKeys } = seen;
  const failed = afterRestore(seen);
  if (failed !== undefined) return { act: 'discard', progress: failed };
  const onward = toOtherSet(ctx, seen);
  if (onward !== undefined) return onward;
  if (progress.reason === 'Restoring') return restoreInItsVersion(ctx, seen);
  // The placeholder waits for the store: each new placeholder would take another volume.
  if (asksDisks(ctx, seen) && seen.members.every(({ current }) => current)) return { act: 'start', progress };
  if (progress.reason === 'Searching' && sealKeys.state !== 'missing') return { act: 'start', progress };
  // The fix may be another seal key or version, which the placeholder could not take.
  return { act: 'discard', progress: pending(seen) };
}

/** Restores into the placeholder, or first replaces it by one with the version of the backup. */
function restoreInItsVersion(ctx: ReadContext, { progress, members }: ObservedInit): InitPlan {
  const version = earlierVersionOf(ctx, progress.backup);
  const stored = ctx.cluster.status?.initFrom?.version;
  const fits =
    stored === version &&
    (version === undefined || members.every(({ image }) => isSameRelease(image, firstImage(ctx))));
  return { act: fits ? 'restore' : 'discard', progress, sets: { version } };
}

/** The state of the OpenBaoRestore, if there is one. */
function afterRestore({ restore }: ObservedInit): InitProgress | undefined {
  if (restore === undefined) return undefined;
  const { metadata, status: { message = 'starting' } = {} } = restore;
  const running = auditWaitIn(restore) === 'spec' ? 'AuditDeviceMisfit' : 'Restoring';
  const reason = hasEnded(restore) ? 'RestoreFailed' : running;
  return { reason, message: `OpenBaoRestore ${metadata.name}: ${message}` };
}

function restored({ cluster }: ReadContext, { restore }: ObservedInit): InitProgress {
  const { backup = 'a backup', unchecked } = cluster.status?.initFrom ?? {};
  const key = restore?.status?.key ?? backup;
  const doubt =
    unchecked === undefined
      ? ''
      : `. That may not be the latest data: ${unchecked} could not be checked for later backups`;
  return { reason: 'Restored', message: `started with the data of ${key}${doubt}` };
}

function isRetryDue({ operator }: ReadContext, { restore, inputs }: ObservedInit): boolean {
  const { phase, completionTime = '' } = restore?.status ?? {};
  if (phase === 'Completed' || restore?.metadata.annotations?.[INIT_INPUTS] !== inputs) return true;
  return operator.now().getTime() - Date.parse(completionTime) > RESTORE_RETRY_MS;
}

/** The searches whose Job has to be started, or started again. */
export function dueSearches(ctx: ReadContext, { searches, restore, progress }: ObservedInit): StoreSearch[] {
  if (restore !== undefined || progress.reason === 'StartedEmpty') return [];
  const now = ctx.operator.now().getTime();
  const isNew = now - Date.parse(ctx.cluster.metadata.creationTimestamp) < FIRST_HOUR_MS;
  const intervalOf = (search: StoreSearch): number => {
    // Another attempt would only delay the restore, or hide what it waits for.
    if (progress.backup !== undefined && mayFail(ctx, searches[0] ?? search, search)) return Infinity;
    if (foundBy(search) === undefined)
      return isNew && !showsNoBackup(search) ? SEARCH_RETRY_MS.first : SEARCH_RETRY_MS.later;
    // The message names the latest backup for the user to choose.
    return ['SourceInUse', 'BackupsFound'].includes(progress.reason) ? SEARCH_RETRY_MS.later : Infinity;
  };
  return searches.filter((search) => {
    const { problem, run } = search;
    if (problem !== undefined) return false;
    return run === undefined || now - (run.outcome?.ended.getTime() ?? now) > intervalOf(search);
  });
}
