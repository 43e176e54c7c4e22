import { needsDisks } from '../../advice/on-unused-disks.ts';
import type { ObservedCluster } from '../../advice/subject.ts';
import { PersistentVolume } from '../../kube/kinds.ts';
import { disksOfCluster } from '../../model/disks.ts';
import type { ReadOnlyClient } from '../connection/access.ts';
import { listIfAllowed } from './if-allowed.ts';

type Cluster = ObservedCluster['cluster'];

/**
 * Lists the PersistentVolumes, if advice on one of the clusters depends on them.
 * @returns a lookup by the cluster and the names of its pods
 */
export async function readDisks(
  client: ReadOnlyClient,
  clusters: readonly Cluster[],
  now: Date,
): Promise<(cluster: Cluster, pods?: readonly string[]) => ObservedCluster['disks']> {
  const needing = clusters.filter((cluster) => needsDisks({ cluster, now }));
  const unseen: string[] = [];
  const volumes =
    needing.length === 0 ? [] : await listIfAllowed({ client, namespace: undefined }, PersistentVolume, unseen);
  return (cluster, pods) => {
    if (!needing.includes(cluster)) return undefined;
    return unseen.length > 0 ? 'forbidden' : disksOfCluster(cluster, volumes, pods);
  };
}
