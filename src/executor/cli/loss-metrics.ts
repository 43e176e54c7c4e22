import type { Inventory, ReportedResult } from '../../api/report.ts';
import { parseObjectKey } from '../../archive/keys.ts';

/** The values of the metrics file that show vanished and overwritten backups. */
export interface LossMetrics {
  /** Backups in the bucket plus those that `prune` has deleted. Only `backup` may lower it. */
  readonly accounted: number | undefined;
  /** The time in the key of the oldest backup, in seconds since 1970. */
  readonly oldest?: number | undefined;
  /** When a loss was last noticed, in seconds since 1970. */
  readonly lastLoss: number | undefined;
}

/**
 * The values after a run.
 * @param hasRetention whether the run has limits. Without any retention, a lifecycle rule may delete a few of the
 * oldest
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
  const tolerated = hasRetention || !mayHaveExpired(inventory, before) ? 0 : count - made;
  const isLoss = vanished > tolerated || isOverwrittenSince(inventory, before.lastLoss);
  return {
    accounted: count + pruned,
    oldest: oldestIn(inventory),
    lastLoss: isLoss ? now.getTime() / 1_000 : before.lastLoss,
  };
}

/** Whether backups are missing without a loss being reported. */
export function isToleratedDrop(before: LossMetrics, after: LossMetrics): boolean {
  return after.lastLoss === before.lastLoss && (after.accounted ?? 0) < (before.accounted ?? 0);
}

function oldestIn({ oldest = '' }: Inventory): number | undefined {
  const time = parseObjectKey(oldest)?.time;
  return time && time.getTime() / 1_000;
}

/**
 * Whether a lifecycle rule can explain missing backups. It takes the oldest first, and is not used together with
 * `prune`.
 */
function mayHaveExpired(inventory: Inventory, { oldest }: LossMetrics): boolean {
  return inventory.pruned === 0 && (oldest === undefined || oldest !== oldestIn(inventory));
}

function isOverwrittenSince({ overwritten }: Inventory, seconds = 0): boolean {
  return overwritten !== undefined && Date.parse(overwritten.last) / 1_000 > seconds;
}
