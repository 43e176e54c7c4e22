/**
 * `spec.deletionPolicy`. Volumes and keys have no owner: Kubernetes would delete them with a StatefulSet that is only
 * replaced, by a policy that has changed since, and even as exported copies. A finalizer deletes them instead, and only
 * a cluster with `Delete` has one.
 */
import type { OpenBaoCluster } from '../../api/cluster/resource.ts';
import type { ClusterSpec } from '../../api/cluster/spec.ts';
import { matches } from '../../kube/apply.ts';
import { isRefusal } from '../../kube/failure.ts';
import { hasFinalizer, removeFinalizer } from '../../kube/finalizers.ts';
import type { OnChange } from '../../kube/informer.ts';
import { PersistentVolumeClaim, Secret, Service, StatefulSet } from '../../kube/kinds.ts';
import { isOwnedBy, type Kind, type KubeObject, type Stored } from '../../kube/object.ts';
import { auditVolumeOf } from '../../model/audit-volume.ts';
import { OpenBaoClusters } from '../../model/clusters.ts';
import { isPartOf, memberNames, memberSets, namesOf, selectorOf, volumeOf } from '../../model/names.ts';
import { deleteKeySecret } from '../../seal-keys/saved.ts';
import type { Operator } from '../model/operator.ts';
import { keptSecretNames } from './kept-secrets.ts';
import { isDeletedByRollBack } from './roll-back.ts';

type Cluster = Stored<OpenBaoCluster>;

/** Keeps a cluster until its volumes and keys are deleted. */
const FINALIZER = 'openbao.org/delete-data';

/** Whether the policy of a cluster is `Delete`. It is read without the schema: the rest of the spec may be invalid. */
const deletesData = ({ spec }: Cluster): boolean =>
  (spec as Partial<ClusterSpec> | undefined)?.deletionPolicy === 'Delete';

/** Gives a cluster the finalizer that its policy needs, in every mode. */
export async function followDeletionPolicy(
  { client, log }: Operator,
  cluster: Cluster,
  signal: AbortSignal,
): Promise<void> {
  if (deletesData(cluster) === hasFinalizer(cluster, FINALIZER)) return;
  try {
    if (deletesData(cluster)) await client.applyFinalizers(OpenBaoClusters, cluster, [FINALIZER], signal);
    else await releaseCluster(client, cluster, signal);
  } catch (error) {
    // An admission policy may refuse every change. Neither outcome deletes data against the policy, and the next
    // reconcile tries again.
    if (!isRefusal(error, 'Conflict', 'Forbidden', 'Invalid')) throw error;
    log.warn({ err: error, cluster: cluster.metadata.name }, 'cannot change the finalizer of a cluster');
  }
}

/** Lets Kubernetes delete a cluster without the operator. Its volumes and keys stay. */
export function releaseCluster(
  client: Pick<Operator['client'], 'patch'>,
  cluster: Cluster,
  signal: AbortSignal,
): Promise<void> {
  return removeFinalizer(client, { kind: OpenBaoClusters, object: cluster, name: FINALIZER }, signal);
}

/**
 * Ends the deletion of a cluster. Its data stays without permissions in the namespace, as when that is being deleted
 * too.
 */
export async function finalizeCluster(operator: Operator, known: Cluster, signal: AbortSignal): Promise<void> {
  const { client, namespaces } = operator;
  if (!hasFinalizer(known, FINALIZER)) return;
  const hasAccess = await namespaces.hasAccess(known.metadata.namespace, signal);
  // The policy of this moment counts, not that of the cache.
  const cluster = await client.get(OpenBaoClusters, known.metadata, signal);
  if (cluster?.metadata.uid !== known.metadata.uid || !hasFinalizer(cluster, FINALIZER)) return;
  const keepsData =
    !hasAccess ||
    !deletesData(cluster) ||
    (await isOrphaning(operator, cluster, signal)) ||
    (await isDeletedByRollBack({ operator, cluster, signal }));
  if (!keepsData) await deleteData(operator, cluster, signal);
  await releaseCluster(client, cluster, signal);
}

/**
 * Watches for `--cascade=orphan`. Its finalizer may be gone before the next reconcile, and leave no trace: Kubernetes
 * misses objects that are new.
 */
export function rememberOrphaning({ orphaning }: Pick<Operator, 'orphaning'>): OnChange<OpenBaoCluster> {
  return (now, before) => {
    if (now === undefined) orphaning.delete(before?.metadata.uid ?? '');
    else if (now.metadata.deletionTimestamp !== undefined && hasFinalizer(now, 'orphan'))
      orphaning.add(now.metadata.uid);
  };
}

/**
 * Whether a cluster was deleted with `--cascade=orphan`. Kubernetes removes that finalizer once the objects have lost
 * their owner.
 */
async function isOrphaning({ client, orphaning }: Operator, cluster: Cluster, signal: AbortSignal): Promise<boolean> {
  const { namespace, internal, cluster: name } = namesOf(cluster);
  const objects = [
    await client.get(Service, { namespace, name: internal }, signal),
    ...(await Promise.all(memberSets(name).map((set) => client.get(StatefulSet, { namespace, name: set }, signal)))),
  ];
  const isOrphan = (object: Stored<KubeObject> | undefined): boolean =>
    object !== undefined && isPartOf(name, object) && !isOwnedBy(cluster, object);
  return hasFinalizer(cluster, 'orphan') || orphaning.has(cluster.metadata.uid) || objects.some(isOrphan);
}

/**
 * Deletes the StatefulSets, volumes and keys of a cluster. StatefulSets go first, since they would create the claims
 * again. Keys go last: a volume is useless without them.
 */
async function deleteData({ client }: Operator, cluster: Cluster, signal: AbortSignal): Promise<void> {
  const names = namesOf(cluster);
  const sets = memberSets(names.cluster);
  const members = sets.flatMap((set) => memberNames(set));
  const kinds: [Kind<KubeObject>, readonly string[]][] = [
    [StatefulSet, sets],
    [PersistentVolumeClaim, [...members.map(volumeOf), ...members.map(auditVolumeOf)]],
    [Secret, keptSecretNames(names)],
  ];
  for (const [kind, all] of kinds) {
    for (const name of all) {
      const object = await client.get(kind, { namespace: names.namespace, name }, signal);
      if (object === undefined || !belongsTo(cluster, object)) continue;
      if (kind === Secret) await deleteKeySecret(client, object, signal);
      else await client.delete(kind, object.metadata, { uid: object.metadata.uid }, signal);
    }
  }
}

/**
 * Whether an object is deleted with a cluster. What a user or another controller has made stays, and so do the objects
 * of a cluster that is called like a set of this one.
 */
function belongsTo(cluster: Cluster, { metadata: { labels, ownerReferences = [] } }: Stored<KubeObject>): boolean {
  const isOwn = ownerReferences.every(({ uid }) => uid === cluster.metadata.uid);
  return isOwn && matches(labels, selectorOf(cluster.metadata.name, 'server'));
}
