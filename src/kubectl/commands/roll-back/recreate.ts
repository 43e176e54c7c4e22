/**
 * The second half of a roll-back: it creates the cluster again on empty volumes. Each step can be repeated, and works
 * from the record alone.
 */
import { choiceAnnotation } from '../../../api/cluster/init-from.ts';
import type { OpenBaoCluster } from '../../../api/cluster/resource.ts';
import { Failure } from '../../../base/failure.ts';
import { isRefusal } from '../../../kube/failure.ts';
import { PersistentVolume, PersistentVolumeClaim, Service } from '../../../kube/kinds.ts';
import type { KubeManifest, KubeObject, Stored } from '../../../kube/object.ts';
import { OpenBaoClusters } from '../../../model/clusters.ts';
import { SET_DISK_ASIDE } from '../../../model/disks.ts';
import { shownSpecOf, shownVersionOf } from '../../../model/shown-spec.ts';
import type { Access } from '../../connection/access.ts';
import { restoredOwners } from './field-owners.ts';
import { hasNoMembers, listClientServices, listDataClaims } from './objects.ts';
import { type RecordedRollBack, storeRollBack } from './record.ts';
import { waitForStep } from './wait.ts';

type Cluster = Stored<OpenBaoCluster>;
type Client = Pick<Access, 'client'>;

/** The patch with which a Service selects no member. The operator undoes it once the new cluster has its data. */
const CLOSE_SERVICE = { spec: { selector: { 'app.kubernetes.io/component': 'none' } } };

/**
 * Deletes the old claims, and lets the operator start a new cluster with the backup. That may be one that a sync from
 * Git has created meanwhile.
 * @throws {Failure} `config` if that cluster has another version
 */
export async function recreateCluster(
  access: Client,
  rollBack: RecordedRollBack,
  signal: AbortSignal,
): Promise<RecordedRollBack> {
  const { client } = access;
  const { ref, record, ...recorded } = rollBack;
  for (const { metadata } of await listClientServices(client, ref))
    await client.patch(Service, metadata, CLOSE_SERVICE);
  await waitForStep('the members have ended', signal, async () => {
    const now = await client.get(OpenBaoClusters, ref);
    return now?.metadata.uid !== rollBack.cluster.uid && (await hasNoMembers(client, ref));
  });
  requireVersion(await client.get(OpenBaoClusters, ref), rollBack);
  await deleteClaims(access, rollBack, signal);
  let successor: Cluster | undefined;
  await waitForStep('the new cluster can be changed', signal, async () => {
    successor = await createSuccessor(access, rollBack);
    return successor !== undefined;
  });
  const released = { ...recorded, successor: successor?.metadata.uid };
  return storeRollBack(access, { ref, rollBack: released }, record, successor);
}

function requireVersion(cluster: Cluster | undefined, { version, ref }: RecordedRollBack): void {
  const wanted = cluster && shownVersionOf(shownSpecOf(cluster));
  if (cluster === undefined || wanted === version) return;
  throw new Failure('config', `${ref.name} was applied again with the version ${wanted ?? 'of its image'}`, {
    hint: `Set spec.version to ${version} in the manifest, and apply that.`,
  });
}

async function deleteClaims({ client }: Client, rollBack: RecordedRollBack, signal: AbortSignal): Promise<void> {
  const listOld = async (): Promise<Stored<PersistentVolumeClaim>[]> =>
    (await listDataClaims(client, rollBack.ref)).filter(({ metadata }) =>
      rollBack.claims.some(({ uid }) => uid === metadata.uid),
    );
  for (const { metadata, spec: { volumeName } = {} } of await listOld()) {
    if (rollBack.keepsDisks && volumeName !== undefined)
      await client.patch(PersistentVolume, { name: volumeName }, SET_DISK_ASIDE);
    await client.delete(PersistentVolumeClaim, metadata, { uid: metadata.uid });
  }
  await waitForStep('their claims are gone', signal, async () => (await listOld()).length === 0);
}

/**
 * Creates the cluster unless it exists, gives each field its earlier owner, and names the backup. The annotation for
 * that does not outlive this cluster, unlike `initFrom.source.key`.
 * @returns undefined if somebody else has written the cluster meanwhile
 */
async function createSuccessor({ client }: Client, rollBack: RecordedRollBack): Promise<Cluster | undefined> {
  const { ref, key } = rollBack;
  const { labels, annotations, ownerReferences, managedFields, spec } = rollBack.cluster;
  try {
    if ((await client.get(OpenBaoClusters, ref)) === undefined) {
      const manifest = { metadata: { ...ref, labels, annotations, ownerReferences }, spec };
      await client.create<KubeObject>(OpenBaoClusters, manifest as KubeManifest<KubeObject>);
    }
    const now = await client.get(OpenBaoClusters, ref);
    if (now === undefined || now.metadata.deletionTimestamp !== undefined) return undefined;
    requireVersion(now, rollBack);
    const { uid, resourceVersion, managedFields: present } = (now as Stored<KubeObject>).metadata;
    const metadata = {
      resourceVersion,
      annotations: { [choiceAnnotation({ uid })]: key },
      managedFields: restoredOwners(managedFields, present),
    };
    return await client.patch(OpenBaoClusters, ref, { metadata });
  } catch (error) {
    if (isRefusal(error, 'AlreadyExists', 'Conflict', 'NotFound')) return undefined;
    throw error;
  }
}
