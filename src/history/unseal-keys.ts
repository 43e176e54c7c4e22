/** Finds the backups from before a rekey of a Shamir seal. The present unseal keys do not open them. */
import { nameOf } from '../archive/backup-names.ts';
import type { ListedBackup } from './backup.ts';

type Sealed = Pick<ListedBackup, 'key' | 'cluster' | 'seal'>;

/**
 * Whether a backup needs other unseal keys than a later one of its cluster. A rekey changes both stored keys, and a
 * rotation of the root key only one. The result is false if a manifest shows neither.
 */
export function needsEarlierKeys({ cluster, seal }: Sealed, latest: Sealed): boolean {
  const own = seal.storedKeys;
  const later = latest.seal.storedKeys;
  if (own === undefined || later === undefined || cluster.id !== latest.cluster.id) return false;
  return own.root !== later.root && own.unseal !== later.unseal;
}

/** A note on the backups that need earlier unseal keys than the latest one. @param backups the oldest first */
export function noteOnEarlierKeys(backups: readonly Sealed[], latest: Sealed | undefined): string[] {
  const earlier = latest === undefined ? [] : backups.filter((backup) => needsEarlierKeys(backup, latest));
  const last = earlier.at(-1);
  if (last === undefined) return [];
  return [
    `the unseal keys have changed: ${earlier.length} backup(s), up to ${nameOf(last.key)}, need other unseal keys ` +
      'than the latest one. Keep those keys for as long as these backups',
  ];
}
