/** The issuers and keys of a PKI engine in a backup. */
import * as z from 'zod';
import { beforePlaceholder, STORED } from '../../../archive/engine-storage.ts';
import { type MountStorage, UnreadableEntry, type Values } from '../../../archive/opened-backup.ts';
import { parseJson } from '../../../base/json.ts';
import { stringsSchema, withoutEmpty, withoutFields } from '../../common/fields.ts';
import { oncePer } from '../once-per.ts';
import { textOf } from '../stored-text.ts';
import { certificateSchema, subjectKeyIdOf } from './x509.ts';

/** An issuer. */
export interface StoredIssuer {
  readonly id: string;
  /** Empty if it has none. */
  readonly name: string;
  readonly certificate: string;
  /** Empty without a key. */
  readonly keyId: string;
  readonly isRevoked: boolean;
  readonly signsCrls: boolean;
  /** What can be changed besides its name and its chain, as the API has it. */
  readonly settings: Values;
  /** The IDs of its issuers. */
  readonly manualChain: readonly string[];
  /** Stored fields that are set, and that this program does not know. */
  readonly unknownFields: readonly string[];
}

/** A private key. */
export interface StoredPrivateKey {
  readonly id: string;
  /** Empty if it has none. */
  readonly name: string;
  readonly material?: { readonly privateKey: string; readonly subjectKeyId: string };
  /** Why it has no `material`. */
  readonly whyAbsent?: string;
  /** Whether an HSM or a KMS holds it. */
  readonly isExternal?: true;
}

/**
 * The issuers and keys of an engine, listed by {@link displayName}. One that is damaged is undefined, and listed by its
 * ID.
 */
export interface StoredCa {
  readonly issuers: ReadonlyMap<string, StoredIssuer | undefined>;
  /** The default key is the first. */
  readonly keys: ReadonlyMap<string, StoredPrivateKey | undefined>;
  /** The issuers that are not damaged. */
  readonly byId: ReadonlyMap<string, StoredIssuer>;
  readonly defaultIssuer: StoredIssuer | undefined;
  readonly followsLatest: boolean;
}

/** The names of the bits of `usage`, from the second bit on. */
const USAGES = ['issuing-certificates', 'crl-signing', 'ocsp-signing'];
/** The names of `not_after_behavior`, by its stored number. Only Vault has `always_enforce_err`. */
const NOT_AFTER_BEHAVIORS = ['err', 'truncate', 'permit', 'always_enforce_err'];
/** The names of signature algorithms, by the numbers of Go's `x509.SignatureAlgorithm`. */
const ALGORITHMS: Readonly<Record<number, string>> = {
  4: 'SHA256WithRSA',
  5: 'SHA384WithRSA',
  6: 'SHA512WithRSA',
  10: 'ECDSAWithSHA256',
  11: 'ECDSAWithSHA384',
  12: 'ECDSAWithSHA512',
  13: 'SHA256WithRSAPSS',
  14: 'SHA384WithRSAPSS',
  15: 'SHA512WithRSAPSS',
  16: 'Ed25519',
};

/** Vault's settings of an issuer, which it stores under the names of its API. */
const OF_VAULT = [
  'disable_critical_extension_checks',
  'disable_path_length_checks',
  'disable_name_checks',
  'disable_name_constraint_checks',
];
/** What a server derives, or what a result names already. */
const DERIVED = ['ca_chain', 'serial_number', 'revocation_time', 'revocation_time_utc', 'last_modified', 'version'];

const storedIssuerSchema = z.looseObject({
  id: z.string(),
  name: z.string().default(''),
  key_id: z.string().default(''),
  certificate: certificateSchema,
  manual_chain: stringsSchema,
  not_after_behavior: z.int().default(0),
  usage: z.int(),
  revocation_signature_algorithm: z.int().default(0),
  revoked: z.boolean().default(false),
  aia_uris: z
    .object({
      issuing_certificates: stringsSchema,
      crl_distribution_points: stringsSchema,
      delta_crl_distribution_points: stringsSchema,
      ocsp_servers: stringsSchema,
      enable_templating: z.boolean().default(false),
    })
    .prefault({}),
});

const issuerSchema = storedIssuerSchema.transform((stored): StoredIssuer => {
  const { id, name, certificate, key_id: keyId, revoked: isRevoked, manual_chain: manualChain } = stored;
  const { enable_templating: hasTemplates, ...urls } = stored.aia_uris;
  const usage = USAGES.filter((_name, index) => (stored.usage & (2 << index)) !== 0);
  const others = withoutEmpty(withoutFields(stored, [...Object.keys(storedIssuerSchema.shape), ...DERIVED]));
  const unknownFields = Object.keys(withoutFields(others, OF_VAULT));
  const settings = {
    usage: [...usage, 'read-only'].sort().join(','),
    leaf_not_after_behavior: NOT_AFTER_BEHAVIORS[stored.not_after_behavior] ?? 'err',
    revocation_signature_algorithm: ALGORITHMS[stored.revocation_signature_algorithm] ?? '',
    enable_aia_url_templating: hasTemplates,
    ...urls,
    ...withoutFields(others, unknownFields),
  };
  const signsCrls = usage.includes('crl-signing');
  return { id, name, certificate, keyId, isRevoked, signsCrls, settings, manualChain, unknownFields };
});

/** The types of keys that are stored in PEM, and that every supported server takes. */
const KEY_TYPES = new Set(['rsa', 'ec', 'ed25519']);

