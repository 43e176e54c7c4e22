/**
 * What older backups have besides the items that are recovered: further ones in a folder, and earlier ones of the same
 * name.
 */
import type { OlderBackup } from '../../../api/recovered.ts';
import type { RecoveredItems } from '../../../api/recovered-items.ts';
import type { OpenedBackup } from '../../../archive/opened-backup.ts';
import { unlessInterrupted } from '../../../base/failure.ts';
import { isRecord } from '../../../base/json.ts';
import { itemKindOf } from '../../../recovery/items/kind-of.ts';
import { pathInMount } from '../../../recovery/kinds/kinds.ts';
import { isNamed, itemsIn, itemSourceOf, type ListedItem } from '../../inspect/items.ts';
import { findMount } from '../../inspect/locate.ts';
import { isBelow, type ItemContents, type ItemsInBackup, readContents } from '../../inspect/read-items.ts';
import { chooseToCheck } from './manifests.ts';
import type { Backup, BackupSearch, Hit } from './search.ts';

type Place = ItemsInBackup['place'];

/** What one backup has at a path, by paths in the mount. */
interface Glance {
  readonly paths: readonly string[];
  /** When the items were created, in milliseconds since 1970. */
  readonly created: ReadonlyMap<string, number>;
}

/** One second in milliseconds. A server stores the time of creation in whole seconds. */
const SECOND = 1_000;

/**
 * Reads the backups that follow `hit`. The first one that has an item counts. For one item, only those from before its
 * creation matter.
 */
export async function findOlderItems(
  search: BackupSearch<object>,
  { backup: chosen, found: { place } }: Hit<ItemsInBackup>,
  { items, unreadable }: ItemContents,
): Promise<Pick<RecoveredItems, 'older' | 'recreated' | 'unread'>> {
  const isFolder = place.path.endsWith('/');
  const seen = new Set([...items, ...unreadable].map(({ path }) => path));
  const created = creationTimes(place, items);
  const known = pathsByIdentity(place, items);
  const madeSince = ({ manifest }: Backup): Set<string> =>
    new Set([...created].filter(([, time]) => manifest.started.getTime() < time + SECOND).map(([path]) => path));
  const rest = search.after(chosen).filter((backup) => isFolder || madeSince(backup).size > 0);
  const unread = new Set(rest);
  const older: OlderBackup[] = [];
  const recreated: OlderBackup[] = [];
  for (const backup of chooseToCheck(search.backups, rest, place.mountId)) {
    const look = (opened: OpenedBackup): Promise<Glance | undefined> => glance(opened, place, madeSince(backup), known);
    const { found } = (await search.readWith(look, backup, 'looking for more in').catch(unlessInterrupted)) ?? {};
    if (found === undefined) continue;
    unread.delete(backup);
    const more = found.paths.filter((path) => !seen.has(path));
    const earlier = [...found.created].filter(([path, time]) => time !== created.get(path)).map(([path]) => path);
    for (const path of more) seen.add(path);
    for (const path of earlier) created.delete(path);
    older.push(...withNames(backup, more));
    recreated.push(...withNames(backup, earlier));
    if (!isFolder && created.size === 0) return { older, recreated, unread: [] };
  }
  return { older, recreated, unread: Array.from(unread, ({ manifest }) => manifest.key) };
}

function withNames({ manifest: { key, started }, rollback }: Backup, names: readonly string[]): OlderBackup[] {
  return names.length === 0 ? [] : [{ backup: key, made: started.toISOString(), names, rolledBackTo: rollback?.key }];
}

/**
 * Lists the items that one backup has at a place, with the times of creation of some.
 * @param dated the items whose times of creation are wanted
 * @param known see {@link pathsByIdentity}
 * @returns undefined if the namespace is sealed or locked
 */
async function glance(
  backup: OpenedBackup,
  place: Place,
  dated: ReadonlySet<string>,
  known: ReadonlyMap<unknown, string>,
): Promise<Glance | undefined> {
  const isFolder = place.path.endsWith('/');
  const within = await findMount(backup, isFolder ? place.path.slice(0, -1) : place.path);
  if ('closed' in within) return undefined;
  if (!('mount' in within) || within.mount.type !== place.type) return { paths: [], created: new Map() };
  const source = await itemSourceOf(backup, within.mount);
  const listed = (await itemsIn(source, within.mount)).filter(
    (item) =>
      item.kind.expires !== true && (isFolder ? isBelow(pathInMount(item), within.rest) : isNamed(item, within.rest)),
  );
  const laterPath = laterPaths(listed, known);
  const { items } = await readContents(
    source,
    listed.filter((item) => dated.has(pathInMount(item))),
  );
  const renamed = items.map((item) => ({ ...item, path: laterPath(item.path) }));
  return { paths: listed.map((item) => laterPath(pathInMount(item))), created: creationTimes(place, renamed) };
}

/** The paths of the items that can be known under another name, by what identifies each. */
function pathsByIdentity(place: Place, items: ItemContents['items']): Map<unknown, string> {
  return new Map(
    items.flatMap((item) => {
      const field = itemKindOf(place, item)?.identifiedBy;
      return field !== undefined && isRecord(item.content) ? [[item.content[field], item.path] as const] : [];
    }),
  );
}

/**
 * Returns a function that gives an item's path in an older backup the name that it has later. An issuer that was
 * renamed, as by a recovery, is no further issuer, and neither is what lies below its path.
 */
function laterPaths(listed: readonly ListedItem[], known: ReadonlyMap<unknown, string>): (path: string) => string {
  const renamed = listed.flatMap((item) => {
    const later = item.kind.identifiedBy === undefined ? undefined : known.get(item.fields[item.kind.identifiedBy]);
    return later === undefined ? [] : [[pathInMount(item), later] as const];
  });
  return (path) => {
    const [before = '', later = ''] = renamed.find(([each]) => `${path}/`.startsWith(`${each}/`)) ?? [];
    return later + path.slice(before.length);
  };
}

function creationTimes(place: Place, items: ItemContents['items']): Map<string, number> {
  return new Map(
    items.flatMap((item) => {
      const time = itemKindOf(place, item)?.createdAt?.(item.content);
      return time === undefined ? [] : [[item.path, time] as const];
    }),
  );
}
