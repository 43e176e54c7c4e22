/**
 * Finds what named a returning ID in the backup, and no longer does. It searches plaintexts, so it needs to know no
 * field: an MFA enforcement that was rewritten for a new auth method shows like a policy with a template.
 */
import type { LostReference } from '../../api/partial-restore.ts';
import { MFA_ENFORCEMENTS } from '../../archive/single-entries.ts';
import { IDENTITY_FIELDS, textsIn } from '../identities/fields.ts';
import { listIdentities } from '../identities/list.ts';
import type { SnapshotInventory } from '../inventory.ts';
import { type OwnObject, ownObjectsOf, readOwnObject, uuidsIn } from '../own-objects.ts';
import type { MergePlan } from '../plan.ts';
import type { MergeSources } from '../sources.ts';
import { storedFieldsIn } from '../stored-fields.ts';
import { type ReadObject, Restrictions } from './restrictions.ts';
import { findLostPoliciesOfRoles } from './role-policies.ts';

/**
 * The lost references of a plan.
 * @param backup reads its bytes again, which is needed only if a policy is gone
 * @throws {UnknownLayout}
 */
export async function findLostReferences(
  plan: MergePlan,
  merged: SnapshotInventory,
  backup: MergeSources['backup'],
): Promise<LostReference[]> {
  if (plan.items.length === 0) return [];
  const returning = new ReturningIds(plan);
  // Identities name nothing else, and reading them all takes time in which clients must not write.
  const hasIdentities = plan.items.some(({ kind }) => ['auth', 'entity', 'group', 'mfa'].includes(kind));
  const before = objectsOf(plan.sides.backup, hasIdentities);
  const after = objectsOf(merged, hasIdentities);
  const restrictions = new Restrictions(before);
  const twinOf = twinsIn(after);
  const lostPolicies = restrictions.policies.filter((each) => !twinOf(each));
  const ofRoles = await findLostPoliciesOfRoles(plan, restrictions, lostPolicies, backup);
  const found = before.flatMap((object) => {
    const twin = twinOf(object);
    const named = returning.namedIn(object.message).filter(([id]) => !object.id.includes(id));
    const kept = new Map(twin && named.length > 0 ? returning.namedIn(twin.message) : []);
    const lost = named.filter(([id]) => !kept.has(id));
    const ofObject = lost.map(([id, to]) =>
      reference(object, to, twin, { restricts: restrictions.restrictsBy(object, id) }),
    );
    // An identity that has stayed gets its login back with the auth method of its alias.
    const methods = twin ? named.flatMap(([id, path]) => (returning.isAccessor(id) ? path : [])) : [];
    const logins = returning.has(object.id) ? [object.path] : methods;
    const needed = logins.length > 0 ? restrictions.above(object).filter((each) => !twinOf(each)) : [];
    return [
      ...ofObject,
      ...needed.flatMap((each) => logins.map((to) => reference(each, to, undefined, { restricts: true }))),
    ];
  });
  // What is gone and restricts nothing stands among the missing items.
  const all = [...found.filter(({ isGone, restricts }) => restricts || !isGone), ...ofRoles];
  return [...new Map(all.map((each) => [JSON.stringify(each), each])).values(), ...lostQuotas(plan, merged)];
}

function reference(
  { path }: ReadObject,
  to: string,
  twin: ReadObject | undefined,
  { restricts }: { readonly restricts: boolean },
): LostReference {
  return { path, to, isGone: twin === undefined, restricts };
}

/** The IDs of the items that come back, each with the path of its item. */
class ReturningIds {
  readonly #byUuid = new Map<string, string>();
  readonly #byAccessor = new Map<string, string>();

  constructor({ items, sides }: MergePlan) {
    for (const { kind, path, id = '', putBack } of items) {
      if (putBack !== undefined || kind === 'alias') continue;
      // An MFA method has its ID as its name.
      for (const uuid of uuidsIn(kind === 'mfa' ? path : id)) this.#byUuid.set(uuid, path);
      const accessor = sides.backup.mounts.get(id)?.row.accessor;
      if (accessor) this.#byAccessor.set(accessor, path);
    }
  }

  has(id: string): boolean {
    return uuidsIn(id).some((uuid) => this.#byUuid.has(uuid));
  }

  namedIn(plaintext: Buffer): (readonly [id: string, path: string])[] {
    const uuids = [...new Set(uuidsIn(plaintext))].flatMap((uuid) => {
      const path = this.#byUuid.get(uuid);
      return path === undefined ? [] : [[uuid, path] as const];
    });
    return [...uuids, ...this.#byAccessor.entries().filter(([accessor]) => plaintext.includes(accessor))];
  }

  isAccessor(id: string): boolean {
    return this.#byAccessor.has(id);
  }
}

function objectsOf(side: SnapshotInventory, hasIdentities: boolean): ReadObject[] {
  return side.namespaces.flatMap((placed) => {
    const namespace = placed.path;
    const kindOf = ({ kind, key }: OwnObject): 'policy' | 'enforcement' | 'other' =>
      key.startsWith(placed.storage.prefix + MFA_ENFORCEMENTS.folder)
        ? 'enforcement'
        : kind === 'policy'
          ? kind
          : 'other';
    const own = ownObjectsOf(side, placed).map((each) => ({
      kind: kindOf(each),
      id: each.key,
      path: each.path,
      namespace,
      message: readOwnObject(side, each),
    }));
    return [...own, ...(hasIdentities ? listIdentities(side, placed) : []).map((each) => ({ ...each, namespace }))];
  });
}

/**
 * Returns what finds an object in the merged data. An entity may have been merged into another, and an enforcement that
 * was created again has only its name.
 */
function twinsIn(objects: readonly ReadObject[]): (object: ReadObject) => ReadObject | undefined {
  const idsOf = (each: ReadObject): string[] => [
    each.id,
    ...(each.kind === 'entity' ? textsIn(each, IDENTITY_FIELDS.entity.mergedIds) : []),
  ];
  const byId = new Map(objects.flatMap((each) => idsOf(each).map((id) => [id, each] as const)));
  const byPath = new Map(objects.map((each) => [each.path, each]));
  return ({ id, kind, path }) => byId.get(id) ?? (kind === 'enforcement' ? byPath.get(path) : undefined);
}

/** A quota names its mount or namespace by path, and is deleted with it. It slows clients down, and denies none. */
function lostQuotas({ sides: { backup }, items }: MergePlan, merged: SnapshotInventory): LostReference[] {
  const places = items.filter(({ kind }) => kind === 'engine' || kind === 'auth' || kind === 'namespace');
  const quotas = ownObjectsOf(backup, backup.root).filter(
    ({ kind, key }) => kind === 'quota' && !merged.survey.held.has(key),
  );
  return quotas.flatMap(({ key, path }) => {
    const { namespace_path: namespace = '', mount_path: mount = '' } = storedFieldsIn(backup.plaintext(key));
    const limited = (namespace === 'root' ? '' : namespace) + mount;
    const to = places.findLast((each) => limited.startsWith(each.path))?.path;
    return to === undefined ? [] : [{ path, to, isGone: true, restricts: false }];
  });
}
