import { resolve } from 'node:path';
import { describe, expect, test } from '@jest/globals';
import { integrationJob, longFiles, parseLong, selectFiles, turnAt } from './selection.ts';
import { SLOW_FILES, TURNS } from './slow-files.ts';

describe('the list of slow files', () => {
  test('names only files that exist', () => {
    expect(() => longFiles('all')).not.toThrow();
  });

  test('has each long file in a turn, unless it is left to the gate', () => {
    const ofGate = Object.keys(SLOW_FILES).filter((file) => SLOW_FILES[file] === 'gate');
    expect(new Set([...TURNS.flatMap((turn) => longFiles(turn)), ...ofGate])).toEqual(new Set(longFiles('all')));
  });

  test.each([
    'integration/e2e/backup-job.test.ts',
    'integration/e2e/operator/backups.test.ts',
    'integration/e2e/operator/upgrade-snapshots.test.ts',
    'integration/executor/released-backups.test.ts',
    'integration/executor/retention.test.ts',
    'integration/clone/fresh-copy.test.ts',
    'simulation/tests/cases.test.ts',
    'simulation/tests/kubernetes-cases.test.ts',
    'integration/not-listed.test.ts',
  ])('keeps %s in every turn', (file) => {
    expect(TURNS.filter((long) => !selectFiles([file], { long, files: [] }).includes(file))).toEqual([]);
  });

  test('leaves a backup with its restore in a run without long files, and no test on servers that it does not name', () => {
    const files = ['integration/executor/backup-restore.test.ts', 'integration/not-listed.test.ts', 'src/a.test.ts'];
    expect(selectFiles(files, { long: 'none', files: [] })).toEqual([files[0], files[2]]);
  });
});

describe('a run', () => {
  const SHORT = 'Makefile';
  const SLOW = 'LICENSE';
  const FIRST = 'README.md';
  const SECOND = 'SECURITY.md';
  const GATE = 'Dockerfile';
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

test.each([
  ['none', [], 'quick'],
  ['none', ['executor/copy'], 'test'],
  [3, [], 'test'],
] as const)('LONG=%s with the FILES %j gets the images of the job %s', (long, files, job) => {
  expect(integrationJob({ long, files })).toBe(job);
});

test.each(['0', '9', '1.0', 'ALL', 'gate', 'always'])('LONG=%s is refused', async (long) => {
  await expect(parseLong(long)).rejects.toThrow(`LONG is ${long}. Give all, none, today, or a turn from 1 to 8.`);
});

test('a day has one turn, and eight days have all', () => {
  const at = (time: string) => turnAt(Date.parse(time) / 1_000);
  expect(at('2027-01-04T00:00:00Z')).toBe(at('2027-01-04T23:59:59Z'));
  expect([2, 3, 4, 5, 6, 7, 8, 9].map((day) => at(`2027-01-0${day}T12:00:00Z`)).sort()).toEqual(TURNS);
});
