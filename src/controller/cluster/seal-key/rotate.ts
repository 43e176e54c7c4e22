import type { RotationStatus } from '../../../api/cluster/unseal-rotation.ts';
import type { Secret } from '../../../kube/kinds.ts';
import type { Stored } from '../../../kube/object.ts';
import { restoresOf } from '../../../model/restores.ts';
import {
  type BackupKeys,
  keyIdIn,
  keysLostBy,
  previousKeyId,
  retiredKeyFor,
  retiredKeysIn,
  rotationIn,
} from '../../../seal-keys/keys.ts';
import { hasBothKeys, isFinal, mayNeedOldKey, REQUESTED, type Rotation } from '../../../seal-keys/rotation.ts';
import { readingJob } from '../../model/backup-runs.ts';
import type { ClusterContext, ReadContext } from '../../model/context.ts';
import { readMarks } from '../../model/seal-marks.ts';
import type { ClusterObservation } from '../observe.ts';
import type { Plan } from '../plan.ts';
import { replaceOutdated } from '../replace.ts';
import { deleteRequest, handOver, readRequest, whyNotHandedOver } from './hand-over.ts';
import { writeMarks } from './mark.ts';
import { isUpgrading, newRotation, type RotationSituation, whyUnsteady, writeRotation } from './state.ts';
import { type RotationStepResult, takeRotationStep, whyNotPermitted } from './steps.ts';

/** Milliseconds between two attempts of a step whose cause is not watched. */
const RETRY_INTERVAL_MS = 15_000;

/** How far the rotation of the seal key is. */
export interface RotationProgress {
  /** The next `status.sealKeyRotation`. Undefined if there has never been a rotation. */
  readonly status: RotationStatus | undefined;
  /** Milliseconds after which to reconcile again. */
  readonly requeueAfter?: number;
}

/** The message of a phase that has just begun. */
const BEGINNING: Readonly<Partial<Record<Rotation['phase'], string>>> = {
  AwaitingRestore: 'members have both keys until the restore has ended',
  AddingKey: 'members restart with both keys',
  Reencrypting: 'the login of the old key is closed; backups are suspended',
  Settling: 'the root key and the encryption key are new',
  Verifying: 'checking that the data does not need the old key',
  RemovingKey: 'members restart without the old key',
  Rehearsing: 'all members have only the new key',
};

/**
 * Advances the rotation of the static seal key by one step. Call it after the objects of members and backups were
 * applied.
 * @returns undefined in a mode that changes no member
 */
export async function rotateSealKey(
  ctx: ClusterContext,
  observed: ClusterObservation,
  plan: Plan,
): Promise<RotationProgress | undefined> {
  const { secrets, members, isSetUp } = observed;
  if (secrets === undefined || !isSetUp || ctx.spec.unseal.type !== 'static') return undefined;
  const secret = await ctx.secrets.get(ctx.names.unsealKey);
  // The Secret may have changed since the members' objects were applied in this reconcile.
  if (secret === undefined || !isApplied(ctx, secret, observed)) return undefined;
  const { upgrade } = plan.members ?? {};
  const situation = {
    members,
    secrets,
    isUpgradeDue: upgrade !== undefined && isUpgrading(ctx, members, upgrade.wanted),
  };
  return (observed.mode.name === 'restoring' ? serveRestore : advance)(ctx, situation, secret);
}

async function advance(
  ctx: ClusterContext,
  situation: RotationSituation,
  secret: Stored<Secret>,
): Promise<RotationProgress> {
  const rotation = rotationIn(ctx.spec, secret);
  const isMidway = rotation !== undefined && hasBothKeys(rotation.phase);
  const pending = isMidway ? undefined : await handleRequest(ctx, situation, secret);
  return pending ?? record(ctx, rotation ? await takeRotationStep(ctx, situation, rotation) : {});
}

function isApplied({ spec }: ReadContext, secret: Stored<Secret>, { secrets }: ClusterObservation): boolean {
  return keyIdIn(secret) === secrets?.unsealKeyId && rotationIn(spec, secret)?.since === secrets?.rotation?.since;
}

async function serveRestore(
  ctx: ClusterContext,
  situation: RotationSituation,
  secret: Stored<Secret>,
): Promise<RotationProgress> {
  const verified = restoresOf(ctx.operator, ctx.names).find(
    ({ spec, status }) => status?.phase === 'Preparing' && spec?.partial === undefined,
  )?.status;
  const step = verified?.key === undefined ? {} : await prepareMembers(ctx, situation, [secret, verified]);
  const progress = await record(ctx, step);
  // No reconcile starts when a restore has verified its backup.
  return verified && retiredKeysIn(secret).size > 0 ? { ...progress, requeueAfter: 2_000 } : progress;
}

