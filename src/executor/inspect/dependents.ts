/** Finds what hangs on the IDs of a mount in a backup. The API cannot give a new mount or issuer those IDs. */
import * as z from 'zod';
import { type Dependents, type IdentityAlias, type RecoveredItems } from '../../api/recovered-items.ts';
import { type OpenedBackup, type Values } from '../../archive/opened-backup.ts';
import { forEachConcurrently } from '../../base/concurrently.ts';
import { unlessInterrupted } from '../../base/failure.ts';
import { namesWord } from '../../policies/policy-text.ts';
import { Policies, type PolicyRestriction, restrictionIn } from '../../policies/restrictions.ts';
import { stringsSchema } from '../../recovery/common/fields.ts';
import { keysIn } from '../../recovery/common/paths.ts';
import { policiesOfRole } from '../../recovery/kinds/auth/role-policies.ts';
import { type ItemSource } from '../../recovery/kinds/kind.ts';
import { issuerReferences } from '../../recovery/kinds/pki/addresses.ts';
import { ifMissing } from '../../recovery/kinds/requests.ts';
import { type MountInBackup } from './items.ts';

/** How many aliases are described at most, since their entities and groups are read one by one. */
const MAX_ALIASES = 5_000;

const aliasSchema = z.object({ name: z.string(), canonical_id: z.string(), mount_accessor: z.string() });
const aliasesSchema = z.object({ key_info: z.record(z.string(), aliasSchema) }).optional();
/** The entity or group that owns an alias. An entity lists all its groups, and a group only its parents. */
const ownerSchema = z.object({
  name: z.string(),
  disabled: z.boolean().default(false),
  policies: stringsSchema,
  group_ids: stringsSchema,
  parent_group_ids: stringsSchema,
});
const enforcementSchema = z.object({
  auth_method_accessors: stringsSchema,
  identity_entity_ids: stringsSchema,
  identity_group_ids: stringsSchema,
});

type Items = RecoveredItems['items'];
type Owner = z.output<typeof ownerSchema>;
type Enforcement = z.output<typeof enforcementSchema> & { readonly name: string };

/** The identities of one namespace in a sandbox. */
interface Identities {
  readonly read: (path: string, method?: 'LIST') => Promise<Values | undefined>;
  readonly groups: Map<string, Promise<Owner | undefined>>;
  readonly policies: Policies;
  readonly enforcements: readonly Enforcement[];
}

/**
 * Finds what depends on the IDs of a mount.
 * @param items those that are recovered
 * @returns undefined if the mount has no such IDs, or they cannot be read. A plan then says that it does not know.
 */
export function findDependents(
  source: ItemSource,
  mount: MountInBackup,
  items: Items,
): Promise<Dependents | undefined> {
  return readDependents(source, mount, items).catch(unlessInterrupted);
}

async function readDependents(source: ItemSource, mount: MountInBackup, items: Items): Promise<Dependents | undefined> {
  const { backup, namespace } = source;
  if (mount.type === 'system') {
    const methods = await backup.mounts(namespace, 'auth');
    return { accessors: Object.fromEntries(methods.map(([path, { accessor }]) => [String(accessor), `auth/${path}`])) };
  }
  if (mount.type === 'pki') {
    const words = await issuerReferences(source);
    return {
      policies: words.length === 0 ? [] : policiesNaming([...(await backup.policies(namespace, 'acl'))], words),
    };
  }
  return mount.table === 'auth' && backup.readApi
    ? ofAuthMethod(source, String(mount.entry['accessor']), backup.readApi, items)
    : undefined;
}

function policiesNaming(
  policies: readonly [name: string, text: string][],
  words: readonly string[],
): Dependents['policies'] {
  return policies.flatMap(([name, text]) =>
    words
      .filter((word) => namesWord(text, word))
      .map((word) => ({ name, word, restricts: restrictionIn(text, word) !== undefined })),
  );
}

