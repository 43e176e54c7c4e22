/** Gives members the retired key that a backup needs, before it is restored. The rotation that follows removes it again. */
import type { Secret } from '../../../kube/kinds.ts';
import type { Stored } from '../../../kube/object.ts';
import { mayNeedOldKey, type Rotation } from '../../../seal-keys/rotation.ts';
import { previousKeyId, retiredKeyFor, rotationIn, type BackupKeys } from '../../../seal-keys/keys.ts';
import { readingJob } from '../../model/backup-runs.ts';
import type { ClusterContext } from '../../model/context.ts';
import { readMarks } from '../../model/seal-marks.ts';
import { readSealSecret, type ClusterSecrets } from '../../model/secrets.ts';
import { writeMarks } from './mark.ts';
import { replaceOutdated } from '../replace.ts';
import type { Step } from './runs.ts';
import { whyUnsteady, type Situation } from './situation.ts';
import { newRotation, writeRotation } from './state.ts';

/** Restarts the members with the key that a verified backup needs. The restore waits for the phase `AwaitingRestore`. */
export async function prepareMembers(
  ctx: ClusterContext,
  situation: Situation,
  [secret, backup]: readonly [Stored<Secret>, BackupKeys],
): Promise<Step> {
  const rotation = rotationIn(ctx.spec, secret);
  const needed = retiredKeyFor(ctx.spec, secret, backup);
  if (needed !== undefined && (rotation === undefined || !mayNeedOldKey(rotation.phase))) {
    await replacePreviousKey(ctx, secret, newRotation(ctx, secret, needed));
    return {};
  }
  if (rotation === undefined || !['AddingKey', 'Reencrypting'].includes(rotation.phase)) return {};
  const message = await whyUnsteady(ctx, situation);
  if (message === undefined) return { next: 'AwaitingRestore' };
  const { members } = situation;
  await replaceOutdated(ctx, { members, replicas: members.length, backup: readingJob(ctx) });
  return { message, requeueAfter: 2_000 };
}

/** An earlier rotation has re-encrypted the data, and may still wait for its backup. */
async function replacePreviousKey(
  ctx: ClusterContext,
  secret: Stored<Secret>,
  rotation: Rotation,
): Promise<void> {
  if (previousKeyId(ctx.spec, secret) !== undefined)
    await writeMarks(ctx, { ...readMarks(ctx), keys: [rotation.to] });
  await writeRotation(ctx, secret, rotation);
}

/** The same for a cluster that has no member yet: returns the secrets with which the first one has to start. */
export async function withKeysOfBackup(
  ctx: ClusterContext,
  secrets: ClusterSecrets,
  backup: BackupKeys,
): Promise<ClusterSecrets> {
  const secret = await readSealSecret(ctx);
  const needed = secret && retiredKeyFor(ctx.spec, secret, backup);
  if (secret === undefined || needed === undefined) return secrets;
  const rotation = rotationIn(ctx.spec, secret);
  if (rotation?.phase !== 'AwaitingRestore' || rotation.from !== needed)
    await writeRotation(ctx, secret, { ...newRotation(ctx, secret, needed), phase: 'AwaitingRestore' });
  return { ...secrets, previousKeyId: needed };
}
