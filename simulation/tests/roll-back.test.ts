import { mkdtempDisposable, writeFile } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { expect, test } from '@jest/globals';
import { ROLL_BACK_WRITES } from '../history/steps/roll-backs.ts';
import { type Case, formatCases } from '../run/cases.ts';
import { simulate } from './command.ts';

const SETUP = { retention: { maxCount: 1 }, hasCopy: false, isVersioned: false, isPrepared: false, isLarge: false };

test.each([
  ['kill', false],
  ['kill', true],
  ['Ctrl-C', false],
])('a roll-back that gets a %s after any write ends with the old data; beside a sync: %s', async (how, isSynced) => {
  await using folder = await mkdtempDisposable(join(tmpdir(), 'cases-'));
  const path = join(folder.path, 'cases.yaml');
  const cases = Array.from({ length: ROLL_BACK_WRITES + 1 }, (_none, stopsAfter): Case => {
    const steps = [{ do: 'rollBack', strategy: 'RollingUpdate', stopsAfter, how, isSynced }];
    return { id: 'none', says: '', history: { site: 'kubernetes', seed: 1, setup: { ...SETUP, members: 3 }, steps } };
  });
  await writeFile(path, formatCases(cases));

  const stories = (await simulate(`--replay=${path}`)).trim().split('\n\n');

  expect(stories).toHaveLength(cases.length);
  expect(stories.filter((story) => /^NEW /m.test(story) || !/executor restore .*: exit 0/.test(story))).toEqual([]);
  // The last number is past the last write, so each one was tried.
  const wasStopped = stories.map((story) => story.includes('plugin roll-back'));
  expect([wasStopped[1], wasStopped.at(-1)]).toEqual([true, false]);
});
