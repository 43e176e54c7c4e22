/** Decides which objects of a backup restrict access, so that a client could do more without them. */
import { IDENTITY_FIELDS as FIELDS, isDisabledEntity, textsIn } from '../identities/fields.ts';
import type { ListedIdentity } from '../identities/list.ts';
import { storedFieldsIn } from '../stored-fields.ts';

/** An object or an identity, with its content. */
export type ReadObject = (
  ListedIdentity | { readonly kind: 'policy' | 'enforcement' | 'other'; readonly id: string }
) & {
  readonly path: string;
  /** With its final slash; empty for the root namespace. */
  readonly namespace: string;
  readonly message: Buffer;
};

/** What takes away a right that another policy of the same token gives. */
const DENIES = /"deny"|denied_parameters/;

const textOf = ({ message }: ReadObject): string => storedFieldsIn(message).Raw ?? '';

/** The restrictions of one backup. */
export class Restrictions {
  readonly #denying: ReadonlyMap<string, ReadObject>;
  readonly #enforcements: readonly ReadObject[];
  readonly #groups: ReadonlyMap<string, ReadObject>;
  readonly #groupsByMember = new Map<string, ReadObject[]>();

  constructor(objects: readonly ReadObject[]) {
    const ofKind = (wanted: ReadObject['kind']): ReadObject[] => objects.filter(({ kind }) => kind === wanted);
    this.#denying = new Map(ofKind('policy').flatMap((each) => (DENIES.test(textOf(each)) ? [[each.path, each]] : [])));
    this.#enforcements = ofKind('enforcement');
    this.#groups = new Map(ofKind('group').map((group) => [group.id, group]));
    for (const group of this.#groups.values()) {
      for (const id of textsIn(group, FIELDS.group.memberIds))
        this.#groupsByMember.set(id, [...(this.#groupsByMember.get(id) ?? []), group]);
    }
  }

  /** The policies that take a right away. */
  get denyingPolicies(): ReadObject[] {
    return [...this.#denying.values()];
  }

  /** Whether an object restricts what has an ID that it names. */
  restrictsBy(object: ReadObject, id: string): boolean {
    if (object.kind !== 'policy') return this.#restricts(object, new Set());
    // A policy in JSON is not divided, and so counts as a whole.
    return textOf(object)
      .split(/\bpath\s+"/)
      .some((rule) => rule.includes(id) && DENIES.test(rule));
  }

  /** The policies and groups that restrict an identity, also through other groups. */
  above(identity: ReadObject): ReadObject[] {
    const all = new Set([identity]);
    for (const each of all) for (const group of this.#groupsOf(each)) all.add(group);
    const groups = [...all].slice(1).filter((group) => this.#restricts(group, new Set()));
    return [...[identity, ...groups].flatMap((each) => this.#policiesOf(each)), ...groups];
  }

  #restricts(object: ReadObject, seen: Set<string>): boolean {
    const { kind, id, message } = object;
    if (kind !== 'entity' && kind !== 'group') return kind === 'enforcement';
    if (seen.has(id)) return false;
    seen.add(id);
    return (
      (kind === 'entity' && isDisabledEntity(message)) ||
      this.#policiesOf(object).length > 0 ||
      this.#enforcements.some((each) => each.message.includes(id)) ||
      this.#groupsOf(object).some((each) => this.#restricts(each, seen))
    );
  }

  #policiesOf(identity: ReadObject): ReadObject[] {
    const { kind, namespace } = identity;
    const names = kind === 'entity' || kind === 'group' ? textsIn(identity, FIELDS[kind].policies) : [];
    return names.flatMap((name) => this.#denying.get(`${namespace}sys/policies/acl/${name.toLowerCase()}`) ?? []);
  }

  /** The groups of an entity, or the parents of a group. */
  #groupsOf(object: ReadObject): ReadObject[] {
    const ids = object.kind === 'group' ? textsIn(object, FIELDS.group.parentIds) : [];
    return [...ids.flatMap((id) => this.#groups.get(id) ?? []), ...(this.#groupsByMember.get(object.id) ?? [])];
  }
}
