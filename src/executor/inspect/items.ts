/** The items of a backup that are no KV secrets. `recovery/kinds/` knows each kind. */
import { isKv } from '../../api/kv-engine.ts';
import { isBuiltIn } from '../../archive/lasting-entries.ts';
import type { Mount, MountStorage, OpenedBackup, TableName, Values } from '../../archive/opened-backup.ts';
import type { ItemKind, ItemSource } from '../../recovery/kinds/kind.ts';
import { kindsOf, pathInMount } from '../../recovery/kinds/kinds.ts';
import { type Place } from '../../recovery/live/server.ts';

/** A secrets engine, an auth method or `sys/`, in a backup. */
export interface MountInBackup extends Place {
  /** As in {@link ItemKind.types}. */
  readonly type: string;
  readonly table: TableName;
  /** Its path in that table. */
  readonly path: string;
  readonly entry: Mount;
}

/** An item without its content. */
export interface ListedItem {
  readonly kind: ItemKind;
  /** Relative to the folder of its kind. */
  readonly name: string;
  /** The fields that {@link ItemKind.list} gives for the item. Never show their values. */
  readonly fields: Values;
}

const NO_STORAGE: MountStorage = { keys: [], read: () => Promise.resolve(undefined) };

/** An entry of a namespace's table, with its API path. */
export function mountIn(namespace: string, table: TableName, [path, entry]: [string, Mount]): MountInBackup {
  const before = table === 'auth' ? 'auth/' : '';
  const type = before + entry.type.replace(/^ns_/, '');
  return { namespace, mount: before + path, type, table, path, entry };
}

/** What the kinds of a mount read. The scope of the backup must have a path in that mount. */
export async function itemSourceOf(backup: OpenedBackup, mount: MountInBackup): Promise<ItemSource> {
  const { namespace, table, path, entry } = mount;
  const hasStorage = table === 'auth' || !(isKv(entry) || isBuiltIn(entry));
  const storage = hasStorage ? await backup.storage(namespace, table, path) : NO_STORAGE;
  return { namespace, mount: mount.mount, backup, storage };
}

/** The items of a mount, in the order of their kinds; none if no kind knows its type. */
export async function listItems(backup: OpenedBackup, mount: MountInBackup): Promise<ListedItem[]> {
  return kindsOf(mount.type).length === 0 ? [] : itemsIn(await itemSourceOf(backup, mount), mount);
}

/** As {@link listItems}, for a caller that reads items too: kinds keep what they have parsed of a source. */
export async function itemsIn(source: ItemSource, { type }: MountInBackup): Promise<ListedItem[]> {
  const items: ListedItem[] = [];
  for (const kind of kindsOf(type))
    for (const [name, fields] of await kind.list(source)) items.push({ kind, name, fields });
  return items;
}

/** Whether a server would take a path in a mount for that of an item. */
export function isNamed(item: ListedItem, path: string): boolean {
  return pathInMount(item) === (item.kind.isLowerCase === true ? path.toLowerCase() : path);
}
