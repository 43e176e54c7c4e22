import type { RecoveredItems } from '../../api/recovered-items.ts';
import { Failure } from '../../base/failure.ts';
import type { MaySee } from '../common/names.ts';
import { addressable } from '../common/odd-names.ts';
import { kindsOf } from '../kinds/kinds.ts';
import type { RecoveringUser } from '../live/permissions.ts';
import { itemKindOf, pathsToRead } from './kind-of.ts';

/** What a user may get of the items in a backup, by their paths in the mount. */
export interface ItemAccess {
  readonly maySee: MaySee;
  readonly mayRead: (path: string) => boolean;
}

/** The access of a user with the seal, who can read all of a backup. */
export const ALL_ITEMS: ItemAccess = { maySee: () => true, mayRead: () => true };

/**
 * Finds out which items the user may see and read. A token sees the name of an item that it may read, or whose folder
 * it may list.
 * @throws {Failure} `server-forbidden` if it sees none. That does not show whether the backup has the path.
 */
export async function readItemAccess(
  { permissions, hasKeys }: RecoveringUser,
  found: RecoveredItems,
): Promise<ItemAccess> {
  if (hasKeys === true) return ALL_ITEMS;
  const prefix = found.namespace + found.mount;
  const paths = [...found.items, ...found.unreadable].map(({ path }) => path);
  if (!found.path.endsWith('/')) await permissions.requireRead(prefix + addressable(paths[0] ?? ''), found.path);
  const folders = kindsOf(found.type).map(({ folder }) => folder);
  const older = found.older.flatMap(({ names }) => names);
  const parts = found.items.flatMap((item) => pathsToRead(itemKindOf(found, item), item.path));
  const settings = (found.engineSettings ?? []).map(({ path }) => path);
  const may = await permissions.readAll(
    [...folders, ...paths, ...parts, ...older, ...settings].map((path) => prefix + addressable(path)),
  );
  const mayRead = (path: string): boolean => may('read', prefix + addressable(path));
  const listed = folders.filter((folder) => may('list', prefix + folder));
  const maySee: MaySee = (path) => mayRead(path) || listed.some((folder) => path.startsWith(folder));
  if (paths.some(maySee)) return { maySee, mayRead };
  throw new Failure('server-forbidden', `${found.path}: your token may not read it`, {
    hint: 'It needs read on each entry that you want back.',
  });
}
