import { isDeepStrictEqual } from 'node:util';
import type { OpenBaoRestore, RestoreFinding, RestoreStatus } from '../../api/restore.ts';
import { Failure } from '../../base/failure.ts';
import { mergeConditions } from '../../kube/conditions.ts';
import type { Result } from '../../kube/controller.ts';
import type { Key, Stored } from '../../kube/object.ts';
import { hasBegun, hasEnded, isEnd, OpenBaoRestores } from '../../model/restores.ts';
import type { Operator } from '../model/operator.ts';
import { deleteFailedJob, endSidecarsOf, isKept, letGo, perform } from './act.ts';
import { abandonJob, bind, hasLostCluster } from './binding.ts';
import { type RestoreContext, restoreContextOf, timeInPhase } from './context.ts';
import { decide, type RestoreProgress } from './decide.ts';
import { knownFacts, observeRestore } from './observe.ts';
import type { RestoreObservation } from './observed.ts';
import { phaseOf } from './phases.ts';
import { serversOf } from './servers.ts';
import { deleteToken } from './token.ts';

/** Advances a restore by one step (observe, decide, act) and writes its status. */
export async function reconcileRestore(operator: Operator, key: Key, signal: AbortSignal): Promise<Result | undefined> {
  const restore = operator.restores.get(key);
  if (restore === undefined || (isDeleted(restore) && !isKept(restore))) return undefined;
  if (!hasEnded(restore)) return continueRestore(operator, restore, signal);
  // Clean up after the end too: the operator may have been down at that moment.
  const ctx = await restoreContextOf(operator, restore, signal);
  if (!('absence' in ctx)) {
    await deleteToken(ctx);
    await deleteFailedJob(ctx);
  }
  await letGo(operator, restore, signal);
  return undefined;
}

const isDeleted = ({ metadata }: Stored<OpenBaoRestore>): boolean => metadata.deletionTimestamp !== undefined;

async function continueRestore(
  operator: Operator,
  known: Stored<OpenBaoRestore>,
  signal: AbortSignal,
): Promise<Result | undefined> {
  // The cache may be stale, and each step depends on what the last one wrote.
  const stored = await operator.client.get(OpenBaoRestores, known.metadata, signal);
  if (stored === undefined || hasEnded(stored)) return undefined;
  const restore = await bind(operator, stored, signal);
  if (await hasLostCluster(operator, restore, signal)) {
    await abandonJob(operator, restore, signal);
    const { progress } = decide({ restore, elapsed: 0, hasLostCluster: true });
    return writeProgress(operator, restore, progress, signal);
  }
  const ctx = await restoreContextOf(operator, restore, signal);
  if ('absence' in ctx) {
    if (ctx.isGone && isDeleted(restore)) {
      await letGo(operator, restore, signal);
      return undefined;
    }
    const elapsed = timeInPhase({ operator, restore });
    const { progress } = decide({ restore, elapsed, absence: ctx.absence });
    return writeProgress(operator, restore, progress, signal);
  }
  const progress = await step(ctx);
  const result = await writeProgress(operator, restore, progress, signal);
  recordEnd(ctx, progress);
  return result;
}

async function step(ctx: RestoreContext): Promise<RestoreProgress> {
  const observed = await observeRestore(ctx).catch((error: unknown) => ({ failure: expected(ctx, error) }));
  const seen = { ...knownFacts(ctx), ...observed };
  try {
    await endSidecarsOf(ctx, seen);
    return await actOn(ctx, seen);
  } catch (error) {
    ctx.signal.throwIfAborted();
    const found =
      phaseOf(ctx.restore) === 'Settling'
        ? await serversOf(ctx).observeFailure(ctx, error)
        : { failure: expected(ctx, error) };
    return actOn(ctx, { ...seen, ...found });
  }
}

/**
 * Returns a failure from before the data is touched, which the table of phases handles. Any other error is rethrown, so
 * that the step is retried.
 */
function expected({ restore }: RestoreContext, error: unknown): Failure {
  if (hasBegun(restore) || !(error instanceof Failure) || error.code === 'internal') throw error;
  return error;
}

/** Performs the chosen act, and decides again if it returns new observations. */
async function actOn(ctx: RestoreContext, seen: RestoreObservation): Promise<RestoreProgress> {
  const { act, progress } = decide(seen);
  const found = act && (await perform(ctx, act, seen));
  return found === undefined ? progress : actOn(ctx, { ...seen, ...found });
}

/** The status after a step. */
export function statusAfter(restore: Stored<OpenBaoRestore>, progress: RestoreProgress, now: Date): RestoreStatus {
  const changes = { waitingForUser: undefined, ...progress, requeueAfter: undefined };
  const before = statusSoFar(restore);
  const { generation } = restore.metadata;
  const isNew = before.phase !== changes.phase;
  const time = now.toISOString();
  return {
    ...before,
    ...changes,
    phaseTime: isNew ? time : before.phaseTime,
    ...(isNew && changes.phase === 'Restoring' && { startTime: before.startTime ?? time }),
    ...(isNew && isEnd(changes.phase) && { completionTime: time }),
    observedGeneration: generation,
    conditions: mergeConditions(before.conditions ?? [], findingsFor(progress), { now, generation }),
  };
}

/** The stored status of a restore. A partial restore has `partial` from the first status on. */
function statusSoFar({ spec, status }: OpenBaoRestore): RestoreStatus {
  return { ...(spec?.partial && { partial: spec.partial.reset ? { isReset: true } : {} }), ...status };
}

/**
 * The conditions of a restore. Complete is for users; Reconciling and Stalled are for tools that know only the standard
 * conditions.
 */
function findingsFor({ phase, message }: RestoreProgress): RestoreFinding[] {
  const isOver = isEnd(phase);
  const finding = (type: RestoreFinding['type'], isTrue: boolean): RestoreFinding => ({
    type,
    status: isTrue ? 'True' : 'False',
    reason: phase,
    message,
  });
  return [
    finding('Complete', phase === 'Completed'),
    finding('Reconciling', !isOver),
    finding('Stalled', isOver && phase !== 'Completed'),
  ];
}

/** Writes the status of a restore, if it has changed. */
async function writeProgress(
  { client, restores, now }: Operator,
  restore: Stored<OpenBaoRestore>,
  progress: RestoreProgress,
  signal: AbortSignal,
): Promise<Result> {
  // Drop undefined fields, as the request does.
  const status = JSON.parse(JSON.stringify(statusAfter(restore, progress, now()))) as RestoreStatus;
  if (!isDeepStrictEqual(restore.status, status)) {
    restores.learn(await client.applyStatus(OpenBaoRestores, restore.metadata, status, signal));
  }
  const { requeueAfter } = progress;
  return requeueAfter === undefined ? {} : { requeueAfter };
}

/** Records the end of a restore, if this step has ended it. */
function recordEnd({ operator, cluster, restore }: RestoreContext, { phase, message }: RestoreProgress): void {
  if (!isEnd(phase)) return;
  // The restore invalidates what the last maintenance found.
  operator.maintenanceSchedule.forget(cluster.metadata);
  for (const object of [restore, cluster]) {
    operator.events.record(object, {
      type: phase === 'Completed' ? 'Normal' : 'Warning',
      reason: `Restore${phase}`,
      action: 'Restore',
      note: `${restore.metadata.name}: ${message}`,
    });
  }
}
