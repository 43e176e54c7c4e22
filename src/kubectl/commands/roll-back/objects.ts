/** The objects of a cluster that a roll-back replaces or keeps. */
import { PersistentVolumeClaim, Pod, Service, StatefulSet } from '../../../kube/kinds.ts';
import type { Kind, KubeObject, Ref, Stored } from '../../../kube/object.ts';
import { INSTANCE, MANAGED_BY, memberNames, memberSets, volumeOf } from '../../../model/names.ts';
import type { ReadOnlyClient } from '../../connection/access.ts';

const membersOf = (cluster: string): string[] => memberSets(cluster).flatMap((set) => memberNames(set));

/** The claims with the data of a cluster. */
export function listDataClaims(client: ReadOnlyClient, cluster: Ref): Promise<Stored<PersistentVolumeClaim>[]> {
  return listNamed(client, cluster, PersistentVolumeClaim, membersOf(cluster.name).map(volumeOf));
}

/** Whether a cluster has neither members nor a StatefulSet, which would create members and claims again. */
export async function hasNoMembers(client: ReadOnlyClient, cluster: Ref): Promise<boolean> {
  const sets = await listNamed(client, cluster, StatefulSet, memberSets(cluster.name));
  return sets.length === 0 && (await listNamed(client, cluster, Pod, membersOf(cluster.name))).length === 0;
}

/** The Services that the operator has made for the clients of a cluster. */
export async function listClientServices(client: ReadOnlyClient, { namespace, name }: Ref): Promise<Stored<Service>[]> {
  const labels = Object.entries({ [INSTANCE]: name, ...MANAGED_BY }).map((label) => label.join('='));
  const services = await client.list(Service, { namespace, labels: labels.join() });
  return services.filter(({ spec }) => spec?.clusterIP !== 'None');
}

/** The instance label tells a cluster's objects from those of a cluster that is called like its second set. */
async function listNamed<T extends KubeObject>(
  client: ReadOnlyClient,
  { namespace, name }: Ref,
  kind: Kind<T>,
  names: readonly string[],
): Promise<Stored<T>[]> {
  const all = await client.list(kind, { namespace, labels: `${INSTANCE}=${name}` });
  return all.filter((object) => names.includes(object.metadata.name));
}
