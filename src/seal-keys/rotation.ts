import * as z from 'zod';
import type { ClusterSpec } from '../api/cluster/spec.ts';
import { type RotationStatus, rotationStatusSchema } from '../api/cluster/unseal-rotation.ts';
import { parseJson } from '../base/json.ts';
import type { Secret } from '../kube/kinds.ts';
import type { Stored } from '../kube/object.ts';
import type { ClusterNames } from '../model/names.ts';

/** Annotation of the seal key's Secret: a {@link Rotation} in JSON. */
export const ROTATION = 'openbao.org/seal-key-rotation';

/**
 * Annotation of a cluster, with any value: the operator looks for a request. A change starts a reconcile, since Secrets
 * are not watched.
 */
export const REQUESTED = 'openbao.org/next-seal-key';

const rotationSchema = rotationStatusSchema.extend({
  /** When the phase began. */
  since: z.iso.datetime(),
  /** The result, once there is one. */
  message: z.string().optional(),
});

/** The stored state of a rotation. */
export type Rotation = z.output<typeof rotationSchema>;
type Phase = Rotation['phase'];

/** Milliseconds for which a rotation delays upgrades and restores. One that is stuck may need them. */
const PRIORITY_TIMEOUT_MS = 15 * 60_000;

/** The Secret that requests a rotation. It has the new key and all earlier ones. */
export function nextKeyName({ unsealKey }: Pick<ClusterNames, 'unsealKey'>): string {
  return `${unsealKey}-next`;
}

/** The rotation that a Secret records, whichever keys it has. */
export function recordedRotation({ metadata }: Stored<Secret>): Rotation | undefined {
  return rotationSchema.safeParse(parseJson(metadata.annotations?.[ROTATION] ?? '')).data;
}

/** The field with which users configure static keys themselves; undefined if the operator does. */
export function manualKeyField({ unseal, env = [] }: ClusterSpec): string | undefined {
  const option = Object.keys(unseal.config ?? {}).find((name) => /^(current|previous)_key/.test(name));
  if (option !== undefined) return `spec.unseal.config.${option}`;
  if (env.some(({ name }) => name.includes('_STATIC_SEAL_'))) return 'spec.env';
  return unseal.credentialsSecretRef && 'spec.unseal.credentialsSecretRef';
}

/** Whether the data may still be encrypted with the old key. */
export function mayNeedOldKey(phase: Phase): boolean {
  return phase === 'AwaitingRestore' || phase === 'AddingKey' || phase === 'Reencrypting';
}

/** Whether members have both keys. */
export function hasBothKeys(phase: Phase): boolean {
  return mayNeedOldKey(phase) || phase === 'Settling' || phase === 'Verifying';
}

/** Whether no backup may start in a phase. */
export function suspendsBackups(rotation: Pick<Rotation, 'phase'> | undefined): boolean {
  return rotation?.phase === 'Reencrypting' || rotation?.phase === 'Settling';
}

/** Whether a rotation has ended. */
export function isFinal(phase: Phase): boolean {
  return phase === 'Completed' || phase === 'Failed';
}

/** Whether upgrades wait for a rotation. */
export function delaysUpgrades({ phase, started }: RotationStatus, now: Date): boolean {
  return phase !== 'Pending' && !isFinal(phase) && now.getTime() - Date.parse(started) < PRIORITY_TIMEOUT_MS;
}

/** Whether restores wait for a rotation. They do not wait for its backup, which a pending restore suspends. */
export function delaysRestores(rotation: RotationStatus, now: Date): boolean {
  const { phase } = rotation;
  if (phase === 'AwaitingRestore') return true;
  return (mayNeedOldKey(phase) || phase === 'Settling') && delaysUpgrades(rotation, now);
}
