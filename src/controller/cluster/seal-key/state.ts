import { Secret } from '../../../kube/kinds.ts';
import type { Stored } from '../../../kube/object.ts';
import { ROTATION, suspendsBackups, type Rotation } from '../../../seal-keys/rotation.ts';
import { keyIdIn, previousKeyId, rotationIn, usableRetiredKeys } from '../../../seal-keys/keys.ts';
import type { ClusterContext } from '../../model/context.ts';
import { knownKeys } from './secret.ts';

/** Stores the state of a rotation on the Secret. Fails if that has changed since it was read. */
export async function writeRotation(
  { operator, secrets, signal }: ClusterContext,
  { metadata }: Stored<Secret>,
  rotation: Rotation,
): Promise<Stored<Secret>> {
  const annotations = { [ROTATION]: JSON.stringify(rotation) };
  const patch = { metadata: { resourceVersion: metadata.resourceVersion, annotations } };
  return secrets.learn(await operator.client.patch(Secret, metadata, patch, signal));
}

/** A rotation from a retired key to the Secret's current one that starts now. */
export function newRotation({ operator }: ClusterContext, secret: Stored<Secret>, from: string): Rotation {
  const now = operator.now().toISOString();
  return { phase: 'AddingKey', from, to: keyIdIn(secret) ?? '', started: now, since: now };
}

/**
 * Starts a rotation if the data needs a key that the Secret has retired. That also continues one whose state was lost with the Secret.
 * @returns the Secret as it is now
 */
export async function addNeededKey(ctx: ClusterContext, secret: Stored<Secret>): Promise<Stored<Secret>> {
  const retired = usableRetiredKeys(ctx.spec, secret);
  if (retired.length === 0 || previousKeyId(ctx.spec, secret) !== undefined) return secret;
  const others = (await knownKeys(ctx)).filter((id) => id !== keyIdIn(secret));
  const [needed = unsettledKey(ctx, secret), ...more] = others;
  // OpenBao takes only one previous key.
  if (needed === undefined || more.length > 0 || !retired.includes(needed)) return secret;
  return writeRotation(ctx, secret, newRotation(ctx, secret, needed));
}

/** The old key of a rotation whose state was lost while backups had to wait. A backup since then may link that key to the new ones. */
function unsettledKey({ cluster, spec }: ClusterContext, secret: Stored<Secret>): string | undefined {
  const last = cluster.status?.sealKeyRotation;
  if (last === undefined || last.to !== keyIdIn(secret) || rotationIn(spec, secret) !== undefined)
    return undefined;
  return suspendsBackups(last) ? last.from : undefined;
}
