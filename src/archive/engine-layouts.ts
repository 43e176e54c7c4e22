/** The storage keys of the built-in secrets engines of OpenBao and Vault, as patterns of `key-patterns.ts`. */
import type { EngineKind } from './engine-kinds.ts';

/** What the keys of one engine show. */
export interface EngineEvidence {
  /** Whether a key matches the pattern. */
  readonly has: (pattern: string) => boolean;
  /**
   * Whether the layout has a pattern for each key. Names that people also give to secrets prove nothing without this.
   */
  readonly hasNoOthers: boolean;
  /** Whether the names in `policy/` are those in `archive/`. */
  readonly hasKeyPairs: boolean;
}

/** What one kind of engine stores. */
export interface Layout {
  readonly kind: EngineKind;
  /** User data. An engine without any counts 0. */
  readonly data: readonly string[];
  /**
   * Those of `data` that are private keys. Each pattern is the place of one server version. A migration leaves the old
   * entry beside the new one, so only the pattern with the most entries counts.
   */
  readonly privateKeys?: readonly string[];
  /** Settings and defaults. They count beside user data, so that deleting one of two roles does not halve an engine. */
  readonly settings: readonly string[];
  /** Keys that never count. Only needed for `hasNoOthers`. */
  readonly uncounted: readonly string[];
  /**
   * Whether an engine is of this kind. No short-lived entry is evidence: the kind, and so the count, would change when
   * it expires.
   */
  readonly isShown: (evidence: EngineEvidence) => boolean;
}

/**
 * An entry of the write-ahead log, which any engine may have. The server deletes it when its operation is complete or
 * rolled back.
 */
export const WAL_ENTRY = 'wal/<uuid>';
/** A one-time password of SSH. It is hashed with {@link SALT}, which stays. */
export const ONE_TIME_PASSWORD = 'otp/<hash>';
/** The salt of an engine. It is created when the engine first hashes something. */
export const SALT = 'salt';
/** A key of transit. */
export const TRANSIT_KEY = 'policy/<name>';
/** All versions of a key of transit. */
export const TRANSIT_ARCHIVE = 'archive/<name>';

const WRAPPING_KEY = 'policy/import/wrapping-key';
const PKI_MIGRATION = 'config/legacyMigrationBundleLog';
const ENTITIES = 'packer/buckets/<number>';
/** The buckets of entities and of groups. There are 256 for each, and they stay when they are empty. */
export const IDENTITY_BUCKETS: readonly string[] = [ENTITIES, 'packer/group/buckets/<number>'];
/** What people configure in an identity store for OIDC. */
export const OIDC_DATA: readonly string[] = [
  ...['assignment', 'client', 'provider', 'scope'].map((folder) => `oidc_provider/${folder}/*`),
  ...['oidc_tokens/named_keys/*', 'oidc_tokens/roles/*'],
];
const IDENTITY_DEFAULTS = [
  'oidc_provider/assignment/allow_all',
  'oidc_provider/provider/default',
  'oidc_tokens/named_keys/default',
];

/** All kinds but KV version 2, whose keys begin with a UUID. */
export const LAYOUTS: readonly Layout[] = [
  {
    kind: 'pki',
    // Auto-tidy removes expired issuers as it does certificates, and leaves their keys.
    data: ['config/key/<uuid>', 'config/ca_bundle', 'role/*', 'cel/role/*'],
    privateKeys: ['config/key/<uuid>', 'config/ca_bundle'],
    settings: [
      ...['config/acme', 'config/auto-tidy', 'config/cluster', 'config/crl', 'urls'],
      ...['config/issuers', 'config/keys', 'crls/config', PKI_MIGRATION],
    ],
    uncounted: ['crl'],
    // Before Vault 1.11, an engine had one CA and one CRL.
    isShown: ({ has }) =>
      has(PKI_MIGRATION) || (has('config/key/<uuid>') && has('config/keys')) || (has('config/ca_bundle') && has('crl')),
  },
  {
    kind: 'identity',
    data: [...IDENTITY_BUCKETS, 'packer/local-aliases/buckets/<number>', ...OIDC_DATA],
    settings: [...IDENTITY_DEFAULTS, 'oidc_tokens/config', 'oidc_tokens/config/'],
    uncounted: [],
    isShown: ({ has }) => IDENTITY_DEFAULTS.some(has) || has(ENTITIES),
  },
  {
    kind: 'transit',
    data: [TRANSIT_KEY],
    privateKeys: [TRANSIT_KEY],
    settings: [],
    uncounted: [TRANSIT_ARCHIVE, WRAPPING_KEY, 'archive/import/wrapping-key', 'config/cache', 'config/keys'],
    isShown: ({ has, hasNoOthers, hasKeyPairs }) => hasNoOthers && (hasKeyPairs || has(WRAPPING_KEY)),
  },
  {
    kind: 'ssh',
    // OpenBao has issuers, which nothing tidies. Vault has one pair of keys.
    data: ['roles/<name>', 'config/issuer/<uuid>', 'config/ca_private_key', 'config/ca_public_key'],
    privateKeys: ['config/issuer/<uuid>', 'config/ca_private_key'],
    settings: ['config/issuers', 'config/migrationLog', 'config/zeroaddress', SALT],
    uncounted: [ONE_TIME_PASSWORD],
    isShown: ({ has, hasNoOthers }) =>
      hasNoOthers &&
      (has('config/migrationLog') ||
        (has('config/ca_private_key') && has('config/ca_public_key')) ||
        (has('roles/<name>') && has(SALT))),
  },
  {
    kind: 'ldap',
    // Its `config` has the password that it binds with, which nobody else knows after a rotation.
    data: ['config', 'library/*', 'password/*', 'role/*', 'static-role/*'],
    settings: [],
    uncounted: ['checkout/*'],
    isShown: ({ has, hasNoOthers }) => hasNoOthers && ['config', 'library/*', 'password/*'].every(has),
  },
];
