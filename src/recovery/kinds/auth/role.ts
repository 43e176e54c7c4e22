/** Roles of auth methods. AppRole adds its role ID in `approle.ts`. */
import { valuesSchema } from '../../../api/recovered.ts';
import { ROLES } from '../../../archive/lasting-entries.ts';
import type { Values } from '../../../archive/opened-backup.ts';
import { emptyLike, isEmpty, withoutEmpty } from '../../common/fields.ts';
import type { ItemKind, ItemTarget } from '../kind.ts';
import { compareKnown } from '../known-fields.ts';
import { PLAIN_NAME, requestLive } from '../requests.ts';
import { compareFields, listRoles, readRole, unreturnedFields } from '../role-fields.ts';
import { cautionsOfMethod, defectsOfMethod } from './dependents.ts';
import { cautionsOfPolicies, defectsOfPolicies } from './role-policies.ts';

/**
 * Deprecated fields, each with the one that replaces it. A server returns both if the role was written with the
 * deprecated one.
 */
const DEPRECATED: Readonly<Record<string, string>> = {
  policies: 'token_policies',
  period: 'token_period',
  ttl: 'token_ttl',
  max_ttl: 'token_max_ttl',
  num_uses: 'token_num_uses',
  bound_cidrs: 'token_bound_cidrs',
  // Only stored roles have these names.
  BoundCIDRs: 'token_bound_cidrs',
  bound_cidr_list_list: 'secret_id_bound_cidrs',
};

/**
 * A stored role or a body, without the differences that do not affect a login.
 * @param defaults what empty fields mean. Old roles and those of the other product lack these, and a write refuses them
 * empty.
 */
export function settingsOf(role: Values, defaults: Values = {}): Values {
  const settings = new Map(Object.entries(role));
  for (const [deprecated, field] of Object.entries(DEPRECATED)) {
    if (isEmpty(role[field]) && !isEmpty(role[deprecated])) settings.set(field, role[deprecated]);
    settings.delete(deprecated);
  }
  for (const [field, value] of Object.entries(defaults)) if (isEmpty(role[field])) settings.set(field, value);
  return Object.fromEntries(settings);
}

/**
 * The body that turns the live role into `role`. A write keeps the fields that it leaves out, so this resets them.
 * @param found the {@link settingsOf} of the live role, if there is one
 */
export function replacingBody(role: Values, found: unknown): Values {
  const live = Object.entries(withoutEmpty(valuesSchema.parse(found ?? {})));
  return Object.fromEntries([
    ...live.map(([field, value]): [string, unknown] => [field, emptyLike(value)]),
    // A null that is written would be read as an empty list.
    ...Object.entries(role).filter(([, value]) => value !== null),
  ]);
}

/** What is the same for the roles of every auth method. */
export const AUTH_ROLE = {
  folder: ROLES,
  names: PLAIN_NAME,
  isLowerCase: true,
  schema: valuesSchema,
  needsSandbox: true,
  grantsAccess: true,
  cautionsOf: async (target, items) => [
    ...(await cautionsOfMethod(target)),
    ...(await cautionsOfPolicies(target, items)),
  ],
  defectsOf: defectsOfPolicies,
  rights: ({ name }, state) => [[state === 'missing' ? 'create' : 'update', ROLES + name]],
} satisfies Partial<ItemKind<Values>>;

function roleKind(noun: string, types: readonly string[], defaults: Values): ItemKind<Values> {
  const readLive = async (target: ItemTarget, name: string): Promise<Values | undefined> => {
    const role = await requestLive(target, 'GET', ROLES + name);
    return role && settingsOf(role, defaults);
  };
  return {
    ...AUTH_ROLE,
    noun: [noun, `${noun}s`],
    types,
    defectsOf: async (target, items) => [
      ...(await defectsOfMethod(target)),
      ...(await defectsOfPolicies(target, items)),
    ],
    list: (source) => listRoles(source, (stored) => settingsOf(stored, defaults)),
    read: (source, name) => readRole(source, ROLES + name),
    lostFields: (source, name, listed) => unreturnedFields(source, listed, ROLES + name),
    compare: (target, { name, content }) =>
      compareKnown(target, `${ROLES}any`, settingsOf(content, defaults), async (known) =>
        compareFields(await readLive(target, name), known),
      ),
    write: async (target, { name, content }, { found }) => {
      const settings = settingsOf(content, defaults);
      await requestLive(target, 'POST', ROLES + name, replacingBody({ ...content, ...settings }, found));
    },
  };
}

/** Roles for the ServiceAccounts of Kubernetes. */
export const kubernetesRole = roleKind('Kubernetes role', ['auth/kubernetes'], {
  alias_name_source: 'serviceaccount_uid',
});

/** Roles for JWT and OIDC, which are two names of one auth method. */
export const jwtRole = roleKind('JWT role', ['auth/jwt', 'auth/oidc'], {
  role_type: 'jwt',
  bound_claims_type: 'string',
  callback_mode: 'client',
});
