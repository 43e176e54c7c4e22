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
import { IDENTITY_FIELDS as FIELDS, isDisabledEntity, textsIn } from './fields.ts';

type Buckets = MergeSides<IdentityBuckets>;

/** Entities or groups. */
interface Family {
  readonly kind: 'entity' | 'group';
  readonly buckets: Buckets;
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
  const open = (family: ConstructorParameters<typeof IdentityBuckets>[2]): Buckets => ({
    backup: new IdentityBuckets(draft.sides.backup, both.backup, family),
    live: new IdentityBuckets(draft.sides.live, both.live, family),
  });
  const [entities, local, groups] = [open('Entity'), open('LocalAliases'), open('Group')];
  const merged = new Map<string, string>();
  for (const item of entities.live.items.values())
    for (const id of textsIn(item, FIELDS.entity.mergedIds)) merged.set(id, item.id);
  const entityIds = planFamily(draft, both, { kind: 'entity', buckets: entities, local, merged });
  const groupIds = planFamily(draft, both, { kind: 'group', buckets: groups });
  link(groups, groupIds, { field: FIELDS.group.memberIds, targets: entities.live, returned: entityIds, merged });
  link(groups, groupIds, { field: FIELDS.group.parentIds, targets: groups.live, returned: groupIds });
  refuseCycles(draft, groups.live, groupIds);
  for (const [key, plaintext] of [entities, local, groups].flatMap(({ live }) => live.changedEntries()))
    draft.changes.written.set(key, plaintext);
  return entityIds;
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
function planFamily(draft: Draft, both: MergeSides<PlacedNamespace>, family: Family): Set<string> {
  const { kind, buckets, merged } = family;
  const namespace = both.backup.path;
  const nameOf = ({ message }: PackedItem): string => textField(message, FIELDS[kind].name);
  const living = [...buckets.live.items.values()];
  const idByName = new Map(living.map((item) => [nameOf(item).toLowerCase(), item.id]));
  const liveAliases = living.flatMap(({ id }) => aliasesOf(family, 'live', id));
  const aliases = new LiveAliases(draft, both.backup, kind, liveAliases);
  const returned = new Set<string>();
  const wanted = buckets.backup.items.values().filter(({ id }) => merged?.has(id) !== true);
  for (const item of wanted) {
    const { id } = item;
    const path = `${namespace}identity/${kind}/name/${nameOf(item)}`;
    const own = aliasesOf(family, 'backup', id);
    if (draft.claimException(path) || (own.length > 0 && own.every((alias) => aliases.isExcepted(alias)))) continue;
    const isLost = !buckets.live.items.has(id);
    for (const alias of own.filter((each) => aliases.lacks(each))) aliases.add(alias, path);
    store(family, id, isLost, aliases);
    if (!isLost) continue;
    returned.add(id);
    draft.list(itemOf(item, kind, path));
    const name = idByName.get(nameOf(item).toLowerCase());
    if (name !== undefined) draft.obstacles.push({ path, reason: 'Taken', by: { kind, namespace, name } });
  }
  return returned;
}

function itemOf({ id, message }: PackedItem, kind: Family['kind'], path: string): PartialItem {
  const isDisabled = kind === 'entity' && isDisabledEntity(message);
  return { kind, path, id, ...(isDisabled && { isDisabled }) };
}

function aliasesOf({ kind, buckets, local }: Family, side: keyof Buckets, id: string): Buffer[] {
  const items = [buckets, local].flatMap((each) => each?.[side].items.get(id) ?? []);
  return items.flatMap(({ message }) => repeatedField(message, FIELDS[kind].aliases));
}

/** Puts a lost identity, or the lost aliases of a live one, into the live buckets. */
function store({ kind, buckets, local }: Family, id: string, isLost: boolean, aliases: LiveAliases): void {
  const field = FIELDS[kind].aliases;
  for (const { backup, live } of local ? [buckets, local] : [buckets]) {
    const [old, current] = [backup.items.get(id), live.items.get(id)];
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
