/**
 * Adds the entities, groups and aliases that a namespace has lost. A live one keeps all its fields, and gains only its
 * lost aliases and its links to what comes back.
 */
import type { PartialItem } from '../../api/partial-restore.ts';
import { dropFields, encodeField } from '../../archive/protobuf.ts';
import { UnknownLayout } from '../../reader/failures.ts';
import type { Draft } from '../draft.ts';
import { identityFolderOf, type MergeSides, type PlacedNamespace } from '../inventory.ts';
import { LiveAliases } from './aliases.ts';
import { IdentityBuckets, type PackedItem, repeatedField, textField } from './buckets.ts';
import { IDENTITY_FIELDS as FIELDS, identityPathOf, isDisabledEntity, textsIn } from './fields.ts';
import { type IdentityFamilies, StrayEntities } from './strays.ts';

type Buckets = MergeSides<IdentityBuckets>;

/** Entities or groups. */
interface Family {
  readonly kind: 'entity' | 'group';
  readonly buckets: Buckets;
  readonly groupsOf: ReadonlyMap<string, readonly string[]>;
  readonly strays?: StrayEntities;
  /** The buckets with the aliases of local auth methods. Entities have those aliases apart, under their own IDs. */
  readonly local?: Buckets;
  /** The IDs of the entities that were merged into a live one, and so are not lost. */
  readonly merged?: ReadonlyMap<string, string>;
}

/**
 * Plans the identities of a namespace that both sides have.
 * @returns the IDs of the entities that come back
 * @throws {UnknownLayout}
 */
export function planIdentities(draft: Draft, both: MergeSides<PlacedNamespace>): Set<string> {
  if (identityFolderOf(both.backup) !== identityFolderOf(both.live))
    throw new UnknownLayout('has another identity store than the live data');
  const families = openFamilies(draft, both.backup, both.live);
  const entityIds = planFamilies(draft, both.backup, families);
  write(draft, families);
  return entityIds;
}

/**
 * Lists the identities of a namespace that comes back whole. Its buckets are written anew only if some are left out.
 * @throws {UnknownLayout}
 */
export function planIdentitiesOfLost(draft: Draft, namespace: PlacedNamespace): void {
  const families = openFamilies(draft, namespace, undefined);
  planFamilies(draft, namespace, families);
  if (!['identity/', 'auth/'].some((folder) => draft.hasExceptionIn(namespace.path + folder))) return;
  for (const key of Object.values(families).flatMap(({ backup }) => backup.keys)) draft.changes.withheld.add(key);
  write(draft, families);
}

function openFamilies({ sides }: Draft, backup: PlacedNamespace, live: PlacedNamespace | undefined): IdentityFamilies {
  const open = (family: ConstructorParameters<typeof IdentityBuckets>[2]): Buckets => ({
    backup: new IdentityBuckets(sides.backup, backup, family),
    live: new IdentityBuckets(live && sides.live, live ?? backup, family),
  });
  return { entities: open('Entity'), local: open('LocalAliases'), groups: open('Group') };
}

function write({ changes }: Draft, families: IdentityFamilies): void {
  for (const [key, plaintext] of Object.values(families).flatMap(({ live }) => live.changedEntries()))
    changes.written.set(key, plaintext);
}

/** Changes the live buckets. @returns the IDs of the entities that come back */
function planFamilies(draft: Draft, namespace: PlacedNamespace, families: IdentityFamilies): Set<string> {
  const { entities, local, groups } = families;
  const merged = new Map<string, string>();
  for (const item of entities.live.items.values())
    for (const id of textsIn(item, FIELDS.entity.mergedIds)) merged.set(id, item.id);
  const strays = new StrayEntities(draft.sides.live, families);
  const groupsOf = groupNamesIn(groups.backup);
  const entityIds = planFamily(draft, namespace, {
    kind: 'entity',
    buckets: entities,
    groupsOf,
    local,
    merged,
    strays,
  });
  strays.leaveGroups();
  const groupIds = planFamily(draft, namespace, { kind: 'group', buckets: groups, groupsOf });
  link(groups, groupIds, { field: FIELDS.group.memberIds, targets: entities.live, returned: entityIds, merged });
  link(groups, groupIds, { field: FIELDS.group.parentIds, targets: groups.live, returned: groupIds });
  refuseCycles(draft, groups.live, groupIds);
  return entityIds;
}

/** The names of the groups that each entity and group is directly in, by its ID. */
function groupNamesIn({ items }: IdentityBuckets): Map<string, string[]> {
  const nameOf = ({ message }: PackedItem): string => textField(message, FIELDS.group.name);
  const names = new Map<string, string[]>();
  for (const group of items.values()) {
    const parents = textsIn(group, FIELDS.group.parentIds).flatMap((id) => items.get(id) ?? []);
    names.set(group.id, parents.map(nameOf));
    for (const id of textsIn(group, FIELDS.group.memberIds)) names.set(id, [...(names.get(id) ?? []), nameOf(group)]);
  }
  return names;
}

