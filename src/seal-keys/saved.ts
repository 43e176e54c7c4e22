/** Which seal keys exist only in the cluster, and the finalizer that keeps their Secret while backups need them. */
import { LOADED } from '../api/cluster/unseal-rotation.ts';
import { matches } from '../kube/apply.ts';
import type { KubeClient } from '../kube/client.ts';
import { removeFinalizer } from '../kube/finalizers.ts';
import { Secret } from '../kube/kinds.ts';
import type { Stored } from '../kube/object.ts';
import { selectorOf } from '../model/names.ts';
import { idsIn, keysInData } from './key-file.ts';
import { managerOf } from './state.ts';

/** Annotation of the Secret: the IDs of its keys that exist outside of the cluster, separated by spaces. */
export const SAVED = 'openbao.org/saved-seal-keys';

/** Keeps the Secret while a backup needs a key that nobody has saved. */
export const NOT_SAVED = 'openbao.org/seal-key-not-saved';

/**
 * Whether the operator or the plugin has made a Secret. A copy has another cluster's name, and `sed` may have changed
 * its managed-by label.
 */
export function isOwnSecret({ metadata }: Pick<Stored<Secret>, 'metadata'>): boolean {
  return matches(metadata.labels, { ...selectorOf('', 'server'), 'app.kubernetes.io/instance': undefined });
}

/** The IDs of the keys that were saved, or that a user or a tool has supplied. */
export function savedKeys(secret: Stored<Secret>): string[] {
  const { [SAVED]: saved, [LOADED]: loaded } = secret.metadata.annotations ?? {};
  const isFromFile = loaded !== undefined && saved === undefined;
  const isSupplied = isFromFile || !isOwnSecret(secret) || managerOf(secret.metadata) !== undefined;
  return isSupplied ? idsIn(keysInData(secret.data)) : (saved?.match(/\S+/g) ?? []);
}

/** The IDs of the keys that only the cluster has. */
export function unsavedKeys(secret: Stored<Secret>): string[] {
  const saved = savedKeys(secret);
  return idsIn(keysInData(secret.data)).filter((id) => !saved.includes(id));
}

/** The annotation {@link SAVED} after these keys were saved too. */
export function withSaved(secret: Stored<Secret> | undefined, ids: readonly string[]): Record<typeof SAVED, string> {
  return { [SAVED]: [...new Set([...(secret ? savedKeys(secret) : []), ...ids])].join(' ') };
}

/** Removes the finalizer {@link NOT_SAVED}. Fails if the Secret has changed since it was read. */
export function releaseSecret(
  client: Pick<KubeClient, 'patch'>,
  secret: Stored<Secret>,
  signal?: AbortSignal,
): Promise<void> {
  return removeFinalizer(client, { kind: Secret, object: secret, name: NOT_SAVED }, signal);
}

/**
 * Deletes a Secret whose keys are in another one, or are to go. The finalizer is removed last, since nobody can add it
 * again then.
 */
export async function deleteKeySecret(
  client: Pick<KubeClient, 'get' | 'patch' | 'delete'>,
  { metadata }: Stored<Secret>,
  signal?: AbortSignal,
): Promise<void> {
  await client.delete(Secret, metadata, { uid: metadata.uid }, signal);
  const left = await client.get(Secret, metadata, signal);
  if (left?.metadata.uid === metadata.uid) await releaseSecret(client, left, signal);
}
