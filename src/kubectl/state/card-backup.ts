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
  const made =
    startedWith(usable, initFrom?.backup, created) ??
    usable.find(({ key }) => !isOfOtherCluster(key, clusterId)) ??
    usable[0];
  return made && withSealKeys(made, initFrom);
}

/** A listing has the seal keys of the latest backup only. */
function withSealKeys(made: BackupMade, initFrom: ClusterStatus['initFrom']): BackupMade {
  if (made.sealKeyId !== undefined || made.key !== initFrom?.backup) return made;
  const [sealKeyId, rootSealKeyId] = initFrom.sealKeyIds ?? [];
  return { ...made, sealKeyId, rootSealKeyId };
}

/** The backup that `initFrom` has restored, until the cluster has made one of its own. */
function startedWith(
  backups: readonly BackupMade[],
  restored: string | undefined,
  created: string,
): BackupMade | undefined {
  const areEarlier = backups.every(({ time }) => Date.parse(time) < Date.parse(created));
  return areEarlier ? backups.find(({ key }) => key === restored) : undefined;
}
