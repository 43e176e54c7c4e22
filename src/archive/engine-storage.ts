/**
 * Where the built-in engines and auth methods keep what matters to us. Counts, the reader and the merge all take their
 * keys from here, so a key that a server moves is changed once. Keys are relative to their mount. `<…>` and `*` are the
 * placeholders of `key-patterns.ts`.
 */

/** The keys and folders, by the type of their mount. */
export const STORED = {
  approle: { secretIds: 'secret_id/' },
  cert: { revocations: 'crls/*' },
  /** LDAP has its roles in the same folders, and so have AWS and RabbitMQ. */
  database: { connections: 'config', roles: 'role/', staticRoles: 'static-role/' },
  identity: {
    /** Each family has 256 buckets, which stay when they are empty. */
    buckets: {
      Entity: 'packer/buckets/',
      Group: 'packer/group/buckets/',
      LocalAliases: 'packer/local-aliases/buckets/',
    },
    oidcTokens: 'oidc_tokens/',
    oidcProvider: 'oidc_provider/',
  },
  ldap: { connection: 'config', checkouts: 'checkout/' },
  pki: {
    key: 'config/key/<uuid>',
    /** The one CA of Vault before 1.11. A migration leaves it beside the new entries. */
    bundle: 'config/ca_bundle',
    issuer: 'config/issuer/<uuid>',
    revocations: 'revoked/*',
    certificates: 'certs/',
  },
  ssh: {
    /** OpenBao has issuers, and Vault one pair of keys. */
    issuer: 'config/issuer/<uuid>',
    privateKey: 'config/ca_private_key',
    /** Each one-time password belongs to a lease, and revoking that deletes it. */
    oneTimePasswords: 'otp/',
  },
  totp: { key: 'key/*' },
  /** A key has its current versions, and its archive all versions. */
  transit: { key: 'policy/<name>', archive: 'archive/<name>' },
  userpass: { users: 'user/' },
} as const;

/** The folder of the write-ahead log, which any engine may have. */
export const WAL_FOLDER = 'wal/';
/** The salt of an engine. It is created when the engine first hashes something. */
export const SALT = 'salt';

/** The entries that have a private key, by the type of their engine, each with the field of its JSON that has it. */
export const PRIVATE_KEYS = {
  pki: { [STORED.pki.key]: 'private_key', [STORED.pki.bundle]: 'private_key' },
  ssh: { [STORED.ssh.issuer]: 'private_key', [STORED.ssh.privateKey]: 'key' },
  totp: { [STORED.totp.key]: 'key' },
  transit: { [STORED.transit.key]: 'keys', [STORED.transit.archive]: 'keys' },
} as const;

/** The types of engines that have static roles. */
export const WITH_STATIC_ROLES: readonly string[] = ['database', 'ldap', 'openldap'];

/** The part of a pattern before its placeholder. */
export function beforePlaceholder(pattern: string): string {
  return pattern.replace(/[*<].*/, '');
}
