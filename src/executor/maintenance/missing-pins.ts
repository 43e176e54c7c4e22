import { posix } from 'node:path';
import { Failure } from '../../base/failure.ts';
import type { RetentionPlan } from '../../history/retention.ts';
import { unmatchedPins } from '../../history/retention-rules.ts';
import { isShortId } from '../../archive/short-id.ts';

/** The error for a pin that names no backup, with the backups next to it in time; undefined if all pins exist. */
export function missingPinFailure({ missingPins = [], keep }: RetentionPlan): Failure | undefined {
  return failureFor(
    missingPins,
    keep.map(({ key }) => key).filter((key) => key.endsWith('.snap')),
  );
}

/**
 * Like {@link missingPinFailure}, without a plan.
 * @param keys of all snapshots: a pin of an unusable one is no typo
 */
export function pinFailure(pinned: readonly string[], keys: readonly string[]): Failure | undefined {
  return failureFor(unmatchedPins(pinned, keys), keys.toSorted());
}

function failureFor([pin, ...others]: readonly string[], keys: readonly string[]): Failure | undefined {
  if (pin === undefined) return undefined;
  const next = keys.filter((key) => posix.basename(key) < posix.basename(pin)).length;
  const nearest = isShortId(pin) ? [] : keys.slice(Math.max(0, next - 1), next + 1);
  const more = others.length === 0 ? '' : `, like ${others.length} more`;
  const candidates = nearest.length === 0 ? '' : ` Nearest in time: ${nearest.join(', ')}`;
  return new Failure(
    'retention-failed',
    `the pinned backup ${pin} does not exist${more}, so nothing is deleted`,
    {
      hint: `Correct or remove it in spec.backup.retention.pinned.${candidates}`,
    },
  );
}
