import { posix } from 'node:path';
import { Failure } from '../../base/failure.ts';
import type { RetentionPlan } from '../../snapshot/retention.ts';
import { isShortId } from '../../snapshot/short-id.ts';

/** The error for a pin that names no backup, with the backups next to it in time; undefined if all pins exist. */
export function missingPinFailure({ missingPins = [], keep }: RetentionPlan): Failure | undefined {
  const [pin, ...others] = missingPins;
  if (pin === undefined) return undefined;
  const keys = keep.map(({ key }) => key).filter((key) => key.endsWith('.snap'));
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
