import type { BackupStatus } from './history.ts';

/** One entry of `status.backup.copies`. */
export type CopyStatus = NonNullable<BackupStatus['copies']>[number];

/** Whether the reason of a copy needs attention. */
export function isFailing(reason: string): boolean {
  return !['Copied', 'Copying', 'NoBackupYet'].includes(reason);
}
