/**
 * How a transit engine stores a key: its settings and usable versions in `policy/NAME`, and all its versions in
 * `archive/NAME`.
 */
import { createHash } from 'node:crypto';
import * as z from 'zod';
import { valuesSchema } from '../../../api/recovered.ts';
import { UnreadableEntry, type Values } from '../../../archive/opened-backup.ts';
import { Failure } from '../../../base/failure.ts';
import { parseExactJson, parseJson } from '../../../base/json.ts';
import { mapValues } from '../../../base/map-values.ts';
import { isOlder } from '../../../base/version.ts';
import type { ServerHealth } from '../../../openbao/node.ts';

/**
 * The entries `policy/NAME` and `archive/NAME` as text, since JavaScript would round the numbers of an asymmetric key.
 * An unreadable entry is empty.
 */
export const entriesSchema = z.object({ policy: z.string(), archive: z.string() });
/** See {@link entriesSchema}. */
export type Entries = z.output<typeof entriesSchema>;

type Product = ServerHealth['product'];
type LiveProgram = { readonly product: Product; readonly version?: string };

const versionSchema = z.object({
  key: z.string().nullish(),
  hmac_key: z.string().nullish(),
  ec_d: z.unknown().optional(),
  rsa_key: z.unknown().optional(),
  certificate_chain: z.array(z.string()).nullish(),
  /** In seconds since 1970. */
  creation_time: z.int(),
  managed_key_id: z.string().optional(),
  external_key_ref: z.string().optional(),
});

const policySchema = z.object({
  type: z.int(),
  keys: z.record(z.string(), versionSchema),
  latest_version: z.int().positive(),
  min_available_version: z.int().nonnegative().default(0),
  min_decryption_version: z.int().positive(),
  min_encryption_version: z.int().default(0),
  key_size: z.int().default(0),
  derived: z.boolean().default(false),
  convergent_encryption: z.boolean().default(false),
  exportable: z.boolean().default(false),
  allow_plaintext_backup: z.boolean().default(false),
  deletion_allowed: z.boolean().default(false),
  /** In nanoseconds. */
  auto_rotate_period: z.number().default(0),
  Imported: z.boolean().default(false),
  AllowImportedKeyRotation: z.boolean().default(false),
  /** Whether the key is soft-deleted. Every release of OpenBao stores this field, and Vault does not. */
  soft_deleted: z.boolean().optional(),
});

const archiveSchema = z.object({ keys: z.array(z.unknown()) });

type Policy = z.output<typeof policySchema>;
type StoredVersion = z.output<typeof versionSchema>;

/** The types by their stored numbers. The products agree only on the first ten. */
const COMMON_TYPES = [
  ...['aes256-gcm96', 'ecdsa-p256', 'ed25519', 'rsa-2048', 'rsa-4096'],
  ...['chacha20-poly1305', 'ecdsa-p384', 'ecdsa-p521', 'aes128-gcm96', 'rsa-3072'],
];
const TYPES: Readonly<Record<Product, readonly string[]>> = {
  openbao: [...COMMON_TYPES, 'hmac', 'xchacha20-poly1305', 'mldsa-44', 'mldsa-65', 'mldsa-87'],
  vault: [...COMMON_TYPES, 'managed_key', 'hmac'],
};

/** The first version of OpenBao with ML-DSA. */
const WITH_ML_DSA = '2.7.0';

/** Whether a type is one of ML-DSA. */
export function isMlDsa(type: string): boolean {
  return type.startsWith('mldsa-');
}

/** An archive that was never trimmed begins with this, in the place of version 0. */
const NO_VERSION = {};

/** One version of a key. */
export interface KeyVersion {
  readonly number: number;
  /** In seconds since 1970. */
  readonly created: number;
  /**
   * What the server makes HMACs with. Each version has its own, whatever the type; only the oldest releases of Vault
   * made none.
   */
  readonly hmacKey: Buffer | undefined;
}

/** A key with all versions that were not trimmed. */
export interface StoredTransitKey {
  /** As in the API. */
  readonly type: string;
  /** Whether its latest version is only the public half of a key. */
  readonly isPublic: boolean;
  /** The server that has stored it. */
  readonly product: Product;
  /** The oldest first. */
  readonly versions: readonly KeyVersion[];
  readonly minDecryptionVersion: number;
  readonly isSoftDeleted: boolean;
  /** What decides how it may be used, as the API shows it. */
  readonly settings: Values;
}

const productOf = (policy: Policy): Product => (policy.soft_deleted === undefined ? 'vault' : 'openbao');
const typeOf = (policy: Policy): string | undefined => TYPES[productOf(policy)][policy.type];

/**
 * The fields of a key by their names in the API, with a digest for each version. A restore changes only the name and
 * `restore_info`, and reading `backup/NAME` changes `backup_info`, so those are left out.
 * @returns undefined if the policy is damaged
 */
export function apiFields(text: string): Values | undefined {
  const policy = policySchema.safeParse(parseJson(text)).data;
  if (policy === undefined) return undefined;
  const { Imported: isImported, AllowImportedKeyRotation: mayRotate, ...fields } = policy;
  return {
    ...fields,
    type: typeOf(policy) ?? policy.type,
    keys: mapValues(policy.keys, digestOfVersion),
    imported_key: isImported,
    imported_key_allow_rotation: mayRotate,
    soft_deleted: policy.soft_deleted ?? false,
  };
}

const versionsSchema = z.object({
  latest_version: z.number(),
  min_available_version: z.number().default(0),
  keys: z.record(z.string(), z.string()),
});

