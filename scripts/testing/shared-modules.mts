/**
 * Lets Node load a unit test, so that the files of one worker share their modules. Jest would load and compile all of
 * them again for each file, which takes longer than the tests.
 */
import { readFileSync } from 'node:fs';
import { registerHooks } from 'node:module';
import { pathToFileURL } from 'node:url';
import { type TestFunctions, useFunctionsOf } from './shared-globals.mts';

/** What Jest loads the modules of one test file with, as far as it is used here. */
export interface JestRuntime {
  unstable_importModule(path: string): Promise<unknown>;
}

/** An import of the object `jest`. Its mocks and timers only work on modules that Jest has loaded. */
const IMPORTS_JEST = /^\s*import \{[^}]*\bjest\b[^}]*\} from '@jest\/globals'/m;

const GLOBALS = new URL('shared-globals.mts', import.meta.url).href;

registerHooks({
  resolve: (specifier, context, next) => next(specifier === '@jest/globals' ? GLOBALS : specifier, context),
});

/**
 * Makes the runtime leave a test file to Node, unless the file uses the object `jest`.
 * @param functions the globals of the file's environment
 */
export function shareModules(file: string, runtime: JestRuntime, functions: TestFunctions): void {
  if (IMPORTS_JEST.test(readFileSync(file, 'utf8'))) return;
  const importInJest = runtime.unstable_importModule.bind(runtime);
  runtime.unstable_importModule = (path) => {
    if (path !== file) return importInJest(path);
    useFunctionsOf(functions);
    return import(pathToFileURL(file).href);
  };
}
