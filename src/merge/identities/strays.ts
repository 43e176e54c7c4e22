/**
 * A login whose entity is gone creates a new one, with none of the old rights and restrictions. Such a stray entity
 * gives way to the original. Machines log in again at once, so nobody could remove them all before a restore.
 */
import { dropFields } from '../../archive/protobuf.ts';
import type { MergeSides, SnapshotInventory } from '../inventory.ts';
import { ownObjectsOf, readOwnObject, uuidsIn } from '../own-objects.ts';
import { type IdentityBuckets, identityFields, type PackedItem, repeatedField, textField } from './buckets.ts';
import { IDENTITY_FIELDS as FIELDS, textsIn } from './fields.ts';

/** The name that a server gives an entity. OpenBao adds the ID of its namespace. */
const GENERATED_NAME = /^entity_[0-9a-f]{8}(?:\.\w+)?$/;
/** The fields that a login sets: aliases, ID, name, two times, bucket and namespace. */
const SET_BY_LOGIN: ReadonlySet<number> = new Set([1, 2, 3, 5, 6, 9, 12]);

/** The identities of a namespace on both sides. */
export type IdentityFamilies = Readonly<Record<'entities' | 'local' | 'groups', MergeSides<IdentityBuckets>>>;

/** The live entities of a namespace that only a login has made, and that nobody has changed. */
export class StrayEntities {
  readonly #live: SnapshotInventory;
  readonly #families: IdentityFamilies;
  readonly #removed = new Set<string>();
  #named: ReadonlySet<string> | undefined;

  constructor(live: SnapshotInventory, families: IdentityFamilies) {
    this.#live = live;
    this.#families = families;
  }

  /** Deletes an entity with its alias, if it is one of them. @returns its name in that case */
  remove(id: string): string | undefined {
    const { entities, local } = this.#families;
    const entity = entities.live.items.get(id);
    if (entity === undefined || entities.backup.items.has(id) || !this.#isUntouched(entity)) return undefined;
    for (const { live } of [entities, local]) live.remove(id);
    this.#removed.add(id);
    return textField(entity.message, FIELDS.entity.name);
  }

  /** Takes the deleted entities out of the external groups, which their logins have put them into. */
  leaveGroups(): void {
    const { live } = this.#families.groups;
    const isRemoved = (id: Buffer): boolean => this.#removed.has(String(id));
    for (const group of [...live.items.values()]) {
      if (repeatedField(group.message, FIELDS.group.memberIds).some(isRemoved))
        live.put({ ...group, message: dropFields(group.message, FIELDS.group.memberIds, isRemoved) });
    }
  }

  #isUntouched({ id, message }: PackedItem): boolean {
    const local = this.#families.local.live.items.get(id)?.message ?? [];
    const [alias, ...others] = [message, local].flat().flatMap((each) => repeatedField(each, FIELDS.entity.aliases));
    const named = (this.#named ??= this.#idsNamedByPeople());
    return (
      GENERATED_NAME.test(textField(message, FIELDS.entity.name)) &&
      identityFields(message).every(({ number }) => SET_BY_LOGIN.has(number)) &&
      alias !== undefined &&
      others.length === 0 &&
      repeatedField(alias, FIELDS.alias.customMetadata).length === 0 &&
      !uuidsIn(id).some((each) => named.has(each))
    );
  }

  /** The members of internal groups, and the IDs in any policy, enforcement or other object. */
  #idsNamedByPeople(): Set<string> {
    const live = this.#live;
    const groups = [...this.#families.groups.live.items.values()];
    const internal = groups.filter(({ message }) => textField(message, FIELDS.group.type) !== 'external');
    const objects = live.namespaces.flatMap((namespace) => ownObjectsOf(live, namespace));
    return new Set([
      ...internal.flatMap((group) => textsIn(group, FIELDS.group.memberIds)).flatMap((id) => uuidsIn(id)),
      ...objects.flatMap((each) => uuidsIn(readOwnObject(live, each))),
    ]);
  }
}
