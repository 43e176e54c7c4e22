import { TestEnvironment } from 'jest-environment-node';

/** Records whether a test of the file has failed, so that its namespace keeps evidence. */
export default class Environment extends TestEnvironment {
  handleTestEvent({ name }: { readonly name: string }): void {
    if (name === 'test_fn_failure' || name === 'hook_failure') this.global.hasFailures = true;
  }
}
