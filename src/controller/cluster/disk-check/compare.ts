import type { DiskCheck } from '../../../api/cluster/disk-check.ts';
import { parseObjectKey } from '../../../archive/keys.ts';
import { isOfCluster } from '../../../health/history.ts';
import { memberNames } from '../../../model/names.ts';

/** What is known of the latest backup. */
export type ComparedBackup = NonNullable<DiskCheck['backup']>;

/** Whether a backup is known to have no member of a set. */
export function isOfOtherMembers({ members }: ComparedBackup, set: string): boolean {
  return members?.some((member) => memberNames(set).includes(member)) === false;
}

/**
 * Whether a backup has, or may have, writes that the disks of a set lack. That of another OpenBao does not count: it is
 * reported as a predecessor.
 */
export function isAhead(
  backup: ComparedBackup,
  { raftIndex, clusterId }: Pick<DiskCheck, 'raftIndex' | 'clusterId'>,
  set: string,
): boolean {
  const { kind, clusterId: madeBy } = parseObjectKey(backup.key) ?? {};
  if (madeBy !== undefined && clusterId !== undefined && !isOfCluster(backup.key, clusterId)) return false;
  if (raftIndex === undefined || raftIndex < backup.raftIndex) return true;
  // Other members may have another Raft log, whose indexes prove nothing. Those of a blue/green upgrade continue the
  // log of its backup.
  return isOfOtherMembers(backup, set) && kind !== 'pre-upgrade';
}
