import { describe, expect, test } from '@jest/globals';
import { lateFrom, scheduleProblem, timesOf } from './schedule.ts';

const daily = { schedule: '0 3 * * *', timeZone: 'Europe/Berlin', suspend: false };
const noon = new Date('2026-07-01T12:00:00Z');

describe('what a CronJob would refuse is reported first, with the field', () => {
  test.each([
    [{ schedule: '5-3 * * * *' }, 'spec.backup.schedule: "5-3 * * * *" is not a schedule'],
    [{ schedule: '0 0 * * MON-SUN' }, 'Use SUN,MON-SAT'],
    [{ timeZone: 'Mars/Phobos' }, 'spec.backup.timeZone: "Mars/Phobos" is not a time zone'],
    [{ timeZone: 'europe/berlin' }, '"europe/berlin" is written Europe/Berlin'],
    [{ timeZone: '+02:00' }, 'is an offset'],
    // JavaScript knows all of these.
    [{ timeZone: 'IST' }, 'spec.backup.timeZone: "IST" is not a time zone that Kubernetes knows'],
    [{ timeZone: 'pst' }, 'is not a time zone that Kubernetes knows'],
    [{ timeZone: 'US/Pacific-New' }, 'is not a time zone that Kubernetes knows'],
  ])('%j', (wrong, message) => {
    expect(scheduleProblem({ ...daily, ...wrong })).toContain(message);
  });

  test.each([
    { schedule: '5/15 ? * * *' },
    { schedule: '@midnight' },
    { timeZone: 'US/Eastern' },
    { timeZone: 'Etc/UTC' },
    { timeZone: 'CET' },
    { timeZone: 'EST5EDT' },
    { timeZone: 'GB' },
    { timeZone: 'Asia/Calcutta' },
  ])('%j is fine', (right) => expect(scheduleProblem({ ...daily, ...right })).toBeUndefined());
});

describe('the times of a schedule', () => {
  test('are those of its time zone', () => {
    expect(timesOf(daily, {}, noon)).toEqual({ nextRun: '2026-07-02T01:00:00.000Z' });
  });

  test('are none while it is suspended, and for a date that never comes', () => {
    expect(timesOf({ ...daily, suspend: true }, { nextRun: '2026-07-01T01:00:00Z' }, noon)).toEqual({});
    expect(timesOf({ ...daily, schedule: '0 0 31 2 *' }, {}, noon)).toEqual({});
  });

  test.each([
    ['0 2 * * *', '2027-03-27T12:00Z', '2027-03-29T00:00:00.000Z'],
    ['30 2 * * 0', '2027-03-27T12:00Z', '2027-04-04T00:30:00.000Z'],
    ['0 2,3 * * *', '2027-03-27T12:00Z', '2027-03-28T01:00:00.000Z'],
    ['0 * * * *', '2027-03-28T00:30Z', '2027-03-28T01:00:00.000Z'],
  ])('leave out what the clocks skip in spring, as Kubernetes does: %s', (schedule, from, nextRun) => {
    expect(timesOf({ ...daily, schedule }, {}, new Date(from))).toEqual({ nextRun });
  });

  test('show since when a backup is due, until one is made', () => {
    const due = '2026-07-01T01:00:00.000Z';
    const made = { key: 'a', kind: 'manual', bytes: 1, time: '2026-07-01T11:00:00.000Z' };
    const { dueSince } = timesOf(daily, { nextRun: due }, noon);
    expect(dueSince).toBe(due);
    expect(timesOf(daily, { dueSince: due, nextRun: '2026-07-02T01:00:00Z' }, noon).dueSince).toBe(due);
    expect(timesOf(daily, { dueSince: due, lastSuccess: made }, noon)).not.toHaveProperty('dueSince');
  });

  test('are missed when a run had time to be made, and ten minutes more', () => {
    expect(lateFrom('2026-07-01T10:50:00Z', '1h')).toEqual(noon);
  });
});
