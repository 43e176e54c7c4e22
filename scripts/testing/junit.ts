import { junitDocument } from '../conformance/junit.ts';
import { nameOf, type TestResult } from '../conformance/results.ts';
import type { TierRun } from './tier.ts';

/**
 * A tier as JUnit, with a suite for each file. First failures are `flakyFailure` or `rerunFailure`, as in Maven's
 * reports.
 */
export function tierAsJunit({ results, files }: TierRun): string {
  const suites = [...Map.groupBy(results, ({ file }) => file)].map(([file, all]) => {
    const tests = all.filter(({ status }) => status !== 'retried');
    const retried = all.filter(({ status }) => status === 'retried');
    // A failure of the whole file has no test of its name at the second try.
    const ownerOf = (failure: TestResult): TestResult | undefined =>
      tests.find((test) => nameOf(test) === nameOf(failure)) ?? tests[0];
    return {
      '@name': file,
      '@tests': tests.length,
      '@failures': tests.filter(({ status }) => status === 'failed').length,
      '@skipped': tests.filter(({ status }) => status === 'skipped').length,
      '@time': (files[file] ?? 0).toFixed(3),
      testcase: tests.map((test) =>
        testcaseOf(
          test,
          retried.filter((failure) => ownerOf(failure) === test),
        ),
      ),
    };
  });
  return junitDocument(suites);
}

function testcaseOf(test: TestResult, firstFailures: readonly TestResult[]): object {
  return {
    '@name': nameOf(test),
    '@classname': test.file,
    '@time': test.seconds.toFixed(3),
    ...(test.status === 'failed' && { failure: failureOf(test) }),
    ...(test.status === 'skipped' && { skipped: '' }),
    [test.status === 'failed' ? 'rerunFailure' : 'flakyFailure']: firstFailures.map(failureOf),
  };
}

function failureOf({ message = '' }: TestResult): object {
  return { '@message': message.trim().split('\n')[0], '#text': message };
}
