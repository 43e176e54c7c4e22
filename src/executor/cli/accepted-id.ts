import type { Settings } from '../../api/settings.ts';
import { asFailure } from '../../base/failure.ts';
import { warning, words } from '../../base/words.ts';
import { openRepository } from '../config/repository.ts';
import { resolveShortId } from '../repository/find-by-id.ts';
import type { CommandInput } from './command.ts';

/**
 * Replaces a short ID in `acceptedBackup` by its key. A key has its time, and so keeps its meaning after retention has
 * deleted the backup. An ID does not: one that is stored gets a warning, and accepts nothing once it cannot be
 * resolved.
 * @throws {Failure} only for a flag of a manual run, since a stored value must not stop backups
 */
export async function withAcceptedKey(id: string, input: CommandInput): Promise<Settings> {
  const { settings, flags, options, log, signal } = input;
  // The flags of a scheduled run stand in a unit or a crontab.
  const isStored = flags?.acceptedBackup === undefined || settings.kind === 'scheduled' || options.scheduled === true;
  try {
    await using repository = await openRepository(settings);
    const key = await resolveShortId(repository, id, signal);
    if (isStored)
      log(warning(`the accepted ID ${id} loses its meaning when that backup is deleted. Replace it with ${key}`));
    return { ...settings, acceptedBackup: key };
  } catch (error) {
    if (!isStored || signal.aborted) throw error;
    log(warning(words`the accepted ID ${id} accepts nothing: ${asFailure(error).words}`));
    return Object.fromEntries(Object.entries(settings).filter(([name]) => name !== 'acceptedBackup'));
  }
}
