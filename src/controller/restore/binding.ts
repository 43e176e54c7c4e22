import type { OpenBaoRestore } from '../../api/restore.ts';
import { isSameSeries, OWN_VERSION, PLUGIN_AGENT, PLUGIN_VERSION, versionFailure } from '../../api/same-version.ts';
import { Failure } from '../../base/failure.ts';
import { isRefusal } from '../../kube/failure.ts';
import { Job } from '../../kube/kinds.ts';
import { isOwnedBy, keyOf, specOwnersOf, type Stored } from '../../kube/object.ts';
import { OpenBaoClusters } from '../../model/clusters.ts';
import { CLUSTER_UID, clusterNameIn, isLiveClusterOf, OpenBaoRestores, restoreJobName } from '../../model/restores.ts';
import type { Operator } from '../model/operator.ts';

type Restore = Stored<OpenBaoRestore>;

/**
 * Annotation of a restore that the operator has seen: its own UID. A copy, such as one that Velero has restored, must
 * not run.
 */
const BEGUN = 'openbao.org/begun';

const clusterRef = (restore: Restore): { readonly namespace: string; readonly name: string } => ({
  namespace: restore.metadata.namespace,
  name: clusterNameIn(restore),
});

/** Records in a restore its own UID, and that of the first cluster that it finds. Copies of it keep both. */
export async function bind({ client, clusters }: Operator, restore: Restore, signal: AbortSignal): Promise<Restore> {
  const { uid, annotations: before = {} } = restore.metadata;
  const cluster = clusters.get(keyOf(clusterRef(restore)));
  const isNew = before[CLUSTER_UID] === undefined && isLiveClusterOf(cluster, restore);
  if (before[BEGUN] !== undefined && !isNew) return restore;
  const annotations = {
    [BEGUN]: before[BEGUN] ?? uid,
    ...(isNew && { [CLUSTER_UID]: cluster.metadata.uid }),
  };
  const bound = await client.patch(OpenBaoRestores, restore.metadata, { metadata: { uid, annotations } }, signal);
  // The result of a write has no managedFields, which show whether the plugin has created it.
  const metadata = { ...bound.metadata, managedFields: specOwnersOf(restore) };
  return { ...bound, metadata };
}

/** @throws {Failure} `config` for a copy of another restore */
export function requireOriginal({ metadata }: Restore): void {
  if ((metadata.annotations?.[BEGUN] ?? metadata.uid) === metadata.uid) return;
  throw new Failure('config', 'this is a copy of another OpenBaoRestore, which may have run or been cancelled');
}

/** @throws {Failure} `other-version` for a restore that a plugin of another minor version has planned */
export function requireSamePlugin(restore: Restore): void {
  const isOfPlugin = specOwnersOf(restore).some(({ manager }) => manager === PLUGIN_AGENT);
  const version = restore.metadata.annotations?.[PLUGIN_VERSION];
  if (isOfPlugin && !isSameSeries(version))
    throw versionFailure(['the plugin', version], ['the operator', OWN_VERSION]);
}

/**
 * Whether the cluster that a restore is bound to has been deleted. Only the API server knows: the cache may lack a new
 * one.
 */
export async function hasLostCluster(
  { client, clusters }: Operator,
  restore: Restore,
  signal: AbortSignal,
): Promise<boolean> {
  const ref = clusterRef(restore);
  if (restore.metadata.annotations?.[CLUSTER_UID] === undefined || isLiveClusterOf(clusters.get(keyOf(ref)), restore))
    return false;
  return !isLiveClusterOf(await client.get(OpenBaoClusters, ref, signal), restore);
}

/**
 * Deletes the Job that would replace the data. If the permissions have gone with the cluster, the next cluster does it.
 */
export async function abandonJob({ client }: Operator, restore: Restore, signal: AbortSignal): Promise<void> {
  const ref = { namespace: restore.metadata.namespace, name: restoreJobName(restore, 'restore') };
  try {
    const job = await client.get(Job, ref, signal);
    if (job !== undefined && isOwnedBy(restore, job)) await client.delete(Job, ref, { uid: job.metadata.uid }, signal);
  } catch (error) {
    if (!isRefusal(error, 'Forbidden')) throw error;
  }
}
