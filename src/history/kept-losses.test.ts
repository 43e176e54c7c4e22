import { expect, test } from '@jest/globals';
import { aManifest } from '../archive/testing/manifest.ts';
import { EMPTY_PAST } from './history.ts';
import { wantedInCopy } from './retention-copy.ts';
import { contentsWith, type Day, DAY_MS, dayKey, repeatDay, run } from './testing/days.ts';
import { evaluateLatest } from './verdict.ts';

const BOTH = 'a:90 branch:9';
const ONE = 'a:90';
const keeping = (engines: string, days = 5) => ({
  contents: contentsWith(engines),
  keepLostSeconds: days * 86_400,
});
const lostFor = (days: number): Day[] => [keeping(BOTH), keeping(BOTH), ...repeatDay(days, keeping(ONE))];

test('the last backup with a lost engine is kept for that long after the first without it, and nothing is held', () => {
  const [since, until] = [1, 7].map((day) => new Date(day * DAY_MS).toISOString());
  expect(run(lostFor(5))).toEqual({
    kept: [1, 5, 6],
    keptLosses: {
      losses: [{ what: expect.stringContaining('UUID branch'), engine: 'branch', backup: dayKey(1), since, until }],
    },
  });
  expect(run(lostFor(6))).toEqual({ kept: [6, 7] });
  expect(run(lostFor(7))).toEqual({ kept: [7, 8] });
});

test.each([
  ['an engine shrinks and then goes', ['b:20', 'b:8', 'b:8', ''], [[dayKey(2), 8]]],
  [
    'a later loss of another engine needs the same backup',
    ['b:20 c:20', 'c:15', 'c:12', 'c:8'],
    [
      [dayKey(0), 8],
      [dayKey(2), 8],
    ],
  ],
])('a loss gives the date until which the backup that it names is kept, if %s', (_what, lists, expected) => {
  const days = lists.map((list) => keeping(`a:900 ${list}`));
  const losses = run(days).keptLosses?.losses ?? [];
  expect(losses.map(({ backup, until = '' }) => [backup, Date.parse(until) / DAY_MS])).toEqual(expected);
  const keptOn = (day: number) => run([...days, ...repeatDay(day - 3, days[3] ?? '')]).kept.map(dayKey);
  for (const { backup } of losses)
    expect([7, 8].map((day) => keptOn(day).includes(backup ?? ''))).toEqual([true, false]);
});

test('a loss from before the setting is kept for the whole time too', () => {
  const before = [BOTH, ...repeatDay(20, ONE)];
  expect(run(before).held?.reason).toBe('EntriesLost');
  expect(run([...before, ...repeatDay(5, keeping(ONE))])).toMatchObject({
    kept: [0, 24, 25],
    held: undefined,
  });
  expect(run([...before, ...repeatDay(7, keeping(ONE))]).kept).toEqual([26, 27]);
});

test('once the setting is removed, a loss that is still kept raises an alarm', () => {
  expect(run([...lostFor(2), ONE]).held).toMatchObject({ reason: 'EntriesLost', lastGood: dayKey(1) });
});

test.each([
  ['a shorter setting', [keeping(ONE, 1)], 7],
  ['a shorter setting after an alarm', [ONE, keeping(ONE, 1)], 9],
  ['a longer setting, once', [keeping(ONE, 9), keeping(ONE, 1)], 11],
])('the end of a period only moves later, with %s', (_what, changed, end) => {
  const days = [...lostFor(1), ...changed];
  const on = (day: number) => run([...days, ...repeatDay(day + 1 - days.length, keeping(ONE, 1))]);
  const until = Date.parse(on(6).keptLosses?.losses?.[0]?.until ?? '') / DAY_MS;
  expect([until, on(end - 1).kept[0], on(end).kept[0]]).toEqual([end, 1, end - 1]);
});

test('a second loss of an engine has a period of its own, also after the first is over', () => {
  const days = [keeping('a:900 b:40'), ...repeatDay(9, keeping('a:900 b:15')), keeping('a:900')];
  expect(run(days, undefined, { pinned: [dayKey(0)] }).keptLosses?.losses).toMatchObject([
    { backup: dayKey(9), until: new Date(15 * DAY_MS).toISOString() },
  ]);
});

