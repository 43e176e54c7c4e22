/** Which test files a run takes: `LONG` and `FILES` of the Makefile. */
import { existsSync } from 'node:fs';
import { join, relative } from 'node:path';
import { run } from '../run.ts';
import { SLOW_FILES, type SlowFiles, type Turn, TURNS, type When } from './slow-files.ts';

const ROOT = join(import.meta.dirname, '../..');
const SECONDS_A_DAY = 86_400;

/** Which long files a run includes. */
export type Long = 'all' | 'none' | Turn;

/** What a person has asked for. */
export interface Selection {
  readonly long: Long;
  /** Parts of paths. If there are any, exactly the files that match run, long or not. */
  readonly files: readonly string[];
}

/** The options by which the Makefile passes LONG and FILES, for `parseArgs`. */
export const SELECTION_OPTIONS = {
  long: { type: 'string', default: 'all' },
  files: { type: 'string', default: '' },
} as const;

/** The turn of a day, in UTC. */
export function turnAt(secondsSinceEpoch: number): Turn {
  return TURNS[Math.floor(secondsSinceEpoch / SECONDS_A_DAY) % TURNS.length] as Turn;
}

/**
 * Reads `LONG`. `today` is the turn of the day of the last commit, so that one commit always runs the same files.
 * @throws if it is unknown
 */
export async function parseLong(text: string): Promise<Long> {
  if (text === 'today')
    return turnAt(Number(await run('git', ['-C', ROOT, 'log', '-1', '--no-show-signature', '--format=%ct'])));
  const long = (['all', 'none', ...TURNS] as const).find((one) => String(one) === text);
  if (long !== undefined) return long;
  throw new Error(`LONG is ${text}. Give all, none, today, or a turn from 1 to ${TURNS.length}.`);
}

/** Reads the values of {@link SELECTION_OPTIONS}. */
export async function parseSelection(values: Readonly<Record<keyof Selection, string>>): Promise<Selection> {
  return { long: await parseLong(values.long), files: values.files.match(/\S+/g) ?? [] };
}

/**
 * The listed long files that a run includes.
 * @throws if a listed file does not exist: its successor would join every run unnoticed
 */
export function longFiles(long: Long, listed: SlowFiles = SLOW_FILES): string[] {
  requireListedFiles(listed);
  return Object.entries(listed)
    .filter(([, when]) => when !== 'always' && isIncluded(when, long))
    .map(([file]) => file);
}

function requireListedFiles(listed: SlowFiles): void {
  const missing = Object.keys(listed).filter((file) => !existsSync(join(ROOT, file)));
  if (missing.length > 0) {
    throw new Error(
      `scripts/testing/slow-files.ts lists files that do not exist: ${missing.join(', ')}. ` +
        'Correct or remove their lines.',
    );
  }
}

function isIncluded(when: When, long: Long): boolean {
  if (when === 'always' || long === 'all') return true;
  return when === 'each turn' ? long !== 'none' : when === long;
}

/** The key in `JOBS` of all that the integration tests of a run need. */
export function integrationJob({ long, files }: Selection): 'quick' | 'test' {
  return long === 'none' && files.length === 0 ? 'quick' : 'test';
}

/**
 * Those of some test files that run.
 * @param available paths from the working directory
 * @throws if a part of `files` matches none of them
 */
export function selectFiles(
  available: readonly string[],
  { long, files }: Selection,
  listed: SlowFiles = SLOW_FILES,
): string[] {
  requireListedFiles(listed);
  const whenOf = (file: string): When => listed[file] ?? (file.startsWith('integration/') ? 'each turn' : 'always');
  if (files.length === 0) return available.filter((file) => isIncluded(whenOf(file), long));
  const unmatched = files.filter((part) => !available.some((file) => matches(file, part)));
  if (unmatched.length > 0) {
    throw new Error(
      `FILES has ${unmatched.join(' and ')}, which no test file of this target matches. Give parts of paths, such as ` +
        'FILES=executor/copy, to the target of their tier: unit, simulation, integration or e2e.',
    );
  }
  return available.filter((file) => files.some((part) => matches(file, part)));
}

function matches(file: string, part: string): boolean {
  return file.includes(part) || file === relative('.', part);
}
