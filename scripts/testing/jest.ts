import { spawn } from 'node:child_process';
import { once } from 'node:events';
import { mkdtemp, readFile, rm, writeFile } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join, relative, resolve } from 'node:path';
import { stripVTControlCharacters } from 'node:util';
import type { TestResult } from '../conformance/results.ts';
import { run } from '../run.ts';

const JEST = join(import.meta.dirname, '../../node_modules/jest/bin/jest.js');
const RUNNER = join(import.meta.dirname, 'run-once.mts');
const ENV = { NODE_OPTIONS: '--experimental-vm-modules --disable-warning=ExperimentalWarning' };

const HIDDEN = 'It hides a failure with jest.retryTimes or test.failing. Remove that.';

/** One file in what Jest writes with `--json`, as far as it is read here. Times are in milliseconds. */
export interface FileReport {
  readonly name: string;
  readonly status: string;
  readonly message: string;
  readonly startTime: number;
  readonly endTime: number;
  readonly assertionResults: readonly {
    readonly ancestorTitles: readonly string[];
    readonly title: string;
    readonly status: string;
    readonly invocations?: number;
    readonly failing?: boolean;
    readonly duration?: number | null;
    readonly failureMessages: readonly string[];
  }[];
}

/** One try of one test file. */
export interface FileRun {
  /** Path from the working directory. */
  readonly file: string;
  /** Wall time, with set-up and hooks. */
  readonly seconds: number;
  readonly results: readonly TestResult[];
}

/** One run of Jest. */
export interface JestRun {
  readonly files: readonly FileRun[];
  /** Why the run failed, if no file explains it: a crash, or a failed global set-up or teardown. */
  readonly error?: string;
}

/** Whether a test of the file failed, or the file as a whole. */
export function hasFailed({ results }: FileRun): boolean {
  return results.some(({ status }) => status === 'failed');
}

/**
 * Runs Jest in the working directory, with its output on the standard error. Failures are returned, not thrown.
 * @param paths of the test files, from the working directory
 */
export async function runJest(
  options: readonly string[],
  paths: readonly string[],
  variables: NodeJS.ProcessEnv = {},
): Promise<JestRun> {
  const folder = await mkdtemp(join(tmpdir(), 'tests-'));
  try {
    const report = join(folder, 'report.json');
    // Without force, something that a failed test has left open would keep Jest from ending.
    const own = ['--json', `--outputFile=${report}`, '--forceExit', `--testRunner=${RUNNER}`];
    const args = [JEST, ...options, ...own, `--filter=${await writeFilter(folder, paths)}`];
    const child = spawn(process.execPath, args, {
      stdio: ['ignore', 2, 2],
      env: { ...process.env, ...ENV, ...variables },
    });
    const [code, signal] = (await once(child, 'exit')) as [number | null, NodeJS.Signals | null];
    const files = (await readReport(report)).map(fileRunOf);
    if (files.length > 0 && (code === 0 || files.some(hasFailed))) return { files };
    const causes = 'it crashed, found no tests, or its global set-up or teardown failed';
    return { files, error: `Jest exited with ${code ?? signal}: ${causes}. See its output above.` };
  } finally {
    await rm(folder, { recursive: true });
  }
}

/** The test files that Jest finds with these arguments, by their paths from the working directory. */
export async function listTests(args: readonly string[]): Promise<string[]> {
  const listed = await run(process.execPath, [JEST, '--listTests', '--json', ...args], { env: ENV });
  return (JSON.parse(listed) as string[]).map((path) => relative(process.cwd(), path));
}

/**
 * Writes a filter that limits Jest to these test files, and returns its path. Paths as arguments would do the same, but
 * Jest ends its output with all of them.
 */
async function writeFilter(folder: string, paths: readonly string[]): Promise<string> {
  const filter = join(folder, 'filter.cjs');
  const filtered = paths.map((path) => resolve(path));
  await writeFile(filter, `module.exports = () => (${JSON.stringify({ filtered })});`);
  return filter;
}

async function readReport(path: string): Promise<readonly FileReport[]> {
  try {
    return (JSON.parse(await readFile(path, 'utf8')) as { testResults: FileReport[] }).testResults;
  } catch {
    // A crash leaves no report, or half of one.
    return [];
  }
}

/**
 * Turns Jest's report of a file into its results. A file that could not even be loaded, or whose preparation failed,
 * counts as one failed test at least.
 */
export function fileRunOf(report: FileReport): FileRun {
  const file = relative(process.cwd(), report.name);
  const results = report.assertionResults.map((test): TestResult => {
    const common = {
      file,
      names: [...test.ancestorTitles, test.title],
      seconds: (test.duration ?? 0) / 1_000,
    };
    if ((test.invocations ?? 1) > 1 || test.failing === true) return { ...common, status: 'failed', message: HIDDEN };
    if (test.status !== 'failed') return { ...common, status: test.status === 'passed' ? 'passed' : 'skipped' };
    return {
      ...common,
      status: 'failed',
      message: stripVTControlCharacters(test.failureMessages.join('\n')),
    };
  });
  const isIncomplete = report.status !== 'passed' || results.some(({ status }) => status === 'skipped');
  if (isIncomplete && !results.some(({ status }) => status === 'failed')) {
    const message = stripVTControlCharacters(report.message) || 'It skips tests. Run or remove them.';
    results.push({ file, names: [], status: 'failed', seconds: 0, message });
  }
  // Jest reports no time for a file that failed outside of its tests.
  const inTests = results.reduce((sum, { seconds }) => sum + seconds, 0);
  return { file, results, seconds: Math.max((report.endTime - report.startTime) / 1_000, inTests) };
}
