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
 * Jest's own runner, but a file fails if its worker has exited in it. Jest then repeats the file without a word, and
 * reports only the last try. The marks are kept beside the report of the run.
 */
const runOnce: Runner = async (globalConfig, ...rest) => {
  const [, , , file] = rest;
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
