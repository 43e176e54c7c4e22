/** The state of a rotation: what the Secret records, and whether the members have followed. */
import { Secret, StatefulSet } from '../../../kube/kinds.ts';
import type { Stored } from '../../../kube/object.ts';
import { versionOf } from '../../../model/image-version.ts';
import type { Member } from '../../../model/members.ts';
import { imageIn, RESTART_ON, restartOnIn } from '../../../model/server-pod.ts';
import { keyIdIn } from '../../../seal-keys/keys.ts';
import { ROTATION, type Rotation } from '../../../seal-keys/rotation.ts';
import type { ClusterContext, ReadContext } from '../../model/context.ts';
import type { ClusterSecrets } from '../../model/secrets.ts';
import { whatToWaitFor } from '../choose-member.ts';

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

/** What a rotation needs to know about the rest of a reconcile. */
export interface RotationSituation {
  readonly members: readonly Member[];
  /** The secrets with which the members' objects were just applied. */
  readonly secrets: ClusterSecrets;
  /** Whether the spec asks for another image than members have. */
  readonly isUpgradeDue: boolean;
}

/**
 * Whether members have yet to get an image. They count as current until the status of their StatefulSet has noticed it.
 * Only versions are compared for pods, since a webhook may rewrite their image.
 */
export function isUpgrading({ sets }: ReadContext, members: readonly Member[], wanted: string): boolean {
  const next = versionOf(wanted);
  return imageIn(sets.active) !== wanted || members.some(({ image }) => (versionOf(image) ?? next) !== next);
}

/** Why not all members serve with the configuration that was just applied. */
export async function whyUnsteady(
  { operator, names, sets, spec, signal }: ReadContext,
  { members }: Pick<RotationSituation, 'members'>,
): Promise<string | undefined> {
  if (sets.other !== undefined) return 'waiting for the upgrade to end';
  const size = Math.max(spec.replicas, members.length);
  if (members.filter(({ ready, leaving }) => ready && !leaving).length < size)
    return `waiting for all members: ${whatToWaitFor(names, members, size).reason}`;
  // The members were observed before the apply, and the cache may be stale.
  const set = await operator.client.get(StatefulSet, { namespace: names.namespace, name: names.members }, signal);
  const restartOnOf = (pod: string): string | undefined =>
    operator.pods.get(`${names.namespace}/${pod}`)?.metadata.annotations?.[RESTART_ON];
  const outdated = members.find(({ pod, current }) => !current || restartOnOf(pod) !== restartOnIn(set));
  return outdated && `waiting for ${outdated.pod} to restart`;
}
