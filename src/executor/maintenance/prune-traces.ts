import type { RetentionPlan } from '../../history/retention.ts';
import type { Repository } from '../repository/repository.ts';
import { words, type Words } from '../../base/words.ts';
import { asFailure } from '../../base/failure.ts';

/**
 * Records the backups that `prune` is about to delete. Never rejects: without a record they are only reported as vanished.
 * @returns notes about a failure
 */
export async function recordPrune(
  repository: Repository,
  plan: RetentionPlan,
  signal: AbortSignal,
): Promise<Words[]> {
  const keys = plan.delete.filter(({ newer }) => newer !== undefined).map(({ key }) => key);
  try {
    if (keys.length > 0) await repository.recordPrune(keys, signal);
    return [];
  } catch (error) {
    return [
      words`the deletions were not recorded, so monitoring may report them as a loss: ${asFailure(error).words}`,
    ];
  }
}

/**
 * Deletes outdated indexes, and objects of `check` from before a time. Never rejects.
 * @returns notes about a failure
 */
export function sweepLeftovers(repository: Repository, before: Date, signal: AbortSignal): Promise<Words[]> {
  return repository.deleteLeftovers(before, signal).then(
    () => [],
    (error: unknown) => [words`old indexes and objects of check were not deleted: ${asFailure(error).words}`],
  );
}
