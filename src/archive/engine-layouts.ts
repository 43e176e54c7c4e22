/** Which keys of the built-in secrets engines count as data, and which show the kind of an engine. */
import type { EngineKind } from './engine-kinds.ts';
import { PRIVATE_KEYS, SALT, STORED, WAL_FOLDER } from './engine-storage.ts';

const { identity, ldap, pki, ssh, transit } = STORED;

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
export const WAL_ENTRY = `${WAL_FOLDER}<uuid>`;
/** A one-time password of SSH. It is hashed with {@link SALT}, which stays. */
export const ONE_TIME_PASSWORD = `${ssh.oneTimePasswords}<hash>`;

const WRAPPING_KEY = 'policy/import/wrapping-key';
const PKI_MIGRATION = 'config/legacyMigrationBundleLog';
const ENTITIES = `${identity.buckets.Entity}<number>`;
/** The buckets of entities and of groups. */
export const IDENTITY_BUCKETS: readonly string[] = [ENTITIES, `${identity.buckets.Group}<number>`];
/** What people configure in an identity store for OIDC. */
export const OIDC_DATA: readonly string[] = [
  ...['assignment', 'client', 'provider', 'scope'].map((folder) => `${identity.oidcProvider}${folder}/*`),
  ...['named_keys', 'roles'].map((folder) => `${identity.oidcTokens}${folder}/*`),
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
    data: [pki.key, pki.bundle, 'role/*', 'cel/role/*'],
    privateKeys: Object.keys(PRIVATE_KEYS.pki),
    settings: [
      ...['config/acme', 'config/auto-tidy', 'config/cluster', 'config/crl', 'urls'],
      ...['config/issuers', 'config/keys', 'crls/config', PKI_MIGRATION],
    ],
    uncounted: ['crl'],
    // Before Vault 1.11, an engine had one CA and one CRL.
    isShown: ({ has }) => has(PKI_MIGRATION) || (has(pki.key) && has('config/keys')) || (has(pki.bundle) && has('crl')),
  },
  {
    kind: 'identity',
    data: [...IDENTITY_BUCKETS, `${identity.buckets.LocalAliases}<number>`, ...OIDC_DATA],
    settings: [...IDENTITY_DEFAULTS, 'oidc_tokens/config', 'oidc_tokens/config/'],
    uncounted: [],
    isShown: ({ has }) => IDENTITY_DEFAULTS.some(has) || has(ENTITIES),
  },
  {
    kind: 'transit',
    data: [transit.key],
    privateKeys: [transit.key],
    settings: [],
    uncounted: [transit.archive, WRAPPING_KEY, 'archive/import/wrapping-key', 'config/cache', 'config/keys'],
    isShown: ({ has, hasNoOthers, hasKeyPairs }) => hasNoOthers && (hasKeyPairs || has(WRAPPING_KEY)),
  },
  {
    kind: 'ssh',
    // Nothing tidies its issuers.
    data: ['roles/<name>', ssh.issuer, ssh.privateKey, 'config/ca_public_key'],
    privateKeys: Object.keys(PRIVATE_KEYS.ssh),
    settings: ['config/issuers', 'config/migrationLog', 'config/zeroaddress', SALT],
    uncounted: [ONE_TIME_PASSWORD],
    isShown: ({ has, hasNoOthers }) =>
      hasNoOthers &&
      (has('config/migrationLog') ||
        (has(ssh.privateKey) && has('config/ca_public_key')) ||
        (has('roles/<name>') && has(SALT))),
  },
  {
    kind: 'ldap',
    // Its `config` has the password that it binds with, which nobody else knows after a rotation.
    data: [ldap.connection, 'library/*', 'password/*', 'role/*', `${STORED.database.staticRoles}*`],
    settings: [],
    uncounted: [`${ldap.checkouts}*`],
    isShown: ({ has, hasNoOthers }) => hasNoOthers && ['config', 'library/*', 'password/*'].every(has),
  },
];
