import type { Settings } from '../../api/settings.ts';
import { DEFAULT_SNAPSHOT_LIMITS, type SnapshotLimits } from '../../openbao/limits.ts';

/** How long reading a snapshot may block a leader change. */
export function snapshotLimits(settings: Settings): SnapshotLimits {
  const standard = DEFAULT_SNAPSHOT_LIMITS;
  return {
    ...standard,
    budget: settings.timeBudget ?? standard.budget,
    budgetGrows: settings.timeBudget === undefined,
    healthSilence: settings.healthSilence ?? standard.healthSilence,
    stall: settings.stall ?? standard.stall,
    floorRate: settings.minRate ?? standard.floorRate,
  };
}
