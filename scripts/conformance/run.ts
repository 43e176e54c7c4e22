import { mkdtempDisposable, readFile } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { ensureEngine } from '../engine.ts';
import { deleteClusters } from '../kind/cluster.ts';
import { run } from '../run.ts';
import { parseResults, type TestResult } from './results.ts';

/** The tiers of jest.config.js, by the cluster that they share. Those that disturb all others come last. */
const STAGES = [['unit', 'simulation', 'integration', 'e2e', 'disruption'], ['nodes']];

/**
 * Runs all tests: one without a promise may show a fault too.
 * @param journal of earlier runs, whose passed files do not run again
 * @throws if the run was interrupted
 */
export async function runAllTests(env: Readonly<Record<string, string>>, journal?: string): Promise<TestResult[]> {
  await using folder = await mkdtempDisposable(join(tmpdir(), 'conformance-'));
  const file = join(folder.path, 'results');
  await ensureEngine();
  for (const tiers of STAGES) {
    // What an interrupted run has left would take part, and even an idle cluster makes servers miss their deadlines.
    await deleteClusters();
    const args = [
      join(import.meta.dirname, '../run-tests.ts'),
      ...tiers,
      ...(journal === undefined ? [] : [`--journal=${journal}`]),
    ];
    let hasEnded = false;
    const onLine = (line: string): void => {
      process.stderr.write(`${line}\n`);
      // Only a run that has reached its end prints its count.
      hasEnded ||= /^\d+ passed, \d+ failed$/.test(line);
    };
    await run(process.execPath, args, { env: { ...env, TEST_RESULTS: file }, onLine }).catch(() => {
      if (hasEnded) return;
      const resume = journal === undefined ? '' : ' Run the same command to resume them.';
      throw new Error(`The tests were interrupted, so there is no verdict.${resume}`);
    });
  }
  return parseResults(await readFile(file, 'utf8'));
}
