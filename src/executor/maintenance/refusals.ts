/** The errors for rules that are valid, and that the stored backups show to be mistaken. */
import { posix } from 'node:path';
import { spellingsOf } from '../../api/ages.ts';
import { isShortId } from '../../archive/short-id.ts';
import { Failure } from '../../base/failure.ts';
import { field, type Words, words } from '../../base/words.ts';
import type { RetentionPlan } from '../../history/retention.ts';
import { unmatchedPins } from '../../history/retention-rules.ts';

const PINS = field('spec.backup.retention.pinned');

/** The `reason` of the failure for a pin that names no backup. */
export const PIN_MISSING = 'PinMissing';

/**
 * Why a plan deletes nothing: a pin names no backup, or an age was meant as months. Undefined if it can be applied.
 * @param setting where the user has written the pins
 */
export function planRefusal(
  { missingPins = [], ageInMonths, keep }: RetentionPlan,
  setting: Words = PINS,
): Failure | undefined {
  const snapshots = keep.map(({ key }) => key).filter((key) => key.endsWith('.snap'));
  return failureFor(missingPins, snapshots, setting) ?? ageFailure(ageInMonths);
}

/** The error for an age that was meant as months, with the exit code of one that is always refused. */
export function ageFailure(found: RetentionPlan['ageInMonths']): Failure | undefined {
  if (found === undefined) return undefined;
  const { maxAge, key } = found;
  return new Failure(
    'config',
    `the maximum age "${maxAge}" means minutes, not months, but ${key} is over ten times as old, so nothing is deleted`,
    { hint: `To say which you mean, ${spellingsOf(maxAge)}.` },
  );
}

/**
 * The error for a pin that names no backup, with the backups next to it in time; undefined if all pins exist.
 * @param keys of all snapshots: a pin of an unusable one is no typo
 */
export function pinFailure(pinned: readonly string[], keys: readonly string[]): Failure | undefined {
  return failureFor(unmatchedPins(pinned, keys), keys.toSorted(), PINS);
}

function failureFor([pin, ...others]: readonly string[], keys: readonly string[], setting: Words): Failure | undefined {
  if (pin === undefined) return undefined;
  const next = keys.filter((key) => posix.basename(key) < posix.basename(pin)).length;
  const nearest = isShortId(pin) ? [] : keys.slice(Math.max(0, next - 1), next + 1);
  const more = others.length === 0 ? '' : `, like ${others.length} more`;
  const candidates = nearest.length === 0 ? '' : ` Nearest in time: ${nearest.join(', ')}`;
  return new Failure('retention-failed', `the pinned backup ${pin} does not exist${more}, so nothing is deleted`, {
    reason: PIN_MISSING,
    hint: words`Correct or remove it in ${setting}.${candidates}`,
  });
}
