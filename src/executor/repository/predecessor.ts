import type { Inventory } from '../../api/report.ts';
import { acceptsBackup, backupName } from '../../history/acceptance.ts';
import { parseObjectKey } from '../../snapshot/keys.ts';
import type { ListedBackup } from '../../history/backup.ts';
import type { Catalogue, Unusable } from './catalogue.ts';
import { latestBackup, newestBackup } from '../../history/latest.ts';
import { decisionsIn, lineageOf } from './lineage.ts';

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