/** Refuses a group that would become its own ancestor, because the others were nested the other way since. */
function refuseCycles(draft: Draft, groups: IdentityBuckets, returned: ReadonlySet<string>): void {
  const parentsOf = (id: string): string[] => {
    const group = groups.items.get(id);
    return group === undefined ? [] : textsIn(group, FIELDS.group.parentIds);
  };
  for (const { id = '', path } of draft.items.filter((item) => returned.has(item.id ?? ''))) {
    const ancestors = new Set(parentsOf(id));
    for (const ancestor of ancestors) for (const parent of parentsOf(ancestor)) ancestors.add(parent);
    if (ancestors.has(id)) draft.obstacles.push({ path, reason: 'Cycle' });
  }
}

/** Plans the entities or the groups of a namespace. @returns the IDs of those that come back */
function planFamily(draft: Draft, placed: PlacedNamespace, family: Family): Set<string> {
  const { kind, buckets, merged } = family;
  const namespace = placed.path;
  const nameOf = ({ message }: PackedItem): string => textField(message, FIELDS[kind].name);
  const living = [...buckets.live.items.values()];
  const idByName = new Map(living.map((item) => [nameOf(item).toLowerCase(), item.id]));
  const liveAliases = living.flatMap(({ id }) => aliasesOf(family, 'live', id));
  const aliases = new LiveAliases(draft, placed, kind, liveAliases);
  const returned = new Set<string>();
  const wanted = buckets.backup.items.values().filter(({ id }) => merged?.has(id) !== true);
  for (const item of wanted) {
    const { id } = item;
    const path = identityPathOf(namespace, kind, nameOf(item));
    const own = aliasesOf(family, 'backup', id);
    if (draft.claimException(path) || (own.length > 0 && own.every((alias) => aliases.isExcepted(alias)))) continue;
    const isLost = !buckets.live.items.has(id);
    for (const alias of own.filter((each) => aliases.lacks(each))) aliases.add(alias, path, family.strays);
    store(family, id, isLost, aliases);
    if (!isLost) continue;
    returned.add(id);
    draft.list(itemOf(item, family, path));
    const name = idByName.get(nameOf(item).toLowerCase());
    if (name !== undefined) draft.obstacles.push({ path, reason: 'Taken', by: { kind, namespace, name } });
  }
  return returned;
}

function itemOf(item: PackedItem, { kind, groupsOf }: Family, path: string): PartialItem {
  const { id, message } = item;
  const policies = textsIn(item, FIELDS[kind].policies);
  const groups = groupsOf.get(id) ?? [];
  return {
    kind,
    path,
    id,
    ...(kind === 'entity' && isDisabledEntity(message) && { isDisabled: true }),
    ...(policies.length > 0 && { policies }),
    ...(groups.length > 0 && { groups }),
  };
}

function aliasesOf({ kind, buckets, local }: Family, side: keyof Buckets, id: string): Buffer[] {
  const items = [buckets, local].flatMap((each) => each?.[side].items.get(id) ?? []);
  return items.flatMap(({ message }) => repeatedField(message, FIELDS[kind].aliases));
}

/** Puts a lost identity, or the lost aliases of a live one, into the live buckets. */
function store({ kind, buckets, local }: Family, id: string, isLost: boolean, aliases: LiveAliases): void {
  const field = FIELDS[kind].aliases;
  for (const { backup, live } of local ? [buckets, local] : [buckets]) {
    const old = backup.items.get(id);
    const current = live.items.get(id);
    if (old === undefined) {
      // Deleting an entity can leave its local aliases behind, which must not come to life.
      if (isLost && current !== undefined) live.put({ ...current, message: Buffer.alloc(0) });
    } else if (isLost) {
      live.put({ ...old, message: dropFields(old.message, field, (alias) => !aliases.lacks(alias)) });
    } else {
      const lost = repeatedField(old.message, field).filter((alias) => aliases.lacks(alias));
      append(live, current ?? { ...old, message: Buffer.alloc(0) }, field, lost);
    }
  }
}

function append(live: IdentityBuckets, item: PackedItem, field: number, values: readonly (Buffer | string)[]): void {
  if (values.length === 0) return;
  live.put({ ...item, message: Buffer.concat([item.message, ...values.map((value) => encodeField(field, value))]) });
}

/** The members or the parents of groups. */
interface Links extends Pick<Family, 'merged'> {
  readonly field: number;
  /** All that a link can name, and those of them that come back. */
  readonly targets: IdentityBuckets;
  readonly returned: ReadonlySet<string>;
}

/**
 * Restores each link of which an end comes back: a group can deny as well as grant. A link between two live identities
 * stays as it is.
 */
function link({ backup, live }: Buckets, groupIds: ReadonlySet<string>, links: Links): void {
  const { field, targets, returned, merged } = links;
  for (const old of backup.items.values()) {
    const found = live.items.get(old.id);
    if (found === undefined) continue;
    const isLost = groupIds.has(old.id);
    const isDangling = (id: Buffer): boolean => !targets.items.has(String(id));
    const group = isLost ? { ...found, message: dropFields(found.message, field, isDangling) } : found;
    if (isLost) live.put(group);
    const wanted = textsIn(old, field)
      .map((id) => merged?.get(id) ?? id)
      .filter((id) => (isLost ? targets.items : returned).has(id));
    append(live, group, field, [...new Set(wanted).difference(new Set(textsIn(group, field)))]);
  }
}
