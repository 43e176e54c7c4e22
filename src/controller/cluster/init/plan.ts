import { isBound } from '../../../model/old-volumes.ts';
import { auditWaitIn, hasEnded, INIT_INPUTS } from '../../../model/restores.ts';
import type { ReadContext } from '../../model/context.ts';
import { nextSet } from './member-set.ts';
import type { ObservedInit } from './observe.ts';
import { failureCode, isUnused, mayFail, type Search } from './search.ts';
import { markOf } from './state.ts';
import { missingKey, type Verdict } from './verdict.ts';

/** Milliseconds after which a failed restore is retried although nothing has changed. Each attempt takes a new volume. */
const RESTORE_RETRY = 15 * 60_000;
/** The same for a failed search: short while users are likely to wait for it, longer afterwards. */
const SEARCH_RETRY = { first: 30_000, later: 5 * 60_000 } as const;
/** Milliseconds after the creation of a cluster for which {@link SEARCH_RETRY} is short. */
const FIRST_HOUR = 60 * 60_000;

/** Milliseconds after which a claim that is not bound counts as having no kept disk. Kubernetes binds a reserved one at once. */
const BIND_TIMEOUT = 2 * 60_000;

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
  readonly verdict: Verdict;
  /** Changes of these fields of `status.initFrom`. */
  readonly sets?: { readonly memberSet: string } | { readonly emptySets: string[] };
}

/** Decides the next step of a cluster that waits for its first data. It sends no request. */
export function planInit(ctx: ReadContext, seen: ObservedInit): InitPlan {
  const { leaving, volume, data } = seen;
  // Its member may still run, and have the only copy.
  if (leaving !== undefined)
    return { act: 'wait', verdict: searching(`waiting for the old volume ${leaving} to be deleted`) };
  if (volume?.metadata.deletionTimestamp !== undefined) return { act: 'search', verdict: pending(seen) };
  switch (data.is) {
    case 'none':
      return withoutMember(ctx, seen);
    case 'unknown':
      return whileUnknown(ctx, seen);
    case 'placeholder':
      return withPlaceholder(ctx, seen);
    case 'restored':
      return { act: 'finish', verdict: restored(ctx, seen) };
    case 'older':
    case 'kept':
      return {
        act: 'finish',
        verdict: { reason: 'HadData', message: 'the volume had data: nothing was restored' },
      };
  }
}

const searching = (message: string): Verdict => ({ reason: 'Searching', message });

/** The state while a placeholder may exist. The cluster has not started empty until that is gone. */
function pending(seen: ObservedInit): Verdict {
  const verdict = afterRestore(seen) ?? seen.verdict;
  return verdict.reason === 'StartedEmpty'
    ? searching('removing the placeholder, to start without a backup')
    : verdict;
}

function withoutMember(ctx: ReadContext, seen: ObservedInit): InitPlan {
  const { restore, verdict } = seen;
  const ofRestore = afterRestore(seen);
  if (ofRestore !== undefined) {
    const isOver = restore === undefined || !hasEnded(restore) || isRetryDue(ctx, seen);
    return isOver
      ? { act: 'retry', verdict: searching('starting over') }
      : { act: 'search', verdict: ofRestore };
  }
  if (verdict.reason === 'StartedEmpty') return { act: 'finish', verdict };
  return asksDisks(seen) ? startNextSet(ctx, verdict) : { act: 'search', verdict };
}

function startNextSet(ctx: ReadContext, verdict: Verdict): InitPlan {
  const { memberSet: stored, emptySets = [] } = ctx.cluster.status?.initFrom ?? {};
  const memberSet = nextSet(ctx, verdict.backup, emptySets);
  // The next reconcile has the names of that set, unless claims of the other one exist.
  const hasNames = memberSet === ctx.names.members || memberSet === stored;
  return { act: hasNames ? 'start' : 'search', verdict, sets: { memberSet } };
}

/** Whether a first member may start. Kept disks need no backup, so they are also asked while the store is down. */
function asksDisks({ verdict, searches: [first], sealKeys }: ObservedInit): boolean {
  const isDown =
    first !== undefined && ['store-unreachable', 'store-failed'].includes(failureCode(first) ?? '');
  return verdict.reason === 'Restoring' || (isDown && sealKeys.state !== 'missing');
}

