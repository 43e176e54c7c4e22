import { trimSlashes } from '../base/paths.ts';
import { withoutPassword, withPlainScheme } from '../base/urls.ts';
import type { BackupManifest } from '../archive/manifest.ts';

/** An address without a trailing slash, and without the IP address that follows a name of several servers. */
const urlOf = (address: string): string =>
  trimSlashes(withPlainScheme(withoutPassword(address.split(' ')[0] ?? '')));

/** The URL of the server that sent a backup, if that is known. */
export function serverOf({ source }: BackupManifest): string | undefined {
  return source && urlOf(source.address);
}

/** Whether two lists of addresses have one in common. */
export function shareAddress(one: readonly string[], other: readonly string[]): boolean {
  return !new Set(one.map(urlOf)).isDisjointFrom(new Set(other.map(urlOf)));
}

/** Whether a backup is known to come from a server that is not among these. A clone of a cluster has the same cluster ID. */
export function isFromElsewhere({ source }: BackupManifest, addresses: readonly string[]): boolean {
  return source !== undefined && !shareAddress([source.address], addresses);
}
