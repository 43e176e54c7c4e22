/**
 * The step from a requested rotation to the new key. The Secret of the seal key may be immutable, so that it has to be
 * deleted and created again. Meanwhile the request has all keys.
 */
import { type Pod, Secret } from '../../../kube/kinds.ts';
import type { Stored } from '../../../kube/object.ts';
import { hasNeverUnsealed, isReady } from '../../../model/members.ts';
import { labelsOf } from '../../../model/names.ts';
import { restoresOf } from '../../../model/restores.ts';
import { UNSEAL_KEY_FILE } from '../../../model/server-pod.ts';
import { keyIdIn, keysLostBy, previousKeyId, retiredKeysIn, rotationIn, sealKeyIn } from '../../../seal-keys/keys.ts';
import { manualKeyField, nextKeyName } from '../../../seal-keys/rotation.ts';
import { deleteKeySecret, withSaved } from '../../../seal-keys/saved.ts';
import { isActive, runsOf } from '../../model/backup-runs.ts';
import type { ClusterContext, ReadContext } from '../../model/context.ts';
import { adoptSecret } from '../kept-secrets.ts';
import { lostKeyFailure, memberPodsOf, readConfiguredKeys } from './secret.ts';
import { type RotationSituation, whyUnsteady, writeRotation } from './state.ts';

/** The Secret that requests a rotation, if there is one. */
export function readRequest(ctx: ClusterContext): Promise<Stored<Secret> | undefined> {
  return adoptSecret(ctx, { namespace: ctx.names.namespace, name: nextKeyName(ctx.names) });
}

/** Why the new key cannot become the current one now. */
export async function whyNotHandedOver(
  ctx: ReadContext,
  situation: RotationSituation,
  [secret, request]: readonly [Stored<Secret>, Stored<Secret>],
): Promise<string | undefined> {
  const flaw = flawOf(secret, request);
  if (flaw !== undefined) return `Secret ${request.metadata.name} ${flaw}. Delete it, and start the rotation again`;
  const field = manualKeyField(ctx.spec);
  if (field !== undefined) return `waiting for ${field} to be removed: it may configure other keys`;
  const [restore] = restoresOf(ctx.operator, ctx.names);
  if (restore !== undefined) return `waiting for OpenBaoRestore ${restore.metadata.name} to end`;
  if (situation.isUpgradeDue) return 'waiting for the upgrade to end';
  const rehearsal = runsOf(ctx, 'rehearsal').find(isActive);
  if (rehearsal !== undefined) return `waiting for Job ${rehearsal.job.metadata.name} to end`;
  const isKnown = situation.secrets.dataKeyIds?.join() === keyIdIn(secret);
  return (
    (await whyUnsteady(ctx, situation)) ??
    (isKnown ? undefined : 'waiting for the data to need only the current seal key')
  );
}

function flawOf(secret: Stored<Secret>, request: Stored<Secret>): string | undefined {
  if (sealKeyIn(request)?.length !== 32) return `has no ${UNSEAL_KEY_FILE} of 32 bytes`;
  const lost = keysLostBy(secret, request);
  return lost.length > 0 ? `lacks the seal key ${lost.join(' and ')}` : undefined;
}

/**
 * Gives the Secret of the seal key the data of the request, and makes it immutable. Otherwise applying an earlier file
 * would overwrite the new key, in the running members too.
 */
export async function handOver(ctx: ClusterContext, secret: Stored<Secret>, request: Stored<Secret>): Promise<void> {
  const { operator, secrets, signal } = ctx;
  const { metadata } = secret;
  if (secret.immutable === true) {
    await deleteKeySecret(operator.client, secret, signal);
    const created = await finishHandOver(ctx);
    // The request of a running rotation puts back an earlier key that was removed meanwhile.
    const rotation = keyIdIn(created) === keyIdIn(secret) ? rotationIn(ctx.spec, secret) : undefined;
    if (rotation !== undefined) await writeRotation(ctx, created, rotation);
    return;
  }
  const { resourceVersion } = metadata;
  const patch = {
    metadata: { resourceVersion, annotations: withSaved(request, []) },
    immutable: true,
    data: request.data,
  };
  secrets.learn(await operator.client.patch(Secret, metadata, patch, signal));
}

