import type { Inventory } from '../../api/report.ts';
import { acceptsBackup, backupName } from '../../snapshot/acceptance.ts';
import { parseObjectKey } from '../../snapshot/keys.ts';
import type { BackupManifest } from '../../snapshot/manifest.ts';
import { restoresSince, type RestoreRecord } from '../../snapshot/restores.ts';
import type { Catalogue, ListedBackup, Unusable } from './catalogue.ts';
import { byFinish, latestBackup, newestBackup } from './latest.ts';
import { decisionsIn, lineageOf } from './lineage.ts';
import { sidecarKey } from './sidecars.ts';

/** The cluster whose predecessor is searched. */
export interface Successor {
  readonly now: Date;
  /** Without it, the cluster is the one that made the latest backup. */
  readonly origin?: string | undefined;
  /** OpenBao's ID of the live cluster, if known. Its backups have the ID only from the next one on. */
  readonly clusterId?: string | undefined;
  /** The setting `acceptedBackup`. */
  readonly accepted?: string | undefined;
}

/** Why a backup may not have the data that a person wants. */
export interface Doubts {
  /** The backups of earlier clusters with the same name that no person has decided against. */
  readonly predecessors: readonly ListedBackup[];
  /** Whether a restore has since replaced its cluster's data with another cluster's. */
  readonly isDiscarded: boolean;
}

/** `inventory.predecessor`: see {@link predecessorBackups}. */
export function findPredecessor(
  backups: readonly ListedBackup[],
  successor: Successor,
): Inventory['predecessor'] {
  const earlier = predecessorBackups(backups, successor);
  const newest = newestBackup(earlier, successor.now);
  if (newest === undefined) return undefined;
  const clusters = new Set(earlier.map(({ cluster }) => cluster.id)).size;
  const finished = newest.finished.toISOString();
  return { count: earlier.length, newest: newest.key, finished, ...(clusters > 1 && { clusters }) };
}

/** The backups of earlier clusters with the same name, until a person has restored one or accepted a backup of the current cluster. */
export function predecessorBackups(backups: readonly ListedBackup[], successor: Successor): ListedBackup[] {
  const { now, origin, clusterId, accepted } = successor;
  if (clusterId === undefined) {
    const latest = latestBackup(backups, now, { origin });
    return latest === undefined ? [] : [...doubtsAbout(latest, backups, { accepted }).predecessors];
  }
  const lineage = lineageOf(backups, { origin, clusterId });
  const isJustRestored =
    lineage.at(-1)?.cluster.id !== clusterId && lineage.some(({ cluster }) => cluster.id === clusterId);
  return isJustRestored ? [] : backupsOfOthers(backups, decisionsIn(lineage, accepted).open, clusterId);
}

/**
 * What speaks against a backup as the latest one.
 * @param query.before the time that it was selected by. Later decisions count only if they were for its data.
 */
export function doubtsAbout(
  selected: ListedBackup,
  backups: readonly ListedBackup[],
  { accepted, before }: { readonly accepted?: string | undefined; readonly before?: Date | undefined },
): Doubts {
  const { id } = selected.cluster;
  const lineage = lineageOf(backups, { origin: selected.origin, clusterId: id });
  const today = decisionsIn(lineage, accepted);
  const isChosen = today.open.has(id) && backupsOfOthers(backups, today.open, id).length === 0;
  const isEarlier = ({ started }: ListedBackup): boolean => before === undefined || started < before;
  const { open } = isChosen ? today : decisionsIn(lineage.filter(isEarlier), accepted);
  return {
    predecessors: backupsOfOthers(backups.filter(isEarlier), open, id),
    isDiscarded: !open.has(id) || today.replaced.has(id),
  };
}

/** Earlier clusters that a message names. It has to fit into a report. */
const NAMED_CLUSTERS = 4;

/** Why `latest` refuses a backup of a rebuilt cluster, for people. After a second loss, the newest earlier cluster is empty too. */
export function ambiguousMessage(
  { key }: ListedBackup,
  predecessors: readonly ListedBackup[],
  { now, before }: { readonly now: Date; readonly before?: Date | undefined },
): string | undefined {
  const earlier = [...Map.groupBy(predecessors, ({ cluster }) => cluster.id).values()]
    .flatMap((backups) => latestBackup(backups, now, { before }) ?? [])
    .sort(byFinish);
  if (earlier.length === 0) return undefined;
  const named = earlier.slice(0, NAMED_CLUSTERS).map((each) => each.key);
  const more = earlier.length > named.length ? ` and ${earlier.length - named.length} more` : '';
  const [count, others] =
    earlier.length === 1
      ? ['two', 'an earlier one, which has']
      : [earlier.length + 1, 'earlier ones, which have'];
  return `latest can mean ${count} backups: ${key} of the newest cluster with this name, or ${named.join(', ')}${more} of ${others} other data`;
}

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

/** Why `latest` refuses a backup whose data was discarded, for people. */
export function discardedMessage({ key }: ListedBackup, earlier: ListedBackup | undefined): string {
  const other = earlier === undefined ? '' : `. The latest backup of that one is ${earlier.key}`;
  return `latest would be ${key}, whose data a restore has since replaced with that of another cluster${other}`;
}

/** For `list` and `check`: that `latest` is refused because its data was discarded. No setting changes that. */
export function discardedNote(backups: readonly ListedBackup[], viewer: Successor): string | undefined {
  const { now, origin, accepted } = viewer;
  const latest = latestBackup(backups, now, { origin });
  if (latest === undefined) return undefined;
  const { predecessors, isDiscarded } = doubtsAbout(latest, backups, { accepted });
  if (!isDiscarded) return undefined;
  return `${discardedMessage(latest, latestBackup(predecessors, now))}. Restore a backup by its key, or make a new one`;
}

/** The newest backup of an earlier cluster that has only unusable ones, such as archived ones, unless a later backup is accepted. */
export function unusablePredecessor(
  { backups, unusable }: Pick<Catalogue, 'backups' | 'unusable'>,
  latest: ListedBackup,
  accepted: string | undefined,
): Unusable | undefined {
  const known = new Set(backups.map(({ key }) => parseObjectKey(key)?.clusterId));
  const first = backups.find(({ cluster }) => cluster.id === latest.cluster.id) ?? latest;
  const decided = acceptsBackup(accepted, latest.key) ? backupName(accepted ?? '') : '';
  return unusable.findLast(({ key }) => {
    const { kind, clusterId } = parseObjectKey(key) ?? {};
    return kind !== 'pre-restore' && !known.has(clusterId) && key < first.key && backupName(key) > decided;
  });
}

/** Points out an {@link unusablePredecessor}. Without its manifests it is not known whether a person has decided against it, so `latest` only warns. */
export function unusablePredecessorNote(
  history: Pick<Catalogue, 'backups' | 'unusable'>,
  latest: ListedBackup,
  accepted: string | undefined,
): string | undefined {
  const found = unusablePredecessor(history, latest, accepted);
  return (
    found &&
    `${latest.key} may lack the data of an earlier cluster with this name, whose backups cannot be used: ` +
      `${found.failure.message}. If that data is no longer needed, set --accepted-backup to ${latest.key}`
  );
}

/** Pre-restore backups are left out: `latest` never selects one. */
function backupsOfOthers(
  backups: readonly ListedBackup[],
  ids: ReadonlySet<string>,
  own: string,
): ListedBackup[] {
  return backups.filter(
    ({ kind, cluster }) => kind !== 'pre-restore' && cluster.id !== own && ids.has(cluster.id),
  );
}
