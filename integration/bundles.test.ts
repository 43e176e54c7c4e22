import { cp, mkdtempDisposable, readdir, rm, truncate } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { expect, test } from '@jest/globals';
import { CACHE_FOLDER } from '../scripts/bundle/loader.ts';
import { pinnedNode } from '../scripts/pinned-node.ts';
import { run } from '../scripts/run.ts';
import { BUNDLES } from './bundles.ts';

/**
 * Prints for each chunk whether V8 used its bytecode. Timers are dropped, so that the load of the machine does not
 * matter.
 */
const SPY = `data:text/javascript,${encodeURIComponent(`
  const vm = process.getBuiltinModule('node:vm');
  globalThis.setTimeout = () => ({ unref() {} });
  vm.Script = class extends vm.Script {
    constructor(source, options) {
      super(source, options);
      console.log(this.cachedDataRejected === false ? 'chunk: cached' : 'chunk: compiled');
    }
  };
`)}`;

/** The distinct ways in which a program got its chunks, and what else it printed. */
async function start(program: string, ...args: string[]): Promise<{ chunks: string[]; output: string }> {
  const output = await run(pinnedNode(), ['--import', SPY, program, ...args]);
  return { chunks: [...new Set(output.match(/(?<=^chunk: )\w+/gm))], output };
}

test.each(['backup-executor', 'kubectl-openbao', 'openbao-operator'])(
  '%s starts from cached bytecode',
  async (name) => {
    expect(await start(join(BUNDLES, `${name}.mjs`), '--help')).toEqual({
      chunks: ['cached'],
      output: expect.stringContaining('Usage:'),
    });
  },
);

test('a program starts if its bytecode is truncated or missing', async () => {
  await using folder = await mkdtempDisposable(join(tmpdir(), 'bundles-'));
  await cp(BUNDLES, folder.path, { recursive: true });
  const cache = join(folder.path, 'chunks', CACHE_FOLDER);
  const program = join(folder.path, 'backup-executor.mjs');
  const compiled = { chunks: ['compiled'], output: expect.stringContaining('Usage:') };
  for (const name of await readdir(cache)) await truncate(join(cache, name), 100);
  expect(await start(program, '--help')).toEqual(compiled);
  await rm(cache, { recursive: true });
  expect(await start(program, '--help')).toEqual(compiled);
});
