import type { ConditionState, StoredCondition } from '../api/condition.ts';

/** Whether there is a condition of this type that is true. */
export function isTrue<Type extends string>(
  conditions: readonly { readonly type: Type; readonly status: string }[] | undefined,
  wanted: NoInfer<Type>,
): boolean {
  return conditions?.some(({ type, status }) => type === wanted && status === 'True') === true;
}

/**
 * Turns findings into conditions of the present generation. A condition without a finding is removed. Of several
 * findings of one type the last one wins. `lastTransitionTime` changes only with the status.
 */
export function mergeConditions<State extends ConditionState>(
  before: readonly StoredCondition<NoInfer<State>>[],
  findings: readonly State[],
  look: { readonly now: Date; readonly generation: number },
): StoredCondition<State>[] {
  const known = new Map(before.map((condition) => [condition.type, condition]));
  const merged = new Map<string, StoredCondition<State>>();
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
