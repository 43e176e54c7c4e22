/** Compares the addresses of servers. A clone has the cluster's ID, so an address may be all that distinguishes it. */
import type { BackupManifest } from '../archive/manifest.ts';
import { trimSlashes } from '../base/paths.ts';
import { withoutPassword, withPlainScheme } from '../base/urls.ts';
import type { Restore } from './history.ts';

/**
 * Returns an address in the form in which it is compared: with a plain scheme, and without a password, a trailing
 * slash, or the IP address that follows a name of several servers.
 */
const normalizeAddress = (address: string): string =>
  trimSlashes(withPlainScheme(withoutPassword(address.split(' ')[0] ?? '')));

/** Returns the URL of the server that sent a backup, or undefined if the manifest does not name it. */
export function sourceUrl({ source }: BackupManifest): string | undefined {
  return source && normalizeAddress(source.address);
}

/** Whether two lists of addresses have an address in common. */
export function shareAddress(addresses: readonly string[], other: readonly string[]): boolean {
  return !new Set(addresses.map(normalizeAddress)).isDisjointFrom(new Set(other.map(normalizeAddress)));
}

/** Whether a backup is known to come from a server that has none of these addresses. */
export function isFromElsewhere({ source }: BackupManifest, addresses: readonly string[]): boolean {
  return source !== undefined && !shareAddress([source.address], addresses);
}

/**
 * Whether a restore that may have been a test was one, because it went to other servers than those of a backup.
 * @param own further addresses of the backup's servers, since a standby may send the backups
 */
export function wasTest({ addresses }: Restore, backup: BackupManifest, own: readonly string[] = []): boolean {
  return addresses !== undefined && isFromElsewhere(backup, addresses) && !shareAddress(addresses, own);
}

/** Whether an address means another server on each machine: one on the loopback interface, or a Unix socket. */
export function isMachineLocal(address: string): boolean {
  return /^(unix:|https?:\/\/(localhost|127(\.\d+){3}|\[::1\])(:|\/|$))/i.test(normalizeAddress(address));
}
