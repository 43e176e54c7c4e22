/**
 * Runs tiers of tests and counts over all of them: `node scripts/run-tests.ts unit integration`.
 *
 * It runs all their files, unless `--long`, `--files` or `--shard` limit them as the Makefile's LONG, FILES and SHARD
 * do. `--summary` runs nothing, and reports the last run of the tiers from test-results/. `--journal FILE` resumes the
 * runs recorded there. The last line is `N passed, N failed`.
 *
 * Results are also added to the file named by TEST_RESULTS, and counted with what is there already; without tiers that
 * is all that happens.
 */
import { appendFile, readFile } from 'node:fs/promises';
import { parseArgs } from 'node:util';
import { countOf, formatResults, isGreen, parseResults, type TestResult } from './conformance/results.ts';
import { JOB_VARIABLE } from './images/jobs.ts';
import { script } from './script.ts';
import {
  clearTier,
  coverageFolderOf,
  loadCoverage,
  loadTier,
  saveSummary,
  saveTier,
} from './testing/results-folder.ts';
import { integrationJob, parseSelection, selectFiles, type Selection, SELECTION_OPTIONS } from './testing/selection.ts';
import { summarize } from './testing/summary.ts';
import { filesOf, requireShard, runTier, type TierRun } from './testing/tier.ts';

const SHARED_RESULTS = process.env.TEST_RESULTS || undefined;

async function runTiers(
  tiers: readonly string[],
  selection: Selection,
  shard: string,
  journal: string | undefined,
): Promise<TierRun[]> {
  const found = await Promise.all(tiers.map(async (tier) => ({ tier, all: await filesOf(tier) })));
  const selected = selectFiles(
    found.flatMap(({ all }) => all),
    selection,
  );
  const runs: TierRun[] = [];
  for (const { tier, all } of found) {
    await clearTier(tier);
    const files = (shard === '' ? all : await filesOf(tier, shard)).filter((file) => selected.includes(file));
    if (files.length === 0 && all.length > 0) {
      process.stdout.write(`${tier}: no file ${shard === '' ? 'is selected' : `in shard ${shard}`}\n`);
      continue;
    }
    process.stderr.write(`${tier}: ${files.length} of ${all.length} files\n`);
    // The coverage of some files would be taken for that of the tier.
    const isMeasured = tier === 'unit' && files.length === all.length && journal === undefined;
    const run = await runTier(tier, {
      files,
      journal,
      ...(isMeasured && { coverageFolder: coverageFolderOf(tier) }),
    });
    await saveTier(run);
    if (SHARED_RESULTS !== undefined) await appendFile(SHARED_RESULTS, formatResults(run.results));
    runs.push(run);
  }
  return runs;
}

async function readSharedResults(): Promise<TestResult[]> {
  return SHARED_RESULTS === undefined ? [] : parseResults(await readFile(SHARED_RESULTS, 'utf8').catch(() => ''));
}

await script(async () => {
  const { values, positionals: tiers } = parseArgs({
    allowPositionals: true,
    options: {
      ...SELECTION_OPTIONS,
      shard: { type: 'string', default: '' },
      journal: { type: 'string' },
      summary: { type: 'boolean', default: false },
    },
  });
  requireShard(values.shard);
  const selection = await parseSelection(values);
  process.env[JOB_VARIABLE] = integrationJob(selection);
  const unknown = tiers.find((tier) => !/^[a-z\d]+$/.test(tier));
  if (unknown !== undefined) {
    throw new Error(`${unknown} is no tier. Name a project of jest.config.js, or files with --files.`);
  }
  const earlier = values.summary ? [] : await readSharedResults();
  const runs = await (values.summary
    ? Promise.all(tiers.map(loadTier))
    : runTiers(tiers, selection, values.shard, values.journal));
  const all = [...earlier, ...runs.flatMap(({ results }) => results)];
  const coverage = tiers.includes('unit') ? await loadCoverage('unit') : undefined;
  const summary = `${[...summarize(runs, coverage), countOf(all)].join('\n')}\n`;
  if (runs.length > 0) await saveSummary(summary);
  process.stdout.write(summary);
  if (!isGreen(all) || !runs.every(({ results }) => isGreen(results))) process.exitCode = 1;
});
