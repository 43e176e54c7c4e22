import { expect, test } from '@jest/globals';
import { simulate, totalsIn } from './command.ts';

test.each([
  ['servers', 20],
  ['kubernetes', 3],
])('fixed seeds on %s find only known violations', async (site, histories) => {
  const output = await simulate(`--site=${site}`, '--seed=1', `--histories=${histories}`);
  expect(totalsIn(output).events).toBeGreaterThan(10 * histories);
});

test.each([
  ['--seed=abc', 'SEED is abc'],
  ['--duration=soon', 'DURATION'],
  ['--shrink=soon', 'SHRINK'],
  ['--site=cloud', 'SITE is cloud'],
  ['--replay=latest/nothing', 'REPLAY is latest/nothing'],
])('%s is refused', async (flag, message) => {
  await expect(simulate(flag)).rejects.toThrow(message);
});
