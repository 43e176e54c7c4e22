import type { ClusterStatus } from '../../api/cluster/status.ts';
import { isOfCluster, wasReplaced, type BackupMade } from '../../model/backup/history.ts';
import { isOfOtherCluster } from './may-be-empty.ts';

/**
 * The latest backup. Those with data that a restore has replaced, or that `initFrom` has passed over, do not count.
 * @param created when the OpenBaoCluster was created
 */
export function backupForCard(
  { backup = {}, clusterId, initFrom }: ClusterStatus,
  created = '',
): BackupMade | undefined {
  const { lastSuccess, recent = [] } = backup;
  const usable = [lastSuccess, ...recent]
    .filter((made) => made !== undefined)
    .filter(({ key }) => !wasReplaced(backup, clusterId) || isOfCluster(key, clusterId))
    .filter(({ kind }) => kind !== 'pre-restore');
  const hasOwn = usable.some(({ time }) => !(Date.parse(time) < Date.parse(created)));
  const startedWith = hasOwn ? undefined : usable.find(({ key }) => key === initFrom?.backup);
  const made = startedWith ?? usable.find(({ key }) => !isOfOtherCluster(key, clusterId)) ?? usable[0];
  if (made === undefined || made.sealKeyId !== undefined || made.key !== initFrom?.backup) return made;
  // A listing has the seal keys of the latest backup only.
  const [sealKeyId, rootSealKeyId] = initFrom.sealKeyIds ?? [];
  return { ...made, sealKeyId, rootSealKeyId };
}
