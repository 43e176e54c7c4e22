/**
 * Finds the policies that deny, are gone, and are named by a role or user that comes back. It searches the plaintexts
 * of the auth method for their names, so it needs to know no type of auth method.
 */
import type { LostReference } from '../../api/partial-restore.ts';
import { STORED } from '../../archive/engine-storage.ts';
import { EntryStream } from '../../reader/entry-stream.ts';
import type { PlacedMount, SnapshotInventory } from '../inventory.ts';
import { ownObjectsOf, readOwnObject } from '../own-objects.ts';
import { MOUNT_PARTS, partOf } from '../parts.ts';
import type { MergePlan } from '../plan.ts';
import type { MergeSources } from '../sources.ts';
import { isDenyingPolicy } from './restrictions.ts';

/** An auth method that comes back, with the paths of the lost policies of its namespace by their names. */
interface Searched {
  readonly mount: PlacedMount;
  readonly policies: ReadonlyMap<string, string>;
}

/** The lost policies of returning roles and users. The backup is read only if its auth methods can have any. */
export async function findLostPoliciesOfRoles(
  plan: MergePlan,
  merged: SnapshotInventory,
  chunks: MergeSources['backup'],
): Promise<LostReference[]> {
  // Secret IDs name no policy, and can be millions.
  const parts = MOUNT_PARTS.filter((part) => part !== STORED.approle.secretIds);
  const byPart = new Map(
    searchedIn(plan, merged).flatMap((each) => parts.map((part) => [each.mount.folder + part, each] as const)),
  );
  if (byPart.size === 0) return [];
  const found = new Map<string, LostReference>();
  await using stream = new EntryStream(chunks(), (key, value) => {
    const { mount, policies } = byPart.get(partOf(key)) ?? {};
    if (mount === undefined) return;
    const text = String(plan.sides.backup.plaintext(key, value)).toLowerCase();
    // A policy stands in a list of JSON, or in a string with commas.
    for (const path of text.split(/[",]/).flatMap((word) => policies?.get(word.trim()) ?? []))
      found.set(`${path} ${mount.path}`, { path, to: mount.path, isGone: true, restricts: true });
  });
  while ((await stream.advance()) === undefined);
  return [...found.values()];
}

function searchedIn({ sides: { backup }, items }: MergePlan, merged: SnapshotInventory): Searched[] {
  const returning = new Set(items.flatMap(({ kind, path }) => (kind === 'auth' ? path : [])));
  return backup.namespaces.flatMap((namespace) => {
    const mounts = namespace.mounts.filter(({ path }) => returning.has(path));
    const folder = `${namespace.path}sys/policies/acl/`;
    const lost = (mounts.length > 0 ? ownObjectsOf(backup, namespace) : [])
      .filter(({ key, path }) => path.startsWith(folder) && !merged.survey.held.has(key))
      .filter((policy) => isDenyingPolicy({ message: readOwnObject(backup, policy) }));
    const policies = new Map(lost.map(({ path }) => [path.slice(folder.length), path]));
    return lost.length > 0 ? mounts.map((mount) => ({ mount, policies })) : [];
  });
}
