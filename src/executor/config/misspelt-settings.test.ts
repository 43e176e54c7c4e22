import { expect, test } from '@jest/globals';
import { SETTINGS } from '../../api/settings.ts';
import { weakensGuard } from '../../base/likeness.ts';
import { execute } from '../testing/command-line.ts';
import { isMeantAsRule, nearestTo } from './misspelt-settings.ts';

test.each([
  ['keep-last', 'max-count'],
  ['keepLatest', 'max-count'],
  ['keep-within', 'max-age'],
  ['keep-annual', 'keep-yearly'],
  ['repo', 'bucket'],
  ['keep-montly', 'keep-monthly'],
  ['keepLostFor', 'keep-lost-for'],
])('%s leads to %s', (given, ours) => {
  expect(nearestTo(given)).toBe(ours);
});

test('no typo leads to a setting that weakens a guard', () => {
  const guarded = Object.values(SETTINGS).flatMap(({ flag }) => (weakensGuard(flag) ? flag : []));
  expect(guarded).toContain('keep-lost-for');
  for (const flag of guarded) expect([flag, nearestTo(`${flag}s`)]).toEqual([flag, undefined]);
  expect(isMeantAsRule('keep-lost')).toBe(true);
});

test.each([
  ['prune --keep-last=7', /Here that is --max-count/],
  ['prune --keep-lost=7', /^error: unknown option '--keep-lost=7'\n$/],
  ['restore --forc', /^error: unknown option '--forc'\n$/],
  ['restore --dry-rum', /Did you mean --dry-run/],
])('%s gets no harmful guess', async (line, expected) => {
  expect(await execute(line.split(' '))).toMatchObject({ code: 2, stderr: expect.stringMatching(expected) });
});
