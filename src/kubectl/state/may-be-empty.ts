import type { ClusterStatus } from '../../api/cluster/status.ts';
import { hasSeveralPredecessors, isOfCluster, type BackupStatus } from '../../health/history.ts';
import { parseObjectKey } from '../../archive/keys.ts';

/** Whether a backup may be of a cluster that was recreated empty. Until a person has decided, only a single predecessor is not. */
export function mayBeOfEmptyCluster(status: BackupStatus, key: string): boolean {
  const { predecessor } = status;
  if (predecessor === undefined) return false;
  const { clusterId } = parseObjectKey(predecessor.backup) ?? {};
  return hasSeveralPredecessors(status) || (key !== predecessor.backup && !isOfCluster(key, clusterId));
}

/** Whether a backup has other data than a cluster that has started from `spec.initFrom`. */
export function wasPassedOver(status: ClusterStatus | undefined, key: string): boolean {
  return status?.initFrom?.backup !== undefined && isOfOtherCluster(key, status.clusterId);
}

/** Whether a key is known to name a backup of another OpenBao. */
export function isOfOtherCluster(key: string, clusterId: string | undefined): boolean {
  return (
    clusterId !== undefined && parseObjectKey(key)?.clusterId !== undefined && !isOfCluster(key, clusterId)
  );
}
