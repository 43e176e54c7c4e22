import { expect, test } from '@jest/globals';
import { slowWhenQuiet } from './quiet.ts';

test('polling slows down to two minutes while a cluster stays as it is, and is quick again after a change', async () => {
  let time = 0;
  let resourceVersion = '1';
  const operator = {
    clusters: { get: () => ({ metadata: { resourceVersion } }) },
    now: () => new Date(time),
  };
  const reconcile = slowWhenQuiet(operator as never, () => Promise.resolve({ requeueAfter: 5_000 }));
  const after = async (seconds: number) => {
    time = seconds * 1_000;
    return (await reconcile('a/bao', new AbortController().signal))?.requeueAfter;
  };
  expect([await after(0), await after(30), await after(300), await after(86_400)]).toEqual([
    5_000, 5_000, 30_000, 120_000,
  ]);
  resourceVersion = '2';
  expect(await after(86_500)).toBe(5_000);
});