async function ofAuthMethod(
  source: ItemSource,
  accessor: string,
  readApi: NonNullable<OpenedBackup['readApi']>,
  roles: Items,
): Promise<Dependents> {
  const { backup, namespace, mount } = source;
  const read: Identities['read'] = (path, method) => readApi(`${namespace}identity/${path}`, method);
  const texts = [...(await backup.policies(namespace, 'acl'))];
  const policies = new Policies(texts);
  const identities = { read, policies, groups: new Map(), enforcements: await readEnforcements(read) };
  const all = [...(await aliasesOf(read, 'group', accessor)), ...(await aliasesOf(read, 'entity', accessor))];
  const aliases: IdentityAlias[] = [];
  await forEachConcurrently(all.slice(0, MAX_ALIASES), async (alias) => {
    aliases.push({ ...alias, ...(await describeOwner(identities, alias)) });
  });
  const names = new Set(texts.map(([name]) => name));
  return {
    accessor,
    grantable: await unexpired(
      source,
      policiesOfRoles(policies, roles).filter(({ name }) => names.has(name)),
    ),
    aliases: aliases.toSorted((one, other) => one.ownerName.localeCompare(other.ownerName)),
    unreadAliases: all.length - aliases.length,
    policies: policiesNaming(texts, [accessor]),
    enforcements: identities.enforcements
      .filter((each) => each.auth_method_accessors.includes(accessor))
      .map(({ name }) => name),
    hasConfig: (await readApi(`${namespace}${mount}config`).catch(ifMissing)) !== undefined,
  };
}

/** The policies that some roles name, each with how it restricts any of them. */
function policiesOfRoles(policies: Policies, roles: Items): NonNullable<Dependents['grantable']> {
  const found = new Map<string, PolicyRestriction | undefined>();
  for (const heldWith of roles.map(({ content }) => policiesOfRole(content)))
    for (const name of heldWith) found.set(name, found.get(name) ?? policies.restrictionBy(name, { heldWith }));
  return [...found].map(([name, restriction]) => ({ name, restriction }));
}

async function unexpired<T extends { name: string }>({ backup, namespace }: ItemSource, policies: T[]): Promise<T[]> {
  const kept: T[] = [];
  for (const policy of policies) {
    const { expiration = '' } = await backup.policySettings(namespace, policy.name);
    if (!(Date.parse(expiration) <= Date.now())) kept.push(policy);
  }
  return kept;
}

async function readEnforcements(read: Identities['read']): Promise<Enforcement[]> {
  const enforcements: Enforcement[] = [];
  for (const name of keysIn({ data: await read('mfa/login-enforcement', 'LIST') }))
    enforcements.push({ name, ...enforcementSchema.parse(await read(`mfa/login-enforcement/${name}`)) });
  return enforcements;
}

async function aliasesOf(
  read: Identities['read'],
  of: IdentityAlias['of'],
  accessor: string,
): Promise<Omit<IdentityAlias, 'ownerName'>[]> {
  return Object.entries(aliasesSchema.parse(await read(`${of}-alias/id`, 'LIST'))?.key_info ?? {})
    .filter(([, alias]) => alias.mount_accessor === accessor)
    .map(([id, { name, canonical_id: ownerId }]) => ({ of, id, name, ownerId }));
}

async function describeOwner(
  identities: Identities,
  { of, ownerId }: Pick<IdentityAlias, 'of' | 'ownerId'>,
): Promise<Pick<IdentityAlias, 'ownerName' | 'restriction'>> {
  const owner = ownerSchema.optional().parse(await identities.read(`${of}/id/${ownerId}`));
  if (owner === undefined) return { ownerName: ownerId };
  const groups = await groupsOf(identities, owner);
  const ids = new Set([ownerId, ...groups.keys()]);
  const heldWith = [owner, ...groups.values()].flatMap(({ policies }) => policies);
  const restricting = heldWith.find((name) => identities.policies.restrictionBy(name, { heldWith }) !== undefined);
  const enforcement = identities.enforcements.find((each) =>
    [...each.identity_entity_ids, ...each.identity_group_ids].some((id) => ids.has(id)),
  );
  const restriction = [
    owner.disabled && 'is disabled',
    restricting !== undefined && `has the policy ${restricting}, which restricts access`,
    enforcement !== undefined && `needs MFA by the login enforcement ${enforcement.name}`,
  ].find((each) => each !== false);
  return { ownerName: owner.name, restriction };
}

/** Reads the groups of an entity or group, by their IDs, including those that it is in through other groups. */
async function groupsOf({ read, groups: known }: Identities, owner: Owner): Promise<Map<string, Owner>> {
  const groups = new Map<string, Owner>();
  const ids = new Set([...owner.group_ids, ...owner.parent_group_ids]);
  for (const id of ids) {
    const reading = known.getOrInsertComputed(id, () =>
      read(`group/id/${id}`).then((data) => ownerSchema.optional().parse(data)),
    );
    const group = await reading;
    if (group === undefined) continue;
    groups.set(id, group);
    for (const parent of group.parent_group_ids) ids.add(parent);
  }
  return groups;
}
