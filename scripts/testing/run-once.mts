import { createHash } from 'node:crypto';
import { existsSync, writeFileSync } from 'node:fs';
import { createRequire } from 'node:module';
import { dirname, join } from 'node:path';

type Runner = (
  globalConfig: { readonly outputFile: string },
  ...rest: [config: unknown, environment: unknown, runtime: unknown, file: string, send: unknown]
) => Promise<unknown>;

const { default: circus } = createRequire(import.meta.url)('jest-circus/runner') as { default: Runner };

/**
 * Jest's own runner, but a file fails if it is started again. When a worker crashes, Jest repeats its file without a word, and
 * reports only the last try. The marks are kept beside the report of the run.
 */
const runOnce: Runner = (globalConfig, ...rest) => {
  const [, , , file] = rest;
  const mark = join(dirname(globalConfig.outputFile), createHash('sha256').update(file).digest('hex'));
  if (existsSync(mark))
    throw new Error('Its worker crashed, by process.exit or an uncaught error. See the output above.');
  writeFileSync(mark, '');
  return circus(globalConfig, ...rest);
};

export default runOnce;
