/** The types of mounts that OpenBao once included, and that later versions have only as plugins. */
import { firstNames } from '../base/first-names.ts';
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

/** The product and the version of a server, as far as they are known. */
interface Program {
  readonly product?: string | undefined;
  readonly version?: string | undefined;
}

/** Whether the data of one program can have built-in mounts that some servers do not run. */
export function mayLoseMountTypes(maker: Program, servers: Program): boolean {
  const lacks = ({ product, version }: Program): boolean =>
    product !== 'vault' && version !== undefined && lacksMountTypes(version);
  return lacks(servers) && !lacks(maker);
}

/** What becomes of such mounts, each as `path (type)`. It ends without a full stop. */
export function describeMountsWithoutPlugin(mounts: readonly string[]): string {
  return `OpenBao has no built-in plugin for ${firstNames(mounts, 10)} from 2.7 on, so these mounts would not work`;
}

/** The way out of {@link describeMountsWithoutPlugin}, up to the name of what forces a restore. */
export const WITHOUT_PLUGIN_HINT =
  'Restore into OpenBao 2.6, and move them to their plugins before you upgrade. To restore without them, use';
