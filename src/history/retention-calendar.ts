/**
 * Implements `retention.keep`, which keeps the first backup of each of the last hours, days, weeks, months and years.
 */
import { type Period, PERIODS } from '../api/retention.ts';

/** For each length of period, the number of periods whose first backup is kept. */
export type Calendar = Readonly<Partial<Record<Period, number | undefined>>>;

/** A backup with the time that decides which periods it belongs to, in milliseconds since 1970. */
export interface Dated {
  readonly key: string;
  readonly time: number;
}

/** A backup that is the first of a period. */
export interface FirstOfPeriod {
  readonly key: string;
  readonly period: Period;
  /** The name of the period, such as `2026-12-18`, `2026-W51` or `2026`. */
  readonly name: string;
}

const HOUR_MS = 3_600_000;
const DAY_MS = 24 * HOUR_MS;

/** Returns the number of days since 1970-01-01, which was a Thursday. */
const dayNumber = (time: number): number => Math.floor(time / DAY_MS);

/** For each length of period, a function that numbers the periods consecutively, in UTC. */
const PERIOD_NUMBER: Readonly<Record<Period, (time: number) => number>> = {
  hourly: (time) => Math.floor(time / HOUR_MS),
  daily: dayNumber,
  weekly: (time) => Math.floor((dayNumber(time) + 3) / 7),
  monthly: (time) => new Date(time).getUTCFullYear() * 12 + new Date(time).getUTCMonth(),
  yearly: (time) => new Date(time).getUTCFullYear(),
};

function periodName(period: Period, time: number): string {
  const text = new Date(time).toISOString();
  if (period === 'hourly') return `${text.slice(0, 13)}h`;
  if (period !== 'weekly') return text.slice(0, { daily: 10, monthly: 7, yearly: 4 }[period]);
  // An ISO week belongs to the year of its Thursday.
  const thursday = PERIOD_NUMBER.weekly(time) * 7;
  const year = PERIOD_NUMBER.yearly(thursday * DAY_MS);
  const week = Math.floor((thursday - dayNumber(Date.UTC(year))) / 7) + 1;
  return `${year}-W${String(week).padStart(2, '0')}`;
}

/**
 * Returns the first backup of each of the last periods that have a backup, longest period first. A period in the future
 * keeps its first backup too, but is not counted, so that a clock that is ahead pushes out no real period.
 * @param backups in the order in which they were made, so that a later backup never becomes the first of a period that
 *   already has one
 */
export function firstOfPeriods(backups: readonly Dated[], calendar: Calendar, now: Date): FirstOfPeriod[] {
  return PERIODS.toReversed().flatMap((period) => {
    const count = calendar[period] ?? 0;
    if (count === 0) return [];
    const periodNumber = PERIOD_NUMBER[period];
    const firsts = new Map(backups.toReversed().map((backup) => [periodNumber(backup.time), backup]));
    const newestFirst = [...firsts].sort(([a], [b]) => b - a);
    const current = periodNumber(now.getTime());
    const ahead = newestFirst.filter(([number]) => number > current).length;
    return newestFirst
      .slice(0, ahead + count)
      .map(([, { key, time }]) => ({ key, period, name: periodName(period, time) }));
  });
}
