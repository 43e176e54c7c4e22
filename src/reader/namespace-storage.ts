import * as z from 'zod';
import { type PolicySettings, policySettingsIn } from '../api/policy-settings.ts';
import { isLastingEntry } from '../archive/lasting-entries.ts';
import { COMPARED_KINDS } from '../archive/single-entries.ts';
import { parseJson } from '../base/json.ts';
import { malformedSnapshot, UnknownLayout } from './failures.ts';
import type { Keyring } from './keys.ts';
import { type StoredMount, type Table, tableEntrySchema } from './tables.ts';
import type { Unpacker } from './unpacker.ts';

/** The entries below `core/` that say what a namespace has, and how it is encrypted. */
const CORE =
  /^core\/(?:(?:(?:local-)?(?:mounts|auth|audit)|namespaces)(?:\/|$)|(?:cluster\/local\/info|seal-config|keyring|hsm\/barrier-unseal-keys)$)/;
const POLICY_FOLDERS = { acl: 'sys/policy/', password: 'sys/password_policy/' } as const;

const clusterSchema = z.object({ id: z.string() });
const childSchema = z.object({
  uuid: z.string().min(1),
  /** From the root namespace. */
  path: z.string().endsWith('/'),
  tainted: z.boolean().default(false),
  unlock_key: z.string().default(''),
});
/** The stored fields of a policy that a server derives from the others. */
const DERIVED = new Set(['Version', 'DataVersion', 'Type', 'Templated', 'Modified']);
const aclPolicySchema = z.looseObject({
  Raw: z.string(),
  Expiration: z.string().optional(),
  CASRequired: z.boolean().optional(),
  AllowWildcardsInIdentityTemplates: z.boolean().optional(),
  AllowSlashesInIdentityTemplates: z.boolean().optional(),
});
const passwordPolicySchema = z.object({ policy: z.string() });

/** What a namespace stores about one of its children. */
export type ChildNamespace = z.output<typeof childSchema>;

/** Whether an entry belongs to a namespace's tables or keys. @param key relative to the namespace */
export function isCoreEntry(key: string): boolean {
  return CORE.test(key);
}

/** Whether an entry is a policy. @param key relative to the namespace */
export function isPolicy(key: string): boolean {
  return key.startsWith(POLICY_FOLDERS.acl) || key.startsWith(POLICY_FOLDERS.password);
}

/** Whether an entry is an object of the server's own that a comparison lists. @param key relative to the namespace */
export function isComparedEntry(key: string): boolean {
  return COMPARED_KINDS.some(({ folder, isInIdentityStore }) => !isInIdentityStore && key.startsWith(folder));
}

/** Whether an entry is one that lasts of an auth method. @param key relative to the namespace */
export function isLastingAuthEntry(key: string): boolean {
  return key.startsWith('auth/') && isLastingEntry('auth', '', key.slice(key.indexOf('/', 'auth/'.length) + 1));
}

/** A text as it stands in the key of an entry. */
export function encodeKeyPart(name: string): string {
  return Buffer.from(name).toString('latin1');
}

/** The text that a part of an entry's key stands for. */
export function decodeKeyPart(key: string): string {
  return Buffer.from(key, 'latin1').toString();
}

/**
 * The tables, policies and roles of one namespace. Some sort before the keys that decrypt them, so all are held as they
 * are stored.
 */
export class NamespaceStorage {
  /** The stored values by their keys, relative to the namespace. */
  readonly entries = new Map<string, Buffer>();
  /** The beginning of all its keys; empty for the root namespace. */
  readonly prefix: string;
  readonly #keyring: () => Keyring;
  readonly #unpacker: Unpacker;
  readonly #tables = new Map<Table, ReadonlyMap<string, StoredMount>>();

  constructor(prefix: string, keyring: () => Keyring, unpacker: Unpacker) {
    this.prefix = prefix;
    this.#keyring = keyring;
    this.#unpacker = unpacker;
  }

  /** Whether a child namespace has a seal, and so a keyring, of its own. */
  get hasOwnSeal(): boolean {
    return this.prefix !== '' && this.entries.has('core/seal-config');
  }

