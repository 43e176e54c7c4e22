/** Restores of an older backup of the same cluster, after which the latest backup has discarded data. */
import { backupName } from '../../history/acceptance.ts';
import { parseObjectKey } from '../../snapshot/keys.ts';
import type { BackupManifest } from '../../snapshot/manifest.ts';
import {
  isFromElsewhere,
  markedSince,
  restoresSince,
  serverOf,
  sharesServer,
  type RestoreRecord,
} from '../../history/restores.ts';
import type { ListedBackup } from '../../history/backup.ts';
import type { Catalogue, Unusable } from './catalogue.ts';
import { byFinish } from '../../history/latest.ts';
import { decisionsIn, lineageOf } from './lineage.ts';
import { RECORDS, sidecarKey } from './sidecars.ts';

/** The last restore into the servers of `latest`, if no ordinary backup has followed it and it has given them another cluster's data. */
export function findReplacement(
  backups: readonly ListedBackup[],
  latest: BackupManifest,
): RestoreRecord | undefined {
  const own = backups.filter(({ origin }) => origin === latest.origin).sort(byFinish);
  const last = own.findLastIndex(({ kind }) => kind !== 'pre-restore');
  const record = restoresSince(own, last).findLast(({ addresses }) => !isFromElsewhere(latest, addresses));
  return record?.clusterId === latest.cluster.id ? undefined : record;
}

/** The restore of an older backup's data into the same cluster, if no backup of the result has been made yet. */
export function findRollback(
  backups: readonly ListedBackup[],
  latest: BackupManifest,
): RestoreRecord | undefined {
  const { id } = latest.cluster;
  const own = backups.filter(({ origin }) => origin === latest.origin).sort(byFinish);
  // Neither a pre-restore backup nor one of a rebuilt cluster takes the place of `latest`.
  const last = own.findLastIndex(({ kind, cluster }) => kind !== 'pre-restore' && cluster.id === id);
  // A backup that was made after a rollback has the older data too, despite its date and Raft index.
  const madeAfter = new Map<string, RestoreRecord | undefined>();
  const isRollback = (record: RestoreRecord): boolean =>
    isOlder(record, latest, backups) || sharesServer(record, madeAfter.get(backupName(record.key)));
  const rollbackAmong = (records: readonly RestoreRecord[]): RestoreRecord | undefined => {
    const at = records.findLastIndex(isRollback);
    // A later restore undoes it, unless that was a test on other servers.
    return records.slice(at + 1).some((later) => sharesServer(later, records[at])) ? undefined : records[at];
  };
  const rollbackIn = (history: readonly ListedBackup[]): RestoreRecord | undefined => {
    const records = restoresSince(history, last).filter(({ clusterId }) => clusterId === id);
    // A test on other servers must not hide a rollback of the cluster.
    const real = records.filter(({ addresses }) => !isFromElsewhere(latest, addresses));
    return rollbackAmong(real) ?? rollbackAmong(records);
  };
  for (const [at, { key, kind }] of own.entries()) {
    if (at <= last || kind !== 'pre-restore') continue;
    // A later record beside an earlier backup may have taken the place of a rollback's.
    const late = restoresSince(own, at).find((each) =>
      own.slice(0, at).some(({ replacedBy }) => replacedBy === each),
    );
    madeAfter.set(backupName(key), late ?? rollbackIn(own.slice(0, at)));
  }
  const record = rollbackIn(own);
  return record && { ...record, key: keyIn(backups, record) };
}

/** The Raft log goes back after a restore into new servers, so an older backup can have a higher index, or the same with other data. */
function isOlder(
  { key, raftIndex }: RestoreRecord,
  latest: BackupManifest,
  backups: readonly ListedBackup[],
): boolean {
  if (raftIndex < latest.raft.index) return true;
  if (backupName(key) >= backupName(latest.key)) return false;
  const restored = backups.find((each) => backupName(each.key) === backupName(key)) ?? latest;
  return raftIndex > latest.raft.index || stateOf(restored) !== stateOf(latest);
}

function stateOf({ entries }: BackupManifest): string | undefined {
  return entries.find(({ name }) => name === 'state.bin')?.sha256;
}

/** A backup after the latest that is unusable, and with it the record of its restore. */
export function unusableRestore(
  { unusable, sidecars }: Pick<Catalogue, 'unusable' | 'sidecars'>,
  latest: BackupManifest,
): Unusable | undefined {
  const id = parseObjectKey(latest.key)?.clusterId;
  return unusable.findLast(({ key }) => {
    const isAfter = parseObjectKey(key)?.clusterId === id && key > latest.key;
    return isAfter && sidecars.has(sidecarKey({ key, kind: 'replaced' }));
  });
}

/** Points out a restore after the latest backup that no readable record describes. */
export function unknownRestoreNote(catalogue: Catalogue, latest: ListedBackup): string | undefined {
  const key = unrecordedRestore(catalogue, latest);
  return key === undefined
    ? unreadableRecordNote(catalogue, latest)
    : `${latest.key} may have data that was discarded: ${key} has since been restored. Unless that was a test, name its key`;
}

/** Key of another backup that was marked as restored after the latest, and that no record since then names or undoes. */
function unrecordedRestore({ backups, restored }: Catalogue, latest: ListedBackup): string | undefined {
  const own = backups.filter(({ origin }) => origin === latest.origin).sort(byFinish);
  const at = own.findIndex(({ key }) => key === latest.key);
  const records = restoresSince(own, at);
  const known = new Set([latest, ...records].map(({ key }) => backupName(key)));
  const real = records.filter(
    ({ proven, addresses }) =>
      proven && serverOf(latest) !== undefined && !isFromElsewhere(latest, addresses),
  );
  // A later restore may have taken the place of its record. Both clocks have to show that: a copy's marks have other times.
  const isUndone = (key: string): boolean =>
    real.some((record) => {
      const times = [Date.parse(record.time ?? ''), Number(restored.get(keyIn(backups, record)))];
      return Number(restored.get(key)) < Math.min(...times);
    });
  return markedSince(restored, latest).findLast((key) => !known.has(backupName(key)) && !isUndone(key));
}

