import { TestEnvironment } from 'jest-environment-node';

interface TestEvent {
  readonly name: string;
  readonly test?: { readonly errors: unknown[] };
}

/**
 * Records whether a test of the file has failed, so that its namespace keeps evidence. If the file gets a second try,
 * its remaining tests fail at once: they build on each other, and each would wait for its timeout.
 */
export default class Environment extends TestEnvironment {
  handleTestEvent({ name, test }: TestEvent): void {
    if (name === 'test_fn_failure' || name === 'hook_failure') this.global.hasFailures = true;
    if (name === 'test_start' && this.global.hasFailures === true && process.env.TESTS_FIRST_TRY === 'true')
      test?.errors.push(new Error('left to the second try, since an earlier test of this file has failed'));
  }
}
