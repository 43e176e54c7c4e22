import type { SecondTry } from '../testing/journal.ts';
import type { PromiseState, Row } from './judge.ts';
import { junitDocument } from './junit.ts';
import { nameOf, type TestResult } from './results.ts';

const MARKS: Record<PromiseState, string> = { kept: '✓', flaky: '~', broken: '✗', 'not run': '-', open: '○' };

const describe = (test: TestResult): string => `${test.file}: ${nameOf(test)}`;
const describeFirst = (test: TestResult): string => `${describe(test)} (failed at the first try)`;

/** The printed table: each promise, with its tests below it. */
export function asTable(rows: readonly Row[]): string {
  const lines = rows.flatMap(({ id, says, verdict, tests, missing, firstFailures }) => [
    `${MARKS[verdict]} ${verdict.padEnd(7)}  ${id.padEnd(6)}  ${says}`,
    ...tests.map((test) => `${' '.repeat(19)}${test.status === 'passed' ? '✓' : '✗'} ${describe(test)}`),
    ...firstFailures.map((test) => `${' '.repeat(19)}~ ${describeFirst(test)}`),
    ...missing.map((file) => `${' '.repeat(19)}- ${file}: not run`),
  ]);
  return [...lines, '', summaryOf(rows)].join('\n');
}

/** `47 promises: 46 kept, 0 flaky, 0 broken, 0 not run, 1 open`. */
export function summaryOf(rows: readonly Row[]): string {
  const counts = Object.keys(MARKS).map(
    (verdict) => `${rows.filter((row) => row.verdict === verdict).length} ${verdict}`,
  );
  return `${rows.length} promises: ${counts.join(', ')}`;
}

/** The line for a file that has passed, but not at once. */
export function describeSecondTry({ file, failed, firstFailure }: SecondTry): string {
  const first = firstFailure === undefined ? '' : `, first in: ${nameOf(firstFailure)}`;
  return `passed only at a second try: ${file} (failed ${failed === 1 ? 'once' : `${failed} times`}${first})`;
}

/**
 * The table as JSON.
 * @param about what was tested, such as the version
 */
export function asJson(rows: readonly Row[], about: object): string {
  return `${JSON.stringify({ ...about, promises: rows }, undefined, 2)}\n`;
}

/**
 * The table as JUnit, which most CI systems show: a test case for each promise.
 * @param gaps promises to report as failed; others that are not kept are reported as skipped
 */
export function asJunit(rows: readonly Row[], gaps: readonly Row[]): string {
  const testcase = rows.map((row) => {
    const failed = row.tests.filter(({ status }) => status === 'failed').map(describe);
    const why = { '@message': [row.verdict, ...failed, ...row.firstFailures.map(describeFirst)].join('; ') };
    return {
      '@name': `${row.id}: ${row.says}`,
      '@classname': 'promises',
      '@time': row.tests.reduce((sum, { seconds }) => sum + seconds, 0).toFixed(3),
      ...(row.verdict !== 'kept' && (gaps.includes(row) ? { failure: why } : { skipped: why })),
    };
  });
  const suite = {
    '@name': 'promises',
    '@tests': rows.length,
    '@failures': gaps.length,
    '@skipped': rows.filter(({ verdict }) => verdict !== 'kept').length - gaps.length,
    testcase,
  };
  return junitDocument([suite]);
}
