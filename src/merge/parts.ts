/**
 * Divides the entries of a snapshot into parts, by their keys alone. A merge takes or drops a part whole, so it knows
 * the size of its result before it writes the first byte.
 */
import { STORED, WITH_STATIC_ROLES } from '../archive/engine-storage.ts';

/** The folders of a mount that a plan counts, by the type of the mount. */
export const COUNTED_FOLDERS = [
  { what: 'secretIds', types: ['approle'], folder: STORED.approle.secretIds },
  { what: 'users', types: ['userpass'], folder: STORED.userpass.users },
  { what: 'certificates', types: ['pki'], folder: STORED.pki.certificates },
  { what: 'staticRoles', types: WITH_STATIC_ROLES, folder: STORED.database.staticRoles },
] as const;

/** The parts of one mount, relative to its folder. */
export const MOUNT_PARTS: readonly string[] = [
  '',
  STORED.ssh.oneTimePasswords,
  ...COUNTED_FOLDERS.map(({ folder }) => folder),
];

const NAMESPACE = /^(?:namespaces\/[^/]+\/)?/;
const MOUNT = `(?:logical|auth)/[^/]+/(?:${MOUNT_PARTS.slice(1).join('|')})?`;
const TABLES = 'core/(?:(?:local-)?(?:mounts|auth)|namespaces)(?:/|$)';
const TOKENS_AND_LEASES = 'sys/(?:expire/|token/(?!roles/|salt$))';
const PART = new RegExp(`${NAMESPACE.source}(?:${MOUNT}|${TABLES}|${TOKENS_AND_LEASES})?`);

/**
 * The part of an entry, which is a beginning of its key. The prefix of a namespace stands for all that it stores
 * besides mounts, tables, tokens and leases.
 */
export function partOf(key: string): string {
  return PART.exec(key)?.[0] ?? '';
}

/** The beginning of a key that names its namespace; empty for the root namespace. */
export function namespacePrefixOf(key: string): string {
  return NAMESPACE.exec(key)?.[0] ?? '';
}
