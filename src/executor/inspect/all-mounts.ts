/** The secrets engines and auth methods of all namespaces in a backup. */
import { type ListedMount, type Origin } from '../../api/recovered.ts';
import { isBuiltIn } from '../../archive/lasting-entries.ts';
import { type MountTables } from '../../archive/opened-backup.ts';
import { mountIn, type MountInBackup } from './items.ts';

/** Lists the mounts of a namespace and of the open namespaces below it, including those that every namespace has. */
export async function mountsBelow(backup: MountTables, namespace = ''): Promise<MountInBackup[]> {
  const mounts: MountInBackup[] = [];
  for (const table of ['mounts', 'auth'] as const)
    for (const entry of await backup.mounts(namespace, table)) mounts.push(mountIn(namespace, table, entry));
  for (const name of await backup.namespaces(namespace)) {
    if ((await backup.namespaceState(namespace, name)) === 'open')
      mounts.push(...(await mountsBelow(backup, namespace + name)));
  }
  return mounts;
}

/** Lists the mounts that a user has enabled, in the form in which they are sent. */
export async function listMounts(backup: MountTables): Promise<ListedMount[]> {
  return (await mountsBelow(backup))
    .filter(({ entry, mount }) => !isBuiltIn(entry) && mount !== 'auth/token/')
    .map(({ namespace, mount, type, entry }) => ({ namespace, mount, type, mountId: entry.uuid }));
}

/** What tells a namespace from a later one of the same name: the UUID of its cubbyhole, which any token may see. */
export async function namespaceIdOf(backup: MountTables, namespace: string): Promise<string | undefined> {
  return (await backup.mounts(namespace, 'mounts')).find(([path]) => path === 'cubbyhole/')?.[1].uuid;
}

/** The IDs of the open namespaces that lead to a path; undefined if it is in the root namespace. */
export async function namespaceIdsAlong(backup: MountTables, path: string): Promise<Origin['namespaceIds']> {
  const ids = new Map<string, string>();
  let parent = '';
  for (const name of path.split('/').map((each) => `${each}/`)) {
    const isChild = (await backup.namespaces(parent)).includes(name);
    if (!isChild || (await backup.namespaceState(parent, name)) !== 'open') break;
    parent += name;
    const id = await namespaceIdOf(backup, parent);
    if (id !== undefined) ids.set(parent, id);
  }
  return ids.size === 0 ? undefined : Object.fromEntries(ids);
}
