import { SETTINGS, type Settings } from '../../api/settings.ts';
import { parseDuration } from '../../base/units.ts';
import type { RetentionPolicy } from '../../snapshot/retention.ts';

const ABANDONED_AFTER = parseDuration(SETTINGS.abandonedAfter.default, '--abandoned-after');

/** The retention policy in the settings. */
export function policyOf(settings: Settings): RetentionPolicy {
  const { maxCount, maxAge, abandonedAfter = ABANDONED_AFTER } = settings;
  return {
    abandonedAfter,
    ...(maxCount === undefined ? {} : { maxCount }),
    ...(maxAge === undefined ? {} : { maxAge }),
  };
}