/** The step from a first member without data to the other set, if that is next. A set that a user's claims have chosen stays. */
function toOtherSet(ctx: ReadContext, seen: ObservedInit): InitPlan | undefined {
  const { members } = ctx.names;
  const { memberSet, emptySets: before = [] } = ctx.cluster.status?.initFrom ?? {};
  if (memberSet !== members || !asksDisks(seen)) return undefined;
  const emptySets = [...new Set([...before, members])];
  if (nextSet(ctx, seen.verdict.backup, emptySets) === members) return undefined;
  return { act: 'discard', verdict: seen.verdict, sets: { emptySets } };
}

function isNeverBound({ operator }: ReadContext, { volume }: ObservedInit): boolean {
  if (volume === undefined || isBound(volume)) return false;
  return operator.now().getTime() - Date.parse(volume.metadata.creationTimestamp) > BIND_TIMEOUT;
}

/** A volume that exists may have data, so its member starts whatever the search finds. */
function whileUnknown(ctx: ReadContext, seen: ObservedInit): InitPlan {
  const { volume, verdict, sealKeys } = seen;
  const hasSet = ctx.sets.active !== undefined;
  const isEmpty = verdict.reason === 'StartedEmpty';
  if (isEmpty && !hasSet && markOf(volume) === undefined) return { act: 'finish', verdict };
  if (sealKeys.state !== 'missing')
    return (
      (isNeverBound(ctx, seen) ? toOtherSet(ctx, seen) : undefined) ?? {
        act: 'start',
        verdict: pending(seen),
      }
    );
  return {
    act: hasSet ? 'wait' : 'search',
    verdict: isEmpty || hasSet ? missingKey(ctx, verdict.backup) : verdict,
  };
}

function withPlaceholder(ctx: ReadContext, seen: ObservedInit): InitPlan {
  const { verdict, sealKeys } = seen;
  const failed = afterRestore(seen);
  if (failed !== undefined) return { act: 'discard', verdict: failed };
  const onward = toOtherSet(ctx, seen);
  if (onward !== undefined) return onward;
  if (verdict.reason === 'Restoring') return { act: 'restore', verdict };
  // It waits for the store: each new placeholder would take another volume.
  if (asksDisks(seen) && seen.members.every(({ current }) => current)) return { act: 'start', verdict };
  if (verdict.reason === 'Searching' && sealKeys.state !== 'missing') return { act: 'start', verdict };
  // The fix may be another seal key or version, which the placeholder could not take.
  return { act: 'discard', verdict: pending(seen) };
}

/** The state of the OpenBaoRestore, if there is one. */
function afterRestore({ restore }: ObservedInit): Verdict | undefined {
  if (restore === undefined) return undefined;
  const { metadata, status: { message = 'starting' } = {} } = restore;
  const running = auditWaitIn(restore) === 'spec' ? 'AuditDeviceMisfit' : 'Restoring';
  const reason = hasEnded(restore) ? 'RestoreFailed' : running;
  return { reason, message: `OpenBaoRestore ${metadata.name}: ${message}` };
}

function restored({ cluster }: ReadContext, { restore }: ObservedInit): Verdict {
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
  return operator.now().getTime() - Date.parse(completionTime) > RESTORE_RETRY;
}

/** The searches whose Job has to be started, or started again. */
export function dueSearches(ctx: ReadContext, { searches, restore, verdict }: ObservedInit): Search[] {
  if (restore !== undefined || verdict.reason === 'StartedEmpty') return [];
  const now = ctx.operator.now().getTime();
  const isNew = now - Date.parse(ctx.cluster.metadata.creationTimestamp) < FIRST_HOUR;
  const intervalOf = (search: Search): number => {
    // Another attempt would only delay the restore, or hide what it waits for.
    if (verdict.backup !== undefined && mayFail(ctx, searches[0] ?? search, search)) return Infinity;
    if (!search.run?.outcome?.succeeded)
      return isNew && !isUnused(search) ? SEARCH_RETRY.first : SEARCH_RETRY.later;
    // The message names the latest backup for the user to choose.
    return verdict.reason === 'SourceInUse' ? SEARCH_RETRY.later : Infinity;
  };
  return searches.filter((search) => {
    const { problem, run } = search;
    if (problem !== undefined) return false;
    return run === undefined || now - (run.outcome?.ended.getTime() ?? now) > intervalOf(search);
  });
}
