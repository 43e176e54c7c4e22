/**
 * Runs tiers of tests and counts over all of them: `node scripts/run-tests.ts unit integration`.
 *
 * Arguments with a slash limit the run to those files, `--shard 1/4` to a part of each tier. `--summary` runs nothing,
 * and reports the last run of the tiers from test-results/. The last line is always `N passed, N failed`.
 *
 * Results are also added to the file named by TEST_RESULTS, and counted with what is there already; without tiers that
 * is all that happens.
 */
import { appendFile, readFile } from 'node:fs/promises';
import { parseArgs } from 'node:util';
import { countOf, formatResults, isGreen, parseResults, type TestResult } from './conformance/results.ts';
import { script } from './script.ts';
import {
  clearTier,
  coverageFolderOf,
  loadCoverage,
  loadTier,
  saveSummary,
  saveTier,
} from './testing/results-folder.ts';
import { summarize } from './testing/summary.ts';
import { requireShard, runTier, type TierRun } from './testing/tier.ts';

const SHARED_RESULTS = process.env.TEST_RESULTS || undefined;

async function runTiers(
  tiers: readonly string[],
  patterns: readonly string[],
  shard: string,
): Promise<TierRun[]> {
  const runs: TierRun[] = [];
  for (const tier of tiers) {
    await clearTier(tier);
    // The coverage of some files would be taken for that of the tier.
    const isMeasured = tier === 'unit' && patterns.length === 0 && shard === '';
    const run = await runTier(tier, {
      patterns,
      shard,
      ...(isMeasured && { coverageFolder: coverageFolderOf(tier) }),
    });
    if (run === undefined) {
      process.stdout.write(`${tier}: no file in shard ${shard}\n`);
      continue;
    }
    await saveTier(run);
    if (SHARED_RESULTS !== undefined) await appendFile(SHARED_RESULTS, formatResults(run.results));
    runs.push(run);
  }
  return runs;
}

async function readSharedResults(): Promise<TestResult[]> {
  return SHARED_RESULTS === undefined
    ? []
    : parseResults(await readFile(SHARED_RESULTS, 'utf8').catch(() => ''));
}

await script(async () => {
  const { values, positionals } = parseArgs({
    allowPositionals: true,
    options: { shard: { type: 'string', default: '' }, summary: { type: 'boolean', default: false } },
  });
  requireShard(values.shard);
  const tiers = positionals.filter((arg) => !arg.includes('/'));
  const patterns = positionals.filter((arg) => arg.includes('/'));
  const unknown = tiers.find((tier) => !/^[a-z\d]+$/.test(tier));
  if (unknown !== undefined) {
    throw new Error(`${unknown} is no tier. Name a project of jest.config.js, or a file with its folder.`);
  }
  const earlier = values.summary ? [] : await readSharedResults();
  const runs = await (values.summary
    ? Promise.all(tiers.map(loadTier))
    : runTiers(tiers, patterns, values.shard));
  const all = [...earlier, ...runs.flatMap(({ results }) => results)];
  const coverage = tiers.includes('unit') ? await loadCoverage('unit') : undefined;
  const summary = `${[...summarize(runs, coverage), countOf(all)].join('\n')}\n`;
  if (runs.length > 0) await saveSummary(summary);
  process.stdout.write(summary);
  if (!isGreen(all) || !runs.every(({ results }) => isGreen(results))) process.exitCode = 1;
});
