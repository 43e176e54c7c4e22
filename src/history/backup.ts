import type { BackupManifest } from '../archive/manifest.ts';

/** A backup as a store has it. Its `key` is where it was found. */
export type ListedBackup = BackupManifest & {
  /** When the store received the snapshot, by the store's clock. For a copy, when the first store did. */
  readonly stored?: Date | undefined;
  /** Whether the store lists the snapshot in an archive tier. A temporary copy of it may be readable. */
  readonly archived?: boolean | undefined;
  /** The counts in a manifest of an earlier release, if `contents` was counted again from the snapshot. */
  readonly legacyContents?: BackupManifest['contents'];
};

/** Whether a backup can be `latest`. A pre-restore backup has data that was replaced on purpose, or is of other servers. */
export function isOrdinary({ kind }: Pick<BackupManifest, 'kind'>): boolean {
  return kind !== 'pre-restore';
}

const UID = /^[\da-f]{8}(-[\da-f]{4}){3}-[\da-f]{12}$/;

/** Whether the operator has set the origin of a backup. That is the UID of an OpenBaoCluster, which no clone has. */
export function isOfOperator({ origin = '' }: BackupManifest): boolean {
  return UID.test(origin);
}
