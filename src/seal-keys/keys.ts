import type { ClusterSpec } from '../api/cluster/spec.ts';
import { LOADED, RETIRED_PREFIX } from '../api/cluster/unseal-rotation.ts';
import { digestOf } from '../base/digest.ts';
import { shellWords } from '../base/shell.ts';
import type { Secret } from '../kube/kinds.ts';
import type { Stored } from '../kube/object.ts';
import { textIn } from '../kube/secret-value.ts';
import type { ClusterPlace } from '../model/names.ts';
import { PATHS, UNSEAL_KEY_FILE } from '../model/server-pod.ts';
import { sharedKubectlCommands } from '../printed/kubectl.ts';
import { hasBothKeys, manualKeyField, recordedRotation, type Rotation } from './rotation.ts';
import { unsavedKeys } from './saved.ts';
import { foreignKeyField } from './state.ts';

export { digestOf, LOADED, RETIRED_PREFIX };

/** The static seal key in its Secret; undefined if it is missing or empty. */
export function sealKeyIn(secret: Stored<Secret>): Buffer | undefined {
  if (textIn(secret, UNSEAL_KEY_FILE) === undefined) return undefined;
  return Buffer.from(secret.data?.[UNSEAL_KEY_FILE] ?? '', 'base64');
}

/** The earlier keys in a Secret by ID. An entry counts only if its name has the ID of its content. */
export function retiredKeysIn({ data = {} }: Pick<Secret, 'data'>): Map<string, Buffer> {
  const entries = Object.entries(data).map(([name, value]) => ({ name, key: Buffer.from(value, 'base64') }));
  return new Map(
    entries
      .filter(({ name, key }) => name === `${RETIRED_PREFIX}${digestOf(key)}`)
      .map(({ key }) => [digestOf(key), key]),
  );
}

/** ID of the current key in a Secret. */
export function keyIdIn(secret: Stored<Secret>): string | undefined {
  const key = sealKeyIn(secret);
  return key && digestOf(key);
}

/** IDs of the retired keys that the operator can give to members: none while users configure the keys themselves. */
export function usableRetiredKeys(spec: ClusterSpec, secret: Stored<Secret>): string[] {
  if (manualKeyField(spec) !== undefined) return [];
  return [...retiredKeysIn(secret).keys()].filter((id) => id !== keyIdIn(secret));
}

/**
 * IDs of the seal keys that are lost if the data of `after` replaces that of `before`. Only current and retired keys of
 * `after` count.
 */
export function keysLostBy(before: Pick<Secret, 'data'>, after: Pick<Secret, 'data'>): string[] {
  const idOf = (value: string): string => digestOf(Buffer.from(value, 'base64'));
  const kept = [idOf(after.data?.[UNSEAL_KEY_FILE] ?? ''), ...retiredKeysIn(after).keys()];
  const lost = Object.entries(before.data ?? {})
    .filter(([name, value]) => !kept.includes(idOf(value)) && after.data?.[name] !== value)
    .map(([, value]) => idOf(value));
  return [...new Set(lost)];
}

/** IDs of the keys that a backup needs. */
export interface BackupKeys {
  readonly sealKeyId?: string | undefined;
  readonly rootSealKeyId?: string | undefined;
}

/** The retired key with which members open a backup; undefined if it needs none. */
export function retiredKeyFor(spec: ClusterSpec, secret: Stored<Secret>, backup: BackupKeys): string | undefined {
  const retired = usableRetiredKeys(spec, secret);
  return [backup.rootSealKeyId, backup.sealKeyId].find((id) => id !== undefined && retired.includes(id));
}

/** The current or last rotation; undefined if the Secret no longer has its keys. */
export function rotationIn(spec: ClusterSpec, secret: Stored<Secret>): Rotation | undefined {
  const rotation = recordedRotation(secret);
  if (rotation === undefined || rotation.to !== keyIdIn(secret)) return undefined;
  return !hasBothKeys(rotation.phase) || usableRetiredKeys(spec, secret).includes(rotation.from) ? rotation : undefined;
}

/** ID of the retired key that members get as their previous key. */
export function previousKeyId(spec: ClusterSpec, secret: Stored<Secret>): string | undefined {
  const rotation = rotationIn(spec, secret);
  return rotation && hasBothKeys(rotation.phase) ? rotation.from : undefined;
}

/**
 * IDs of the static keys that servers are configured with: the current one, then the previous one.
 * @param fromSecret ID of the key in the Secret
 */
export function sealKeyIds({ unseal }: ClusterSpec, fromSecret: string | undefined): string[] {
  // The user's options win, as in the configuration of the servers.
  const { current_key_id: current = fromSecret, previous_key_id: previous } = unseal.config ?? {};
  return [current, previous].filter((id) => typeof id === 'string');
}

/** IDs of the keys that a new member gets. `previous_key_id` counts only together with its key. */
export function availableKeys(spec: ClusterSpec, secret: Stored<Secret>, id: string): string[] {
  const previous = previousKeyId(spec, secret);
  if (previous !== undefined) return [id, previous];
  const ids = sealKeyIds(spec, id);
  return hasPreviousKey(spec, secret) ? ids : ids.slice(0, 1);
}

