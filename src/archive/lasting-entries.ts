/**
 * Which stored entries of a mount are configuration or keys, by the mount's type. The reader and the sandbox return
 * only these.
 */
import { SALT, STORED, WAL_FOLDER } from './engine-storage.ts';
import type { TableName } from './opened-backup.ts';

const anyOf = (...beginnings: readonly string[]): RegExp => new RegExp(`^(?:${beginnings.join('|')})`);

/** What a server writes and removes by itself, as beginnings of keys. */
const PASSING: Readonly<Record<string, RegExp>> = {
  // Issued certificates, built CRLs with their numbers, and the state of ACME.
  pki: anyOf(
    STORED.pki.certificates,
    'crl$|crls/(?!config$)|delta-|unified-|cross-|acme/|cert-metadata/',
    'config/auto-tidy-last-run$',
  ),
  ssh: anyOf(STORED.ssh.oneTimePasswords, `${SALT}$`),
  ldap: anyOf(STORED.ldap.checkouts),
  openldap: anyOf(STORED.ldap.checkouts),
};

/** Engines that every namespace has, without the prefix that their types have in a child namespace. */
const BUILT_IN: ReadonlySet<string> = new Set(['system', 'identity', 'cubbyhole']);

/** Whether every namespace has a secrets engine. */
export function isBuiltIn({ type }: { readonly type: string }): boolean {
  return BUILT_IN.has(type.replace(/^ns_/, ''));
}

/**
 * The folder of an auth method that has its roles. Its other entries are users and logins, of which there can be
 * millions.
 */
export const ROLES = 'role/';
/** The folder in which an auth method has the roles that are programs in CEL. */
export const CEL = 'cel/';

/** Whether an entry lasts, or a folder can have such entries. @param key relative to the mount */
export function isLastingEntry(table: TableName, type: string, key: string): boolean {
  if (table === 'auth') return key.startsWith(ROLES) || key.startsWith(CEL);
  return !key.startsWith(WAL_FOLDER) && !(Object.hasOwn(PASSING, type) && PASSING[type]?.test(key) === true);
}
