/** The newest backup of each version of OpenBao, which is the way back to that version. */
import * as z from 'zod';
import { folderOf } from '../base/paths.ts';
import { isOlder } from '../base/version.ts';

/** The newest backup of one version, in a report or a status. */
export const versionBackupSchema = z.object({
  version: z.string().describe('Version of OpenBao.'),
  key: z.string().describe('Object key of the newest backup that it made.'),
  doubt: z
    .object({
      reason: z.string().describe('Why, as in verdict.doubt.'),
      alternatives: z.array(z.string()).describe('File names of the backups that may have the live data instead.'),
    })
    .optional()
    .describe('Set if that backup may not have the data that was live, so that a person has to choose.'),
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

const DOUBTS: Readonly<Record<string, string>> = {
  Restored: 'a restore has discarded its data',
  UnreadableRecord: 'a restore may have discarded its data',
  EntriesLost: 'it lacks data that an earlier backup has',
  LogWentBack: 'its servers seem to have gone back to an older disk',
};

/** The backups to choose from for a way back, each with what it is: the newest first, and then its alternatives. */
export function choicesOfWayBack({ version, key, doubt }: VersionBackup): { key: string; about: string }[] {
  const newest = `the newest backup of ${version}`;
  if (doubt === undefined) return [{ key, about: newest }];
  const { reason, alternatives } = doubt;
  return [
    { key, about: `${newest}, but ${DOUBTS[reason] ?? 'it may be of another cluster, or of other servers'}` },
    ...alternatives.map((name) => ({ key: folderOf(key) + name, about: 'what may have the live data instead' })),
  ];
}
