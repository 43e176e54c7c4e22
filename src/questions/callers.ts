/** Who can call a server, and with which policies. */
import { coversPath, widestPatternOf } from '../policies/path-patterns.ts';
import type { RulesByPolicy } from '../policies/policy-rules.ts';
import type { ActiveEntity } from './entities.ts';
import { isOfTokenStore, type LoginRole, loginRolesAmong, loginsOf } from './roles.ts';
import type { StoredItem } from './stored-items.ts';

/** What a token is made of. */
export interface TokenRecipe {
  readonly namespace: string;
  /** The names of its own policies within that namespace. */
  readonly tokenPolicies: readonly string[];
  readonly entity?: ActiveEntity | undefined;
}

/** An entity after one of its logins, a role, or a token with one policy. */
export interface Caller extends TokenRecipe {
  /** Whom it stands for. */
  readonly labels: readonly string[];
  /** The policies of its token and of its entity, each after the path of its namespace. */
  readonly policies: readonly string[];
  /** Of a role: the entities that may log in with it. */
  readonly entities?: () => readonly ActiveEntity[];
  /** Of a role: roles with the same value here can be in one token together. */
  readonly combinesIn?: string | undefined;
  /** Of a role: whether it is a user, of which a token has only one. */
  readonly isUser?: boolean;
}

/** What callers are made from. */
export interface CallerSources {
  readonly entities: readonly ActiveEntity[];
  readonly items: readonly StoredItem[];
  readonly policies: readonly { readonly namespace: string; readonly name: string }[];
  readonly rules: RulesByPolicy;
}

/**
 * The callers that a backup names: each entity as it has last logged in, each role by itself, and a token for each
 * policy that none of those has.
 */
export function findCallers({ entities, items, policies, rules }: CallerSources): Caller[] {
  const roles = loginRolesAmong(items, policies);
  const { lastRoleOf, entitiesOf } = loginsOf(roles, entities);
  const used = new Set<LoginRole>();
  const ofEntities = entities.flatMap((entity) => {
    const own = entity.aliases.flatMap((alias) => lastRoleOf(alias) ?? []);
    for (const role of own) used.add(role);
    const logins = own.length === 0 ? [['default']] : own.map(({ tokenPolicies }) => tokenPolicies);
    return logins.map((tokenPolicies) =>
      callerOf([entity.label], { namespace: entity.namespace, tokenPolicies, entity }),
    );
  });
  const ofRoles = roles
    .filter((role) => role.item.kind.noun === 'role' || role.combinesIn !== undefined || !used.has(role))
    .map((role): Caller => {
      const { item, label, namespace, tokenPolicies, combinesIn } = role;
      const entitiesOfRole = (): ActiveEntity[] => [
        ...new Set([...entitiesOf(role), ...(isOfTokenStore(item) ? creatorsOf(item, ofEntities, rules) : [])]),
      ];
      const isUser = item.kind.noun === 'user';
      return { ...callerOf([label], { namespace, tokenPolicies }), combinesIn, isUser, entities: entitiesOfRole };
    });
  const held = new Set([...ofEntities, ...ofRoles].flatMap((caller) => caller.policies));
  const ofPolicies = policies
    .filter(({ namespace, name }) => !held.has(namespace + name))
    .map(({ namespace, name }) => callerOf([`tokens with ${namespace}${name}`], { namespace, tokenPolicies: [name] }));
  return [...ofEntities, ...ofRoles, ...ofPolicies];
}

/** The entities that may create a token with a role of the token store. That token belongs to them too. */
function creatorsOf({ mount, name }: StoredItem, callers: readonly Caller[], rules: RulesByPolicy): ActiveEntity[] {
  return holdersOf(callers, policiesGranting([`${mount.path}create/${name}`], rules)).flatMap(({ entity }) =>
    entity?.namespace === mount.namespace ? entity : [],
  );
}

/** The policies with a rule that may allow a request to one of some paths. */
export function policiesGranting(paths: readonly string[], rules: RulesByPolicy): string[] {
  return [...rules]
    .filter(([, own]) =>
      own.some(({ isDeny, pattern }) => !isDeny && paths.some((path) => coversPath(widestPatternOf(pattern), path))),
    )
    .map(([policy]) => policy)
    .sort();
}

/** The callers that have any of some policies. */
export function holdersOf(callers: readonly Caller[], policies: readonly string[]): Caller[] {
  const wanted = new Set(policies);
  return callers.filter((caller) => caller.policies.some((policy) => wanted.has(policy)));
}

/** Whom some callers stand for. */
export function labelsAmong(callers: readonly Caller[]): string[] {
  return callers.flatMap(({ labels }) => labels);
}

/** The caller with a token of this recipe. */
export function callerOf(labels: readonly string[], { namespace, tokenPolicies, entity }: TokenRecipe): Caller {
  const policies = new Set([...tokenPolicies.map((name) => namespace + name), ...(entity?.policies ?? [])]);
  return { namespace, tokenPolicies, entity, labels, policies: [...policies].sort() };
}
