/**
 * Finds the policies that deny, are gone, and are named by a role or user that comes back. It searches the plaintexts
 * of the auth method for their names, so it needs to know no type of auth method.
 */
import type { LostReference } from '../../api/partial-restore.ts';
import { STORED } from '../../archive/engine-storage.ts';
import { EntryStream } from '../../reader/entry-stream.ts';
import type { PlacedMount } from '../inventory.ts';
import { MOUNT_PARTS, partOf } from '../parts.ts';
import type { MergePlan } from '../plan.ts';
import type { MergeSources } from '../sources.ts';
import type { ReadObject } from './restrictions.ts';

/** An auth method that comes back, with the paths of the lost policies of its namespace by their names. */
interface Searched {
  readonly mount: PlacedMount;
  readonly policies: ReadonlyMap<string, string>;
}

/**
 * The lost policies of returning roles and users. The backup is read only if its auth methods can have any.
 * @param lost the policies that deny, and that the merged data lacks
 */
export async function findLostPoliciesOfRoles(
  plan: MergePlan,
  lost: readonly ReadObject[],
  chunks: MergeSources['backup'],
): Promise<LostReference[]> {
  // Secret IDs name no policy, and can be millions.
  const parts = MOUNT_PARTS.filter((part) => part !== STORED.approle.secretIds);
  const byPart = new Map(
    searchedIn(plan, lost).flatMap((each) => parts.map((part) => [each.mount.folder + part, each] as const)),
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

function searchedIn({ sides: { backup }, items }: MergePlan, lost: readonly ReadObject[]): Searched[] {
  const returning = new Set(items.flatMap(({ kind, path }) => (kind === 'auth' ? path : [])));
  return backup.namespaces.flatMap((namespace) => {
    const folder = `${namespace.path}sys/policies/acl/`;
    const own = lost.filter(({ path }) => path.startsWith(folder));
    const policies = new Map(own.map(({ path }) => [path.slice(folder.length), path]));
    const mounts = namespace.mounts.filter(({ path }) => returning.has(path));
    return own.length > 0 ? mounts.map((mount) => ({ mount, policies })) : [];
  });
}
