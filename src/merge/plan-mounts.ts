/** Decides about one secrets engine or auth method of the backup. */
import { isExternalMount } from '../api/external-mount.ts';
import type { PartialItem } from '../api/partial-restore.ts';
import { STORED } from '../archive/engine-storage.ts';
import { isBuiltIn } from '../archive/lasting-entries.ts';
import { PLUGIN_CATALOG } from '../archive/single-entries.ts';
import { decodeKeyPart, encodeKeyPart } from '../reader/namespace-storage.ts';
import type { Draft, Newcomer } from './draft.ts';
import { keysBelow, type PlacedMount, type PlacedNamespace, type SnapshotInventory } from './inventory.ts';
import { COUNTED_FOLDERS, MOUNT_PARTS } from './parts.ts';
import { storedFieldsIn } from './stored-fields.ts';

/** Whether every namespace has this mount. */
export function isBuiltInMount({ row, table }: PlacedMount): boolean {
  return table === 'auth' ? row.path === 'token/' : isBuiltIn(row);
}

/**
 * Plans a mount that is asked for.
 * @param around its namespace in the live data, unless that comes back too
 */
export function planMount(draft: Draft, mount: PlacedMount, around: PlacedNamespace | undefined): void {
  const { path, row } = mount;
  const twin = draft.sides.live.mounts.get(row.uuid);
  if (row.tainted) draft.passOver({ path, reason: 'HalfDeletedInBackup' });
  else if (twin === undefined) {
    for (const by of around ? newcomersAt(path, around) : []) draft.obstacles.push({ path, reason: 'Taken', by });
    takeMount(draft, mount);
    draft.list(itemOfMount(draft, mount));
  } else if (twin.row.tainted) draft.obstacles.push({ path, reason: 'BeingDeleted' });
  else if (twin.path !== path || twin.folder !== mount.folder)
    draft.passOver({ path, reason: 'Moved', mounts: { backup: mount, live: twin } });
  else if (draft.isNamed(path)) planExisting(draft, mount);
}

/** Plans a named mount that still exists. Repeating a restore is no error, although clients have written since. */
function planExisting(draft: Draft, mount: PlacedMount): void {
  const restored = draft.mayReset(mount) ? undefined : draft.restoredAt(mount);
  if (restored === undefined) draft.existing.push(mount);
  else draft.backAlready.push({ path: mount.path, time: restored.toISOString() });
}

/** The mounts and namespaces at, above or below a path. A server does not start with two such rows. */
export function newcomersAt(path: string, { path: namespace, mounts, children }: PlacedNamespace): Newcomer[] {
  const overlaps = (other: { readonly path: string }): boolean =>
    path.startsWith(other.path) || other.path.startsWith(path);
  return [
    ...mounts.filter(overlaps).map((mount) => ({ kind: kindOfMount(mount), namespace, name: mount.row.path })),
    ...children
      .filter(overlaps)
      .map((child) => ({ kind: 'namespace' as const, namespace, name: child.path.slice(namespace.length) })),
  ];
}

const kindOfMount = ({ table }: PlacedMount): 'auth' | 'engine' => (table === 'auth' ? 'auth' : 'engine');

/** The parts of a mount that do not belong to a token or a lease. */
export function lastingParts({ folder, row: { type } }: PlacedMount): string[] {
  if (type === 'ns_cubbyhole') return [];
  return MOUNT_PARTS.filter((part) => type !== 'ssh' || part !== STORED.ssh.oneTimePasswords).map(
    (part) => folder + part,
  );
}

/** Puts the row and the entries of a mount in the place of whatever the live data has under its UUID. */
export function takeMount(draft: Draft, mount: PlacedMount): void {
  draft.rows.push(mount);
  for (const part of lastingParts(mount)) {
    draft.changes.dropped.add(part);
    draft.changes.taken.add(part);
  }
}

/** A mount as a plan shows it. */
export function itemOfMount(draft: Draft, mount: PlacedMount): PartialItem {
  const { path, folder, row } = mount;
  const countEntries = (part: string): number => draft.sides.backup.survey.parts.get(part)?.entries ?? 0;
  const counted = COUNTED_FOLDERS.find(({ types }) => types.some((type) => type === row.type));
  return {
    kind: kindOfMount(mount),
    path,
    id: row.uuid,
    type: row.type,
    entries: lastingParts(mount).reduce((sum, part) => sum + countEntries(part), 0),
    ...(counted && { [counted.what]: countEntries(folder + counted.folder) }),
    ...(isExternal(draft, mount) && { untried: 'ExternalPlugin' }),
  };
}

/** The keys of the entries in a catalog that can serve a mount. Any version serves one that follows the latest. */
function pluginsFor({ root }: SnapshotInventory, { table, row }: PlacedMount): string[] {
  const name = PLUGIN_CATALOG + encodeKeyPart(`${table === 'auth' ? 'auth' : 'secret'}/${row.type}`);
  const wanted = row.plugin_version === '' ? name : `${name}/${row.plugin_version}`;
  const isFit = (key: string): boolean =>
    row.plugin_version === 'latest' ? key.startsWith(`${name}/`) : key === wanted;
  return keysBelow(root, name).filter(isFit);
}

function isExternal({ sides }: Draft, mount: PlacedMount): boolean {
  return isExternalMount(mount.row, pluginsFor(sides.backup, mount).length > 0 ? [mount.row.type] : []);
}

/** Adds the external plugins that the planned mounts need, where the live catalog lacks them. */
export function takePlugins(draft: Draft): void {
  const { backup, live } = draft.sides;
  const nameOf = (key: string): string => decodeKeyPart(key.slice(PLUGIN_CATALOG.length));
  for (const mount of draft.rows.filter((each) => isExternal(draft, each) && pluginsFor(live, each).length === 0)) {
    const keys = pluginsFor(backup, mount);
    const registered = keys.filter((key) => storedFieldsIn(backup.plaintext(key)).declarative !== true);
    const declared = keys.at(-1);
    if (declared !== undefined && registered.length === 0)
      draft.obstacles.push({ path: mount.path, reason: 'NeedsDeclared', plugin: nameOf(declared) });
    for (const key of registered.filter((each) => !draft.changes.written.has(each))) {
      draft.copy(key);
      draft.list({ kind: 'plugin', path: `sys/plugins/catalog/${nameOf(key)}`, untried: 'ExternalPlugin' });
    }
  }
}
