/** Restores of an older backup of the same cluster, after which the latest backup has discarded data. */
import { backupName } from '../../snapshot/acceptance.ts';
import { parseObjectKey } from '../../snapshot/keys.ts';
import type { BackupManifest } from '../../snapshot/manifest.ts';
import { restoresSince, type RestoreRecord } from '../../snapshot/restores.ts';
import type { Catalogue, ListedBackup, Unusable } from './catalogue.ts';
import { byFinish } from './latest.ts';
import { sidecarKey } from './sidecars.ts';

/** The restore of an older backup of the same cluster, if no backup of the result has been made yet. */
export function findRollback(
  backups: readonly ListedBackup[],
  latest: BackupManifest,
): RestoreRecord | undefined {
  const { id } = latest.cluster;
  const own = backups.filter(({ origin }) => origin === latest.origin).sort(byFinish);
  // Neither a pre-restore backup nor one of a rebuilt cluster takes the place of `latest`.
  const last = own.findLastIndex(({ kind, cluster }) => kind !== 'pre-restore' && cluster.id === id);
  const records = restoresSince(own, last).filter(({ clusterId }) => clusterId === id);
  const at = records.findLastIndex(({ raftIndex }) => raftIndex < latest.raft.index);
  const record = records[at];
  if (record === undefined) return undefined;
  // A later restore undoes it, unless that was a test on other servers.
  const later = records.slice(at + 1).flatMap(({ addresses }) => addresses);
  if (later.some((address) => record.addresses.includes(address))) return undefined;
  // A copy may have the backup below another prefix.
  const restored = backups.find(({ key }) => backupName(key) === backupName(record.key));
  return { ...record, key: restored?.key ?? record.key };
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
  return (
    `${latest.key} may have data that was discarded: the older ${record.key} has since been restored into ` +
    `${record.addresses.join(', ')}. To use that one, name its key`
  );
}

/** {@link rolledBackNote} for a backup that was selected by time. The first backup of the restored data may be later than that time. */
export function rolledBackNoteAt(
  backups: readonly ListedBackup[],
  selected: BackupManifest,
  before: Date | undefined,
): string | undefined {
  const earlier = backups.filter(({ finished }) => before === undefined || finished < before);
  return rolledBackNote(backups, selected) ?? rolledBackNote(earlier, selected);
}
