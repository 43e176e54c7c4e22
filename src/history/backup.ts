import type { KnownBackup } from './restores.ts';

/** A backup as a store has it. Its `key` is where it was found. */
export type ListedBackup = KnownBackup & {
  /** When the store received the snapshot, by the store's clock. For a copy, when the first store did. */
  readonly stored?: Date | undefined;
  /** Whether the store lists the snapshot in an archive tier. A temporary copy of it may be readable. */
  readonly archived?: boolean | undefined;
};
