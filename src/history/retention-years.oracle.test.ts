import { expect, test } from '@jest/globals';
import { type Period, PERIODS } from '../api/retention.ts';
import { forAll, oracleTimeout } from '../base/testing/oracle.ts';
import type { RetentionPlan } from './retention.ts';
import type { Calendar } from './retention-calendar.ts';
import { DAY_MS } from './testing/days.ts';
import { HOUR_MS, type Simulated, Years } from './testing/years.ts';

/** Hourly backups take a minute for each seed, so only a long run makes them. */
const STEP = process.env.ORACLE_SECONDS ? HOUR_MS : 97 * HOUR_MS;

/** The start of a period, by the setters of `Date`. */
function startOf(period: Period, time: number): number {
  const date = new Date(time);
  date.setUTCMinutes(0, 0, 0);
  if (period !== 'hourly') date.setUTCHours(0);
  while (period === 'weekly' && date.getUTCDay() !== 1) date.setUTCDate(date.getUTCDate() - 1);
  if (period === 'monthly') date.setUTCDate(1);
  if (period === 'yearly') date.setUTCMonth(0, 1);
  return date.getTime();
}

/** The model: the first backup of each period by the real time, which no clock may know. */
function firstsOf(all: readonly Simulated[], calendar: Calendar): string[] {
  const regular = all.filter(({ manifest }) => manifest.kind === 'scheduled');
  return PERIODS.flatMap((period) =>
    [...Map.groupBy(regular, ({ time }) => startOf(period, time)).values()]
      .reverse()
      .slice(0, calendar[period] ?? 0)
      .map(([first]) => first?.manifest.key ?? ''),
  );
}

/**
 * A backup that is dated in the future is kept until its date, unless a run with the same wrong clock has deleted it.
 */
function keptIn({ keep }: RetentionPlan): string[] {
  return keep.filter(({ reasons }) => !reasons.includes('AfterVerified')).map(({ key }) => key);
}

test(
  'RET-4: over five years with gaps, clock faults and restores, pruning after each backup equals pruning once',
  async () => {
    await forAll(3, (random) => {
      const keep = {
        hourly: random.int(0, 3),
        daily: random.int(0, 14),
        weekly: random.int(0, 8),
        monthly: random.int(1, 12),
        yearly: random.int(1, 5),
      };
      const limits = random.pick([{}, { maxCount: 24, minAge: 72 * HOUR_MS }, { maxAge: 7 * DAY_MS }]);
      const years = new Years(random, { ...limits, keep, abandonedAfter: DAY_MS }, STEP);
      years.run(5);
      const stepwise = years.planFor(years.kept);
      const once = years.planFor(years.all);
      expect([stepwise.delete, stepwise.held, once.held]).toEqual([[], undefined, undefined]);
      expect(keptIn(stepwise)).toEqual(keptIn(once));
      const firsts = firstsOf(years.all, keep);
      expect(stepwise.keep.map(({ key }) => key)).toEqual(expect.arrayContaining(firsts));
      // Each of the two clocks chooses one backup for a period.
      expect(stepwise.keep.filter(({ periods }) => periods).length).toBeLessThan(2 * firsts.length + 30);
      const kept = new Set(once.keep.map(({ key }) => key));
      const left = years.planFor(years.all.filter(({ manifest }) => kept.has(manifest.key)));
      expect([left.delete, left.held]).toEqual([[], undefined]);
    });
  },
  oracleTimeout(),
);
