import type { Inventory } from '../../api/report.ts';
import { isPredecessorAccepted } from '../../snapshot/acceptance.ts';
import { isFromElsewhere, serverOf } from '../../snapshot/restores.ts';
import type { ListedBackup } from './catalogue.ts';
import { isFuture, latestBackup, newestBackup } from './latest.ts';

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
  const replaced = replacedClusters(backups, undefined);
  const foreign = others.filter(
    ({ kind, cluster, origin: other }) =>
      kind !== 'pre-restore' && !ids.has(cluster.id) && (other !== undefined || !replaced.has(cluster.id)),
  );
  // A cluster that began later is no predecessor, unless the two make backups side by side.
  const first = own.reduce((time, { started }) => Math.min(time, started.getTime()), Infinity);
  const rivals = [...foreign.filter(({ started }) => started.getTime() < first), ...sideBySide(foreign, own)];
  const origins = new Set(rivals.map(ownerOf));
  const earlier = foreign.filter((backup) => origins.has(ownerOf(backup)));
  const newest = newestBackup(earlier, now);
  const current = { accepted: successor.accepted, newest: lastKey(backups, now), clusterIds: [...ids] };
  return newest === undefined || isPredecessorAccepted(newest.key, current) ? [] : earlier;
}

/** The backups of an earlier cluster with the same origin, as when servers are rebuilt with the same configuration. */
export function rebuiltBackups(
  backups: readonly ListedBackup[],
  { origin, ...successor }: Successor,
): ListedBackup[] {
  if (origin === undefined) return [];
  const own = backups.filter((backup) => backup.origin === origin);
  const id = latestBackup(own, successor.now)?.cluster.id;
  // An ID that another origin has too came from a restore.
  if (backups.some((backup) => backup.origin !== origin && backup.cluster.id === id)) return [];
  const unnamed = own.map((backup) => ({ ...backup, origin: undefined }));
  const keys = new Set(predecessorBackups(unnamed, successor).map(({ key }) => key));
  return own.filter(({ key }) => keys.has(key));
}

/** Whether a recorded restore has since replaced the cluster that made a backup with another one. */
export function isDiscarded(backups: readonly ListedBackup[], { origin, cluster }: ListedBackup): boolean {
  return replacedClusters(backups, origin).has(cluster.id);
}

/**
 * The last backups of clusters without an origin, if this cluster has since made backups and none was on their server. After a
 * restore without a record, its backups would come from that server.
 */
function sideBySide(foreign: readonly ListedBackup[], own: readonly ListedBackup[]): ListedBackup[] {
  const last = new Map(
    foreign.filter(({ origin }) => origin === undefined).map((each) => [each.cluster.id, each]),
  );
  return [...last.values()].filter((other) => {
    const since = own
      .filter(({ started }) => started > other.started)
      .flatMap((each) => serverOf(each) ?? []);
    return since.length > 0 && isFromElsewhere(other, since);
  });
}

/** Without an origin, only the cluster ID shows which backups belong together. */
const ownerOf = ({ origin, cluster }: ListedBackup): string => origin ?? cluster.id;

/** IDs of the clusters of an origin whose data was since replaced by a restore of another cluster's, and not restored again. */
function replacedClusters(backups: readonly ListedBackup[], origin: string | undefined): Set<string> {
  const replaced = new Set<string>();
  for (const { cluster, replacedBy } of backups.filter((backup) => backup.origin === origin)) {
    replaced.add(cluster.id);
    replaced.delete(replacedBy?.clusterId ?? cluster.id);
  }
  return replaced;
}

/** Key of the last backup that is not dated in the future. */
function lastKey(backups: readonly ListedBackup[], now: Date): string | undefined {
  const keys = backups.filter(({ started }) => !isFuture(started, now)).map(({ key }) => key);
  return keys.sort().at(-1);
}
