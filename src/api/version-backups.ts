/** The newest backup of each version of OpenBao, which is the way back to that version. */
import * as z from 'zod';
import { isOlder } from '../base/version.ts';

/** The newest backup of one version, in a report or a status. */
export const versionBackupSchema = z.object({
  version: z.string().describe('Version of OpenBao.'),
  key: z.string().describe('Object key of the newest backup that it made.'),
});

/** See {@link versionBackupSchema}. */
export type VersionBackup = z.output<typeof versionBackupSchema>;

/**
 * The newest backup that this version or an earlier one has made.
 * @param known newest first
 */
export function backupForVersion(
  known: readonly VersionBackup[] | undefined,
  version: string,
): VersionBackup | undefined {
  return known?.find((each) => !isOlder(version, each.version));
}

/** What restoring the backup of an earlier version loses, for people. */
export const LOST_BY_ROLLING_BACK = 'all that was written after it; recover gets secrets back from later backups';
