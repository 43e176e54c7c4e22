import { expect, test } from '@jest/globals';
import type { PartialRestore } from './history.ts';
import { DAY_MS, dayKey, from, run } from './testing/days.ts';

/** The engines are lost on day 1, and have entries again from day 3 on. */
function heldAfter(changes: Partial<PartialRestore>, engines = 'a:90', later = engines) {
  const time = changes.time ?? new Date(2.5 * DAY_MS);
  const restore = { record: '', restored: dayKey(0), time, received: time, servers: ['here'], engines: ['a'] };
  const days = [engines, '', '', later, later, later].map((each) => from('here', each));
  const { held } = run(days, undefined, { partialRestores: [{ ...restore, ...changes }] });
  return held?.losses.flatMap(({ engine }) => engine ?? []);
}

test('a partial restore ends the break of its engine, and that of the total', () => {
  expect(heldAfter({})).toBeUndefined();
});

test('an engine that was filled again meanwhile stays lost', () => {
  expect(heldAfter({}, 'a:9 b:9')).toEqual(['b']);
});

test.each<[string, Partial<PartialRestore>]>([
  ['went into a clone', { servers: ['elsewhere'], raftAddress: 'elsewhere:8201' }],
  ['was of a backup from after the loss', { restored: dayKey(2) }],
  ['came before the loss', { time: new Date(0.5 * DAY_MS) }],
])('one that %s ends no break', (_what, changes) => {
  expect(heldAfter(changes)).toEqual(['a']);
});

test('one that was planned, and never applied, ends no break', () => {
  expect(heldAfter({}, 'a:90', '')).toEqual(['a']);
});
