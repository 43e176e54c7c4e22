import type { Inventory, ReportedResult } from '../../api/report.ts';

/** The values of the metrics file that show vanished and overwritten backups. */
export interface LossMetrics {
  /** Backups in the bucket plus those that `prune` has deleted. Only `backup` may lower it. */
  readonly accounted: number | undefined;
  /** Unix time. */
  readonly lastLoss: number | undefined;
}

/**
 * The values after a run.
 * @param hasRetention whether the run has limits. Without any retention, a lifecycle rule may delete a few backups at a time
 */
export function lossMetrics(
  before: LossMetrics,
  { backup, inventory }: ReportedResult,
  { now, hasRetention }: { readonly now: Date; readonly hasRetention: boolean },
): LossMetrics {
  if (inventory?.pruned === undefined) return before;
  const { count, pruned, deleted = 0 } = inventory;
  const made = backup === undefined ? 0 : 1;
  const vanished = (before.accounted ?? -Infinity) + made - deleted - count - pruned;
  const tolerated = hasRetention || pruned > 0 ? 0 : count - made;
  const isLoss = vanished > tolerated || isOverwrittenSince(inventory, before.lastLoss);
  return { accounted: count + pruned, lastLoss: isLoss ? now.getTime() / 1_000 : before.lastLoss };
}

function isOverwrittenSince({ overwritten }: Inventory, seconds = 0): boolean {
  return overwritten !== undefined && Date.parse(overwritten.last) / 1_000 > seconds;
}
