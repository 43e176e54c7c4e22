/** Advice on kept disks that a backup is ahead of, or that could not be compared with one. */
import { acceptedValue, type DiskCheck, isKnownBehind } from '../api/cluster/disk-check.ts';
import { parseObjectKey } from '../archive/keys.ts';
import { keptDisks } from '../model/disks.ts';
import { type ClusterNames, volumeOf } from '../model/names.ts';
import { type Action, action } from './actions.ts';
import type { Advice } from './advice.ts';
import type { Subject } from './subject.ts';

/** Which backup is ahead of the disks, and who made it. */
export function describeBackupAhead(check: DiskCheck, { members: set }: Pick<ClusterNames, 'members'>): string {
  const { backup, raftIndex = 0, hasServed } = check;
  const { key = '', raftIndex: index = 0, members = [] } = backup ?? {};
  const madeBy = members.length === 0 ? '' : ` was made by ${members.join(', ')} and`;
  const facts = `${key}${madeBy} has Raft index ${index}, and the disks of ${volumeOf(set)}-N came with ${raftIndex}`;
  const finding = isKnownBehind(check)
    ? `a backup is ahead of the disks: ${facts}`
    : `a backup of other members may be ahead of the disks, or behind them: ${facts}`;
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

/** The two ways on from disks that a backup is or may be ahead of, the one that is likely to lose less first. */
export function adviceOnBackupAhead(says: string, subject: Subject): Advice[] {
  const { cluster } = subject.names;
  const check = subject.status.diskCheck;
  if (check?.backup === undefined) return [{ says, actions: [] }];
  const withDisks = {
    says: 'continue with the present disks, and give up the writes that only the backup has:',
    actions: [check.hasLed === true ? accept(check, subject) : action('rescue', { cluster, allowBehind: true })],
  };
  const withBackup =
    check.hasServed === true
      ? {
          says: 'restore the backup, and give up the writes that only the disks have:',
          actions: [action('restore', { cluster, backup: check.backup.key })],
        }
      : startWithBackup(subject);
  const isLater = !isKnownBehind(check) && areCreatedAfter(check.backup.key, subject);
  const [first, second] = isLater ? [withDisks, withBackup] : [withBackup, withDisks];
  const age = isLater ? '. The disks were created after that backup, as a blue/green upgrade does' : '';
  return [
    { ...first, says: `${says}${age}. Either ${first.says}` },
    { ...second, says: `Or ${second.says}` },
  ];
}

function startWithBackup({ names: { cluster }, disks }: Subject): Advice {
  const mayHaveFreed = typeof disks !== 'object' || disks.unused.some(({ state }) => state === 'freed');
  const says =
    `start from the backup${mayHaveFreed ? ', or from other disks if they are freed' : ''}, ` +
    'and give up the writes that only the present disks have. ' +
    'The command creates the cluster again, and keeps all disks:';
  return { says, actions: [action('createClusterAgain', { cluster, keepsDisks: true })] };
}

/** Whether the disks that an earlier cluster has left were all created after a backup. */
function areCreatedAfter(backup: string, { disks }: Subject): boolean {
  const kept = typeof disks === 'object' ? keptDisks(disks) : [];
  const made = Number(parseObjectKey(backup)?.time);
  return kept.length > 0 && kept.every(({ created }) => Date.parse(created) > made);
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
