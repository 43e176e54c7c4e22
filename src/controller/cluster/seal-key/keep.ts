import type { ClusterStatus } from '../../../api/cluster/status.ts';
import { isRefusal } from '../../../kube/failure.ts';
import { hasFinalizer } from '../../../kube/finalizers.ts';
import { Secret } from '../../../kube/kinds.ts';
import type { Stored } from '../../../kube/object.ts';
import { unsavedKeysInUse } from '../../../seal-keys/keys.ts';
import { NOT_SAVED, releaseSecret } from '../../../seal-keys/saved.ts';
import { configuredIds, keysOfBackups } from '../../../seal-keys/state.ts';
import type { ClusterContext } from '../../model/context.ts';
import { readSealSecret } from '../../model/secrets.ts';

/**
 * Gives the Secret of the seal key a finalizer while it has the only copy of a key that backups need. It does so in
 * every mode. A namespace that is deleted then waits for `seal-key save`.
 */
export async function keepUnsavedKey(ctx: ClusterContext, status: ClusterStatus): Promise<void> {
  const { client, log } = ctx.operator;
  const secret = await readSealSecret(ctx);
  if (secret === undefined) return;
  try {
    const isNeeded = needsFinalizer(ctx, secret, status);
    if (isNeeded === false) await releaseSecret(client, secret, ctx.signal);
    else if (isNeeded === true) await addFinalizer(ctx, secret);
  } catch (error) {
    // The Secret may have been saved or replaced meanwhile. The next reconcile decides again.
    if (!isRefusal(error, 'Conflict', 'NotFound', 'Forbidden', 'Invalid')) throw error;
    log.warn({ err: error, cluster: ctx.names.cluster }, 'cannot change the finalizer of the seal key');
  }
}

/** Undefined while it is unknown which keys the backups need, as in a cluster that was just created again. */
function needsFinalizer({ spec }: ClusterContext, secret: Stored<Secret>, status: ClusterStatus): boolean | undefined {
  const needed = keysOfBackups({ cluster: { status } });
  const unsaved = unsavedKeysInUse(spec, secret, needed);
  if (unsaved.length === 0 || spec.deletionPolicy === 'Delete') return false;
  // An ID that the user has configured may stand for any key of the Secret.
  if (needed.some((id) => unsaved.includes(id) || configuredIds(spec).includes(id))) return true;
  return status.backup?.count === undefined ? undefined : false;
}

async function addFinalizer({ operator, secrets, signal }: ClusterContext, secret: Stored<Secret>): Promise<void> {
  const { deletionTimestamp, resourceVersion, finalizers = [] } = secret.metadata;
  if (hasFinalizer(secret, NOT_SAVED) || deletionTimestamp !== undefined) return;
  const metadata = { resourceVersion, finalizers: [...finalizers, NOT_SAVED] };
  secrets.learn(await operator.client.patch(Secret, secret.metadata, { metadata }, signal));
}
