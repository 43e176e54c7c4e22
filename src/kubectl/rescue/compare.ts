import { parseObjectKey } from '../../archive/keys.ts';
import type { BackupManifest } from '../../archive/manifest.ts';
import { isOtherLog, sharesNoMember } from '../../history/raft-log.ts';
import type { BucketContents, KnownBackup } from './bucket.ts';
import type { Survivor } from './plan.ts';
import type { RaftFile } from './raft-file.ts';
import type { MemberProbe } from './servers.ts';
import type { Survey } from './survey.ts';

/** Why the survivors may lack data of a backup. */
export type Difference = 'Ahead' | 'OtherMembers' | 'OtherCluster' | 'WasAhead';

/** The survivors' disks, held against the backups. */
export interface DiskComparison {
  /** A backup with a difference if there is any, or else the latest; undefined if none is known. */
  readonly backup: KnownBackup | undefined;
  readonly difference: Difference | undefined;
  /** Whether members were compared too, and not only the index. */
  readonly hasMembers: boolean;
  /** Why the bucket may have a backup that was not compared, as a clause. */
  readonly unknown: string | undefined;
}

/** The index that Raft gives the members of a peers.json, whatever it was before. */
const RECOVERED_MEMBERS_INDEX = 1;

/**
 * Compares the survivors with the newest backups of the bucket, and with that of the status, which may be all that is
 * known.
 * @param survivors the one with the newest data first
 */
export function compareWithBackups(
  survey: Survey,
  survivors: readonly Survivor[],
  bucket: BucketContents,
): DiskComparison {
  const last = Math.max(...survivors.map(({ index }) => index));
  const probe = survey.members.find(({ name }) => name === survivors[0]?.name)?.probe;
  const compared = [...bucket.backups, ...backupInStatus(survey)].map((backup) => {
    const { manifest, raftIndex } = backup;
    const other = manifest && probe && otherOrigin(survey, probe, manifest);
    return {
      backup,
      difference: other ?? (raftIndex > last ? ('Ahead' as const) : undefined),
      hasMembers: manifest?.raft.members !== undefined && probe?.file !== undefined,
    };
  });
  const found = compared.find(({ difference }) => difference !== undefined) ?? openFinding(survey) ?? compared[0];
  return { backup: undefined, difference: undefined, hasMembers: false, ...found, unknown: bucket.unknown };
}

/**
 * The backup that the operator has found ahead of kept disks. It takes a rescue as the decision for the disks, so that
 * backup counts even if it cannot be listed now, or the disks have caught up with its index.
 */
function openFinding({ cluster }: Survey): Pick<DiskComparison, 'backup' | 'difference'> | undefined {
  const { result, backup } = cluster.status?.diskCheck ?? {};
  if (result !== 'BackupAhead' || backup === undefined) return undefined;
  const finished = parseObjectKey(backup.key)?.time.toISOString();
  return { backup: { ...backup, finished }, difference: 'WasAhead' };
}

function backupInStatus({ cluster }: Survey): KnownBackup[] {
  const { key, time, raftIndex } = cluster.status?.backup?.lastSuccess ?? {};
  return key === undefined || time === undefined || raftIndex === undefined ? [] : [{ key, finished: time, raftIndex }];
}

/** Whether a backup is of other servers than a disk. Their indexes then do not show which is newer. */
function otherOrigin(
  { cluster }: Survey,
  { file, clusterId }: MemberProbe,
  backup: BackupManifest,
): Difference | undefined {
  if (wasRebuiltFrom(cluster, backup)) return undefined;
  // Since its own backup, a cluster may have restored another's data, or replaced all members.
  const isOwn = backup.origin === cluster.metadata.uid;
  if (!isOwn && clusterId !== undefined && clusterId !== backup.cluster.id) return 'OtherCluster';
  const mayBeReplaced = isOwn || backup.kind === 'pre-upgrade';
  return file && hasOtherMembers(file, backup, mayBeReplaced) ? 'OtherMembers' : undefined;
}

/**
 * Whether the cluster was rebuilt from this backup. A rebuilt cluster has a new log, with all the data of its backup.
 */
function wasRebuiltFrom({ status }: Survey['cluster'], { key }: BackupManifest): boolean {
  const { conditions = [], initFrom } = status ?? {};
  return (
    initFrom?.backup === key && conditions.some(({ type, reason }) => type === 'Initialized' && reason === 'Restored')
  );
}

function hasOtherMembers(file: RaftFile, backup: BackupManifest, mayBeReplaced: boolean): boolean {
  const disk = { raft: file };
  return isOtherLog(backup, disk) || hasMissedMembers(file, backup) || (!mayBeReplaced && sharesNoMember(backup, disk));
}

/**
 * Whether a log has reached a backup's index, yet lacks that backup's last change of members. That shows an earlier
 * cluster with the same names.
 */
function hasMissedMembers({ index, membersIndex }: RaftFile, { raft }: BackupManifest): boolean {
  if (index < raft.index || membersIndex === RECOVERED_MEMBERS_INDEX) return false;
  return raft.membersIndex !== undefined && membersIndex < raft.membersIndex;
}