function hasPreviousKey({ unseal, env = [] }: ClusterSpec, secret: Stored<Secret>): boolean {
  const previous = unseal.config?.['previous_key'];
  if (typeof previous !== 'string')
    return unseal.credentialsSecretRef !== undefined || env.some(({ name }) => name === 'BAO_STATIC_SEAL_PREVIOUS_KEY');
  const folder = `file://${PATHS.unseal}/`;
  return !previous.startsWith(folder) || textIn(secret, previous.slice(folder.length)) !== undefined;
}

/** The seal keys that a restore would have. */
export type SealKeys =
  /** In a key service, or with servers that others run. They cannot be checked. */
  | { readonly state: 'elsewhere' }
  /** The Secret of a static seal is gone or empty. */
  | { readonly state: 'missing' }
  | { readonly state: 'present'; readonly ids: readonly string[]; readonly isUnsaved?: true };

/**
 * The seal keys of a cluster.
 * @param secret the Secret of its seal key, if that exists
 * @param ofBackups the IDs of the keys that its backups need
 */
export function sealKeysOf(
  spec: ClusterSpec,
  secret: Stored<Secret> | undefined,
  ofBackups: readonly string[] = [],
): SealKeys {
  if (spec.external !== undefined || spec.unseal.type !== 'static') return { state: 'elsewhere' };
  const key = secret && sealKeyIn(secret);
  if (secret === undefined || key === undefined) return { state: 'missing' };
  const ids = [...availableKeys(spec, secret, digestOf(key)), ...usableRetiredKeys(spec, secret)];
  const isUnsaved = unsavedKeysInUse(spec, secret, ofBackups).length > 0;
  return { state: 'present', ids: [...new Set(ids)], ...(isUnsaved && { isUnsaved }) };
}

/** The IDs of the keys that only the cluster has, and that its data or its backups need. */
export function unsavedKeysInUse(spec: ClusterSpec, secret: Stored<Secret>, ofBackups: readonly string[]): string[] {
  const current = foreignKeyField(spec) === undefined ? keyIdIn(secret) : undefined;
  return unsavedKeys(secret).filter((id) => id === current || ofBackups.includes(id));
}

/** Whether the data or a backup needs a key that only the cluster has. */
export const hasUnsavedKey = (keys: SealKeys): boolean => keys.state === 'present' && keys.isUnsaved === true;

/** What {@link hasUnsavedKey} means, and what to do. */
export const KEY_NOT_SAVED =
  'only this Kubernetes cluster has the seal key, and no backup or disk opens without it. ' +
  'Save it, and keep the file elsewhere';

/** The command that saves the seal keys of a cluster. */
export function howToSave({ cluster, namespace }: ClusterPlace): string {
  return sharedKubectlCommands(shellWords({ namespace })).saveSealKey({ cluster, file: keyFileOf(cluster) });
}

/** The name that is suggested for the key file of a cluster. */
export const keyFileOf = (cluster: string): string => `${cluster}-seal-key.yaml`;

/** The command that puts a seal key into a cluster. */
export function howToLoad(
  { cluster, namespace }: ClusterPlace,
  how: { fromFile?: boolean; add?: boolean } = {},
): string {
  return sharedKubectlCommands(shellWords({ namespace })).loadSealKey({ cluster, ...how });
}

const RESTART_NONE = 'Restart no member: running members may have the only copy';

/**
 * Why the keys would not open a backup, with the fix; undefined if they would, or cannot be checked.
 * @param isInherited whether the backup is from before the cluster, whose members then never had its key
 */
export function missingSealKey(
  names: ClusterPlace,
  keys: SealKeys,
  backup: (BackupKeys & { readonly key: string }) | undefined,
  isInherited = false,
): string | undefined {
  if (keys.state === 'elsewhere') return undefined;
  if (keys.state === 'missing') {
    return (
      `backups need the seal key, but the cluster has none: its Secret is gone or empty. ${RESTART_NONE}. ` +
      `Run ${howToLoad(names)}: it takes the key from a running member, or from your copy`
    );
  }
  const { key = '', sealKeyId, rootSealKeyId } = backup ?? {};
  const lacking = [...new Set([sealKeyId, rootSealKeyId])].filter((id) => id && !keys.ids.includes(id));
  if (lacking.length === 0) return undefined;
  const problem = `${key} needs seal key ${lacking.join(' and ')}, but the cluster has ${keys.ids.join(' and ')}`;
  if (isInherited)
    return (
      `${problem}. That backup is from before this cluster. ` +
      'Load its seal key file if you have it, or else back up now'
    );
  const fix =
    rootSealKeyId !== undefined && lacking.includes(rootSealKeyId)
      ? `Seal key ${rootSealKeyId} still encrypts the root key, so new backups need it too: ` +
        'set it as previous_key in spec.unseal.config'
      : `Put the seal key back with ${howToLoad(names)}. To replace it afterwards, use seal-key rotate`;
  return `${problem}. ${RESTART_NONE}. ${fix}`;
}
