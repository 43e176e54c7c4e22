/** Decides which objects of a backup restrict access, so that a client could do more without them. */
import { Policies } from '../../policies/restrictions.ts';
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

const ACL = 'sys/policies/acl/';

/** The name of an ACL policy. */
export const policyNameOf = ({ path, namespace }: ReadObject): string => path.slice(namespace.length + ACL.length);

/** The restrictions of one backup. */
export class Restrictions {
  readonly #policies: ReadonlyMap<string, ReadObject>;
  readonly #byNamespace = new Map<string, Policies>();
  readonly #enforcements: readonly ReadObject[];
  readonly #groups: ReadonlyMap<string, ReadObject>;
  readonly #groupsByMember = new Map<string, ReadObject[]>();

  constructor(objects: readonly ReadObject[]) {
    const ofKind = (wanted: ReadObject['kind']): ReadObject[] => objects.filter(({ kind }) => kind === wanted);
    const acl = ofKind('policy').filter(({ path, namespace }) => path.startsWith(namespace + ACL));
    this.#policies = new Map(acl.map((each) => [each.path, each]));
    this.#enforcements = ofKind('enforcement');
    this.#groups = new Map(ofKind('group').map((group) => [group.id, group]));
    for (const group of this.#groups.values()) {
      for (const id of textsIn(group, FIELDS.group.memberIds))
        this.#groupsByMember.set(id, [...(this.#groupsByMember.get(id) ?? []), group]);
    }
  }

  /** The ACL policies of all namespaces. */
  get policies(): ReadObject[] {
    return [...this.#policies.values()];
  }

  /** The ACL policies of one namespace. */
  policiesIn(namespace: string): Policies {
    return this.#byNamespace.getOrInsertComputed(namespace, () => {
      const own = this.policies.filter((each) => each.namespace === namespace);
      return new Policies(own.map((each) => [policyNameOf(each), storedFieldsIn(each.message).Raw ?? '']));
    });
  }

  /** Whether an object restricts what has an ID that it names. */
  restrictsBy(object: ReadObject, id: string): boolean {
    if (object.kind !== 'policy') return this.#restricts(object);
    if (!this.#policies.has(object.path)) return false;
    return this.policiesIn(object.namespace).restrictionBy(policyNameOf(object), { word: id }) !== undefined;
  }

  /** The policies and groups that restrict an identity, also through other groups. */
  above(identity: ReadObject): ReadObject[] {
    const all = this.#withGroups(identity);
    const heldWith = all.flatMap(policyNamesOf);
    const groups = all.slice(1).filter((group) => this.#restricts(group, heldWith));
    return [...[identity, ...groups].flatMap((each) => this.#restrictingPoliciesOf(each, heldWith)), ...groups];
  }

  /** @param heldWith the policies of a member that it has from elsewhere */
  #restricts(object: ReadObject, heldWith: readonly string[] = []): boolean {
    const { kind, message } = object;
    if (kind !== 'entity' && kind !== 'group') return kind === 'enforcement';
    if (kind === 'entity' && isDisabledEntity(message)) return true;
    const all = this.#withGroups(object);
    const held = [...heldWith, ...all.flatMap(policyNamesOf)];
    return all.some(
      (each) =>
        this.#restrictingPoliciesOf(each, held).length > 0 ||
        this.#enforcements.some((enforcement) => enforcement.message.includes(each.id)),
    );
  }

  #restrictingPoliciesOf(identity: ReadObject, heldWith: readonly string[]): ReadObject[] {
    const { namespace } = identity;
    return policyNamesOf(identity)
      .filter((name) => this.policiesIn(namespace).restrictionBy(name, { heldWith }) !== undefined)
      .flatMap((name) => this.#policies.get(namespace + ACL + name.toLowerCase()) ?? []);
  }

  /** An identity, and then all groups that it is in, also through other groups. */
  #withGroups(identity: ReadObject): ReadObject[] {
    const all = new Set([identity]);
    for (const each of all) for (const group of this.#groupsOf(each)) all.add(group);
    return [...all];
  }

  /** The groups of an entity, or the parents of a group. */
  #groupsOf(object: ReadObject): ReadObject[] {
    const ids = object.kind === 'group' ? textsIn(object, FIELDS.group.parentIds) : [];
    return [...ids.flatMap((id) => this.#groups.get(id) ?? []), ...(this.#groupsByMember.get(object.id) ?? [])];
  }
}

function policyNamesOf(identity: ReadObject): string[] {
  const { kind } = identity;
  return kind === 'entity' || kind === 'group' ? textsIn(identity, FIELDS[kind].policies) : [];
}