/**
 * Restarts the members with the retired key that a verified backup needs. The restore waits for the phase
 * `AwaitingRestore`, and the rotation that follows it removes that key again.
 */
async function prepareMembers(
  ctx: ClusterContext,
  situation: RotationSituation,
  [secret, backup]: readonly [Stored<Secret>, BackupKeys],
): Promise<RotationStepResult> {
  const rotation = rotationIn(ctx.spec, secret);
  const needed = retiredKeyFor(ctx.spec, secret, backup);
  if (needed !== undefined && (rotation === undefined || !mayNeedOldKey(rotation.phase))) {
    const next = newRotation(ctx, secret, needed);
    // An earlier rotation has re-encrypted the data, and may still wait for its backup.
    if (previousKeyId(ctx.spec, secret) !== undefined) await writeMarks(ctx, { ...readMarks(ctx), keys: [next.to] });
    await writeRotation(ctx, secret, next);
    return {};
  }
  if (rotation === undefined || !['AddingKey', 'Reencrypting'].includes(rotation.phase)) return {};
  const message = await whyUnsteady(ctx, situation);
  if (message === undefined) return { next: 'AwaitingRestore' };
  const { members } = situation;
  await replaceOutdated(ctx, { members, replicas: members.length, backup: readingJob(ctx) });
  return { message, requeueAfter: 2_000 };
}

/** Whether a Secret that requests a rotation may exist. Most clusters never rotate, and are spared the read. */
function mayHaveRequest({ cluster }: ReadContext, secret: Stored<Secret>): boolean {
  return REQUESTED in (cluster.metadata.annotations ?? {}) || retiredKeysIn(secret).size > 0;
}

/** Starts a requested rotation, or deletes the request of an earlier one. */
async function handleRequest(
  ctx: ClusterContext,
  situation: RotationSituation,
  secret: Stored<Secret>,
): Promise<RotationProgress | undefined> {
  const request = mayHaveRequest(ctx, secret) ? await readRequest(ctx) : undefined;
  if (request === undefined) return undefined;
  if (keysLostBy(request, secret).length === 0) {
    await deleteRequest(ctx, situation, request);
    return undefined;
  }
  const obstacle = (await whyNotHandedOver(ctx, situation, [secret, request])) ?? (await whyNotPermitted(ctx));
  if (obstacle === undefined) await handOver(ctx, secret, request);
  const keys = { from: keyIdIn(secret) ?? '', to: keyIdIn(request) ?? '' };
  const message = obstacle ?? 'the Secret has the new key';
  return {
    status: { phase: 'Pending', ...keys, started: request.metadata.creationTimestamp, message },
    requeueAfter: obstacle === undefined ? 500 : RETRY_INTERVAL_MS,
  };
}

/** Stores the next phase, if there is one. */
async function record(
  ctx: ClusterContext,
  { next, message, rehearsal, requeueAfter = RETRY_INTERVAL_MS }: RotationStepResult,
): Promise<RotationProgress> {
  const secret = await ctx.secrets.get(ctx.names.unsealKey);
  const before = secret && rotationIn(ctx.spec, secret);
  if (secret === undefined || before === undefined) return { status: undefined };
  if (next === undefined) return progressOf({ ...before, message: message ?? before.message }, requeueAfter);
  const since = ctx.operator.now().toISOString();
  // The time that a restore took does not count.
  const started = before.phase === 'AwaitingRestore' ? since : before.started;
  const rotation = { ...before, phase: next, since, started, message, ...(rehearsal && { rehearsal }) };
  await writeRotation(ctx, secret, rotation);
  ctx.operator.log.info({ cluster: ctx.names.cluster, ...rotation }, 'the rotation of the seal key has advanced');
  return progressOf(rotation, 500);
}

/** The progress of a rotation. `requeueAfter` is in milliseconds. */
function progressOf(
  { phase, from, to, started, rehearsal, message }: Rotation,
  requeueAfter: number,
): RotationProgress {
  const status = {
    phase,
    from,
    to,
    started,
    ...(rehearsal && { rehearsal }),
    message: message ?? BEGINNING[phase] ?? '',
  };
  return isFinal(phase) ? { status } : { status, requeueAfter };
}
