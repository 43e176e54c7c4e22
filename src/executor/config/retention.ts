import { ageWarnings } from '../../api/ages.ts';
import { PERIODS, type RetentionSpec } from '../../api/retention.ts';
import { SETTINGS, type Settings } from '../../api/settings.ts';
import { Failure } from '../../base/failure.ts';
import { parseDuration } from '../../base/units.ts';
import { flag, type Words, words } from '../../base/words.ts';
import type { RetentionPolicy } from '../../history/retention.ts';
import type { Calendar } from '../../history/retention-calendar.ts';
import { parseLimits } from '../../history/retention-limits.ts';

const ABANDONED_AFTER = parseDuration(SETTINGS.abandonedAfter.default, '--abandoned-after');

/** The retention policy in the settings. A calendar that keeps nothing is left out. */
export function policyOf(settings: Settings): RetentionPolicy {
  const { abandonedAfter = ABANDONED_AFTER } = settings;
  const block = parseLimits(blockOf(settings));
  const keep = calendarOf(settings);
  const pinned = [...(block.pinned ?? []), ...(settings.pinned ?? [])];
  return {
    abandonedAfter,
    ...given(block),
    ...(PERIODS.some((each) => keep[each]) && { keep }),
    ...(pinned.length > 0 && { pinned }),
  };
}

/**
 * Refuses a calendar that keeps nothing.
 * @throws {Failure} `config`
 */
export function requireUsableCalendar(settings: Settings): void {
  const keep = calendarOf(settings);
  const period = PERIODS.find((each) => keep[each] !== undefined);
  if (period === undefined || PERIODS.some((each) => keep[each])) return;
  throw new Failure('config', words`${flag(`keep-${period}`)}: is 0, and no other period keeps a backup`, {
    hint: 'Set one to 1 or more, or leave them all out.',
  });
}

/** A warning if a variable resembles a limit and is none. */
export function checkLimitNames(env: NodeJS.ProcessEnv): string[] {
  const known: string[] = [SETTINGS.maxCount.env, SETTINGS.maxAge.env];
  const unknown = Object.keys(env).find(
    (name) => /^BACKUP_(RETENTION_)?MAX_?(COUNT|AGE)$/.test(name) && env[name] && !known.includes(name),
  );
  return unknown === undefined
    ? []
    : [`${unknown}: is not a retention limit, and is ignored. Use ${known.join(' or ')}.`];
}

/**
 * A warning for each age in force that may mean months.
 * @param nameOf names a flag as the user has written it
 */
export function ambiguousAges(settings: Settings, nameOf: (name: string) => Words = flag): Words[] {
  return ageWarnings(blockOf(settings)).map(([name, warning]) => words`${nameOf(SETTINGS[name].flag)}: ${warning}`);
}

/** The `retention` block, with the single limits that override it. */
function blockOf({ retention, maxCount, maxAge, minAge, keepLostFor }: Settings): RetentionSpec {
  return { ...retention, ...given({ maxCount, maxAge, minAge, keepLostFor }) };
}

function calendarOf(settings: Settings): Calendar {
  const { keepHourly: hourly, keepDaily: daily, keepWeekly: weekly } = settings;
  const { keepMonthly: monthly, keepYearly: yearly } = settings;
  return { ...settings.retention?.keep, ...given({ hourly, daily, weekly, monthly, yearly }) };
}

/** An object without its undefined values, so that they override nothing. */
function given<T extends object>(values: T): Partial<T> {
  return Object.fromEntries(Object.entries(values).filter(([, value]) => value !== undefined)) as Partial<T>;
}
