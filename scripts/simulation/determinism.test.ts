import { expect, test } from '@jest/globals';
import { simulate, totalsIn } from './command.ts';

test('the same seeds give the same run, and others another', async () => {
  const runOf = async (seed: number) =>
    totalsIn(await simulate('--site=kubernetes', `--seed=${seed}`, '--histories=1'));
  const [first, again, other] = [await runOf(11), await runOf(11), await runOf(12)];
  expect(again).toEqual(first);
  expect(other.fingerprint).not.toBe(first.fingerprint);
});
