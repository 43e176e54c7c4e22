import { createHash } from 'node:crypto';
import { existsSync, writeFileSync } from 'node:fs';
import { createRequire } from 'node:module';
import { dirname, join } from 'node:path';
import type { TestFunctions } from './shared-globals.mts';
import { type JestRuntime, shareModules } from './shared-modules.mts';

type Runner = (
  globalConfig: { readonly outputFile: string; readonly collectCoverage: boolean },
  ...rest: [
    config: { readonly displayName?: { readonly name: string } },
    environment: { readonly global: TestFunctions },
    runtime: JestRuntime,
    file: string,
    send: unknown,
  ]
) => Promise<unknown>;

const { default: circus } = createRequire(import.meta.url)('jest-circus/runner') as { default: Runner };

/**
 * Jest's own runner, but a file fails if its worker has exited in it. Jest then repeats the file without a word, and
 * reports only the last try. The marks are kept beside the report of the run. Unit tests share their modules.
 */
const runOnce: Runner = async (globalConfig, ...rest) => {
  const [config, environment, runtime, file] = rest;
  // Jest measures the coverage only of modules that it has loaded.
  if (config.displayName?.name === 'unit' && !globalConfig.collectCoverage)
    shareModules(file, runtime, environment.global);
  const mark = join(dirname(globalConfig.outputFile), createHash('sha256').update(file).digest('hex'));
  if (existsSync(mark))
    throw new Error('Its worker crashed, by process.exit or an uncaught error. See the output above.');
  // Not at the start: Jest also kills a worker that has grown too large, and that one may have begun its next file.
  const noteExit = (): void => writeFileSync(mark, '');
  process.once('exit', noteExit);
  try {
    return await circus(globalConfig, ...rest);
  } finally {
    process.off('exit', noteExit);
  }
};

export default runOnce;
