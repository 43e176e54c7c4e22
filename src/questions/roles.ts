/** The roles and users of auth methods: which policies each gives to a token, and who may log in with it. */
import { isRecord } from '../base/json.ts';
import { stringsIn } from './ask.ts';
import type { ActiveEntity, EntityAlias } from './entities.ts';
import { labelOfItem, type StoredItem } from './stored-items.ts';

/** A role, a user, a group of LDAP, or one of the policies that a role of the token store allows. */
export interface LoginRole {
  readonly item: StoredItem;
  readonly label: string;
  readonly namespace: string;
  /** The names of its policies within that namespace. */
  readonly tokenPolicies: readonly string[];
  /** Roles with the same value here can be in one token together. */
  readonly combinesIn?: string | undefined;
}

/** The types of auth methods whose tokens have the policies of a user and of several groups. */
const WITH_GROUPS = /^(ldap|kerberos|okta)$/;

/** Whether an item belongs to the token store. */
export function isOfTokenStore({ mount }: StoredItem): boolean {
  return /^(ns_)?token$/.test(mount.type);
}

/** The roles among the items. Who creates a token with a role of the token store chooses among its policies. */
export function loginRolesAmong(
  items: readonly StoredItem[],
  policies: readonly { readonly namespace: string; readonly name: string }[],
): LoginRole[] {
  return items
    .filter(({ kind }) => kind.noun === 'role' || kind.noun === 'user')
    .flatMap((item): LoginRole[] => {
      const { mount, fields, path } = item;
      const role = (names: readonly string[], combinesIn?: string): LoginRole => {
        const all = [...names, ...(fields.token_no_default_policy === true ? [] : ['default'])];
        const tokenPolicies = all.map((name) => name.toLowerCase()).filter((name) => name !== 'root');
        return { item, label: labelOfItem(item), namespace: mount.namespace, tokenPolicies, combinesIn };
      };
      const named = [fields.token_policies, fields.policies, fields.allowed_policies].flatMap(stringsIn);
      if (!isOfTokenStore(item)) return [role(named, WITH_GROUPS.test(mount.type) ? mount.accessor : undefined)];
      const isAllowed = globMatcher(stringsIn(fields.allowed_policies_glob));
      const matching = policies.filter(({ namespace, name }) => namespace === mount.namespace && isAllowed(name));
      return [...new Set([...named, ...matching.map(({ name }) => name)])].map((name) => role([name], path));
    });
}

/** Whether a text may match one of some globs. It errs towards yes: servers differ in where a `*` may stand. */
function globMatcher(globs: readonly string[]): (text: string) => boolean {
  const parts = globs.map((glob) => glob.toLowerCase().split('*'));
  return (text) => {
    const lower = text.toLowerCase();
    return parts.some(([first = '', ...rest]) =>
      rest.length === 0 ? lower === first : lower.startsWith(first) && rest.every((part) => lower.includes(part)),
    );
  };
}

/** What the entities of a backup log in with. */
export interface EntityLogins {
  /** The role or the user that an alias has last logged in with, if that is known. */
  readonly lastRoleOf: (alias: EntityAlias) => LoginRole | undefined;
  /** The entities of its mount that a role may admit. */
  readonly entitiesOf: (role: LoginRole) => ActiveEntity[];
}

/** Relates roles and entities. An alias names only the role of its last login, and some name none. */
export function loginsOf(roles: readonly LoginRole[], entities: readonly ActiveEntity[]): EntityLogins {
  const keyOf = (accessor: string, noun: string, name: string): string => `${accessor} ${noun} ${name.toLowerCase()}`;
  const byName = new Map(
    roles.map((role) => [keyOf(role.item.mount.accessor, role.item.kind.noun, role.item.name), role]),
  );
  const lastRoleOf: EntityLogins['lastRoleOf'] = ({ mount_accessor: accessor, name, metadata }) => {
    const named = metadata?.role ?? metadata?.role_name ?? metadata?.cert_name;
    return byName.get(named ? keyOf(accessor, 'role', named) : keyOf(accessor, 'user', name));
  };
  const aliases = entities.flatMap((entity) =>
    entity.aliases.map((alias) => ({ entity, alias, last: lastRoleOf(alias) })),
  );
  const byMount = Map.groupBy(aliases, ({ alias }) => alias.mount_accessor);
  return {
    lastRoleOf,
    entitiesOf(role) {
      const admits = admission(role);
      const own = byMount.get(role.item.mount.accessor) ?? [];
      return own.filter(({ alias, last }) => last === role || admits(alias, last)).map(({ entity }) => entity);
    },
  };
}

/** Whether a role may admit an alias that has last logged in with another role, or with an unknown one. */
function admission({ item }: LoginRole): (alias: EntityAlias, last: LoginRole | undefined) => boolean {
  const { kind, mount, fields } = item;
  // The alias of a user or of an AppRole belongs to exactly one.
  if (kind.noun === 'user' || mount.type === 'approle') return () => false;
  if (isOfTokenStore(item)) {
    const isAllowed = globMatcher(stringsIn(fields.allowed_entity_aliases));
    return ({ name }) => isAllowed(name);
  }
  const claim = typeof fields.user_claim === 'string' ? fields.user_claim : '';
  const boundClaim = isRecord(fields.bound_claims) ? fields.bound_claims[claim] : undefined;
  const [isName, isAccount, isNamespace] = [
    claim === 'sub' && fields.bound_subject ? fields.bound_subject : boundClaim,
    fields.bound_service_account_names,
    fields.bound_service_account_namespaces,
  ].map(boundTo) as [Bound, Bound, Bound];
  return ({ name, metadata }, last) =>
    (last?.item.fields.user_claim ?? fields.user_claim) === fields.user_claim &&
    isName(name) &&
    isAccount(metadata?.service_account_name) &&
    isNamespace(metadata?.service_account_namespace);
}

type Bound = (value: string | undefined) => boolean;

function boundTo(field: unknown): Bound {
  const globs = stringsIn([field].flat());
  const matches = globMatcher(globs);
  return (value) => globs.length === 0 || value === undefined || matches(value);
}
