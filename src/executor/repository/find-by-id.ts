import { isOwnKey, parseObjectKey } from '../../archive/keys.ts';
import { findById, isShortId } from '../../archive/short-id.ts';
import { Failure } from '../../base/failure.ts';
import { snapshotKeyOf } from './listing.ts';
import type { Repository } from './repository.ts';

/**
 * Returns the key that a short ID stands for. Any text that is no short ID is returned unchanged. Unusable backups are
 * found too, so that the user sees their own error.
 * @param backupOf gives the key of the backup that an object belongs to
 * @throws {Failure} `object-missing` if no backup has the ID; `config`, with the matching keys, if several have it
 */
export async function resolveShortId(
  repository: Repository,
  keyOrId: string,
  signal: AbortSignal,
  backupOf: (key: string) => string = snapshotKeyOf,
): Promise<string> {
  if (!isShortId(keyOrId)) return keyOrId;
  const { prefix, url } = repository;
  const { objects } = await repository.listObjects(signal);
  const keys = [...objects.keys()]
    .map((key) => backupOf(key))
    .filter((key) => isOwnKey(key, prefix) && parseObjectKey(key) !== undefined);
  const found = findById(keyOrId, keys);
  if (found !== undefined) return found;
  throw new Failure('object-missing', `no backup below ${prefix} in ${url} has the ID ${keyOrId}`, {
    hint: 'The command list shows the backups and their IDs.',
  });
}
