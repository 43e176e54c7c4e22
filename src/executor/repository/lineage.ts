import { acceptsBackup } from '../../snapshot/acceptance.ts';
import { isFromElsewhere, serverOf } from '../../snapshot/restores.ts';
import type { ListedBackup } from './catalogue.ts';
import { byFinish } from './latest.ts';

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
 * other origins did later, such as a test restore, decides nothing for it.
 */
export function lineageOf(
  backups: readonly ListedBackup[],
  { origin, clusterId }: ClusterIdentity,
): ListedBackup[] {
  const ordered = backups.toSorted(byFinish);
  const first = ordered.findIndex((each) => each.origin === origin && each.cluster.id === clusterId);
  return ordered.filter((each, at) => first < 0 || at < first || each.origin === origin);
}

/**
 * Follows a lineage. A person chooses a cluster's data by restoring it or by accepting one of its backups. That settles all other
 * clusters up to that moment, and none that comes later.
 * @param accepted the setting `acceptedBackup`
 */
export function decisionsIn(lineage: readonly ListedBackup[], accepted: string | undefined): Decisions {
  const chosen = firstBackupsAfterRestores(lineage);
  const firstAccepted = lineage.find(({ key }) => acceptsBackup(accepted, key));
  const [open, replaced] = [new Set<string>(), new Set<string>()];
  for (const backup of lineage) {
    if (backup === firstAccepted || chosen.has(backup)) open.clear();
    const { id } = backup.cluster;
    const next = backup.replacedBy?.clusterId ?? id;
    open.delete(id);
    open.add(next);
    replaced.add(id);
    replaced.delete(next);
  }
  return { open, replaced };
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
 * on different servers.
 */
function firstBackupsAfterRestores(lineage: readonly ListedBackup[]): Set<ListedBackup> {
  const found = new Set<ListedBackup>();
  const known = new Set<string>();
  const origins = new Map<string | undefined, OriginState>();
  for (const [at, backup] of lineage.entries()) {
    const { origin, cluster, replacedBy } = backup;
    const state = origins.get(origin) ?? { ids: new Set(), last: lineage[at - 1] ?? backup };
    origins.set(origin, state);
    if (state.last.cluster.id !== cluster.id)
      state.interruption = known.has(cluster.id) ? state.last : undefined;
    if (isRestoredOver(backup, state)) {
      found.add(backup);
      state.interruption = undefined;
    }
    state.last = backup;
    state.ids.add(cluster.id);
    known.add(cluster.id).add(replacedBy?.clusterId ?? cluster.id);
  }
  return found;
}

function isRestoredOver(backup: ListedBackup, { ids, interruption }: OriginState): boolean {
  if (interruption === undefined) return false;
  const isNewToOrigin = !ids.has(backup.cluster.id);
  const servers = [serverOf(interruption) ?? [], interruption.replacedBy?.addresses ?? []].flat();
  return isNewToOrigin || servers.length === 0 || !isFromElsewhere(backup, servers);
}