  /**
   * Whether it has tables that the keyring of the root namespace decrypts. Below a namespace with its own seal, none
   * has.
   */
  get hasReadableTables(): boolean {
    return this.#below('core/mounts').some(
      ([key, value]) => this.#keyring().decrypt(this.prefix + key, value) !== undefined,
    );
  }

  /** The ID of the cluster, which the root namespace stores. */
  clusterId(): string {
    const [info] = this.#parseAll('core/cluster/local/info', clusterSchema, 'a cluster ID');
    if (info === undefined) throw new UnknownLayout('has no cluster ID where it is expected');
    return info.id;
  }

  /** The namespaces directly below this one. */
  children(): ChildNamespace[] {
    return this.#parseAll('core/namespaces', childSchema, 'a namespace');
  }

  /** The entries of a table and of its local twin, by their paths. Call it only after the last entry below `core/`. */
  table(table: Table): ReadonlyMap<string, StoredMount> {
    const known = this.#tables.get(table);
    if (known !== undefined) return known;
    const mounts = [`core/${table}`, `core/local-${table}`]
      .flatMap((name) => this.#parseAll(name, tableEntrySchema, `a table of ${table}`))
      .flat();
    if (this.prefix === '' && mounts.some(({ namespace_id: id }) => id !== '' && id !== 'root'))
      throw new UnknownLayout('has mounts of other namespaces in the table of the root namespace');
    const byPath = new Map(mounts.map((mount) => [mount.path, mount]));
    if (byPath.size < mounts.length) throw new UnknownLayout(`has a path twice in a table of ${table}`);
    // Every namespace has these, so without them its table is somewhere else.
    const builtIn = { mounts: 'sys/', auth: 'token/', audit: undefined }[table];
    if (builtIn !== undefined && !byPath.has(builtIn))
      throw new UnknownLayout(`has no table of ${table} where it is expected`);
    this.#tables.set(table, byPath);
    return byPath;
  }

  /** The texts of the policies that the API lists at a time, by their names. */
  policies(kind: keyof typeof POLICY_FOLDERS, time: Date): Map<string, string> {
    const folder = POLICY_FOLDERS[kind];
    const policies = new Map<string, string>();
    for (const [key, value] of this.entries) {
      if (!key.startsWith(folder)) continue;
      const name = decodeKeyPart(key.slice(folder.length));
      const text =
        kind === 'acl'
          ? this.#listedText(name, this.#parse(key, value, aclPolicySchema, 'a policy'), time)
          : this.#parse(key, value, passwordPolicySchema, 'a password policy').policy;
      if (text !== undefined) policies.set(name, text);
    }
    return policies;
  }

  /** What an ACL policy has besides its text. */
  policySettings(name: string): PolicySettings {
    const stored = this.#aclPolicy(name);
    return policySettingsIn({
      expiration: stored?.Expiration,
      cas_required: stored?.CASRequired,
      allow_wildcards_in_identity_templates: stored?.AllowWildcardsInIdentityTemplates,
      allow_slashes_in_identity_templates: stored?.AllowSlashesInIdentityTemplates,
    });
  }

  /** The stored fields of an ACL policy that are set, and that are none of its known settings. */
  unknownPolicyFields(name: string): string[] {
    return Object.entries(this.#aclPolicy(name) ?? {})
      .filter(([field, value]) => Boolean(value) && !Object.hasOwn(aclPolicySchema.shape, field) && !DERIVED.has(field))
      .map(([field]) => field);
  }

  /** The roles of an auth method as they are stored, by their keys relative to it. */
  rolesOf(mount: StoredMount): { prefix: string; entries: Map<string, Buffer>; keyring: Keyring } {
    const folder = `auth/${mount.uuid}/`;
    const roles = this.#below(folder.slice(0, -1)).map(([key, value]) => [key.slice(folder.length), value] as const);
    return { prefix: this.prefix + folder, entries: new Map(roles), keyring: this.#keyring() };
  }

  /** The plaintexts of the entries in a folder, by their keys relative to it. Undefined for one that is damaged. */
  plaintextsIn(folder: string): Map<string, Buffer | undefined> {
    return new Map(
      this.#below(folder.slice(0, -1)).map(([key, value]) => [
        decodeKeyPart(key.slice(folder.length)),
        this.#keyring().decrypt(this.prefix + key, value),
      ]),
    );
  }

  #aclPolicy(name: string): z.output<typeof aclPolicySchema> | undefined {
    const key = POLICY_FOLDERS.acl + encodeKeyPart(name);
    const value = this.entries.get(key);
    return value && this.#parse(key, value, aclPolicySchema, 'a policy');
  }

  #listedText(name: string, policy: z.output<typeof aclPolicySchema>, time: Date): string | undefined {
    const isVault = this.entries.has('core/mounts');
    if (name === 'response-wrapping' || (isVault && name === 'control-group')) return undefined;
    // A policy that never expires has a time in the year 1.
    const expires = Date.parse(policy.Expiration ?? '');
    return expires > 0 && expires < time.getTime() ? undefined : policy.Raw;
  }

  /** The entry with a name, and those in the folder with that name. */
  #below(name: string): [string, Buffer][] {
    return [...this.entries].filter(([key]) => key === name || key.startsWith(`${name}/`));
  }

  #parseAll<T>(name: string, schema: z.ZodType<T>, what: string): T[] {
    return this.#below(name).map(([key, value]) => this.#parse(key, value, schema, what));
  }

  #parse<T>(key: string, value: Buffer, schema: z.ZodType<T>, what: string): T {
    const plaintext = this.#keyring().decrypt(this.prefix + key, value);
    if (plaintext === undefined) throw malformedSnapshot(`has ${what} that its keyring does not decrypt`);
    const json = this.#unpacker.unpack(plaintext, what);
    const parsed = schema.safeParse(parseJson(json.toString()));
    if (!parsed.success) throw new UnknownLayout(`has ${what} in an unknown format`);
    return parsed.data;
  }
}