/**
 * Creates the missing Secret of the seal key from the request.
 * @throws {Failure} `config` if there is none
 */
export async function finishHandOver(ctx: ClusterContext): Promise<Stored<Secret>> {
  const { operator, names, secrets, signal } = ctx;
  const request = await readRequest(ctx);
  if (request === undefined || sealKeyIn(request) === undefined) throw lostKeyFailure(ctx);
  const { labels } = request.metadata;
  const metadata = { namespace: names.namespace, name: names.unsealKey, labels, annotations: withSaved(request, []) };
  // Otherwise applying an earlier file would overwrite the key, in the running members too.
  const secret = { metadata, immutable: true, data: request.data };
  return secrets.learn(await operator.client.create(Secret, secret, signal));
}

/**
 * The name of the request, if it has both keys of the rotation. Members mount the request, also after keys were added
 * to the Secret: a kubelet keeps serving a replaced immutable Secret until no pod on its node uses the name.
 */
export async function handedOverSecret(ctx: ClusterContext, secret: Stored<Secret>): Promise<string | undefined> {
  const request = (await readRequest(ctx)) ?? (await copyForMembers(ctx, secret));
  if (request === undefined || keyIdIn(request) !== keyIdIn(secret)) return undefined;
  return retiredKeysIn(request).has(previousKeyId(ctx.spec, secret) ?? '') ? request.metadata.name : undefined;
}

/**
 * The name of the request, if members can only unseal with it. Sealed members that share a node keep each other on the
 * key that the Secret had before it was replaced. They go back to the Secret once all are ready without it.
 */
export async function copyForSealedMembers(ctx: ClusterContext, secret: Stored<Secret>): Promise<string | undefined> {
  const name = nextKeyName(ctx.names);
  const request = needsCopy(ctx, name) ? await readRequest(ctx) : undefined;
  return request !== undefined && keyIdIn(request) === keyIdIn(secret) ? name : undefined;
}

function needsCopy(ctx: ReadContext, name: string): boolean {
  const pods = memberPodsOf(ctx);
  const { template, replicas = 0 } = ctx.sets.active?.spec ?? {};
  if (mountsSecret(template?.spec, name))
    return pods.filter((pod) => isReady(pod) && mountsSecret(pod.spec, name)).length < replicas;
  return !pods.some(isReady) && pods.some((pod) => hasNeverUnsealed(pod, ctx.operator.now()));
}

function mountsSecret(spec: Pod['spec'], name: string): boolean {
  return spec?.volumes?.some((volume) => volume.secret?.secretName === name) === true;
}

/**
 * Creates a request with the keys of the Secret: for a rotation that began without one, or whose request was deleted
 * too late to cancel it. Members that already have both keys from the Secret are left alone.
 */
async function copyForMembers(ctx: ClusterContext, secret: Stored<Secret>): Promise<Stored<Secret> | undefined> {
  const { operator, names, secrets, sets, spec, signal } = ctx;
  const name = nextKeyName(names);
  const isMounted = mountsSecret(sets.active?.spec?.template.spec, name);
  const wanted = [keyIdIn(secret), previousKeyId(spec, secret)];
  if (!isMounted && (await readConfiguredKeys(ctx)).join() === wanted.join()) return undefined;
  const metadata = {
    namespace: names.namespace,
    name,
    labels: labelsOf(names.cluster, 'server'),
    annotations: withSaved(secret, []),
  };
  return secrets.learn(await operator.client.create(Secret, { metadata, data: secret.data }, signal));
}

/** Deletes a request whose keys are all in the Secret, once no member mounts it. */
export async function deleteRequest(
  ctx: ClusterContext,
  situation: RotationSituation,
  request: Stored<Secret>,
): Promise<void> {
  const { operator, names, secrets, signal } = ctx;
  if ((await whyUnsteady(ctx, situation)) !== undefined) return;
  const secret = await secrets.reload(names.unsealKey);
  if (secret === undefined || keysLostBy(request, secret).length > 0) return;
  await operator.client.delete(Secret, request.metadata, { uid: request.metadata.uid }, signal);
}