/** Points out a restore after the latest backup whose record cannot be read. */
export function unreadableRecordNote(
  { backups, sidecars }: Pick<Catalogue, 'backups' | 'sidecars'>,
  latest: BackupManifest,
): string | undefined {
  const record = backups
    .filter(({ key, origin, replacedBy }) => key >= latest.key && origin === latest.origin && !replacedBy)
    .flatMap(({ key }) => RECORDS.map((kind) => sidecarKey({ key, kind })))
    .findLast((key) => sidecars.has(key));
  return (
    record &&
    `${latest.key} may have data that was discarded: a restore followed, and its record ${record} cannot be read`
  );
}

/** Points out a {@link findRollback}. */
export function rolledBackNote(backups: readonly ListedBackup[], latest: BackupManifest): string | undefined {
  const record = findRollback(backups, latest);
  if (record === undefined) return undefined;
  const which = isOlder(record, latest, backups)
    ? `the older ${record.key}`
    : `${record.key}, which has older data,`;
  return restoredNote(latest, which, record);
}

/**
 * Points out a restore of another cluster's data that `latest` does not refuse for: that cluster has only pre-restore backups.
 * @param offered the backups of earlier clusters that a refusal has to choose from
 */
export function replacedNote(
  backups: readonly ListedBackup[],
  latest: BackupManifest,
  accepted: string | undefined,
  offered: readonly ListedBackup[] = [],
): string | undefined {
  const record = findReplacement(backups, latest);
  if (record !== undefined)
    return restoredNote(latest, `${keyIn(backups, record)} of another cluster`, record);
  const { origin, cluster } = latest;
  const lineage = lineageOf(backups, { origin, clusterId: cluster.id });
  const { open } = decisionsIn(lineage, accepted);
  const earlier = restoresSince(lineage, 0).at(-1);
  if (earlier === undefined || earlier.clusterId === cluster.id || !open.has(earlier.clusterId))
    return undefined;
  if (offered.some((each) => each.cluster.id === earlier.clusterId)) return undefined;
  // An ID that returns shows a restore that has no record here.
  const time = new Date(earlier.time ?? 0);
  if (lineage.some((each) => each.cluster.id === cluster.id && each.finished < time)) return undefined;
  return (
    `${latest.key} may lack the data of an earlier cluster with this name, into which ${keyIn(backups, earlier)} was restored. ` +
    'To use that one, name its key'
  );
}

function restoredNote(latest: BackupManifest, which: string, { addresses }: RestoreRecord): string {
  return (
    `${latest.key} may have data that was discarded: ${which} has since been restored into ` +
    `${addresses.join(', ')}. To use that one, name its key`
  );
}

/** A copy may have the restored backup below another prefix. */
function keyIn(backups: readonly ListedBackup[], record: RestoreRecord): string {
  return backups.find(({ key }) => backupName(key) === backupName(record.key))?.key ?? record.key;
}

/** {@link rolledBackNote} for a backup that was selected by time. The first backup of the restored data may be later than that time. */
export function rolledBackNoteAt(
  backups: readonly ListedBackup[],
  selected: BackupManifest,
  before: Date | undefined,
): string | undefined {
  return rolledBackNote(backups, selected) ?? rolledBackNote(finishedBefore(backups, before), selected);
}

/** A restore that may have discarded the data of a backup. */
export interface Discarded {
  /** Key of the backup that was restored; absent if the record is lost. */
  readonly restored?: string;
}

/** What the notes of this file point out, for programs. */
export function findDiscarded(
  catalogue: Catalogue,
  selected: ListedBackup,
  before: Date | undefined,
): Discarded | undefined {
  const { backups } = catalogue;
  const record = findRollback(backups, selected) ?? findRollback(finishedBefore(backups, before), selected);
  if (record !== undefined) return { restored: record.key };
  const other = findOtherRestore(finishedBefore(backups, before), selected);
  if (other !== undefined) return { restored: keyIn(backups, other) };
  if (before !== undefined) return undefined;
  const replacement = findReplacement(backups, selected);
  if (replacement !== undefined) return { restored: keyIn(backups, replacement) };
  const marked = unrecordedRestore(catalogue, selected);
  if (marked !== undefined) return { restored: marked };
  return (unreadableRecordNote(catalogue, selected) ?? unusableRestore(catalogue, selected)) ? {} : undefined;
}

/**
 * The last restore into the servers of `latest`, if it was of another backup of that cluster: also a newer one, which undoes a restore.
 * Any origin counts, since a cluster that was created again from `latest` has its own.
 */
function findOtherRestore(
  backups: readonly ListedBackup[],
  latest: BackupManifest,
): RestoreRecord | undefined {
  const ordered = backups.toSorted(byFinish);
  const at = ordered.findIndex(({ key }) => key === latest.key);
  const record = restoresSince(ordered, at).findLast(({ addresses }) => !isFromElsewhere(latest, addresses));
  const isOther =
    record?.clusterId === latest.cluster.id && backupName(record.key) !== backupName(latest.key);
  return at >= 0 && isOther ? record : undefined;
}

function finishedBefore(backups: readonly ListedBackup[], before: Date | undefined): ListedBackup[] {
  return backups.filter(({ finished }) => before === undefined || finished < before);
}
