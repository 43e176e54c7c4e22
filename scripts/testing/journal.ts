/** The record of a run that can be resumed: a line for each try of a test file, written when that try ends. */
import { appendFileSync } from 'node:fs';
import { readFile } from 'node:fs/promises';
import { parseJson } from '../../src/base/json.ts';
import { isGreen, type TestResult } from '../conformance/results.ts';
import type { FileRun } from './jest.ts';

/** The variable that gives Jest's reporter the path of a journal. */
export const JOURNAL_VARIABLE = 'TEST_JOURNAL';

/** One try of one test file. */
export interface Try extends FileRun {
  /** Whether it is the second try that a run gives a file that has just failed. */
  readonly isRetry: boolean;
}

/** Adds a try. It begins a new line, since a killed run may have left half of one. */
export function addTry(journal: string, tried: Try): void {
  appendFileSync(journal, `\n${JSON.stringify(tried)}`);
}

/** All tries in a journal, in their order. Other lines are left out. */
export async function readTries(journal: string): Promise<Try[]> {
  const lines = (await readFile(journal, 'utf8')).split('\n');
  return lines
    .map(parseJson)
    .filter((line): line is Try => typeof line === 'object' && line !== null && 'file' in line);
}

/** The last try of each file that need not run again. A file that needed its run's second try is flaky, and does. */
export function keptTries(tries: readonly Try[]): Try[] {
  const last = new Map(tries.map((tried) => [tried.file, tried]));
  return [...last.values()].filter(({ results, isRetry }) => isGreen(results) && !isRetry);
}

/** A file that has passed, but not at once. */
export interface SecondTry {
  readonly file: string;
  /** How many of its tries have failed. */
  readonly failed: number;
  /** The first test that failed. */
  readonly firstFailure: TestResult | undefined;
}

/**
 * The files that have failed a try, but not in the end. A crash of Jest counts for jest.config.js.
 * @param results of the last run, with those that it kept
 */
export function secondTriesIn(tries: readonly Try[], results: readonly TestResult[]): SecondTry[] {
  const failing = new Set(results.filter(({ status }) => status === 'failed').map(({ file }) => file));
  return [...Map.groupBy(tries, ({ file }) => file)].flatMap(([file, own]) => {
    const failed = own.filter((tried) => !isGreen(tried.results));
    if (failed.length === 0 || failing.has(file)) return [];
    return {
      file,
      failed: failed.length,
      firstFailure: failed[0]?.results.find(({ status }) => status === 'failed'),
    };
  });
}
