/** A backup as the rules in this folder see it. */
import type { BackupManifest } from '../archive/manifest.ts';

/** The manifest of a backup, with what the store's listing adds. Its `key` is where the backup was found. */
export type ListedBackup = BackupManifest & {
  /**
   * When the store received the snapshot, by the store's clock. For a copy, this is when the first store received it.
   */
  readonly stored?: Date | undefined;
  /** Whether the store lists the snapshot in an archive tier. A temporary copy of the snapshot may be readable. */
  readonly archived?: boolean | undefined;
};

/**
 * Whether a backup can be `latest`; other comments call such a backup eligible. A pre-restore backup is not eligible,
 * because it has data that was replaced on purpose, or comes from other servers.
 */
export function canBeLatest({ kind }: { readonly kind: string }): boolean {
  return kind !== 'pre-restore';
}

const positions = new WeakMap<readonly ListedBackup[], ReadonlyMap<string, number>>();

/** Returns the position of a key in a list of backups, or -1. Thousands of losses may each ask for several. */
export function positionIn(backups: readonly ListedBackup[], key: string | undefined): number {
  const byKey = positions.getOrInsertComputed(backups, () => new Map(backups.map((backup, at) => [backup.key, at])));
  return byKey.get(key ?? '') ?? -1;
}

const UID = /^[\da-f]{8}(-[\da-f]{4}){3}-[\da-f]{12}$/;

/**
 * Whether the operator has set the origin of a backup. That origin is the UID of an OpenBaoCluster, so no clone has it.
 */
export function hasOperatorOrigin({ origin = '' }: BackupManifest): boolean {
  return UID.test(origin);
}
