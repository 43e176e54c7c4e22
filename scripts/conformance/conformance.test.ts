import { mkdirSync, mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { expect, test } from '@jest/globals';
import { XMLParser } from 'fast-xml-parser';
import { gapsIn, judge, type Row } from './judge.ts';
import { readPromises, testFiles } from './promises.ts';
import { countOf, failuresIn, formatResults, isGreen, parseResults, type TestResult } from './results.ts';
import { asJson, asJunit, asTable, summaryOf } from './show.ts';

const IDS = ['X-1', 'X-2', 'X-3', 'X-4', 'X-5'] as const;
const PROMISES = Object.fromEntries(IDS.map((id) => [id, `says <${id}> & more`]));
const FILES = new Map([
  ['a.test.ts', ['X-1', 'X-2']],
  ['b.test.ts', ['X-3']],
  ['c.test.ts', ['X-4']],
]);

const ended = (file: string, status: TestResult['status'], ...names: string[]): TestResult => ({
  file,
  status,
  names,
  seconds: 1.5,
});

/** One of each verdict: X-1 kept, X-2 and X-3 broken, X-4 not run, X-5 open. */
function rows(): Row[] {
  return judge(PROMISES, FILES, [
    ended('a.test.ts', 'passed', `${IDS[0]}, ${IDS[1]}: both`),
    ended('a.test.ts', 'failed', `${IDS[1]}: a group`, 'that fails'),
    ended('a.test.ts', 'failed', 'something else'),
    ended('b.test.ts', 'failed'),
    ended('c.test.ts', 'skipped', `${IDS[3]}: left out`),
  ]);
}

test('KIT-3: each promise gets a verdict from its tests, and a release fails on each that is not kept', () => {
  expect(rows().map(({ id, verdict }) => [id, verdict])).toEqual([
    ['X-1', 'kept'],
    ['X-2', 'broken'],
    ['X-3', 'broken'],
    ['X-4', 'not run'],
    ['X-5', 'open'],
  ]);
  expect(gapsIn(rows(), false).map(({ id }) => id)).toEqual(['X-2', 'X-3', 'X-4', 'X-5']);
  expect(gapsIn(rows(), true).map(({ id }) => id)).toEqual(['X-2', 'X-3']);
});

test('KIT-3: the table, the JSON and the JUnit report agree', () => {
  const all = rows();
  expect(summaryOf(all)).toBe('5 promises: 1 kept, 0 flaky, 2 broken, 1 not run, 1 open');
  expect(asTable(all)).toContain('✗ b.test.ts: its tests could not begin');
  expect(JSON.parse(asJson(all, { version: '1' }))).toMatchObject({ version: '1', promises: all });
  const parser = new XMLParser({ ignoreAttributes: false, attributeNamePrefix: '' });
  const { testsuites } = parser.parse(asJunit(all, gapsIn(all, true))) as {
    testsuites: { testsuite: { testcase: { name: string; failure?: object; skipped?: object }[] } };
  };
  expect(testsuites.testsuite).toMatchObject({ tests: '5', failures: '2', skipped: '2' });
  const [first, second, , , last] = testsuites.testsuite.testcase;
  expect(first).toEqual({ name: `${IDS[0]}: says <X-1> & more`, classname: 'promises', time: '1.500' });
  expect(second?.failure).toEqual({ message: `broken; a.test.ts: ${IDS[1]}: a group › that fails` });
  expect(last?.skipped).toEqual({ message: 'open' });
});

test('a flaky file makes all its promises flaky; one that fails twice only those whose own tests recovered', () => {
  const verdicts = (other: TestResult['status'], retried: string): string[] =>
    judge(PROMISES, FILES, [
      ended('a.test.ts', 'retried', retried),
      ended('a.test.ts', 'passed', `${IDS[0]}: one`),
      ended('a.test.ts', 'passed', `${IDS[1]}: two`),
      ended('a.test.ts', other, 'other'),
      ended('b.test.ts', 'passed', `${IDS[2]}: three`),
    ])
      .slice(0, 3)
      .map(({ verdict }) => verdict);
  expect(verdicts('passed', 'other')).toEqual(['flaky', 'flaky', 'kept']);
  expect(verdicts('failed', `${IDS[0]}: one`)).toEqual(['flaky', 'kept', 'kept']);
});

test('results are counted, whichever run has written them', () => {
  const one = [ended('a', 'passed', 'x')];
  const two = [ended('b', 'failed'), ended('b', 'skipped', 'y')];
  const all = parseResults(formatResults(one) + formatResults(two));
  expect(all).toEqual([...one, ...two]);
  expect(countOf(all)).toBe('1 passed, 1 failed');
  expect([one, two, []].map(isGreen)).toEqual([true, false, false]);
});

test('every promise has a test, and no test names an unknown promise', () => {
  const ids = Object.keys(readPromises());
  const tested = new Set([...testFiles().values()].flat());
  expect([...tested].filter((id) => !ids.includes(id))).toEqual([]);
  expect(ids.filter((id) => !tested.has(id))).toEqual([]);
});

test('every promise but the one about this verdict has a test on real servers', () => {
  const real = [...testFiles()].filter(([file]) => file.startsWith('integration/')).flatMap(([, ids]) => ids);
  expect(Object.keys(readPromises()).filter((id) => !real.includes(id))).toEqual(['KIT-3']);
});

test('a test of a promise in a helper is refused, since it could be left out unnoticed', () => {
  const root = mkdtempSync(join(tmpdir(), 'promises-'));
  try {
    mkdirSync(join(root, 'src'));
    writeFileSync(join(root, 'src/helper.ts'), `test('${IDS[0]}: holds', () => {});`);
    expect(() => testFiles(root)).toThrow('src/helper.ts names a promise, but is no test file');
  } finally {
    rmSync(root, { recursive: true });
  }
});

test('a verdict records every failure, also of tests that show no promise', () => {
  const results = [
    ended('a.test.ts', 'passed', 'fine'),
    ended('a.test.ts', 'retried', 'twice'),
    ended('a.test.ts', 'failed', 'twice'),
    ended('b.test.ts', 'retried'),
  ];
  expect(failuresIn(results)).toEqual(['a.test.ts: twice', 'b.test.ts: the file as a whole']);
});
