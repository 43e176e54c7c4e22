import { posix } from 'node:path';
import type { Inventory } from '../api/report.ts';
import { parseObjectKey } from '../snapshot/keys.ts';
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
 * The backups of an earlier cluster with the same name: they have another origin and another OpenBao cluster ID.
 *
 * There are none once a person has decided: by a restore, which gives the cluster the ID from the backup, or by accepting the
 * predecessor's newest backup or any of the new cluster.
 */
export function predecessorBackups(backups: readonly ListedBackup[], successor: Successor): ListedBackup[] {
  const { now, clusterId, origin = latestBackup(backups, now)?.origin } = successor;
  const own = backups.filter((backup) => backup.origin === origin);
  const ids = new Set([...own.map(({ cluster }) => cluster.id), ...(clusterId ? [clusterId] : [])]);
  const others = backups.filter((backup) => backup.origin !== origin);
  if (ids.size === 0 || others.some((other) => other.origin !== undefined && ids.has(other.cluster.id)))
    return [];
  const foreign = others.filter(({ kind, cluster }) => kind !== 'pre-restore' && !ids.has(cluster.id));
  // A cluster that began later is no predecessor.
  const first = own.reduce((time, { started }) => Math.min(time, started.getTime()), Infinity);
  const origins = new Set(
    foreign.filter(({ started }) => started.getTime() < first).map((each) => each.origin),
  );
  const earlier = foreign.filter((backup) => origins.has(backup.origin));
  const newest = newestBackup(earlier, now);
  return newest === undefined || isAccepted(successor, newest, ids) ? [] : earlier;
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
