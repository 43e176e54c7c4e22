import { parseObjectKey } from './keys.ts';
import { applyLimits, hasLimit, type Limits } from './retention-limits.ts';
import { applyRules } from './retention-rules.ts';

/**
 * Of the backups that are gone, those that retention would have kept. Only keys are needed, so a backup that was kept for its
 * contents counts as explained.
 * @param remaining keys of the backups that exist. A partial list explains too little
 */
export function unexplainedAbsences(
  gone: readonly string[],
  remaining: readonly string[],
  limits: Limits,
  now: Date,
): string[] {
  if (!hasLimit(limits)) return [...gone];
  const all = [...new Set([...gone, ...remaining])].sort().flatMap((key) => {
    const parts = parseObjectKey(key);
    if (parts === undefined) return [];
    const { kind, clusterId, time } = parts;
    return [{ key, kind, clusterId, started: time, finished: time, mayBeOnlyCopy: false }];
  });
  const assessed = [...Map.groupBy(all, ({ clusterId }) => clusterId).values()].flatMap((own) =>
    applyRules(applyLimits(own, limits, now), limits, { backups: own, now }),
  );
  const kept = new Set(assessed.filter(({ reasons }) => reasons.length > 0).map(({ key }) => key));
  return gone.filter((key) => kept.has(key));
}