/** Whether a key lacks versions that the key of its name had before. Both are as {@link apiFields} has them. */
export function lacksVersionsOf(now: Values, before: Values): boolean {
  const [later, earlier] = [now, before].map((fields) => versionsSchema.safeParse(fields).data);
  if (later === undefined || earlier === undefined) return false;
  return (
    later.latest_version < earlier.latest_version ||
    later.min_available_version > Math.max(1, earlier.min_available_version) ||
    Object.entries(earlier.keys).some(([number, digest]) => (later.keys[number] ?? digest) !== digest)
  );
}

/**
 * A digest that shows whether a version has changed. The HMAC key is random, so it identifies a version. Its private
 * key and its certificates can be added later.
 */
function digestOfVersion(version: StoredVersion): string {
  const hasPrivateKey = Boolean(version.ec_d ?? version.rsa_key);
  const parts = [version.key, version.hmac_key, hasPrivateKey, version.certificate_chain];
  return createHash('sha256').update(JSON.stringify(parts)).digest('hex');
}

/** @throws {UnreadableEntry} if the key cannot come back with all its versions */
export function parseKey(entries: Entries): StoredTransitKey {
  const policy = policyOf(entries);
  const type = typeOf(policy);
  const versions = Array.from(versionsOf(policy, entries.archive), ([number, version]): KeyVersion => {
    if (version.managed_key_id || version.external_key_ref)
      throw new UnreadableEntry('it is held outside the server: create it again from the same managed or external key');
    const hmacKey = type === 'hmac' ? version.key : version.hmac_key;
    return {
      number,
      created: version.creation_time,
      hmacKey: hmacKey ? Buffer.from(hmacKey, 'base64') : undefined,
    };
  });
  if (type === undefined)
    throw new UnreadableEntry(`its type has the unknown number ${policy.type}, so only a restore brings it back`);
  const latest = policy.keys[policy.latest_version];
  return {
    type,
    isPublic: !(latest?.key ?? latest?.ec_d ?? latest?.rsa_key),
    product: productOf(policy),
    versions,
    minDecryptionVersion: policy.min_decryption_version,
    isSoftDeleted: policy.soft_deleted === true,
    settings: {
      derived: policy.derived,
      exportable: policy.exportable,
      allow_plaintext_backup: policy.allow_plaintext_backup,
      deletion_allowed: policy.deletion_allowed,
      min_decryption_version: policy.min_decryption_version,
      min_encryption_version: policy.min_encryption_version,
      auto_rotate_period: Math.trunc(policy.auto_rotate_period / 1e9),
      soft_deleted: policy.soft_deleted,
    },
  };
}

function policyOf(entries: Entries): Policy {
  const policy = policySchema.safeParse(parseJson(entries.policy)).data;
  if (policy?.keys[policy.latest_version] === undefined)
    throw new UnreadableEntry('its stored entry is damaged, or has an unknown format');
  return policy;
}

/** The versions by their numbers. The archive is needed only for those below `min_decryption_version`. */
function versionsOf(policy: Policy, archiveText: string): Map<number, StoredVersion> {
  const { keys, latest_version: latest, min_available_version: offset } = policy;
  const archive = archiveSchema.safeParse(parseJson(archiveText)).data?.keys ?? [];
  const archived = (number: number): StoredVersion | undefined =>
    versionSchema.safeParse(archive[number - offset]).data;
  // An archive does not number its versions. A snapshot in the middle of a trim has one that begins later than the
  // policy says.
  const isAligned = archived(latest)?.hmac_key === keys[latest]?.hmac_key;
  const versions = new Map<number, StoredVersion>();
  for (let number = Math.max(offset, 1); number <= latest; number++) {
    const version = keys[number] ?? (isAligned ? archived(number) : undefined);
    if (version === undefined)
      throw new UnreadableEntry(`the archive that has its version ${number} is missing or damaged`);
    versions.set(number, version);
  }
  return versions;
}

/**
 * The parameter `backup` of the endpoint `restore`, for entries that {@link parseKey} accepts. The archive is put
 * together again: a server would accept one that lacks versions, and lose them when `min_decryption_version` is next
 * raised.
 * @param server the live one
 * @throws {Failure} `config` if it does not have the type of the key
 */
export function restorable(entries: Entries, server: LiveProgram): string {
  const policy = policyOf(entries);
  const exact = valuesSchema.parse(parseExactJson(entries.policy));
  const usable = valuesSchema.parse(exact.keys);
  const archived = archiveSchema.safeParse(parseExactJson(entries.archive)).data?.keys ?? [];
  const { latest_version: latest, min_available_version: offset } = policy;
  const keys = Array.from({ length: latest - offset + 1 }, (_, index) =>
    offset + index === 0 ? NO_VERSION : (usable[offset + index] ?? archived[index]),
  );
  const changed = {
    type: typeNumberIn(server, policy),
    archive_version: latest,
    archive_min_version: offset,
  };
  const json = JSON.stringify({ policy: { ...exact, ...changed }, archived_keys: { keys } });
  return Buffer.from(json).toString('base64');
}

/**
 * The number under which a product stores the type of a key. A server takes any number: OpenBao would use an HMAC key
 * of Vault as a key for XChaCha20.
 */
function typeNumberIn({ product, version }: LiveProgram, policy: Policy): number {
  const type = typeOf(policy) ?? '';
  const number = TYPES[product].indexOf(type);
  if (number < 0) {
    const [from, to] = product === 'vault' ? ['OpenBao', 'Vault'] : ['Vault', 'OpenBao'];
    throw new Failure('config', `its type, ${type}, does not exist in ${to}`, {
      hint: `Recover it into a server of ${from}.`,
    });
  }
  if (!isMlDsa(type) || !isOlder(version, WITH_ML_DSA)) return number;
  throw new Failure('config', `its type, ${type}, does not exist in OpenBao ${version ?? ''}`, {
    hint: `Recover it into OpenBao ${WITH_ML_DSA} or later.`,
  });
}
