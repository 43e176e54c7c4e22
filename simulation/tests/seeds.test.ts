import { mkdtempDisposable, writeFile } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { expect, test } from '@jest/globals';
import { RELEASES } from '../../scripts/release/earlier-releases.ts';
import { historyOf } from '../history/history.ts';
import { formatCases } from '../run/cases.ts';
import { simulate, totalsIn } from './command.ts';

test.each([
  ['servers', 20],
  ['kubernetes', 3],
])('fixed seeds on %s find only known violations', async (site, histories) => {
  const output = await simulate(`--site=${site}`, '--seed=1', `--histories=${histories}`);
  expect(totalsIn(output).events).toBeGreaterThan(10 * histories);
});

test('the executor of each earlier release backs up the simulated servers', async () => {
  await using folder = await mkdtempDisposable(join(tmpdir(), 'cases-'));
  const path = join(folder.path, 'cases.yaml');
  const steps = RELEASES.flatMap((_release, release) => [{ do: 'pinExecutor', release }, { do: 'backUp' }]);
  await writeFile(
    path,
    formatCases([{ id: 'none', says: '', history: { ...(await historyOf(1, 'servers')), steps } }]),
  );
  const story = await simulate(`--replay=${path}`);
  const backups = story.matchAll(/pins the executor of (\w+)\.\n.*\n +executor backup \(production\): exit 0/g);
  expect([...backups].map(([, commit]) => commit)).toEqual(RELEASES.map(({ commit }) => commit));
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
