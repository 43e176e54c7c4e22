import { isDeepStrictEqual } from 'node:util';
import type { OpenBaoCluster } from '../../../api/cluster/resource.ts';
import { retry } from '../../../base/time.ts';
import type { KubeClient } from '../../../kube/client.ts';
import { isRefusal } from '../../../kube/failure.ts';
import { Secret } from '../../../kube/kinds.ts';
import type { Ref, Stored } from '../../../kube/object.ts';
import { OpenBaoClusters } from '../../../model/clusters.ts';
import { type ClusterNames, KEPT, labelsOf } from '../../../model/names.ts';
import { dataOfKeys, type KeyEntries, keysInData, withRetired } from '../../../seal-keys/key-file.ts';
import { LOADED } from '../../../seal-keys/keys.ts';
import { dataAfterLoad } from '../../../seal-keys/load.ts';
import { nextKeyName } from '../../../seal-keys/rotation.ts';
import { deleteKeySecret, releaseSecret, unsavedKeys, withSaved } from '../../../seal-keys/saved.ts';
import { managerOf } from '../../../seal-keys/state.ts';
import type { Access } from '../../connection/access.ts';

type Client = Pick<KubeClient, 'get' | 'create' | 'replace' | 'patch' | 'delete'>;
type Data = Readonly<Record<string, string>>;

/** The Secret that has all keys while an immutable one is replaced. */
function asideName({ unsealKey }: Pick<ClusterNames, 'unsealKey'>): string {
  return `${unsealKey}-aside`;
}

/**
 * Writes the seal keys into their Secret. After each step, every key is in a Secret, and a repeated call completes the
 * work. It takes no signal: Ctrl-C should not stop it between two steps.
 * @param before the Secret from which the keys were planned. It fails if that has changed
 * @param saved the IDs of those that come from a file
 * @returns the keys of the Secret, and whether they have changed
 */
export async function storeSealKeys(
  client: Client,
  names: ClusterNames,
  before: Stored<Secret> | undefined,
  { keys: planned, saved }: { readonly keys: KeyEntries; readonly saved: readonly string[] },
): Promise<{ readonly keys: KeyEntries; readonly isChanged: boolean }> {
  const ref = { namespace: names.namespace, name: asideName(names) };
  let aside = await client.get(Secret, ref);
  const keys = withRetired(planned, keysInData(aside?.data));
  const present = { ...before?.data };
  const data = dataAfterLoad(keys, { ...aside?.data, ...present });
  const isChanged = !isDeepStrictEqual(present, data);
  if (isChanged && before?.immutable === true) {
    aside = await setAside(client, ref, aside, data);
    await deleteKeySecret(client, before);
  }
  if (isChanged || needsFreezing(before)) await write(client, names, before, { data, saved });
  await recordSaved(client, names, saved);
  if (aside !== undefined) await client.delete(Secret, ref, { uid: aside.metadata.uid });
  return { keys, isChanged };
}

/**
 * Records that these keys exist outside of the cluster. Once that holds for all keys, the finalizer goes too.
 * @returns the Secret as it was before
 */
export function recordSaved(
  client: Pick<Client, 'get' | 'patch'>,
  { namespace, unsealKey: name }: ClusterNames,
  ids: readonly string[],
): Promise<Stored<Secret> | undefined> {
  const attempt = async (): Promise<Stored<Secret> | undefined> => {
    const secret = await client.get(Secret, { namespace, name });
    if (secret === undefined) return undefined;
    const metadata = { resourceVersion: secret.metadata.resourceVersion, annotations: withSaved(secret, ids) };
    const isNews = unsavedKeys(secret).some((id) => ids.includes(id));
    const marked = isNews ? await client.patch(Secret, secret.metadata, { metadata }) : secret;
    if (unsavedKeys(marked).length === 0) await releaseSecret(client, marked);
    return secret;
  };
  // The operator may change the finalizer at the same time.
  return retry(attempt, { attempts: 3, firstDelay: 200, shouldRetry: (error) => isRefusal(error, 'Conflict') });
}

/**
 * Stores the keys under the name that members mount during a rotation, since a kubelet keeps serving a replaced
 * immutable Secret. The operator deletes it afterwards.
 */
export async function storeForMembers(client: Client, names: ClusterNames, keys: KeyEntries): Promise<void> {
  const { namespace, cluster } = names;
  const metadata = { namespace, name: nextKeyName(names), labels: labelsOf(cluster, 'server') };
  await client.create(Secret, { metadata, data: dataOfKeys(keys) }).catch((error: unknown) => {
    if (!isRefusal(error, 'AlreadyExists')) throw error;
  });
}

/**
 * Whether a Secret has to be made immutable. Applying an earlier file overwrites a mutable Secret, in the running
 * members too. A managed Secret has to follow its source.
 */
function needsFreezing(secret: Stored<Secret> | undefined): boolean {
  return secret !== undefined && secret.immutable !== true && managerOf(secret.metadata) === undefined;
}

function setAside(client: Client, ref: Ref, aside: Stored<Secret> | undefined, data: Data): Promise<Stored<Secret>> {
  if (aside !== undefined) return client.replace(Secret, { ...aside, data });
  return client.create(Secret, { metadata: { ...ref, annotations: KEPT }, data });
}

function write(
  client: Client,
  { namespace, cluster, unsealKey: name }: ClusterNames,
  before: Stored<Secret> | undefined,
  { data, saved }: { readonly data: Data; readonly saved: readonly string[] },
): Promise<unknown> {
  if (before !== undefined && before.immutable !== true)
    return client.replace(Secret, { ...before, data, ...(needsFreezing(before) && { immutable: true }) });
  const { labels, annotations, ownerReferences } = before?.metadata ?? {
    labels: labelsOf(cluster, 'server'),
    annotations: { ...KEPT, [LOADED]: new Date().toISOString() },
  };
  const metadata = {
    namespace,
    name,
    labels,
    annotations: { ...annotations, ...withSaved(before, saved) },
    ownerReferences,
  };
  // Like the operator's own, so that applying an earlier file cannot overwrite the key.
  return client.create(Secret, { metadata, immutable: true, data }).catch((error: unknown) => {
    if (!isRefusal(error, 'AlreadyExists')) throw error;
    throw error.with({
      message: `Secret ${name} was created while this command ran, so the key was not loaded`,
      hint: 'The operator generates a key for a new cluster that starts empty. Run this command again.',
    });
  });
}

/** Starts a reconcile by changing an annotation, since Secrets are not watched. */
export async function notifyOperator(
  { client }: Pick<Access, 'client'>,
  { metadata }: Pick<Stored<OpenBaoCluster>, 'metadata'>,
  annotation: string,
  signal?: AbortSignal,
): Promise<void> {
  const annotations = { [annotation]: new Date().toISOString() };
  await client.patch(OpenBaoClusters, metadata, { metadata: { uid: metadata.uid, annotations } }, signal);
}

/** Ignores a refusal to notify the operator, which also finds a change at its next resync. */
export function leaveToResync(error: unknown): void {
  if (!isRefusal(error, 'Forbidden', 'NotFound')) throw error;
}
