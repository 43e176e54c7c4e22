/** Who can call a server, and with which policies. */
import { stringsIn } from './ask.ts';
import { type ActiveEntity, type EntityAlias, isTemplate } from './entities.ts';
import type { RulesByPolicy } from './policy-rules.ts';
import { labelOfItem, type StoredItem } from './stored-items.ts';

/** What a token is made of. */
export interface TokenRecipe {
  readonly namespace: string;
  /** The names of its own policies within that namespace. */
  readonly tokenPolicies: readonly string[];
  readonly entity?: ActiveEntity | undefined;
}

/** An entity after one of its logins, a role, or a token with one policy. */
export interface Caller extends TokenRecipe {
  readonly label: string;
  /** The policies of its token and of its entity, each after the path of its namespace. */
  readonly policies: readonly string[];
}

/** What callers are made from. */
export interface CallerSources {
  readonly entities: readonly ActiveEntity[];
  readonly items: readonly StoredItem[];
  readonly policies: readonly { readonly namespace: string; readonly name: string }[];
  readonly rules: RulesByPolicy;
}

/** Roles that one entity is asked with at most. */
const MAX_LOGINS = 10;

/**
 * All callers of a backup: each entity with the roles that it logs in with, each role by itself, and a token for each
 * policy that none of those has.
 */
export function findCallers(sources: CallerSources): { readonly callers: Caller[]; readonly leftOut: string[] } {
  const { entities, items, policies } = sources;
  const roles = items.filter(({ kind }) => kind.noun === 'role' || kind.noun === 'user');
  const rolesOf = roleFinder(roles, sources.rules);
  const used = new Set<StoredItem>();
  let cut = 0;
  const ofEntities = entities.flatMap((entity) => {
    const own = entity.aliases.flatMap((alias) => rolesOf(entity, alias));
    if (own.length > MAX_LOGINS) cut += 1;
    const asked = own.slice(0, MAX_LOGINS);
    for (const role of asked) used.add(role);
    const logins = asked.length === 0 ? [['default']] : asked.map(policiesOf);
    return logins.map((tokenPolicies) =>
      callerOf(entity.label, { namespace: entity.namespace, tokenPolicies, entity }),
    );
  });
  const ofRoles = roles
    .filter((role) => role.kind.noun === 'role' || !used.has(role))
    .map((role) => callerOf(labelOfItem(role), { namespace: role.mount.namespace, tokenPolicies: policiesOf(role) }));
  const held = new Set([...ofEntities, ...ofRoles].flatMap((caller) => caller.policies));
  const ofPolicies = policies
    .filter(({ namespace, name }) => !held.has(namespace + name))
    .map(({ namespace, name }) => callerOf(`tokens with ${namespace}${name}`, { namespace, tokenPolicies: [name] }));
  return {
    callers: [...ofEntities, ...ofRoles, ...ofPolicies],
    leftOut: cut > 0 ? [`further roles of ${cut} entities: the limit is ${MAX_LOGINS} for each`] : [],
  };
}

/** The callers that have any of some policies. */
export function holdersOf(callers: readonly Caller[], policies: readonly string[]): Caller[] {
  return callers.filter((caller) => caller.policies.some((policy) => policies.includes(policy)));
}

function callerOf(label: string, recipe: TokenRecipe): Caller {
  const { namespace, tokenPolicies, entity } = recipe;
  const policies = new Set([...tokenPolicies.map((name) => namespace + name), ...(entity?.policies ?? [])]);
  return { ...recipe, label, policies: [...policies].sort() };
}

function policiesOf({ fields }: StoredItem): string[] {
  const names = [fields.token_policies, fields.policies, fields.allowed_policies].flatMap(stringsIn);
  return [...names, ...(fields.token_no_default_policy === true ? [] : ['default'])]
    .map((name) => name.toLowerCase())
    .filter((name) => name !== 'root');
}

/**
 * Finds the roles that an entity logs in with. Most aliases name theirs. For the others any role may be the one, and
 * that matters only with a template: without one, the role by itself gets the same answers.
 */
function roleFinder(
  roles: readonly StoredItem[],
  rules: RulesByPolicy,
): (entity: ActiveEntity, alias: EntityAlias) => StoredItem[] {
  const keyOf = (accessor: string, noun: string, name: string): string => `${accessor} ${noun} ${name.toLowerCase()}`;
  const byName = new Map(roles.map((role) => [keyOf(role.mount.accessor, role.kind.noun, role.name), role]));
  const hasTemplate = (policy: string): boolean =>
    !/(^|\/)default$/.test(policy) && (rules.get(policy) ?? []).some(({ pattern }) => isTemplate(pattern));
  const shared = roles.filter(({ kind }) => kind.noun === 'role');
  const templated = shared.filter((role) => policiesOf(role).some((name) => hasTemplate(role.mount.namespace + name)));
  const [all, withTemplate] = [shared, templated].map((each) => Map.groupBy(each, ({ mount }) => mount.accessor));
  return (entity, { mount_accessor: accessor, name, metadata }) => {
    const named = ['role', 'role_name', 'cert_name'].map((field) => metadata?.[field]).find(Boolean);
    if (named !== undefined) return [byName.get(keyOf(accessor, 'role', named)) ?? []].flat();
    const possible = (entity.policies.some(hasTemplate) ? all : withTemplate)?.get(accessor) ?? [];
    return [byName.get(keyOf(accessor, 'user', name)) ?? [], possible.filter((role) => admits(role, metadata))].flat();
  };
}

/** Whether a role may admit the ServiceAccount of an alias. Other roles than those for Kubernetes bind none. */
function admits({ fields }: StoredItem, metadata: EntityAlias['metadata']): boolean {
  return ['service_account_name', 'service_account_namespace'].every((field) => {
    const [bound, actual] = [stringsIn(fields[`bound_${field}s`]), metadata?.[field]];
    if (bound.length === 0 || actual === undefined) return true;
    return bound.some((glob) => (glob.includes('*') ? actual.includes(glob.replaceAll('*', '')) : glob === actual));
  });
}
