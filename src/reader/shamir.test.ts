import { expect, test } from '@jest/globals';
import { forAll, oracleTimeout, Random } from '../base/testing/oracle.ts';
import { combineShares, keySets } from './shamir.ts';
import { shamirSeal } from './testing/shares.ts';

const { signal } = new AbortController();

test(
  'SHAMIR-1: shuffled keys of several seals open a backup exactly if enough of its own are among them',
  () =>
    forAll(100, async (random) => {
      const seal = (threshold: number) => shamirSeal(random, threshold, threshold + random.int(0, 1));
      const threshold = random.int(1, 4);
      const own = seal(threshold);
      const kept = own.shares.filter(() => random.chance(0.8));
      const keys = [...kept, ...random.list(0, 2, () => seal(random.int(1, 3)).shares).flat()]
        .map((key) => ({ key, order: random.float() }))
        .sort((one, other) => one.order - other.order)
        .map(({ key }) => key);
      const combined = await combineShares({ keys, threshold }, own.stored, signal);
      expect(combined?.sealKey).toEqual(kept.length >= threshold ? own.sealKey : undefined);
      expect(kept).toEqual(expect.arrayContaining([...(combined?.shares ?? [])]));
    }),
  oracleTimeout(),
);

test.each([
  ['ten old keys and seven new', 4, [10, 7]],
  ['three generations', 5, [10, 10, 10]],
  ['far more keys than can be searched', 5, Array<number>(30).fill(10)],
  ['a high threshold', 60, [61, 61]],
])('SHAMIR-1: %s open the backups of the first and the last seal', async (_what, threshold, counts) => {
  const random = new Random(1);
  const seals = counts.map((count) => shamirSeal(random, threshold, count));
  const keys = seals.flatMap(({ shares }) => shares);
  for (const { stored, sealKey } of seals.toSpliced(1, seals.length - 2))
    expect(await combineShares({ keys, threshold }, stored, signal)).toMatchObject({ sealKey });
});

test('every set comes once, and those of neighbours first', () => {
  const { shares: keys } = shamirSeal(new Random(1), 4, 17);
  const sets = [...keySets({ keys, threshold: 4 }, 2_380)];
  expect([sets.length, new Set(sets.map((set) => set.toSorted().join())).size]).toEqual([2_380, 2_380]);
  expect(sets.every((set) => new Set(set).size === 4)).toBe(true);
  expect(sets.slice(0, 14)).toEqual(keys.slice(0, 14).map((_, at) => keys.slice(at, at + 4)));
});

test('a search beyond the limit says that it was cut short, and how to narrow it', () => {
  const { shares: keys } = shamirSeal(new Random(1), 4, 17);
  expect(() => [...keySets({ keys, threshold: 4 }, 2_379)]).toThrow(
    expect.objectContaining({
      code: 'config',
      message: expect.stringContaining('cut short after 2,379 sets of 4 of the 17 unseal keys'),
      hint: expect.stringContaining('next to each other'),
    }),
  );
});

test('a signal stops a long search', async () => {
  const random = new Random(1);
  const { shares: keys } = shamirSeal(random, 5, 200);
  const { stored } = shamirSeal(random, 5, 5);
  await expect(combineShares({ keys, threshold: 5 }, stored, AbortSignal.timeout(20))).rejects.toMatchObject({
    name: 'AbortError',
  });
});
