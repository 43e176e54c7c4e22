import { hasSeveralPredecessors, isOfCluster, type BackupStatus } from '../../model/backup/history.ts';
import { parseObjectKey } from '../../snapshot/keys.ts';

/** Whether a backup may be of a cluster that was recreated empty. Until a person has decided, only a single predecessor is not. */
export function mayBeOfEmptyCluster(status: BackupStatus, key: string): boolean {
  const { predecessor } = status;
  if (predecessor === undefined) return false;
  const { clusterId } = parseObjectKey(predecessor.backup) ?? {};
  return hasSeveralPredecessors(status) || (key !== predecessor.backup && !isOfCluster(key, clusterId));
}
