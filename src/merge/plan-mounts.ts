/** Decides about one secrets engine or auth method of the backup. */
import type { PartialItem } from '../api/partial-restore.ts';
import { STORED } from '../archive/engine-storage.ts';
import { isBuiltIn } from '../archive/lasting-entries.ts';
import { encodeKeyPart } from '../reader/namespace-storage.ts';
import type { Draft, Newcomer } from './draft.ts';
import type { PlacedMount, PlacedNamespace } from './inventory.ts';
import { COUNTED_FOLDERS, MOUNT_PARTS } from './parts.ts';
import { PLUGIN_CATALOG } from './single-entries.ts';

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

/** Plans a named mount that still exists. Repeating a restore must not discard what was written since. */
function planExisting(draft: Draft, mount: PlacedMount): void {
  const restored = draft.runsBefore(mount).findLast(({ unconfirmedFrom }) => unconfirmedFrom === undefined);
  if (restored === undefined) draft.existing.push(mount);
  else draft.backAlready.push({ path: mount.path, time: restored.time.toISOString() });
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
    ...(pluginOf(draft, mount) !== undefined && { untried: 'ExternalPlugin' }),
  };
}

/** The name of a mount's plugin in the catalog of the backup; undefined if it is built in. */
function pluginOf({ sides }: Draft, { table, row }: PlacedMount): string | undefined {
  const name = [table === 'auth' ? 'auth' : 'secret', row.type, row.plugin_version].filter(Boolean).join('/');
  return sides.backup.survey.held.has(PLUGIN_CATALOG + encodeKeyPart(name)) ? name : undefined;
}

/** Adds the external plugins that the planned mounts need, where the live catalog lacks them. */
export function takePlugins(draft: Draft): void {
  for (const name of draft.rows.flatMap((mount) => pluginOf(draft, mount) ?? [])) {
    const key = PLUGIN_CATALOG + encodeKeyPart(name);
    if (draft.sides.live.survey.held.has(key) || draft.changes.written.has(key)) continue;
    draft.copy(key);
    draft.list({ kind: 'plugin', path: `sys/plugins/catalog/${name}`, untried: 'ExternalPlugin' });
  }
}
