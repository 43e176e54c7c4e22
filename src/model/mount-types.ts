/** The types of mounts that OpenBao once included, and that later versions have only as plugins. */
import { isOlder } from '../base/version.ts';

/** The first version without these types. It starts without such a mount, and only logs that. */
const MOVED_IN = '2.7.0';
const MOVED_TYPES = {
  auth: new Set(['kerberos', 'ldap', 'radius']),
  secret: new Set(['ldap', 'openldap']),
} as const;

/** Auth methods or secrets engines. */
export type MountCategory = keyof typeof MOVED_TYPES;

/** Whether a version of OpenBao, or a preview of it, lacks any of those types. */
export function lacksMountTypes(version: string): boolean {
  return !isOlder(version, MOVED_IN);
}

/** Whether a version of OpenBao needs a plugin for a type that earlier versions included. */
export function needsPlugin(version: string, category: MountCategory, type: string): boolean {
  return lacksMountTypes(version) && MOVED_TYPES[category].has(type);
}
