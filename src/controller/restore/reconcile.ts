import { isDeepStrictEqual } from 'node:util';
import type { OpenBaoRestore, RestoreStatus } from '../../api/restore.ts';
import { Failure } from '../../base/failure.ts';
import { mergeConditions, type Finding } from '../../kube/conditions.ts';
import type { Result } from '../../kube/controller.ts';
import type { Key, Stored } from '../../kube/object.ts';
import type { Operator } from '../model/operator.ts';
import { ENDS, hasBegun, hasEnded, OpenBaoRestores } from '../../model/restores.ts';
import { endSidecarsOf, hasFinalizer, perform, removeFinalizer } from './act.ts';
import { restoreContextOf, timeInPhase, type RestoreContext } from './context.ts';
import { factsOf, observe } from './observe.ts';
import type { Observed } from './observed.ts';
import { decide, phaseOf, type RestoreProgress } from './phases.ts';
import { serversOf } from './servers.ts';
import { deleteToken } from './token.ts';

/** Brings a restore one step further, and writes its status: observe, decide by the table of phases, act. */
export async function reconcileRestore(
  operator: Operator,
  key: Key,
  signal: AbortSignal,
): Promise<Result | undefined> {
  const restore = operator.restores.get(key);
  if (restore === undefined || (isDeleted(restore) && !hasFinalizer(restore))) return undefined;
  if (!hasEnded(restore)) return continueRestore(operator, restore, signal);
  // Once more after its end: the operator may have been away when it came.
  const ctx = await restoreContextOf(operator, restore, signal);
  if (!('absence' in ctx)) await deleteToken(ctx);
  await removeFinalizer(operator, restore, signal);
  return undefined;
}

const isDeleted = ({ metadata }: Stored<OpenBaoRestore>): boolean => metadata.deletionTimestamp !== undefined;

async function continueRestore(
  operator: Operator,
  known: Stored<OpenBaoRestore>,
  signal: AbortSignal,
): Promise<Result | undefined> {
  // What is known may be a moment old, and every step depends on what the last one has written.
  const restore = await operator.client.get(OpenBaoRestores, known.metadata, signal);
  if (restore === undefined || hasEnded(restore)) return undefined;
  const ctx = await restoreContextOf(operator, restore, signal);
  if ('absence' in ctx) {
    if (ctx.isGone && isDeleted(restore)) {
      await removeFinalizer(operator, restore, signal);
      return undefined;
    }
    const elapsed = timeInPhase({ operator, restore });
    const { progress } = decide({ restore, elapsed, absence: ctx.absence });
    return writeProgress(operator, restore, progress, signal);
  }
  const progress = await step(ctx);
  const result = await writeProgress(operator, restore, progress, signal);
  if (hasEnded({ status: progress })) recordEnd(ctx, progress);
  return result;
}

async function step(ctx: RestoreContext): Promise<RestoreProgress> {
  let seen = factsOf(ctx);
  try {
    seen = { ...seen, ...(await observe(ctx)) };
    await endSidecarsOf(ctx, seen);
  } catch (error) {
    seen = { ...seen, failure: expected(ctx, error) };
  }
  try {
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

/** Before the data is touched, the table of phases says what a failure means. Any other error is thrown on, so that the step is repeated. */
function expected({ restore }: RestoreContext, error: unknown): Failure {
  if (hasBegun(restore) || !(error instanceof Failure) || error.code === 'internal') throw error;
  return error;
}

/** Does what the table of phases says. What an act finds out may change that. */
async function actOn(ctx: RestoreContext, seen: Observed): Promise<RestoreProgress> {
  const { act, progress } = decide(seen);
  const found = act && (await perform(ctx, act, seen));
  return found === undefined ? progress : actOn(ctx, { ...seen, ...found });
}

/** The status after a step. */
export function statusAfter(
  restore: Stored<OpenBaoRestore>,
  progress: RestoreProgress,
  now: Date,
): RestoreStatus {
  const news = { waitingForUser: undefined, ...progress, requeueAfter: undefined };
  const before = restore.status ?? {};
  const { generation } = restore.metadata;
  const isNew = before.phase !== news.phase;
  const time = now.toISOString();
  return {
    ...before,
    ...news,
    phaseTime: isNew ? time : before.phaseTime,
    ...(isNew && news.phase === 'Restoring' && { startTime: before.startTime ?? time }),
    ...(isNew && ENDS.has(news.phase) && { completionTime: time }),
    observedGeneration: generation,
    conditions: mergeConditions(before.conditions ?? [], findingsFor(progress), { now, generation }),
  };
}

/** Complete is for people, Reconciling and Stalled are for tools that know only the conditions all kinds have. */
function findingsFor({ phase, message }: RestoreProgress): Finding[] {
  const isOver = ENDS.has(phase);
  const finding = (type: string, holds: boolean): Finding => ({
    type,
    status: holds ? 'True' : 'False',
    reason: phase,
    message,
  });
  return [
    finding('Complete', phase === 'Completed'),
    finding('Reconciling', !isOver),
    finding('Stalled', isOver && phase !== 'Completed'),
  ];
}

/** Writes the status of a restore, if anything about it is new. */
async function writeProgress(
  { client, restores, now }: Operator,
  restore: Stored<OpenBaoRestore>,
  progress: RestoreProgress,
  signal: AbortSignal,
): Promise<Result> {
  // As it is sent, without what is undefined.
  const status = JSON.parse(JSON.stringify(statusAfter(restore, progress, now()))) as RestoreStatus;
  if (!isDeepStrictEqual(restore.status, status)) {
    restores.learn(await client.applyStatus(OpenBaoRestores, restore.metadata, status, signal));
  }
  const { requeueAfter } = progress;
  return requeueAfter === undefined ? {} : { requeueAfter };
}

function recordEnd(
  { operator, cluster, restore }: RestoreContext,
  { phase, message }: RestoreProgress,
): void {
  // What was seen inside OpenBao may no longer be true.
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
