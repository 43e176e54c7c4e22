/** Advice on kept disks that a backup is ahead of, or that could not be compared with one. */
import { acceptedValue, type DiskCheck } from '../api/cluster/disk-check.ts';
import { type ClusterNames, volumeOf } from '../model/names.ts';
import { type Action, action } from './actions.ts';
import type { Advice } from './advice.ts';
import type { Subject } from './subject.ts';

/** Which backup is ahead of the disks, and who made it. */
export function describeBackupAhead(
  { backup, raftIndex = 0, hasServed }: DiskCheck,
  { members: set }: Pick<ClusterNames, 'members'>,
): string {
  const { key = '', raftIndex: index = 0, members = [] } = backup ?? {};
  const madeBy = members.length === 0 ? '' : ` was made by ${members.join(', ')} and`;
  const facts = `${key}${madeBy} has Raft index ${index}, and the disks of ${volumeOf(set)}-N came with ${raftIndex}`;
  const finding =
    raftIndex < index
      ? `a backup is ahead of the disks: ${facts}`
      : `a backup of other members may be ahead of the disks: ${facts}`;
  return (
    `${finding}. ` +
    (hasServed === true
      ? 'They were compared only after they had begun to serve'
      : 'They serve no client and make no backup')
  );
}

/** That the disks were not compared with the bucket, and why. */
export function describeNotCompared({ cause = '' }: DiskCheck): string {
  return `The disks were not compared with the latest backup, which may have later writes: ${cause}`;
}

/** The two ways on from disks that a backup is ahead of. */
export function adviceOnBackupAhead(says: string, subject: Subject): Advice[] {
  const { names, spec, status, members } = subject;
  const { cluster } = names;
  const check = status.diskCheck;
  if (check?.backup === undefined) return [{ says, actions: [] }];
  const keep = check.hasLed === true ? accept(check, subject) : action('rescue', { cluster, allowBehind: true });
  const withDisks = {
    says: 'Or continue with the disks, and give up what only the backup has:',
    actions: [keep],
  };
  if (check.hasServed === true) {
    const restore = action('restore', { cluster, backup: check.backup.key });
    return [
      { says: `${says}. Restore the backup, and give up what was written since:`, actions: [restore] },
      withDisks,
    ];
  }
  const makers = (check.backup.members ?? []).filter((one) => !members.some(({ pod }) => pod === one));
  const steps = [
    ...(makers.length === 0 ? [] : [`free the disks of ${makers.map(volumeOf).join(', ')} if you have them`]),
    ...(spec.initFrom === undefined ? ['add initFrom: {} to the spec in the manifest'] : []),
    'create the cluster again',
  ];
  const again = action('createClusterAgain', { cluster, keepsDisks: true });
  const withBackup = `To continue with the newer data, ${steps.join(', then ')}. This keeps all disks:`;
  return [{ says: `${says}. ${withBackup}`, actions: [again] }, withDisks];
}

/** A hint on disks that serve although the bucket could not be read. */
export function hintOnNotCompared(subject: Subject): Advice[] {
  const check = subject.status.diskCheck;
  if (check?.result !== 'NotCompared' || check.hasServed !== true) return [];
  const retries = check.isFinal === true ? '' : ' The operator keeps trying.';
  const says = `${describeNotCompared(check)}.${retries} If you know that they are the newest:`;
  return [{ says, actions: [accept(check, subject)] }];
}

function accept(check: DiskCheck, { cluster: { metadata } }: Subject): Action {
  return action('acceptDisks', { cluster: metadata.name, uid: metadata.uid, value: acceptedValue(check) });
}
