import type { BackupStatus } from '../../../model/backup/history.ts';
import type { ClusterContext } from '../../model/context.ts';

/**
 * Records an event for backups that vanished although retention did not delete them.
 * @returns `lastLoss` if most did. A lifecycle rule or `prune` takes a few at a time, which is no cause for an alert
 */
export function reportVanished(
  { operator, cluster }: ClusterContext,
  before: BackupStatus,
  count: number,
): Pick<BackupStatus, 'lastLoss'> {
  if (count === 0) return {};
  const { count: stored = count, target = 'the bucket' } = before;
  const note =
    `${count} of ${stored} backups are gone from ${target}, and retention did not delete them. Unless you pruned them, check the ` +
    'lifecycle rules of the bucket and who has its credentials';
  operator.events.record(cluster, { type: 'Warning', reason: 'BackupsVanished', action: 'Backup', note });
  return 2 * count > stored ? { lastLoss: { time: operator.now().toISOString(), count } } : {};
}
