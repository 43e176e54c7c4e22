import type { RetentionPlan } from '../../history/retention.ts';
import { labelsOf } from '../../history/retention-reasons.ts';

/** For `list`: why each backup is kept, or that the next run deletes it. */
export function retentionMarks(plan: RetentionPlan | undefined): ReadonlyMap<string, readonly string[]> {
  return new Map<string, readonly string[]>([
    ...(plan?.keep ?? []).map((kept) => [kept.key, [`kept: ${labelsOf(kept).join(' + ')}`]] as const),
    ...(plan?.delete ?? []).map(({ key, because }) => [key, [`to be deleted: ${because}`]] as const),
  ]);
}
