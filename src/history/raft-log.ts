/** What snapshots show of the servers that made them. A restore brings the data and the cluster ID along, but not the Raft log. */
import type { BackupManifest } from '../archive/manifest.ts';

type Logged = Pick<BackupManifest, 'raft'>;

/**
 * Whether two snapshots cannot come from one Raft log, whichever was made first. No change of one cluster gives that: a term never
 * falls, and a member that joins changes `membersIndex`. Manifests of earlier releases name no members, and are not judged.
 */
export function isOtherLog(one: Logged, other: Logged): boolean {
  return contradicts(one.raft, other.raft) || contradicts(other.raft, one.raft);
}

function contradicts(earlier: Logged['raft'], later: Logged['raft']): boolean {
  const { members, index, term } = earlier;
  if (members === undefined || later.members === undefined || later.index < index) return false;
  const hasNewMember = later.members.some((member) => !members.includes(member));
  return later.term < term || (hasNewMember && (later.membersIndex ?? Infinity) <= index);
}

/** Whether two snapshots are known to have no member in common: all servers were replaced, or one is of a clone that has grown. */
export function sharesNoMember({ raft: one }: Logged, { raft: other }: Logged): boolean {
  return (
    other.members !== undefined && one.members?.some((member) => other.members?.includes(member)) === false
  );
}

/** Whether a snapshot has a member with this Raft address, such as `bao-0:8201`. */
export function hasMemberAt({ raft: { members = [] } }: Logged, address: string): boolean {
  return members.some((member) => member.endsWith(`@${address}`));
}

/** Whether a backup can be a later one of the same servers as another. */
export function continues(previous: BackupManifest, next: BackupManifest): boolean {
  return (
    previous.cluster.id === next.cluster.id &&
    next.raft.index >= previous.raft.index &&
    !isOtherLog(previous, next)
  );
}
