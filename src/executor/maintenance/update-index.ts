import { forEachConcurrently } from '../../base/concurrently.ts';
import type { Catalogue } from '../repository/catalogue.ts';
import type { Repository } from '../repository/repository.ts';
import { isReliedOn } from './plan-checks.ts';
import { words, type Words } from '../../base/words.ts';
import { asFailure } from '../../base/failure.ts';

/**
 * Stores a new manifest index if that is due. It first checks the backups that a later deletion would rely on, so that one run does
 * not have to check them all. Never rejects: an outdated index only costs requests.
 * @param deleted keys that were deleted since the catalogue was read
 * @param hasAdded whether this run has stored a backup
 * @returns notes about a failure
 */
export async function updateIndex(
  repository: Repository,
  { backups }: Catalogue,
  { deleted, hasAdded }: { readonly deleted: readonly string[]; readonly hasAdded: boolean },
  signal: AbortSignal,
): Promise<Words[]> {
  // A run with nothing to do writes nothing, unless later runs would be misled.
  const mayWrite = hasAdded || deleted.length > 0 || repository.isIndexWrong;
  if (!mayWrite || !repository.isIndexOutdated) return [];
  const gone = new Set(deleted);
  const kept = backups.filter(({ key, archived }) => !gone.has(key) && archived !== true).reverse();
  try {
    // The newest one is not among the older backups that `isReliedOn` counts.
    const reliedOn = kept.filter((backup, at) => isReliedOn(backup, at - 1));
    await forEachConcurrently(reliedOn, async (backup) => {
      await repository.check(backup, 'start-once', signal);
    });
    await repository.saveIndex(signal);
    return [];
  } catch (error) {
    return [words`the index of the manifests was not updated: ${asFailure(error).words}`];
  }
}
