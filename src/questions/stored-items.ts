/** The keys, roles, entities and groups that both servers are asked to read. */
import { forEachConcurrently } from '../base/concurrently.ts';
import type { MountInSandbox } from '../sandbox/engines.ts';
import type { SandboxLogin } from '../sandbox/login.ts';
import { type Answer, askSandbox, problemOfRead, reasonGiven, stringsIn } from './ask.ts';

/** A kind of item that mounts of some types have. */
interface ItemFolder {
  readonly noun: 'key' | 'entity' | 'group' | 'user' | 'role' | 'certificate role';
  /** Matches `auth/<type>` or `mounts/<type>`. */
  readonly of: RegExp;
  readonly folder: string;
  /** Where they are read, if that is not where they are listed. */
  readonly readAt?: string;
  /** The names of the items, if the folder cannot be listed. */
  readonly names?: readonly string[];
  /** The fields that are compared, and shown if they differ. None may hold a secret. */
  readonly compared: readonly string[];
  /** Further fields, from which questions are made. */
  readonly kept?: readonly string[];
}

const IDENTITY = /^mounts\/(ns_)?identity$/;
const OF_TOKENS = ['token_policies', 'token_no_default_policy'];

const ITEM_FOLDERS: readonly ItemFolder[] = [
  { noun: 'key', of: /^mounts\/transit$/, folder: 'keys/', compared: ['type', 'derived', 'exportable'] },
  { noun: 'key', of: /^mounts\/pki$/, folder: 'keys/', readAt: 'key/', compared: ['key_type'] },
  { noun: 'key', of: /^mounts\/totp$/, folder: 'keys/', compared: ['algorithm', 'digits', 'period'] },
  { noun: 'key', of: IDENTITY, folder: 'oidc/key/', compared: ['algorithm'] },
  {
    noun: 'entity',
    of: IDENTITY,
    folder: 'entity/id/',
    compared: ['name', 'policies', 'disabled'],
    kept: ['id', 'metadata', 'aliases', 'group_ids'],
  },
  {
    noun: 'group',
    of: IDENTITY,
    folder: 'group/id/',
    compared: ['name', 'policies', 'member_entity_ids', 'member_group_ids'],
    kept: ['id', 'metadata'],
  },
  { noun: 'user', of: /^auth\/userpass$/, folder: 'users/', compared: OF_TOKENS },
  { noun: 'user', of: /^auth\/(ldap|radius|okta)$/, folder: 'users/', compared: ['policies'] },
  { noun: 'role', of: /^auth\/(ldap|kerberos|okta)$/, folder: 'groups/', compared: ['policies'] },
  { noun: 'role', of: /^auth\/(ldap|okta)$/, folder: '', names: ['config'], compared: OF_TOKENS },
  { noun: 'role', of: /^auth\/cert$/, folder: 'certs/', compared: OF_TOKENS },
  {
    noun: 'role',
    of: /^auth\/(ns_)?token$/,
    folder: 'roles/',
    compared: ['allowed_policies'],
    kept: ['allowed_policies_glob', 'allowed_entity_aliases'],
  },
  {
    noun: 'role',
    of: /^auth\/(approle|jwt|oidc|kubernetes|aws|azure|gcp)$/,
    folder: 'role/',
    compared: OF_TOKENS,
    kept: [
      'bound_service_account_names',
      'bound_service_account_namespaces',
      'user_claim',
      'bound_subject',
      'bound_claims',
    ],
  },
  {
    noun: 'certificate role',
    of: /^mounts\/(ssh|pki)$/,
    folder: 'roles/',
    compared: ['key_type'],
    kept: ['allowed_users', 'allowed_domains', 'allowed_uri_sans', 'default_user', 'allowed_user_key_lengths'],
  },
];

/** An item that a mount lists. */
export interface ItemToRead {
  readonly kind: ItemFolder;
  readonly mount: MountInSandbox;
  /** As it is listed. That of an entity or a group is its ID. */
  readonly name: string;
  readonly path: string;
}

/** An item as one server has read it. */
export interface StoredItem extends ItemToRead {
  readonly fields: Readonly<Record<string, unknown>>;
  /** Why it has no fields. */
  readonly problem: string | undefined;
}

/** Items of one folder that are read at most. */
export const MAX_ITEMS = 25_000;

function itemFoldersOf({ table, type }: MountInSandbox): ItemFolder[] {
  return ITEM_FOLDERS.filter(({ of }) => of.test(`${table}/${type}`));
}

/** Whether the items of a mount are read. */
export function hasItemFolders(mount: MountInSandbox): boolean {
  return itemFoldersOf(mount).length > 0;
}

/**
 * Lists the items of mounts that work.
 * @returns also what is left out, in words
 */
export async function listStoredItems(
  sandbox: SandboxLogin,
  mounts: readonly MountInSandbox[],
): Promise<{ readonly items: ItemToRead[]; readonly leftOut: string[] }> {
  const items: ItemToRead[] = [];
  const leftOut: string[] = [];
  for (const mount of mounts) {
    const kinds = itemFoldersOf(mount);
    if (kinds.length === 0 && mount.table === 'auth') leftOut.push(`the policies that ${mount.path} gives to a login`);
    for (const kind of kinds) {
      const listed = await listFolder(sandbox, mount, kind);
      items.push(...listed.items);
      leftOut.push(...listed.leftOut);
    }
  }
  return { items, leftOut };
}

async function listFolder(
  sandbox: SandboxLogin,
  mount: MountInSandbox,
  kind: ItemFolder,
): ReturnType<typeof listStoredItems> {
  const folder = mount.path + kind.folder;
  const { data, refused }: Answer = kind.names
    ? { data: { keys: kind.names } }
    : await askSandbox(sandbox, 'LIST', folder);
  if (refused !== undefined) return { items: [], leftOut: [`${folder}: ${reasonGiven(refused)}`] };
  const names = stringsIn(data?.keys).sort();
  const readAt = mount.path + (kind.readAt ?? kind.folder);
  return {
    items: names.slice(0, MAX_ITEMS).map((name) => ({ kind, mount, name, path: readAt + name })),
    leftOut:
      names.length > MAX_ITEMS ? [`${names.length - MAX_ITEMS} items of ${folder}: the limit is ${MAX_ITEMS}`] : [],
  };
}

/** Reads items, and returns them in the same order. */
export async function readStoredItems(sandbox: SandboxLogin, items: readonly ItemToRead[]): Promise<StoredItem[]> {
  const read: StoredItem[] = [];
  await forEachConcurrently(items.entries(), async ([at, item]) => {
    const { compared, kept = [] } = item.kind;
    const answer = await askSandbox(sandbox, 'GET', item.path);
    // Each of these switches a template on, also in a version that we do not know.
    const switches = Object.keys(answer.data ?? {}).filter((field) => field.endsWith('_template'));
    const fields = Object.fromEntries(
      [...compared, ...kept, ...switches].map((field) => [field, answer.data?.[field]]),
    );
    read[at] = { ...item, fields, problem: problemOfRead(answer) };
  });
  return read;
}

/** An item for people, such as `entity team/anna` or `role auth/jwt/role/ci`. */
export function labelOfItem({ kind, mount, path, fields }: StoredItem): string {
  return `${kind.noun} ${typeof fields.name === 'string' ? mount.namespace + fields.name : path}`;
}
