import { expect, test } from '@jest/globals';
import { simulate, totalsIn } from './command.ts';

test('a search on servers gives the same run again', async () => {
  const flags = ['--site=servers', '--seed=13', '--histories=6'];
  const first = await simulate(...flags);
  const again = await simulate(...flags);
  expect(totalsIn(again)).toEqual(totalsIn(first));
});

test('the same seeds give the same run, and others another', async () => {
  const runOf = async (seed: number) =>
    totalsIn(await simulate('--site=kubernetes', `--seed=${seed}`, '--histories=1'));
  const first = await runOf(11);
  const again = await runOf(11);
  const other = await runOf(12);
  expect(again).toEqual(first);
  expect(other.fingerprint).not.toBe(first.fingerprint);
});
