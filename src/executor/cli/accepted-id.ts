import type { Settings } from '../../api/settings.ts';
import { acceptedBackup } from '../../archive/keys.ts';
import { asFailure } from '../../base/failure.ts';
import { warning, words } from '../../base/words.ts';
import { openRepository } from '../config/repository.ts';
import { resolveShortId } from '../repository/find-by-id.ts';
import { snapshotKeyOf } from '../repository/listing.ts';
import type { CommandInput } from './command.ts';

/**
 * Replaces a short ID in `acceptedBackup` by its key. Once retention has deleted that backup, the record of the
 * acceptance still has the key.
 * @throws {Failure} only for a flag of a manual run, since a stored value must not stop backups
 */
export async function withAcceptedKey(id: string, input: CommandInput): Promise<Settings> {
  const { settings, flags, options, log, signal } = input;
  // The flags of a scheduled run stand in a unit or a crontab.
  const isStored = flags?.acceptedBackup === undefined || settings.kind === 'scheduled' || options.scheduled === true;
  try {
    await using repository = await openRepository(settings);
    const key = await resolveShortId(
      repository,
      id,
      signal,
      (object) => acceptedBackup(object) ?? snapshotKeyOf(object),
    );
    return { ...settings, acceptedBackup: key };
  } catch (error) {
    if (!isStored || signal.aborted) throw error;
    log(warning(words`the accepted ID ${id} accepts nothing: ${asFailure(error).words}`));
    return Object.fromEntries(Object.entries(settings).filter(([name]) => name !== 'acceptedBackup'));
  }
}
