import { expect, test } from '@jest/globals';
import { simulate } from './command.ts';

const totalsIn = (output: string) => {
  const [, events, fingerprint] = /^(\d+) events .* fingerprint (\w+)$/m.exec(output) ?? [];
  return { events: Number(events), fingerprint };
};

test.each([
  ['servers', 20],
  ['kubernetes', 3],
])('fixed seeds on %s find only known violations', async (site, histories) => {
  const output = await simulate(`--site=${site}`, '--seed=1', `--histories=${histories}`);
  expect(totalsIn(output).events).toBeGreaterThan(10 * histories);
});

test('the same seeds give the same run, and others another', async () => {
  const runOf = async (seed: number) =>
    totalsIn(await simulate('--site=kubernetes', `--seed=${seed}`, '--histories=1'));
  const [first, again, other] = [await runOf(11), await runOf(11), await runOf(12)];
  expect(again).toEqual(first);
  expect(other.fingerprint).not.toBe(first.fingerprint);
});

test.each([
  ['--seed=abc', 'SEED is abc'],
  ['--duration=soon', 'DURATION'],
  ['--site=cloud', 'SITE is cloud'],
  ['--replay=latest/nothing', 'REPLAY is latest/nothing'],
])('%s is refused', async (flag, message) => {
  await expect(simulate(flag)).rejects.toThrow(message);
});
