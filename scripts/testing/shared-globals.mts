/** Takes the place of `@jest/globals` in the modules that test files share. */
import type * as globals from '@jest/globals';

/** The functions by which a file declares its tests. Each file has its own. */
export type TestFunctions = Pick<
  typeof globals,
  'afterAll' | 'afterEach' | 'beforeAll' | 'beforeEach' | 'describe' | 'test'
>;

// Jest's own `expect` would compare with the `String` and `Error` of the file's environment, and not with Node's.
export { expect } from 'expect';

/** Those of the file that is running. */
export let { afterAll, afterEach, beforeAll, beforeEach, describe, test } = {} as TestFunctions;

/** Makes all that is declared from now on belong to the file with these functions. */
export function useFunctionsOf(functions: TestFunctions): void {
  ({ afterAll, afterEach, beforeAll, beforeEach, describe, test } = functions);
}
