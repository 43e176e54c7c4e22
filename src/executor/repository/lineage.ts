import { acceptsBackup } from '../../history/acceptance.ts';
import { isFromElsewhere, serverOf } from '../../history/restores.ts';
import type { ListedBackup } from '../../history/backup.ts';
import { byFinish } from '../../history/latest.ts';

/** A cluster as its backups name it. A rebuilt cluster has a new ID, and a restore gives it the ID from the backup. */
export interface ClusterIdentity {
  readonly origin: string | undefined;
  readonly clusterId: string;
}

/** What a lineage shows about the data of each cluster ID. */
export interface Decisions {
  /** IDs whose data may be the wanted one: the last that a person has chosen, and all that have made a backup since. */
  readonly open: ReadonlySet<string>;
  /** IDs whose data a recorded restore has replaced, and that have not come back. */
  readonly replaced: ReadonlySet<string>;
}

/**
 * The backups that lead to a cluster, oldest first: all of its origin, and those of other origins from before its first one. What
 * other origins did later decides nothing for it, and neither does a test restore.
 */
export function lineageOf(
  backups: readonly ListedBackup[],
  { origin, clusterId }: ClusterIdentity,
): ListedBackup[] {
  const ordered = withLateRestores(backups.toSorted(byFinish));
  const first = ordered.findIndex((each) => each.origin === origin && each.cluster.id === clusterId);
  const leading = ordered.filter((each, at) => first < 0 || at < first || each.origin === origin);
  return withoutOtherIds(withoutTests(leading));
}

/**
 * Repeats a restore at its own time if later backups came between it and the one that has its record. One without a backup of its own
 * is recorded beside the last backup of the replaced ID in its store.
 */
function withLateRestores(ordered: readonly ListedBackup[]): ListedBackup[] {
  const lineage = [...ordered];
  for (const restore of ordered.flatMap(atTimeOfRestore).sort(byFinish)) {
    const at = lineage.findLastIndex((each) => byFinish(each, restore) <= 0) + 1;
    const previous = lineage.slice(0, at).findLast(({ origin }) => origin === restore.origin);
    const replaced = previous && replacedId(previous, restore);
    if (replaced !== undefined)
      lineage.splice(at, 0, { ...restore, cluster: { ...restore.cluster, id: replaced } });
  }
  return lineage;
}

/** The ID that a late restore has replaced with another, given what came just before it. */
function replacedId(previous: ListedBackup, restore: ListedBackup): string | undefined {
  const id = idAfter(previous);
  if (id === idAfter(restore)) return undefined;
  // Its store may have missed the previous backup or restore. Otherwise, if the cluster had another ID by then, a clock was wrong.
  const mayLag = restore.firstStored !== undefined || previous.replacedBy !== undefined;
  const hasMissed = mayLag && restore.cluster.id === idAfter(restore);
  return hasMissed || id === restore.cluster.id ? id : undefined;
}

/** The backup as if it had been made just before the restore that it has the record of. Empty without one. */
function atTimeOfRestore(backup: ListedBackup): ListedBackup[] {
  const { finished, stored = finished, replacedBy: record } = backup;
  if (record?.time === undefined) return [];
  const time = new Date(record.time);
  const delay = time.getTime() - finished.getTime();
  if (delay <= 0) return [];
  const times = { started: time, finished: time, stored: new Date(stored.getTime() + delay) };
  return [{ ...backup, ...times, kind: 'pre-restore' }];
}

/**
 * Leaves out the recorded restores that neither began nor ended with the ID that the cluster had before and after them. A scratch
 * server can have the cluster's origin and address, such as 127.0.0.1.
 */
function withoutOtherIds(lineage: readonly ListedBackup[]): ListedBackup[] {
  const kept: ListedBackup[] = [];
  for (const [at, backup] of lineage.entries()) {
    const previous = kept.at(-1);
    const id = previous && idAfter(previous);
    const isUnrelated =
      backup.kind === 'pre-restore' &&
      backup.replacedBy !== undefined &&
      [backup.cluster.id, idAfter(backup)].every((each) => each !== id);
    const next = isUnrelated ? lineage.slice(at).find(({ kind }) => kind !== 'pre-restore') : undefined;
    if (next === undefined || next.cluster.id !== id) kept.push(backup);
  }
  return kept;
}

/** Leaves out the restores into scratch servers: the ordinary backups before and after them came from other servers. */
function withoutTests(lineage: readonly ListedBackup[]): ListedBackup[] {
  const elsewhere = restoresElsewhere(lineage);
  const kept: ListedBackup[] = [];
  let next: ListedBackup | undefined;
  for (const backup of lineage.toReversed()) {
    const isTest = elsewhere.has(backup) && next !== undefined && wentElsewhere(backup, next);
    if (!isTest) kept.push(backup);
    if (backup.kind === 'pre-restore') continue;
    if (isTest) kept.push({ ...backup, replacedBy: undefined });
    next = backup;
  }
  return kept.reverse();
}

