/** What differs from a commit, as Git knows it. All paths are from the root of the repository. */
import { existsSync } from 'node:fs';
import { readFile } from 'node:fs/promises';
import { basename, dirname, extname, join } from 'node:path';
import { gitFiles } from '../git-files.ts';
import { succeeds } from '../run.ts';

/** The files that differ from a commit. A renamed file is in both lists, by its two names. */
export interface Changes {
  /** Edited or new: committed since, staged, or neither. */
  readonly present: readonly string[];
  readonly deleted: readonly string[];
}

const MODULE = /\.m?ts$/;

/** @throws if `since` is no commit */
export async function readChanges(root: string, since: string): Promise<Changes> {
  if (!(await succeeds('git', '-C', root, 'rev-parse', '--verify', '--end-of-options', `${since}^{commit}`)))
    throw new Error(`SINCE is ${since}, which is no commit of this clone. Give one such as HEAD~3.`);
  const files = new Set([
    ...(await gitFiles(root, 'diff', '--name-only', '--no-renames', since, '--')),
    ...(await gitFiles(root, 'ls-files', '--others', '--exclude-standard')),
  ]);
  const { present = [], deleted = [] } = Object.groupBy(files, (file) =>
    existsSync(join(root, file)) ? 'present' : 'deleted',
  );
  return { present, deleted };
}

/** How the source of a test refers to a file. A bare word such as `run` would be found in every test. */
function namesOf(file: string): string[] {
  if (extname(file) === '') return [`${file}'`];
  const folder = basename(dirname(file));
  return [`${basename(file)}'`, ...(file.includes('/testing/') ? [`dirname, '${folder}'`] : [])];
}

/** The tests and their helpers that may read a changed file of data: they name it, or the folder that they list. */
export async function readersOf(root: string, { present, deleted }: Changes): Promise<string[]> {
  const names = [...present, ...deleted].filter((file) => !MODULE.test(file)).flatMap(namesOf);
  if (names.length === 0) return [];
  const readers = [];
  for (const file of await gitFiles(root, 'ls-files', '*.test.ts', '*/testing/*.ts')) {
    const text = await readFile(join(root, file), 'utf8').catch(() => '');
    if (names.some((name) => text.includes(name))) readers.push(file);
  }
  return readers;
}
