import { describe, expect, test } from '@jest/globals';
import { attempt, type Day, dayKey, from, refilled, repeatDay, restore, run } from './testing/days.ts';

describe.each<[string, Day]>([
  ['recorded', restore('a:9', 0)],
  ['not recorded', attempt('a:9')],
  ['not confirmed', restore('a:9', 0, { proven: false })],
  ['sent to another address', restore('a:9', 0, { addresses: ['alias'] })],
])('the backup before a restore that was %s', (_what, first) => {
  const daysWith = (later: Day): Day[] => [
    from('here', ''),
    first,
    ...repeatDay(4, later),
    ...repeatDay(3, from('here', '')),
  ];

  test.each<[string, Day]>([
    ['drills on other servers', restore('', 0, { addresses: ['scratch'] })],
    ['other restores', restore('', 0)],
    ['failed restores', attempt('')],
  ])('is not displaced by %s', (_later, later) => {
    const { kept, held } = run(daysWith(later));
    expect(kept).toEqual([1, 2, 3, 4, 5, 7, 8]);
    // Without a confirmed restore the engine counts as lost.
    expect(held === undefined).toBe(typeof first !== 'string' && first.replacedBy?.proven === true);
  });

  test('stays when a later backup is accepted', () => {
    expect(run(daysWith(restore('', 0)), 8).kept).toEqual([1, 2, 3, 4, 5, 7, 8]);
  });
});

test('a restore into the leader is no drill if the standby that sends backups is listed with it', () => {
  const days = [from('standby', ''), from('standby', 'a:9'), restore('a:9', 0), from('standby', '')];
  expect(run(days, undefined, { addresses: ['here', 'standby'] }).held).toBeUndefined();
  expect(run(days, undefined, { addresses: ['standby'] }).held).toBeDefined();
});

test.each([attempt(''), restore('', 0, { proven: false }), restore('', 0, { addresses: ['alias'] })])(
  'a restore that is not recorded, not confirmed or into other servers ends no hold: %#',
  (day) => {
    expect(run(['a:9', '', day, refilled]).held?.lastGood).toBe(dayKey(0));
  },
);
