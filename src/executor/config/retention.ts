import { PERIODS } from '../../api/retention.ts';
import { SETTINGS, type Settings } from '../../api/settings.ts';
import { Failure } from '../../base/failure.ts';
import { parseDuration } from '../../base/units.ts';
import type { RetentionPolicy } from '../../snapshot/retention.ts';
import { limitsOf } from '../../snapshot/retention-limits.ts';

const ABANDONED_AFTER = parseDuration(SETTINGS.abandonedAfter.default, '--abandoned-after');

/**
 * The retention policy in the settings.
 * @throws {Failure} `config` for a calendar that keeps nothing
 */
export function policyOf(settings: Settings): RetentionPolicy {
  const { maxCount, maxAge, minAge, abandonedAfter = ABANDONED_AFTER } = settings;
  const block = limitsOf(settings.retention ?? {});
  const { keepHourly: hourly, keepDaily: daily, keepWeekly: weekly } = settings;
  const { keepMonthly: monthly, keepYearly: yearly } = settings;
  const keep = { ...block.keep, ...given({ hourly, daily, weekly, monthly, yearly }) };
  const [period] = PERIODS.filter((each) => keep[each] !== undefined);
  if (period !== undefined && !PERIODS.some((each) => keep[each])) {
    throw new Failure('config', `--keep-${period}: is 0, and no other period keeps a backup`, {
      hint: 'Set one to 1 or more, or leave them all out.',
    });
  }
  const pinned = [...(block.pinned ?? []), ...(settings.pinned ?? [])];
  return {
    abandonedAfter,
    ...given(block),
    ...given({ maxCount, maxAge, minAge }),
    ...(period !== undefined && { keep }),
    ...(pinned.length > 0 && { pinned }),
  };
}

/** An object without its undefined values, so that they override nothing. */
function given<T extends object>(values: T): Partial<T> {
  return Object.fromEntries(Object.entries(values).filter(([, value]) => value !== undefined)) as Partial<T>;
}