/** The backups that show a restore into other servers than the one that sent the last ordinary backup until then. */
function restoresElsewhere(lineage: readonly ListedBackup[]): Set<ListedBackup> {
  const found = new Set<ListedBackup>();
  let last: ListedBackup | undefined;
  for (const backup of lineage) {
    if (backup.kind !== 'pre-restore') last = backup;
    if (last !== undefined && wentElsewhere(backup, last)) found.add(backup);
  }
  return found;
}

/** Whether a restore followed a backup, and is known to have gone to other servers than the one that sent `ordinary`. */
function wentElsewhere(backup: ListedBackup, ordinary: ListedBackup): boolean {
  const sender = backup.kind === 'pre-restore' ? serverOf(backup) : undefined;
  const servers = [sender ?? [], backup.replacedBy?.addresses ?? []].flat();
  return servers.length > 0 && isFromElsewhere(ordinary, servers);
}

/** The restores into other servers that no ordinary backup has followed yet. Only the next one shows whether they were tests. */
function possibleTests(lineage: readonly ListedBackup[]): Set<ListedBackup> {
  const last = lineage.findLastIndex(({ kind }) => kind !== 'pre-restore');
  return restoresElsewhere(lineage.slice(Math.max(last, 0)));
}

/**
 * Follows a lineage. A person chooses a cluster's data by restoring it or by accepting one of its backups. That settles all other
 * clusters up to that moment, and none that comes later.
 * @param accepted the setting `acceptedBackup`
 */
export function decisionsIn(lineage: readonly ListedBackup[], accepted: string | undefined): Decisions {
  const chosen = firstBackupsAfterRestores(lineage);
  const unconfirmed = possibleTests(lineage);
  const firstAccepted = lineage.find(({ key }) => acceptsBackup(accepted, key));
  const [open, replaced] = [new Set<string>(), new Set<string>()];
  for (const backup of lineage) {
    const mayBeTest = unconfirmed.has(backup);
    const isChosen = chosen.has(backup) && !(mayBeTest && backup.kind === 'pre-restore');
    if (backup === firstAccepted || isChosen) open.clear();
    const { id } = backup.cluster;
    const next = idAfter(backup);
    if (!mayBeTest) open.delete(id);
    open.add(next);
    replaced.add(id);
    replaced.delete(next);
  }
  return { open, replaced };
}

function idAfter({ cluster, replacedBy }: ListedBackup): string {
  return replacedBy?.clusterId ?? cluster.id;
}

/** What is known of the backups of one origin. */
interface OriginState {
  readonly ids: Set<string>;
  last: ListedBackup;
  /** The backup that a returning ID has followed, until it is clear that both came from one server. */
  interruption?: ListedBackup | undefined;
}

/**
 * An ID that returns after another one shows a restore, also without a record. Two clusters that share an origin take turns too, but
 * on different servers. An ID that is newer than the origin's last backup does not return: a rebuilt cluster has changed its origin.
 */
function firstBackupsAfterRestores(lineage: readonly ListedBackup[]): Set<ListedBackup> {
  const found = new Set<ListedBackup>();
  const firstSeen = new Map<string, ListedBackup>();
  const origins = new Map<string | undefined, OriginState>();
  for (const [at, backup] of lineage.entries()) {
    const { origin, cluster } = backup;
    const state = origins.get(origin) ?? { ids: new Set(), last: lineage[at - 1] ?? backup };
    origins.set(origin, state);
    if (state.last.cluster.id !== cluster.id)
      state.interruption = isUpTo(firstSeen.get(cluster.id), state.last) ? state.last : undefined;
    if (isRestoredOver(backup, state)) {
      found.add(backup);
      state.interruption = undefined;
    }
    state.last = backup;
    state.ids.add(cluster.id);
    for (const id of [cluster.id, idAfter(backup)]) firstSeen.set(id, firstSeen.get(id) ?? backup);
  }
  return found;
}

function isUpTo(backup: ListedBackup | undefined, last: ListedBackup): boolean {
  return backup !== undefined && byFinish(backup, last) <= 0;
}

function isRestoredOver(backup: ListedBackup, { ids, interruption }: OriginState): boolean {
  if (interruption === undefined) return false;
  const isNewToOrigin = !ids.has(backup.cluster.id);
  const servers = [serverOf(interruption) ?? [], interruption.replacedBy?.addresses ?? []].flat();
  return isNewToOrigin || servers.length === 0 || !isFromElsewhere(backup, servers);
}
