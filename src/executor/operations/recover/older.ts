/** What other backups have of a folder, beyond the one that is recovered. */
import type { OlderBackup } from '../../../api/recovered.ts';
import type { FolderSecret, RecoveredFolder } from '../../../api/recovered-folder.ts';
import { unlessInterrupted } from '../../../base/failure.ts';
import { folderOf } from '../../../base/paths.ts';
import { isSameTime, isSameValues } from '../../../recovery/kv/settings.ts';
import type { Deletions, NotInBackup } from '../../inspect/locate.ts';
import type { FolderInBackup } from '../../inspect/read-folder.ts';
import type { ItemsInBackup } from '../../inspect/read-items.ts';
import { chooseToCheck, findBeforeLoss, listsEngine } from './manifests.ts';
import type { Backup, BackupSearch, Hit } from './search.ts';

type Folder = FolderInBackup['folder'];
type Search = BackupSearch<FolderInBackup | ItemsInBackup>;

/** See {@link findMore}. */
export type More = Pick<
  RecoveredFolder,
  'older' | 'recreated' | 'unchecked' | 'unread' | 'outdated' | 'deletedLater' | 'shortLived'
>;

/** Reads the backups that follow `hit`, and finds the secrets and the values that it lacks. */
export async function findMore(search: Search, hit: Hit<FolderInBackup>): Promise<More> {
  const { folder } = hit.found;
  const rest = search.after(hit.backup);
  const others = new OtherSecrets(folder);
  const deletions = new Map([...search.misses].map(([backup, miss]) => [backup, miss.deletions]));
  deletions.set(hit.backup, hit.found.deletions);
  const unread = new Set(rest);
  for (const backup of chooseToCheck(search.backups, rest, folder.mountId)) {
    const { found } = (await search.read(backup, 'looking for more in').catch(unlessInterrupted)) ?? {};
    if (found === undefined || 'closed' in found) continue;
    if ('place' in found) {
      unread.delete(backup);
      continue;
    }
    if (!hasOtherPath(backup, found, folder.mountId)) unread.delete(backup);
    deletions.set(backup, found.deletions);
    if ('folder' in found) others.add(backup, found.folder);
  }
  const beforeLoss = findBeforeLoss(search.backups, folder.mountId);
  const keysOf = ({ isBeforeLoss }: { readonly isBeforeLoss: boolean }): string[] =>
    [...unread].filter((each) => beforeLoss.has(each) === isBeforeLoss).map(({ manifest }) => manifest.key);
  return {
    older: others.older.map((each) =>
      isRestoredRuledOut(each, unread) ? { ...each, isRestoredSearched: true } : each,
    ),
    recreated: others.recreated,
    unchecked: keysOf({ isBeforeLoss: true }),
    unread: keysOf({ isBeforeLoss: false }),
    ...findDeleted(search, hit, [...folder.secrets, ...others.further], deletions),
  };
}

/**
 * Whether the backup whose restore has discarded an older one cannot have that one's secrets. Discarded backups are
 * read last, so that holds for a backup of the same folder, unless it was skipped.
 */
function isRestoredRuledOut({ backup, rolledBackTo }: OlderBackup, unread: ReadonlySet<Backup>): boolean {
  if (rolledBackTo === undefined || folderOf(rolledBackTo) !== folderOf(backup)) return false;
  return !unread.values().some(({ manifest }) => manifest.key === rolledBackTo);
}

/** Whether a backup has an engine, but not at the path that was read. */
export function hasOtherPath(
  { manifest }: Backup,
  found: FolderInBackup | Extract<NotInBackup, { miss: unknown }>,
  mountId: string | undefined,
): boolean {
  const atPath = 'folder' in found ? found.folder.mountId : (found.mountId ?? found.miss.location?.mountId);
  return atPath !== mountId && listsEngine(manifest, mountId);
}

/**
 * Collects the secrets that a folder lacks, or that have given way to others. The first backup that has one counts. It
 * keeps no values.
 */
class OtherSecrets {
  readonly older: OlderBackup[] = [];
  readonly recreated: OlderBackup[] = [];
  /** The secrets in `older`. */
  readonly further: Pick<FolderSecret, 'name' | 'time'>[] = [];
  readonly #mountId: string | undefined;
  readonly #own: ReadonlyMap<string, FolderSecret>;
  readonly #seen = new Set<string>();

  constructor({ mountId, secrets }: Folder) {
    this.#mountId = mountId;
    this.#own = new Map(secrets.map((each) => [each.name, each]));
  }

  add({ manifest, rollback }: Backup, { engine, mountId, secrets }: Folder): void {
    // KV version 1 has no times of creation, and may have been upgraded since.
    const others = secrets.filter(({ name, created }) => {
      const own = this.#own.get(name);
      const isSame = own !== undefined && mountId === this.#mountId && isSameTime(created ?? own.created, own.created);
      return !isSame && !this.#seen.has(name);
    });
    const more: string[] = [];
    const replaced: string[] = [];
    for (const { name, time, data } of others) {
      const own = this.#own.get(name);
      this.#seen.add(name);
      if (own === undefined) {
        more.push(name);
        this.further.push({ name, time });
      } else if (!isSameValues(engine, own.data, data)) replaced.push(name);
    }
    const origin = { backup: manifest.key, made: manifest.started.toISOString() };
    if (more.length > 0) this.older.push({ ...origin, names: more, ...(rollback && { rolledBackTo: rollback.key }) });
    if (replaced.length > 0 && !rollback) this.recreated.push({ ...origin, names: replaced });
  }
}

/** The values that backups have only as deleted. */
function findDeleted(
  search: Search,
  { backup: chosen, found }: Hit<FolderInBackup>,
  secrets: readonly Pick<FolderSecret, 'name' | 'time'>[],
  deletions: ReadonlyMap<Backup, Deletions | undefined>,
): Pick<More, 'outdated' | 'deletedLater' | 'shortLived'> {
  const all = search.backups
    .filter(({ rollback }) => rollback === undefined || chosen.rollback !== undefined)
    .flatMap((backup) => [...(deletions.get(backup) ?? [])].map(([name, times]) => ({ backup, name, ...times })));
  const byName = Map.groupBy(all, ({ name }) => name);
  const newer = new Set(search.newerThan(chosen));
  const live = new Set(found.folder.secrets.map(({ name }) => name));
  const listed = new Set([...live, ...found.folder.deleted]);
  const namesOf = (some: typeof all): string[] => [...new Set(some.map(({ name }) => name))];
  // Versions that were deleted before the oldest backup do not count.
  const isShortLived = ({ written, deleted }: (typeof all)[number]): boolean => {
    const previous = search.backups.find(({ manifest }) => manifest.finished.getTime() < deleted);
    return previous !== undefined && written > previous.manifest.started.getTime();
  };
  return {
    outdated: secrets.flatMap(({ name, time = '' }) => {
      const later = byName.get(name)?.find(({ written }) => written > Date.parse(time));
      return later === undefined ? [] : [{ name, backup: later.backup.manifest.key }];
    }),
    deletedLater: namesOf(
      all.filter(
        ({ backup, name, written }) =>
          newer.has(backup) && !live.has(name) && written > (found.deletions.get(name)?.written ?? 0),
      ),
    ),
    shortLived: namesOf(
      all
        .filter(({ backup, name }) => backup === chosen || !(newer.has(backup) || listed.has(name)))
        .filter(isShortLived),
    ),
  };
}
