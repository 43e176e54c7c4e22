import { expect, test } from '@jest/globals';
import { contentsWith, type Day, repeatDay, run } from './testing/days.ts';

const production: Day = { origin: 'production', contents: contentsWith('a:9') };
const clone: Day = { origin: 'staging', contents: contentsWith('a:9 b:9') };

test('retention keeps one backup from before the last of a clone, so that no later run takes the clone for a predecessor', () => {
  const { kept, held } = run([production, clone, production, clone, ...repeatDay(5, production)]);
  expect(held).toBeUndefined();
  expect(kept).toEqual([1, 2, 3, 7, 8]);
});

test('an origin that has succeeded another keeps nothing for it', () => {
  expect(run([{ ...production, origin: 'old' }, ...repeatDay(4, production)]).kept).toEqual([0, 3, 4]);
});
