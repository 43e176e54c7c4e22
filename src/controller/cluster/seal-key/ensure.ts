import { randomBytes } from 'node:crypto';
import { Failure } from '../../../base/failure.ts';
import { digestOf, keyIn, previousKeyId, rotationIn } from '../../../seal-keys/keys.ts';
import { UNSEAL_KEY_FILE } from '../../../model/server-pod.ts';
import type { ClusterContext } from '../../model/context.ts';
import type { ClusterSecrets } from '../../model/secrets.ts';
import { adoptSecret, createSecret } from '../kept-secrets.ts';
import { finishHandOver, handedOverSecret } from './hand-over.ts';
import { addNeededKey } from './state.ts';
import { hasData, requireSealKey } from './secret.ts';

/**
 * Makes sure that the static seal key exists; no backup can be read without it. It is created only once: a cluster that has data and lost
 * its key must get the old one back.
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
  const key = keyIn(secret);
  if (key === undefined) {
    throw new Failure('config', `Secret ${names.unsealKey}: ${UNSEAL_KEY_FILE} is missing or empty`, {
      hint: isInitialized
        ? 'Delete the Secret, and create it again from your copy of the key.'
        : 'Delete the Secret to let the operator create a key, or create it again with your own.',
    });
  }
  const unsealKeyId = digestOf(key);
  if (!isInitialized) return { unsealKeyId, previousKeyId: previousKeyId(ctx.spec, secret) };
  secret = await addNeededKey(ctx, secret);
  const dataKeyIds = await requireSealKey(ctx, secret, unsealKeyId);
  const previous = previousKeyId(ctx.spec, secret);
  const keySecret = previous && (await handedOverSecret(ctx, secret));
  return {
    unsealKeyId,
    dataKeyIds,
    previousKeyId: previous,
    keySecret,
    rotation: rotationIn(ctx.spec, secret),
  };
}
