import { parseObjectKey } from '../../archive/keys.ts';
import { isOfOtherCluster } from '../../health/history.ts';
import type { ReadContext } from './context.ts';

/** What is known of a verified backup. */
interface Verified {
  readonly key?: string | undefined;
  readonly reachesOutside?: boolean | undefined;
}

/**
 * Why a cluster may not get a backup yet: it would revoke the credentials that another cluster has issued, and still
 * renews. Clusters outside of this Kubernetes cluster cannot be seen.
 */
export function whyNotIsolated(
  { operator, cluster, spec }: ReadContext,
  { key = '', reachesOutside }: Verified,
): string | undefined {
  const { isolated, allowSharedLeases } = spec.network;
  const folder = parseObjectKey(key);
  if (reachesOutside !== true || folder === undefined || isolated || allowSharedLeases === true) return undefined;
  const name = `${folder.namespace}/${folder.cluster}`;
  const maker = operator.clusters.get(name);
  if (maker === undefined || maker.metadata.uid === cluster.metadata.uid) return undefined;
  if (isOfOtherCluster(key, maker.status?.clusterId)) return undefined;
  return (
    `OpenBaoCluster ${name} still exists, and its backup has engines for databases or other systems. ` +
    `A second cluster with that data revokes credentials that are in use. For ${cluster.metadata.name}, ` +
    'set spec.network.isolated, or spec.network.allowSharedLeases if it cannot do harm'
  );
}
