/** Restores of an older backup of the same cluster, after which the latest backup has discarded data. */
import { backupName } from '../../snapshot/acceptance.ts';
import { parseObjectKey } from '../../snapshot/keys.ts';
import type { BackupManifest } from '../../snapshot/manifest.ts';
import { restoresSince, type RestoreRecord } from '../../snapshot/restores.ts';
import type { Catalogue, ListedBackup, Unusable } from './catalogue.ts';
import { byFinish } from './latest.ts';
import { sidecarKey } from './sidecars.ts';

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
    isOlder(record, latest) || sharesServer(record, madeAfter.get(backupName(record.key)));
  const rollbackIn = (history: readonly ListedBackup[]): RestoreRecord | undefined => {
    const records = restoresSince(history, last).filter(({ clusterId }) => clusterId === id);
    const at = records.findLastIndex(isRollback);
    // A later restore undoes it, unless that was a test on other servers.
    return records.slice(at + 1).some((later) => sharesServer(later, records[at])) ? undefined : records[at];
  };
  for (const [at, { key, kind }] of own.entries())
    if (at > last && kind === 'pre-restore') madeAfter.set(backupName(key), rollbackIn(own.slice(0, at)));
  const record = rollbackIn(own);
  if (record === undefined) return undefined;
  // A copy may have the backup below another prefix.
  const restored = backups.find(({ key }) => backupName(key) === backupName(record.key));
  return { ...record, key: restored?.key ?? record.key };
}

/** The Raft log goes back after a restore into new servers, so an older backup can have the higher index. */
function isOlder({ key, raftIndex }: RestoreRecord, latest: BackupManifest): boolean {
  if (raftIndex > latest.raft.index) return backupName(key) < backupName(latest.key);
  return raftIndex < latest.raft.index;
}

function sharesServer(one: RestoreRecord, other: RestoreRecord | undefined): boolean {
  return one.addresses.some((address) => other?.addresses.includes(address) === true);
}

/** A pre-restore backup after the latest that is unusable, and with it the record of its restore. */
export function unusableRestore(
  { unusable, sidecars }: Pick<Catalogue, 'unusable' | 'sidecars'>,
  latest: BackupManifest,
): Unusable | undefined {
  const id = parseObjectKey(latest.key)?.clusterId;
  return unusable.findLast(({ key }) => {
    const { kind, clusterId } = parseObjectKey(key) ?? {};
    const isAfter = kind === 'pre-restore' && clusterId === id && key > latest.key;
    return isAfter && sidecars.has(sidecarKey({ key, kind: 'replaced' }));
  });
}

/** Points out a restore after the latest backup whose record cannot be read. */
export function unreadableRecordNote(
  { backups, sidecars }: Pick<Catalogue, 'backups' | 'sidecars'>,
  latest: BackupManifest,
): string | undefined {
  const record = backups
    .filter(({ key, origin, replacedBy }) => key >= latest.key && origin === latest.origin && !replacedBy)
    .map(({ key }) => sidecarKey({ key, kind: 'replaced' }))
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
  const which = isOlder(record, latest) ? `the older ${record.key}` : `${record.key}, which has older data,`;
  return (
    `${latest.key} may have data that was discarded: ${which} has since been restored into ` +
    `${record.addresses.join(', ')}. To use that one, name its key`
  );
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
  selected: BackupManifest,
  before: Date | undefined,
): Discarded | undefined {
  const { backups } = catalogue;
  const record = findRollback(backups, selected) ?? findRollback(finishedBefore(backups, before), selected);
  if (record !== undefined) return { restored: record.key };
  if (before !== undefined) return undefined;
  return (unreadableRecordNote(catalogue, selected) ?? unusableRestore(catalogue, selected)) ? {} : undefined;
}

function finishedBefore(backups: readonly ListedBackup[], before: Date | undefined): ListedBackup[] {
  return backups.filter(({ finished }) => before === undefined || finished < before);
}
