/**
 * Measures the executor beside the plain way with `curl` and `bao`: `make bench`, or
 * `node integration/bench/bench.ts WORD…` for the rows that have all these words. `a,b` stands for either word.
 * `--rounds=N` sets how often a row runs, and `--baseline=FILE` adds rows for another bundle of the executor.
 * `--large-secrets` fills servers with those instead of small entries. `--keep=FOLDER` copies the backups of the `read`
 * rows there, for profiling.
 */
import { mkdtempDisposable } from 'node:fs/promises';
import { cpus, loadavg, tmpdir } from 'node:os';
import { dirname, join, resolve } from 'node:path';
import { parseArgs } from 'node:util';
import { IMAGES } from '../../emulators/images.ts';
import { bundlePrograms } from '../../scripts/bundle.ts';
import { ensureEngine } from '../../scripts/engine.ts';
import { step } from '../../scripts/progress.ts';
import { script } from '../../scripts/script.ts';
import { copyProgram } from '../servers/program.ts';
import { benchChanges } from './changes.ts';
import { benchCopies } from './copies.ts';
import { benchHistory } from './history.ts';
import type { Usage } from './measure.ts';
import { benchPartial } from './partial.ts';
import { benchReading } from './reading.ts';
import { type Bench, type Executor, measureExecutor } from './setup.ts';
import { printHeader, printRow, USAGE_COLUMNS, usageCells } from './table.ts';
import { benchTransfers } from './transfers.ts';

async function benchStart({ executors, isSelected, rounds = 9 }: Bench): Promise<void> {
  if (!isSelected('start')) return;
  printHeader('command', ...USAGE_COLUMNS);
  for (const executor of executors) {
    const usages: Usage[] = [];
    while (usages.length < rounds) usages.push(await measureExecutor(executor, '--version'));
    printRow(`--version${executor.suffix}`, ...usageCells(usages));
  }
}

/** Another bundle, with the Node that `make bundle` has put beside it. */
function baselineAt(path: string): Executor {
  return { suffix: ' (baseline)', path, node: join(dirname(path), 'node') };
}

async function main(): Promise<void> {
  const { values, positionals } = parseArgs({
    allowPositionals: true,
    options: {
      baseline: { type: 'string' },
      keep: { type: 'string' },
      rounds: { type: 'string' },
      'large-secrets': { type: 'boolean' },
    },
  });
  if (!/^[1-9]\d*$/.test(values.rounds ?? '1')) throw new Error('--rounds: give a whole number above 0');
  const words = positionals.flatMap((each) => each.split(' '));
  await ensureEngine();
  await using folder = await mkdtempDisposable(join(tmpdir(), 'bench-'));
  await step('Bundle the programs', () => bundlePrograms(join(folder.path, 'programs')));
  await copyProgram('bao', folder.path);
  const bench: Bench = {
    folder: folder.path,
    executors: [
      ...(values.baseline === undefined ? [] : [baselineAt(resolve(values.baseline))]),
      { suffix: '', path: join(folder.path, 'programs/backup-executor.mjs'), node: process.execPath },
    ],
    isSelected: (name) => words.every((word) => word.split(',').some((one) => name.split(' ').includes(one))),
    hasLargeSecrets: values['large-secrets'] === true,
    rounds: values.rounds === undefined ? undefined : Number(values.rounds),
    keep: values.keep,
  };
  const machine = `${cpus().length} × ${cpus()[0]?.model ?? 'unknown'}, load ${loadavg()[0]?.toFixed(1)}`;
  process.stdout.write(`Node ${process.version}, ${IMAGES.openbao}, ${machine}\n`);
  for (const section of [
    benchStart,
    benchTransfers,
    benchReading,
    benchPartial,
    benchChanges,
    benchCopies,
    benchHistory,
  ])
    await section(bench);
}

await script(main);