const keySchema = z
  .object({
    id: z.string(),
    name: z.string().default(''),
    private_key_type: z.string(),
    private_key: z.string().default(''),
    external_key_ref: z.string().trim().optional().catch(undefined),
  })
  .transform(({ id, name, private_key_type: type, private_key: privateKey, ...key }): StoredPrivateKey | undefined => {
    const held = 'which an HSM or a KMS holds, so no backup has it';
    if (type === 'ManagedPrivateKey') return { id, name, isExternal: true, whyAbsent: `it is a managed key, ${held}` };
    if (type === 'external-key')
      return {
        id,
        name,
        isExternal: true,
        whyAbsent: `it is the external key ${JSON.stringify(key.external_key_ref ?? name)}, ${held}`,
      };
    const subjectKeyId = subjectKeyIdOf(privateKey);
    if (subjectKeyId !== undefined) return { id, name, material: { privateKey, subjectKeyId } };
    return KEY_TYPES.has(type)
      ? undefined
      : { id, name, whyAbsent: `its type ${JSON.stringify(type)} is not supported` };
  });

/** The entries `config/issuers` and `config/keys`. The API shows them as they are stored. */
export const defaultSchema = z.object({
  default: z.string(),
  default_follows_latest_issuer: z.boolean().default(false),
});
const bundleSchema = z.looseObject({
  certificate: z.string(),
  private_key: z.string(),
  ca_chain: stringsSchema,
});

/**
 * What a user calls an issuer or a key. One without a name gets its ID as its name when it comes back, so this stays
 * the same.
 */
export function displayName({ id, name }: { readonly id: string; readonly name: string }): string {
  return name === '' ? id : name;
}

/** The issuer of a backup that a reference names. @param reference an ID, a name, or `default` */
export function storedIssuerAt({ byId, defaultIssuer }: StoredCa, reference: string): StoredIssuer | undefined {
  return reference === 'default'
    ? defaultIssuer
    : [...byId.values()].find(({ id, name }) => [id, name].includes(reference));
}

/** An entry in JSON; undefined if it is absent or damaged. */
export async function readEntry<T>(storage: MountStorage, key: string, schema: z.ZodType<T>): Promise<T | undefined> {
  return schema.safeParse(parseJson(await textOf(storage, key))).data;
}

/** @throws {UnreadableEntry} for an entry that is listed, but could not be read */
export function requireIntact<T>(entry: T | undefined): T {
  if (entry === undefined) throw new UnreadableEntry('its entry in the backup is damaged');
  return entry;
}

/** Reads the issuers and keys of an engine. */
export const storedCa = oncePer(async (storage: MountStorage): Promise<StoredCa> => {
  // The migration leaves the bundle in place, even after its issuer was deleted.
  const isLegacy =
    storage.keys.includes('config/ca_bundle') && !storage.keys.includes('config/legacyMigrationBundleLog');
  const { issuers, keys, defaults } = await (isLegacy ? readBundle(storage) : readFolders(storage));
  const byId = new Map(issuers.flatMap(([id, issuer]) => (issuer === undefined ? [] : [[id, issuer] as const])));
  return {
    issuers: byLabel(issuers),
    keys: byLabel(keys),
    byId,
    defaultIssuer: byId.get(defaults?.default ?? ''),
    followsLatest: defaults?.default_follows_latest_issuer === true,
  };
});

type ById<T> = readonly (readonly [id: string, T | undefined])[];

interface Entries {
  readonly issuers: ById<StoredIssuer>;
  readonly keys: ById<StoredPrivateKey>;
  readonly defaults: z.output<typeof defaultSchema> | undefined;
}

function byLabel<T extends StoredIssuer | StoredPrivateKey>(entries: ById<T>): Map<string, T | undefined> {
  return new Map(entries.map(([id, entry]) => [entry === undefined ? id : displayName(entry), entry]));
}

async function readFolders(storage: MountStorage): Promise<Entries> {
  const readFolder = async <T>(folder: string, schema: z.ZodType<T>): Promise<ById<T>> => {
    const entries: [string, T | undefined][] = [];
    for (const key of storage.keys.filter((each) => each.startsWith(folder)))
      entries.push([key.slice(folder.length), await readEntry(storage, key, schema)]);
    return entries;
  };
  const defaultKey = (await readEntry(storage, 'config/keys', defaultSchema))?.default;
  const keys = await readFolder(beforePlaceholder(STORED.pki.key), keySchema);
  return {
    issuers: await readFolder('config/issuer/', issuerSchema),
    keys: keys.toSorted(([a], [b]) => Number(b === defaultKey) - Number(a === defaultKey)),
    defaults: await readEntry(storage, 'config/issuers', defaultSchema),
  };
}

/**
 * Reads the CA of an engine from before Vault 1.11, which had one CA in one entry. While its CSR is pending, that has
 * only a key.
 */
async function readBundle(storage: MountStorage): Promise<Entries> {
  const id = 'current';
  const bundle = await readEntry(storage, 'config/ca_bundle', bundleSchema);
  if (bundle === undefined) return { issuers: [[id, undefined]], keys: [], defaults: undefined };
  const hasKey = bundle.private_key !== '';
  const issuers = [...new Set([bundle.certificate, ...bundle.ca_chain])]
    .filter((certificate) => certificate !== '')
    .map((certificate, index) => {
      const own = index === 0 ? { id, key_id: hasKey ? id : '' } : { id: `parent-${index}` };
      return [own.id, issuerSchema.safeParse({ ...own, certificate, usage: 0b1110 }).data] as const;
    });
  const keys = hasKey ? [[id, keySchema.safeParse({ ...bundle, id }).data] as const] : [];
  return { issuers, keys, defaults: { default: id, default_follows_latest_issuer: false } };
}
