/** What no endpoint of a server returns, by the type of its mount. */
const NEVER_RETURNED: Readonly<Record<string, string>> = {
  ssh: 'the private key of its CA',
  totp: 'the seeds of its keys',
  database: 'the passwords of its connections',
  ldap: 'its bind password',
  openldap: 'its bind password',
  rabbitmq: 'the password of its connection',
  kubernetes: 'the token of its service account',
  identity: 'the keys of its OIDC tokens, and the seeds of MFA',
  'auth/userpass': 'the passwords of its users',
  'auth/approle': 'its secret IDs',
  'auth/ldap': 'its bind password',
  'auth/radius': 'its shared secret',
  'auth/kerberos': 'its keytab',
  'auth/kubernetes': 'the token of its reviewer',
  'auth/oidc': 'its client secret',
};

/**
 * What only a restore brings back of a mount; undefined if nothing such is known.
 * @param type as in `ItemKind.types`
 */
export function onlyRestored(type: string): string | undefined {
  return Object.hasOwn(NEVER_RETURNED, type) ? NEVER_RETURNED[type] : undefined;
}
