import { missingSetting } from '../../config/settings.ts';
import { makeBackup } from '../../operations/backup/backup.ts';
import type { RestoreInput } from '../../operations/restore/restore.ts';
import type { Repository } from '../../repository/repository.ts';
import type { CommandInput } from '../command.ts';

/** Makes the `pre-restore` backup, and returns its key. No retention follows: it might delete the restored backup. */
export async function backUpCurrentData(
  { settings, version, now }: CommandInput,
  restore: RestoreInput,
  destination: Repository | undefined,
): Promise<string> {
  if (destination === undefined) throw missingSetting('bucket');
  const made = await makeBackup({
    ...restore,
    repository: destination,
    origin: settings.origin,
    kind: 'pre-restore',
    stated: settings.test === true ? { isTest: true } : {},
    version,
    now,
  });
  return made.manifest.key;
}
