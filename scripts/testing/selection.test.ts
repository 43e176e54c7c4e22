import { resolve } from 'node:path';
import { describe, expect, test } from '@jest/globals';
import { longFiles, parseLong, selectFiles, turnAt } from './selection.ts';
import { SLOW_FILES, TURNS } from './slow-files.ts';

describe('the list of slow files', () => {
  test('names only files that exist', () => {
    expect(() => longFiles('all')).not.toThrow();
  });

  test('has each long file in one turn, unless it is left to the gate', () => {
    const ofGate = Object.keys(SLOW_FILES).filter((file) => SLOW_FILES[file] === 'gate');
    expect([...TURNS.flatMap((turn) => longFiles(turn)), ...ofGate].sort()).toEqual(longFiles('all').sort());
  });

  test.each([
    'integration/e2e/backup-job.test.ts',
    'integration/e2e/operator/backups.test.ts',
    'integration/e2e/operator/upgrade-snapshots.test.ts',
    'integration/executor/released-backups.test.ts',
    'integration/executor/retention.test.ts',
    'integration/clone/fresh-copy.test.ts',
    'simulation/tests/cases.test.ts',
  ])('keeps %s in every run', (file) => {
    expect(SLOW_FILES[file]).toBe('always');
  });
});

describe('a run', () => {
  const [SHORT, SLOW, FIRST, SECOND, GATE] = ['Makefile', 'LICENSE', 'README.md', 'SECURITY.md', 'Dockerfile'];
  const listed = { [SLOW]: 'always', [FIRST]: 1, [SECOND]: 2, [GATE]: 'gate' } as const;
  const available = [SHORT, SLOW, FIRST, SECOND, GATE];

  test.each([
    ['none', [SHORT, SLOW]],
    ['1', [SHORT, SLOW, FIRST]],
    ['2', [SHORT, SLOW, SECOND]],
    ['4', [SHORT, SLOW]],
    ['all', available],
  ])('with LONG=%s has %j', async (long, expected) => {
    expect(selectFiles(available, { long: await parseLong(long), files: [] }, listed)).toEqual(expected);
  });

  test.each([
    [['.md'], [FIRST, SECOND]],
    [
      ['Docker', 'Make'],
      [SHORT, GATE],
    ],
    [
      [`./${FIRST}`, resolve(SECOND)],
      [FIRST, SECOND],
    ],
  ])('with the FILES %j has just those, even if they are long', (files, expected) => {
    expect(selectFiles(available, { long: 'none', files }, listed)).toEqual(expected);
  });

  test('is refused if one of its FILES matches nothing', () => {
    expect(() => selectFiles(available, { long: 'all', files: ['Make', '.*'] }, listed)).toThrow(
      'FILES has .*, which no test file',
    );
  });

  test('is refused if a listed file no longer exists', () => {
    expect(() => selectFiles(available, { long: 'all', files: [] }, { 'gone.test.ts': 'always' })).toThrow(
      'slow-files.ts lists files that do not exist: gone.test.ts',
    );
  });
});

test.each(['0', '9', '1.0', 'ALL', 'gate', 'always'])('LONG=%s is refused', async (long) => {
  await expect(parseLong(long)).rejects.toThrow(`LONG is ${long}. Give all, none, today, or a turn from 1 to 8.`);
});

test('a day has one turn, and eight days have all', () => {
  const at = (time: string) => turnAt(Date.parse(time) / 1_000);
  expect(at('2027-01-04T00:00:00Z')).toBe(at('2027-01-04T23:59:59Z'));
  expect([2, 3, 4, 5, 6, 7, 8, 9].map((day) => at(`2027-01-0${day}T12:00:00Z`)).sort()).toEqual(TURNS);
});
