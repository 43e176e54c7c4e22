import { command } from '../../advice/actions.ts';
import { retiredKeyFor, rotationIn, usableRetiredKeys } from '../../seal-keys/keys.ts';
import { delaysRestores, mayNeedOldKey, type Rotation } from '../../seal-keys/rotation.ts';
import { readSealSecret } from '../model/secrets.ts';
import type { RestoreReadContext } from './context.ts';

/** Why a restore cannot begin because the seal key is being rotated. */
export function rotationObstacle({ operator, cluster }: RestoreReadContext): string | undefined {
  const rotation = cluster.status?.sealKeyRotation;
  if (rotation === undefined || cluster.status?.initialized !== true) return undefined;
  return delaysRestores(rotation, operator.now())
    ? `waiting for the rotation of the seal key: ${rotation.message}`
    : undefined;
}

/**
 * Why the verified backup cannot be sent yet: the cluster's own reconcile first restarts members with the key that it
 * needs.
 */
export async function retiredKeyObstacle(ctx: RestoreReadContext): Promise<string | undefined> {
  const { spec, restore } = ctx;
  const secret = await readSealSecret(ctx);
  if (secret === undefined) return undefined;
  const found = rotationIn(spec, secret);
  const rotation = found && mayNeedOldKey(found.phase) ? found : undefined;
  const needed = retiredKeyFor(spec, secret, restore.status ?? {}) ?? rotation?.from;
  return needed && whyMembersLack(ctx, needed, rotation);
}

function whyMembersLack(
  { names: { cluster, namespace } }: RestoreReadContext,
  needed: string,
  rotation: Rotation | undefined,
): string | undefined {
  if (rotation !== undefined && rotation.from !== needed) {
    return (
      `the backup needs seal key ${needed}, the data may still need ${rotation.from}, ` +
      'and OpenBao takes only one earlier key. Delete ' +
      `this OpenBaoRestore, and let the rotation end first: ${command('rotateSealKey', { cluster }, namespace)}`
    );
  }
  return rotation?.phase === 'AwaitingRestore'
    ? undefined
    : `waiting for the members to restart with seal key ${needed}`;
}

/**
 * Whether the backup needs two retired keys, as one from the middle of an earlier rotation does. Members get the one
 * that encrypts the data, so OpenBao has to skip the signature of the checksums.
 */
export async function lacksSignatureKey(ctx: RestoreReadContext): Promise<boolean> {
  const secret = await readSealSecret(ctx);
  const { sealKeyId = '', rootSealKeyId = '' } = ctx.restore.status ?? {};
  const retired = secret ? usableRetiredKeys(ctx.spec, secret) : [];
  return sealKeyId !== rootSealKeyId && [sealKeyId, rootSealKeyId].every((id) => retired.includes(id));
}
