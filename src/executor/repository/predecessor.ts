import { posix } from 'node:path';
import type { Inventory } from '../../api/report.ts';
import { parseObjectKey } from '../../snapshot/keys.ts';
import { isFuture, latestBackup, newestBackup, type ListedBackup } from './catalogue.ts';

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

/** `inventory.predecessor`: see {@link predecessorBackups}. */
export function findPredecessor(
  backups: readonly ListedBackup[],
  successor: Successor,
): Inventory['predecessor'] {
  const earlier = predecessorBackups(backups, successor);
  const newest = newestBackup(earlier, successor.now);
  return newest && { count: earlier.length, newest: newest.key, finished: newest.finished.toISOString() };
}

/**
 * The backups of an earlier cluster with the same name: they have another OpenBao cluster ID, and another origin or none.
 *
 * There are none once a person has decided: by a restore, which gives the cluster the ID from the backup, or by accepting the
 * predecessor's newest backup or any of the new cluster.
 */
export function predecessorBackups(backups: readonly ListedBackup[], successor: Successor): ListedBackup[] {
  const { now, clusterId, origin = latestBackup(backups, now)?.origin } = successor;
  const named = backups.filter((backup) => backup.origin === origin);
  const id = clusterId ?? latestBackup(named, now)?.cluster.id;
  const isOwn = (backup: ListedBackup): boolean =>
    backup.origin === origin && (origin !== undefined || backup.cluster.id === id);
  const own = backups.filter(isOwn);
  const ids = new Set([...own.map(({ cluster }) => cluster.id), ...(clusterId ? [clusterId] : [])]);
  const others = backups.filter((backup) => !isOwn(backup));
  if (ids.size === 0 || others.some((other) => other.origin !== undefined && ids.has(other.cluster.id)))
    return [];
  const foreign = others.filter(
    (other) => other.kind !== 'pre-restore' && !ids.has(other.cluster.id) && !isReplaced(other, backups),
  );
  // A cluster that began later is no predecessor.
  const first = own.reduce((time, { started }) => Math.min(time, started.getTime()), Infinity);
  const origins = new Set(foreign.filter(({ started }) => started.getTime() < first).map(ownerOf));
  const earlier = foreign.filter((backup) => origins.has(ownerOf(backup)));
  const newest = newestBackup(earlier, now);
  return newest === undefined || isAccepted(successor, newest, ids) ? [] : earlier;
}

/** Without an origin, only the cluster ID shows which backups belong together. */
const ownerOf = ({ origin, cluster }: ListedBackup): string => origin ?? cluster.id;

/** Whether a person has since restored another cluster's data into the servers of a backup without an origin. */
function isReplaced(backup: ListedBackup, backups: readonly ListedBackup[]): boolean {
  const { id } = backup.cluster;
  if (backup.origin !== undefined) return false;
  const last = backups.findLast(({ origin, cluster }) => origin === undefined && cluster.id === id);
  return (last?.replacedBy?.clusterId ?? id) !== id;
}

/** A setting that is left over from the predecessor's time, or that names another place, accepts nothing. */
function isAccepted(
  { accepted = '', now }: Successor,
  newest: ListedBackup,
  ownIds: ReadonlySet<string>,
): boolean {
  const [given, place] = [parseObjectKey(accepted), parseObjectKey(newest.key)];
  if (given === undefined || isFuture(given.time, now)) return false;
  if (given.namespace !== place?.namespace || given.cluster !== place.cluster) return false;
  const isOwn = [...ownIds].some((id) => id.startsWith(given.clusterId));
  return isOwn || posix.basename(accepted) >= posix.basename(newest.key);
}
