/** The folder that keeps the last run of each tier. It is outside of dist/, which builds and `make clean` remove. */
import { existsSync } from 'node:fs';
import { mkdir, readFile, rm, writeFile } from 'node:fs/promises';
import { join } from 'node:path';
import { formatResults, parseResults } from '../conformance/results.ts';
import { tierAsJunit } from './junit.ts';
import { failedTier, type TierRun } from './tier.ts';

/** The path of the results folder, from the working directory. */
const RESULTS_FOLDER = 'test-results';

/**
 * Lines of the source that tests have run. V8 overstates other measures: it knows no branches of code that never ran.
 */
export interface Coverage {
  readonly covered: number;
  readonly total: number;
  readonly pct: number;
}

const pathOf = (tier: string, name = ''): string => join(RESULTS_FOLDER, tier, name);

/** Where Jest writes the coverage of a tier. */
export function coverageFolderOf(tier: string): string {
  return pathOf(tier, 'coverage');
}

/** Removes the last run of a tier, so that it cannot be taken for that of an interrupted one. */
export async function clearTier(tier: string): Promise<void> {
  await rm(pathOf(tier), { recursive: true, force: true });
}

/** Writes results and times of a tier. */
export async function saveTier(run: TierRun): Promise<void> {
  const { tier, seconds, files, openbao, results } = run;
  await mkdir(pathOf(tier), { recursive: true });
  await writeFile(pathOf(tier, 'results.jsonl'), formatResults(results));
  await writeFile(pathOf(tier, 'junit.xml'), tierAsJunit(run));
  await writeFile(pathOf(tier, 'times.json'), `${JSON.stringify({ openbao, seconds, files }, undefined, 2)}\n`);
}

/** Reads what {@link saveTier} has written. A tier that left nothing has failed. */
export async function loadTier(tier: string): Promise<TierRun> {
  const path = pathOf(tier, 'times.json');
  if (!existsSync(path))
    return failedTier(tier, 'It left no results: it failed, did not run, or was interrupted. See the output above.');
  const times = JSON.parse(await readFile(path, 'utf8')) as Pick<TierRun, 'openbao' | 'seconds' | 'files'>;
  return { tier, ...times, results: parseResults(await readFile(pathOf(tier, 'results.jsonl'), 'utf8')) };
}

/** The coverage of the last run of a tier, if it was measured. */
export async function loadCoverage(tier: string): Promise<Coverage | undefined> {
  const path = join(coverageFolderOf(tier), 'coverage-summary.json');
  if (!existsSync(path)) return undefined;
  return (JSON.parse(await readFile(path, 'utf8')) as { total: { lines: Coverage } }).total.lines;
}

/** Writes the summary as it was printed. */
export async function saveSummary(text: string): Promise<void> {
  await mkdir(RESULTS_FOLDER, { recursive: true });
  await writeFile(join(RESULTS_FOLDER, 'summary.txt'), text);
}
