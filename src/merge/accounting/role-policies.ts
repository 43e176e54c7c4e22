/**
 * Finds the policies that restrict, are gone, and are named by a role or user that comes back. It searches the
 * plaintexts of the auth method for their names, so it needs to know no type of auth method.
 */
import type { LostReference } from '../../api/partial-restore.ts';
import { STORED } from '../../archive/engine-storage.ts';
import type { Policies } from '../../policies/restrictions.ts';
import { EntryStream } from '../../reader/entry-stream.ts';
import type { PlacedMount } from '../inventory.ts';
import { MOUNT_PARTS, partOf } from '../parts.ts';
import type { MergePlan } from '../plan.ts';
import type { MergeSources } from '../sources.ts';
import { policyNameOf, type ReadObject, type Restrictions } from './restrictions.ts';

/** An auth method that comes back, with the policies of its namespace. */
interface Searched {
  readonly mount: PlacedMount;
  readonly policies: Policies;
  /** The paths of those that are lost, by their names. */
  readonly lost: ReadonlyMap<string, string>;
}

/**
 * The lost policies of returning roles and users. The backup is read only if its auth methods can have any.
 * @param lost the policies that the merged data lacks
 */
export async function findLostPoliciesOfRoles(
  plan: MergePlan,
  restrictions: Restrictions,
  lost: readonly ReadObject[],
  chunks: MergeSources['backup'],
): Promise<LostReference[]> {
  // Secret IDs name no policy, and can be millions.
  const parts = MOUNT_PARTS.filter((part) => part !== STORED.approle.secretIds);
  const byPart = new Map(
    searchedIn(plan, restrictions, lost).flatMap((each) =>
      parts.map((part) => [each.mount.folder + part, each] as const),
    ),
  );
  if (byPart.size === 0) return [];
  const found = new Map<string, LostReference>();
  await using stream = new EntryStream(chunks(), (key, value) => {
    const searched = byPart.get(partOf(key));
    if (searched === undefined) return;
    const { mount, policies } = searched;
    const text = String(plan.sides.backup.plaintext(key, value)).toLowerCase();
    // A policy stands in a list of JSON, or in a string with commas.
    const words = text.split(/[",]/).map((word) => word.trim());
    for (const name of words) {
      const path = searched.lost.get(name);
      if (path !== undefined && policies.restrictionBy(name, { heldWith: words }) !== undefined)
        found.set(`${path} ${mount.path}`, { path, to: mount.path, isGone: true, restricts: true });
    }
  });
  while ((await stream.advance()) === undefined);
  return [...found.values()];
}

function searchedIn(
  { sides: { backup }, items }: MergePlan,
  restrictions: Restrictions,
  lostPolicies: readonly ReadObject[],
): Searched[] {
  const returning = new Set(items.flatMap(({ kind, path }) => (kind === 'auth' ? path : [])));
  return backup.namespaces.flatMap((namespace) => {
    const mounts = namespace.mounts.filter(({ path }) => returning.has(path));
    const own = lostPolicies.filter((each) => each.namespace === namespace.path);
    if (mounts.length === 0 || own.length === 0) return [];
    const policies = restrictions.policiesIn(namespace.path);
    const lost = new Map(own.map((each) => [policyNameOf(each), each.path]));
    return mounts.map((mount) => ({ mount, policies, lost }));
  });
}
