/** Tells the backups of Vault from those of OpenBao. A cluster that has moved from one to the other has both. */
import type { ListedBackup } from './backup.ts';
import { latestBackup, type LatestFilter } from './latest.ts';

/** The manifest of an early release has no product. The first release of OpenBao was 2.0. */
function isOfVault({ product, openbao: { version = '' } }: ListedBackup): boolean {
  return product === undefined ? version.startsWith('1.') : product === 'vault';
}

/** Returns the backup that `latest` would mean among those that Vault made; undefined if it made none. */
export function latestOfVault(
  backups: readonly ListedBackup[],
  now: Date,
  filter: LatestFilter,
): ListedBackup | undefined {
  return latestBackup(backups.filter(isOfVault), now, filter);
}
