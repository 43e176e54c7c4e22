import { asFailure } from '../../../base/failure.ts';
import { type Words, words } from '../../../base/words.ts';
import type { RetentionPlan } from '../../../history/retention.ts';
import { applyPlan, isOnlyProtected } from '../../maintenance/apply-plan.ts';
import { noteOnEndless } from '../../maintenance/endless-backups.ts';
import { planMaintenance, type Planning } from '../../maintenance/plan.ts';
import { updateIndex } from '../../maintenance/plan-checks.ts';
import { endOfAges } from '../../repository/catalogue.ts';
import type { Repository } from '../../repository/repository.ts';

/** What `prune` works with. */
export interface PruneInput extends Omit<Planning, 'catalogue' | 'made'> {
  /** Only plan, and write nothing. */
  readonly dryRun: boolean;
}

/** A plan whose `delete` has what was deleted, or in a dry run what would be. */
export interface PruneResult extends RetentionPlan {
  readonly notes: readonly Words[];
}

/**
 * Applies retention without making a backup.
 * @throws {Failure} of the store, or `retention-failed`
 */
export async function prune(input: PruneInput): Promise<PruneResult> {
  const { repository, dryRun, signal } = input;
  const checked = await planMaintenance({ ...input, catalogue: await repository.list(signal) });
  const { plan, catalogue } = checked;
  const notes = [...checked.notes, ...noteOnEndless(plan, input.policy)];
  if (dryRun) return { ...plan, notes };
  notes.push(...(await recordPrune(repository, plan, signal)));
  const deleted = new Set<string>();
  try {
    await applyPlan(repository, checked, {
      deleted: (key) => deleted.add(key),
      noted: (note) => notes.push(note),
      signal,
    });
  } catch (error) {
    const failure = asFailure(error);
    if (!isOnlyProtected(failure)) throw error;
    notes.push(words`retention: not permitted (${failure.words})`);
  }
  notes.push(...(await updateIndex(repository, catalogue, { deleted: [...deleted], hasAdded: false }, signal)));
  const abandoned = new Date(endOfAges(catalogue, input.now).getTime() - input.policy.abandonedAfter);
  notes.push(...(await sweepLeftovers(repository, abandoned, signal)));
  return { ...plan, delete: plan.delete.filter(({ key }) => deleted.has(key)), notes };
}

/**
 * Records the backups that `prune` is about to delete. Never rejects: without a record they are only reported as
 * vanished.
 * @returns notes about a failure
 */
export async function recordPrune(repository: Repository, plan: RetentionPlan, signal: AbortSignal): Promise<Words[]> {
  const keys = plan.delete.filter(({ newer }) => newer !== undefined).map(({ key }) => key);
  try {
    if (keys.length > 0) await repository.recordPrune(keys, signal);
    return [];
  } catch (error) {
    return [words`the deletions were not recorded, so monitoring may report them as a loss: ${asFailure(error).words}`];
  }
}

/**
 * Deletes outdated indexes, and objects of `check` from before a time. Never rejects.
 * @returns notes about a failure
 */
function sweepLeftovers(repository: Repository, before: Date, signal: AbortSignal): Promise<Words[]> {
  return repository.deleteLeftovers(before, signal).then(
    () => [],
    (error: unknown) => [words`old indexes and objects of check were not deleted: ${asFailure(error).words}`],
  );
}
