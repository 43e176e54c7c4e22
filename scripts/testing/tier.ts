import { availableParallelism } from 'node:os';
import { join } from 'node:path';
import { IMAGES } from '../../emulators/images.ts';
import type { TestResult } from '../conformance/results.ts';
import { type FileRun, hasFailed, type JestRun, listTests, runJest } from './jest.ts';
import { addTry, JOURNAL_VARIABLE, keptTries, readTries } from './journal.ts';

/** The run of a tier, which is a project of jest.config.js. */
export interface TierRun {
  readonly tier: string;
  /** Wall time, with global set-up and second tries. */
  readonly seconds: number;
  /** Seconds of wall time by file, of both tries together. */
  readonly files: Readonly<Record<string, number>>;
  /** The image of OpenBao, for a tier with servers. */
  readonly openbao?: string;
  readonly results: readonly TestResult[];
}

/** How {@link runTier} runs a tier. */
export interface TierOptions {
  /** The files to run, out of those that {@link filesOf} gives. */
  readonly files: readonly string[];
  /** Measures coverage, and writes it into this folder. */
  readonly coverageFolder?: string;
  /** The path of a journal. Files that have passed in it keep their results, and the others' tries are added. */
  readonly journal?: string | undefined;
}

const REPORTER = join(import.meta.dirname, 'journal-reporter.mts');

/** Tiers without real servers. They give the same result each time, so a failure gets no second try. */
export const IN_MEMORY: ReadonlySet<string> = new Set(['unit', 'simulation']);

/** A cautious limit, not a measured one: each file starts its own servers, and they all need memory. */
const MAX_FILES_WITH_SERVERS = 6;

/**
 * How many files of a tier run at a time, where it differs from jest.config.js. Jest has no such setting for a project.
 */
const CONCURRENCY: Readonly<Record<string, readonly string[]>> = {
  unit: ['--maxWorkers=100%'],
  simulation: ['--maxWorkers=100%'],
  // Both tiers wait for servers much of the time. These numbers keep the cores busy; with more, deadlines are missed.
  integration: [`--maxWorkers=${Math.min(availableParallelism() + 1, MAX_FILES_WITH_SERVERS)}`],
  e2e: ['--maxWorkers=4'],
  // What one file of these two tiers does to the whole cluster would be felt by another.
  disruption: ['--runInBand'],
  nodes: ['--runInBand'],
};

/** @throws unless the shard is empty or like `1/4` */
export function requireShard(shard: string): void {
  const [, index, count] = /^([1-9]\d*)\/([1-9]\d*)$/.exec(shard) ?? [];
  if (shard === '' || Number(index) <= Number(count)) return;
  throw new Error(`SHARD is ${shard}, which is no shard. Give its number and the total, from 1/4 to 4/4 for four.`);
}

/**
 * The test files of a tier, by their paths from the working directory.
 * @param shard limits them to a part, such as `1/4`
 */
export function filesOf(tier: string, shard = ''): Promise<string[]> {
  return listTests([`--selectProjects=${tier}`, ...(shard === '' ? [] : [`--shard=${shard}`])]);
}

/** A tier without results of its own. It counts as one failed test, so that the count cannot be green. */
export function failedTier(tier: string, message: string): TierRun {
  return { tier, seconds: 0, files: {}, results: [tierFailure(tier, message)] };
}

function tierFailure(tier: string, message: string): TestResult {
  return { file: 'jest.config.js', names: [`the ${tier} tier`], status: 'failed', seconds: 0, message };
}

/**
 * Runs a tier. Files that need servers get a second try, alone, when they fail: a busy machine can make a real server
 * miss a deadline. Their first failures stay in the results, as `retried`.
 */
export async function runTier(tier: string, options: TierOptions): Promise<TierRun> {
  const { journal, coverageFolder } = options;
  const started = performance.now();
  const tries = journal === undefined ? [] : await readTries(journal);
  const kept = keptTries(tries).filter(({ file }) => options.files.includes(file));
  const rest = options.files.filter((file) => !kept.some((tried) => tried.file === file));
  const jest = jestFor(tier, journal);
  const args = [...(CONCURRENCY[tier] ?? [])];
  if (coverageFolder !== undefined) args.push('--coverage', `--coverageDirectory=${coverageFolder}`);
  const isDone = rest.length === 0 && kept.length > 0;
  const first = isDone ? { files: [] } : await jest(args, rest, { TESTS_FIRST_TRY: 'true' });
  const second = IN_MEMORY.has(tier) ? { files: [] } : await retry(jest, first);
  const files = [...kept, ...first.files].map((one) =>
    merge(
      one,
      second.files.find(({ file }) => file === one.file),
    ),
  );
  const errors = [first, second].flatMap(({ error }: JestRun) =>
    error === undefined ? [] : [tierFailure(tier, error)],
  );
  if (journal !== undefined)
    for (const error of errors) addTry(journal, { file: error.file, seconds: 0, results: [error], isRetry: false });
  return {
    tier,
    seconds: (performance.now() - started) / 1_000,
    ...(!IN_MEMORY.has(tier) && { openbao: IMAGES.openbao }),
    files: Object.fromEntries(files.map(({ file, seconds }) => [file, seconds])),
    results: [...files.flatMap(({ results }) => results), ...errors],
  };
}

function jestFor(tier: string, journal: string | undefined): typeof runJest {
  const reporters = journal === undefined ? [] : ['--reporters=default', `--reporters=${REPORTER}`];
  return (options, paths, variables) =>
    runJest([`--selectProjects=${tier}`, ...reporters, ...options], paths, {
      ...variables,
      [JOURNAL_VARIABLE]: journal,
    });
}

async function retry(jest: typeof runJest, first: JestRun): Promise<JestRun> {
  const failed = first.files.filter(hasFailed).map(({ file }) => file);
  if (failed.length === 0) return { files: [] };
  process.stderr.write(`\n${failed.length} file(s) failed; each gets a second try, alone.\n`);
  return jest(['--runInBand'], failed, { TESTS_FIRST_TRY: 'false' });
}

function merge(first: FileRun, second: FileRun | undefined): FileRun {
  if (second === undefined) return first;
  const retried = first.results
    .filter(({ status }) => status === 'failed')
    .map((result): TestResult => ({ ...result, status: 'retried' }));
  return { ...second, seconds: first.seconds + second.seconds, results: [...retried, ...second.results] };
}
