/**
 * Compares the Raft logs of snapshots, to find out whether the same servers made them. A restore brings the data and
 * the cluster ID to other servers, but not the Raft log.
 */
import type { BackupManifest } from '../archive/manifest.ts';

type Logged = Pick<BackupManifest, 'raft'>;

/**
 * Whether two snapshots cannot come from one Raft log, whichever was made first. No change within one cluster looks
 * like that, because its term never falls, and a member that joins changes `membersIndex`. The result is false for
 * manifests that name no members.
 */
export function isOtherLog(one: Logged, other: Logged): boolean {
  return contradicts(one.raft, other.raft) || contradicts(other.raft, one.raft);
}

/** Whether `later` is at least as far in the log as `earlier`, but has a lower term or a member that never joined. */
function contradicts(earlier: Logged['raft'], later: Logged['raft']): boolean {
  const { members, index, term } = earlier;
  if (members === undefined || later.members === undefined || later.index < index) return false;
  const hasNewMember = later.members.some((member) => !members.includes(member));
  return later.term < term || (hasNewMember && (later.membersIndex ?? Infinity) <= index);
}

/**
 * Whether two snapshots are known to have no member in common. Then either all servers were replaced, or one snapshot
 * comes from a clone whose members have changed since its restore.
 */
export function sharesNoMember({ raft: one }: Logged, { raft: other }: Logged): boolean {
  return other.members !== undefined && one.members?.some((member) => other.members?.includes(member)) === false;
}

/** Whether a snapshot has a member with this Raft address, such as `bao-0:8201`. */
export function hasMemberAt({ raft: { members = [] } }: Logged, address: string): boolean {
  return members.some((member) => member.endsWith(`@${address}`));
}

/** Whether `next` can be a later backup of the same servers as `previous`. */
export function continues(previous: BackupManifest, next: Pick<BackupManifest, 'cluster' | 'raft'>): boolean {
  return (
    previous.cluster.id === next.cluster.id && next.raft.index >= previous.raft.index && !isOtherLog(previous, next)
  );
}
