import { PERIODS, type Period } from '../api/retention.ts';

/** How many periods of each length keep their first backup. */
export type Calendar = Readonly<Partial<Record<Period, number | undefined>>>;

/** A backup, with the time that decides its periods in milliseconds since 1970. */
export interface Dated {
  readonly key: string;
  readonly time: number;
}

/** A backup that is the first of a period. */
export interface FirstOfPeriod {
  readonly key: string;
  readonly period: Period;
  /** Such as `2026-12-18`, `2026-W51` or `2026`. */
  readonly name: string;
}

const HOUR = 3_600_000;
const DAY = 24 * HOUR;

/** Days since 1970-01-01, which was a Thursday. */
const dayOf = (time: number): number => Math.floor(time / DAY);

/** Numbers the periods in their order, in UTC. */
const NUMBER_OF: Readonly<Record<Period, (time: number) => number>> = {
  hourly: (time) => Math.floor(time / HOUR),
  daily: dayOf,
  weekly: (time) => Math.floor((dayOf(time) + 3) / 7),
  monthly: (time) => new Date(time).getUTCFullYear() * 12 + new Date(time).getUTCMonth(),
  yearly: (time) => new Date(time).getUTCFullYear(),
};

function nameOf(period: Period, time: number): string {
  const text = new Date(time).toISOString();
  if (period === 'hourly') return `${text.slice(0, 13)}h`;
  if (period !== 'weekly') return text.slice(0, { daily: 10, monthly: 7, yearly: 4 }[period]);
  // An ISO week belongs to the year of its Thursday.
  const thursday = NUMBER_OF.weekly(time) * 7;
  const year = NUMBER_OF.yearly(thursday * DAY);
  const week = Math.floor((thursday - dayOf(Date.UTC(year))) / 7) + 1;
  return `${year}-W${String(week).padStart(2, '0')}`;
}

/**
 * The first backup of each of the last periods that have one, longest period first. A period that has not begun keeps its first
 * backup too, but is not counted: a clock that is ahead must not push out real ones.
 * @param backups in the order in which they were made, so that a later one never takes over a period
 */
export function firstOfPeriods(backups: readonly Dated[], calendar: Calendar, now: Date): FirstOfPeriod[] {
  return PERIODS.toReversed().flatMap((period) => {
    const count = calendar[period] ?? 0;
    if (count === 0) return [];
    const numberOf = NUMBER_OF[period];
    const firsts = new Map(backups.toReversed().map((backup) => [numberOf(backup.time), backup]));
    const newestFirst = [...firsts].sort(([a], [b]) => b - a);
    const current = numberOf(now.getTime());
    const ahead = newestFirst.filter(([number]) => number > current).length;
    return newestFirst
      .slice(0, ahead + count)
      .map(([, { key, time }]) => ({ key, period, name: nameOf(period, time) }));
  });
}