test('a loss that has ended does not begin again because a pin keeps an older backup with its data', () => {
  for (let days = 6; days < 20; days += 1) {
    const { kept, ...reported } = run(lostFor(days), undefined, { pinned: [dayKey(0)] });
    expect([kept, reported]).toEqual([[0, days, days + 1], {}]);
  }
});

test('with an engine removed every day, no more backups are kept than the time needs', () => {
  const days = Array.from({ length: 40 }, (_none, day) => keeping(`a:90 b${day}:5`));
  const { kept, held, keptLosses } = run(days);
  expect([kept.length, held, keptLosses?.losses?.length]).toEqual([6, undefined, 5]);
});

test('a break of the whole cluster stays an alarm, with the engines that went with it', () => {
  const { held, kept } = run([keeping('a:900 b:9'), ...repeatDay(9, keeping('b:9'))]);
  expect(kept).toHaveLength(10);
  expect(held?.losses.map(({ engine, until }) => [engine, until])).toEqual([
    [undefined, undefined],
    ['a', undefined],
    [undefined, undefined],
  ]);
});

test('an offer to accept another break lists the kept losses, which it ends too', () => {
  const { held } = run([...lostFor(2), { ...keeping(ONE), raft: { index: 1, term: 1 } }]);
  expect(held).toMatchObject({ reason: 'LogWentBack', losses: [{}, { engine: 'branch' }] });
});

test('a loss that a backup shows with a clock a year behind is kept for the whole time', () => {
  const on = (key: string, day: number, engines: string, dated = day) => {
    const time = new Date(dated * DAY_MS);
    const backup = aManifest({
      key,
      raft: { index: day, term: 1 },
      started: time,
      finished: time,
      ...keeping(engines),
    });
    return { ...backup, stored: new Date(day * DAY_MS) };
  };
  const all = [on('ns/bao/035', 400, ONE, 35), on('ns/bao/390', 390, BOTH), on('ns/bao/401', 401, ONE)];
  expect(evaluateLatest({ ...EMPTY_PAST, backups: all }, { now: new Date(402 * DAY_MS) }).breaks).toMatchObject([
    { kept: { until: new Date(405 * DAY_MS) } },
  ]);
});

const backups = lostFor(4).map((day, at) => {
  const time = new Date(at * DAY_MS);
  return aManifest({
    key: dayKey(at),
    raft: { index: at, term: 1 },
    started: time,
    finished: time,
    ...(day as object),
  });
});

test('latest is not refused, also on a machine that does not have the setting', () => {
  const { doubts, breaks } = evaluateLatest({ ...EMPTY_PAST, backups }, { now: new Date(5 * DAY_MS) });
  expect([doubts, breaks.map(({ lastGood }) => lastGood)]).toEqual([[], [dayKey(1)]]);
});

test.each([
  ['stored in the backups', undefined, 5, [1, 5]],
  ['stored in the backups, if its own is shorter', DAY_MS, 5, [1, 5]],
  ['set for the copy, if that is longer', 9 * DAY_MS, 10, [1, 5]],
  ['set for the copy, and no longer', 9 * DAY_MS, 11, [5]],
])('a copy keeps the last good backup for the period that is %s', (_what, keepLostFor, today, days) => {
  const lists = { source: backups, copy: [], past: EMPTY_PAST, latest: backups.at(-1) };
  const wanted = wantedInCopy(lists, { maxCount: 1, keepLostFor, abandonedAfter: DAY_MS }, new Date(today * DAY_MS));
  expect(wanted.map(({ key }) => key)).toEqual(days.map(dayKey));
});

test.each(['a/', 'z/'])('a mark that a copy has got from the prefix %s dates its loss as it does there', (prefix) => {
  const refilled = backups.map((each) => ({ ...each, contents: contentsWith(BOTH) }));
  const engine = { id: 'branch', hasVanished: false };
  const found = {
    kind: 'EntriesLost',
    firstBad: prefix + dayKey(2),
    keepsAll: false,
    engine,
    isOfLasting: true,
  } as const;
  const history = { ...EMPTY_PAST, backups: refilled, marks: [{ key: dayKey(1), breaks: [found] }] };
  expect(evaluateLatest(history, { now: new Date(6 * DAY_MS) }).breaks).toMatchObject([
    { kept: { until: new Date(7 * DAY_MS) } },
  ]);
});
