import { idsIn, type Promises } from './promises.ts';
import { flakyFiles, type TestResult } from './results.ts';

/**
 * - kept: it has tests, and all of them passed
 * - flaky: its tests passed, but one of their files only at the second try
 * - broken: one of its tests failed, or could not begin
 * - not run: it has tests, and some of them were not run
 * - open: it has no test
 */
export type PromiseState = 'kept' | 'flaky' | 'broken' | 'not run' | 'open';

/** One promise with its tests. */
export interface Row {
  readonly id: string;
  readonly says: string;
  readonly verdict: PromiseState;
  /** Its tests that were run. */
  readonly tests: readonly TestResult[];
  /** Files with tests of it that were not run. */
  readonly missing: readonly string[];
  /** What failed at the first try: its own tests, and any test of its flaky files. */
  readonly firstFailures: readonly TestResult[];
}

/**
 * Gives every promise its verdict.
 * @param files the test files, each with the ids in it
 */
export function judge(
  promises: Promises,
  files: ReadonlyMap<string, readonly string[]>,
  results: readonly TestResult[],
): Row[] {
  const flaky = flakyFiles(results);
  const counted = results.filter(({ status }) => status === 'passed' || status === 'failed');
  const retried = results.filter(({ status }) => status === 'retried');
  return Object.entries(promises).map(([id, says]) => {
    const own = [...files].filter(([, ids]) => ids.includes(id)).map(([file]) => file);
    // If a file could not start, the names of its tests are unknown.
    const isOwn = ({ file, names }: TestResult): boolean =>
      names.length === 0 ? own.includes(file) : names.some((name) => idsIn(name).includes(id));
    const tests = counted.filter(isOwn);
    const wasRun = (file: string): boolean => tests.some((test) => test.file === file);
    const missing = own.filter((file) => !wasRun(file));
    // Tests of one file may depend on each other, so a flaky file makes all its promises flaky.
    const firstFailures = retried.filter((test) => isOwn(test) || (flaky.includes(test.file) && wasRun(test.file)));
    const evidence = { tests, missing, firstFailures };
    return { id, says, verdict: verdictOf(evidence), ...evidence };
  });
}

function verdictOf({ tests, missing, firstFailures }: Omit<Row, 'id' | 'says' | 'verdict'>): PromiseState {
  if (tests.some(({ status }) => status === 'failed')) return 'broken';
  if (firstFailures.length > 0) return 'flaky';
  if (missing.length > 0) return 'not run';
  return tests.length > 0 ? 'kept' : 'open';
}

/**
 * The promises that fail the run.
 * @param isPartial whether only some tests were run: then only broken promises count
 */
export function gapsIn(rows: readonly Row[], isPartial: boolean): Row[] {
  return rows.filter(({ verdict }) => (isPartial ? verdict === 'broken' : verdict !== 'kept'));
}
