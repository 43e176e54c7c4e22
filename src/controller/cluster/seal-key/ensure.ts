import { randomBytes } from 'node:crypto';
import { Failure } from '../../../base/failure.ts';
import type { Secret } from '../../../kube/kinds.ts';
import type { Stored } from '../../../kube/object.ts';
import { UNSEAL_KEY_FILE } from '../../../model/server-pod.ts';
import {
  type BackupKeys,
  digestOf,
  keyIdIn,
  previousKeyId,
  retiredKeyFor,
  rotationIn,
  sealKeyIn,
  usableRetiredKeys,
} from '../../../seal-keys/keys.ts';
import { suspendsBackups } from '../../../seal-keys/rotation.ts';
import type { ClusterContext } from '../../model/context.ts';
import { type ClusterSecrets, readSealSecret } from '../../model/secrets.ts';
import { adoptSecret, createSecret } from '../kept-secrets.ts';
import { copyForSealedMembers, finishHandOver, handedOverSecret } from './hand-over.ts';
import { hasData, knownKeys, requireSealKey } from './secret.ts';
import { newRotation, writeRotation } from './state.ts';

/**
 * Makes sure that the static seal key exists; no backup can be read without it. It is created only once: a cluster that
 * has data and lost its key must get the old one back.
 */
export async function ensureSealKey(
  ctx: ClusterContext,
): Promise<Pick<ClusterSecrets, 'unsealKeyId' | 'dataKeyIds' | 'previousKeyId' | 'keySecret' | 'rotation'>> {
  const { names } = ctx;
  const ref = { namespace: names.namespace, name: names.unsealKey };
  let secret = await adoptSecret(ctx, ref);
  const isInitialized = hasData(ctx);
  if (secret === undefined && isInitialized) secret = await finishHandOver(ctx);
  secret ??= await createSecret(ctx, {
    metadata: ref,
    immutable: true,
    data: { [UNSEAL_KEY_FILE]: randomBytes(32).toString('base64') },
  });
  const key = sealKeyIn(secret);
  if (key === undefined) {
    throw new Failure('config', `Secret ${names.unsealKey}: ${UNSEAL_KEY_FILE} is missing or empty`, {
      hint: isInitialized
        ? 'Delete the Secret, and create it again from your copy of the seal key.'
        : 'Delete the Secret to let the operator create a seal key, or create it again with your own.',
    });
  }
  const unsealKeyId = digestOf(key);
  if (!isInitialized) return { unsealKeyId, previousKeyId: previousKeyId(ctx.spec, secret) };
  secret = await addNeededKey(ctx, secret);
  const dataKeyIds = await requireSealKey(ctx, secret, unsealKeyId);
  const previous = previousKeyId(ctx.spec, secret);
  const keySecret = await (previous === undefined ? copyForSealedMembers : handedOverSecret)(ctx, secret);
  return {
    unsealKeyId,
    dataKeyIds,
    previousKeyId: previous,
    keySecret,
    rotation: rotationIn(ctx.spec, secret),
  };
}

/**
 * Starts a rotation if the data needs a key that the Secret has retired. That also continues one whose state was lost
 * with the Secret.
 * @returns the Secret as it is now
 */
async function addNeededKey(ctx: ClusterContext, secret: Stored<Secret>): Promise<Stored<Secret>> {
  const retired = usableRetiredKeys(ctx.spec, secret);
  if (retired.length === 0 || previousKeyId(ctx.spec, secret) !== undefined) return secret;
  const others = knownKeys(ctx).filter((id) => id !== keyIdIn(secret));
  const [needed = unsettledKey(ctx, secret), ...more] = others;
  // OpenBao takes only one previous key.
  if (needed === undefined || more.length > 0 || !retired.includes(needed)) return secret;
  return writeRotation(ctx, secret, newRotation(ctx, secret, needed));
}

/**
 * The old seal key of a rotation whose state was lost while backups had to wait. A backup since then may lead from it
 * to the new encryption key.
 */
function unsettledKey({ cluster, spec }: ClusterContext, secret: Stored<Secret>): string | undefined {
  const last = cluster.status?.sealKeyRotation;
  if (last === undefined || last.to !== keyIdIn(secret) || rotationIn(spec, secret) !== undefined) return undefined;
  return suspendsBackups(last) ? last.from : undefined;
}

/**
 * The secrets with which the first member of a new cluster has to start, so that it has the retired key that a backup
 * needs.
 */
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
