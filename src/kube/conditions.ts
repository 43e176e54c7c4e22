import type { Condition } from '../api/condition.ts';
import type { Reason } from '../api/reasons.ts';

/** A condition as a reconcile finds it; times are added by {@link mergeConditions}. */
export interface Finding extends Pick<Condition, 'type' | 'status' | 'message'> {
  readonly reason: Reason;
}

/** Whether there is a condition of this type that is true. */
export function isTrue(
  conditions: readonly { readonly type: string; readonly status: string }[] | undefined,
  wanted: string,
): boolean {
  return conditions?.some(({ type, status }) => type === wanted && status === 'True') === true;
}

/**
 * Merges findings into conditions. A finding replaces the condition of its type, and other conditions stay. Of several findings of one type
 * the last one wins. `lastTransitionTime` changes only with the status.
 */
export function mergeConditions(
  before: readonly Condition[],
  findings: readonly Finding[],
  look: { readonly now: Date; readonly generation: number },
): Condition[] {
  const known = new Map(before.map((condition) => [condition.type, condition]));
  const merged = new Map(known);
  for (const finding of findings) {
    // Compare with the stored condition, not an earlier finding: a new time would trigger another reconcile each time.
    const old = known.get(finding.type);
    merged.set(finding.type, {
      ...finding,
      lastTransitionTime: old?.status === finding.status ? old.lastTransitionTime : look.now.toISOString(),
      observedGeneration: look.generation,
    });
  }
  return [...merged.values()].sort((a, b) => (a.type < b.type ? -1 : 1));
}
