import { randomUUID } from 'node:crypto';
import { accessSync, constants, copyFileSync, linkSync, lstatSync, rmSync, writeFileSync } from 'node:fs';
import { dirname } from 'node:path';
import { Failure } from './failure.ts';

/**
 * Writes a new file that only its owner may read. It is complete and on the disk, or absent: it gets its name last.
 * @throws {Failure} `config` if the file exists, or cannot be written
 */
export function writeNewFile(path: string, text: string): void {
  requireNewFile(path);
  const partial = `${path}.${randomUUID().slice(0, 8)}.partial`;
  try {
    writeFileSync(partial, text, { flag: 'wx', mode: 0o600, flush: true });
    try {
      publish(partial, path);
    } finally {
      rmSync(partial);
    }
  } catch (error) {
    if ((error as NodeJS.ErrnoException).code === 'ENOSPC') rmSync(partial, { force: true });
    throw notWritten(path, error);
  }
}

/**
 * Fails now where {@link writeNewFile} would fail later.
 * @throws {Failure} `config`
 */
export function requireNewFile(path: string): void {
  // Other programs read it as stdout, and a file of that name is easily left behind.
  if (path === '-') throw new Failure('config', '--file: takes a path, not -', { hint: 'Keys are never printed.' });
  try {
    accessSync(dirname(path), constants.W_OK);
    if (lstatSync(path, { throwIfNoEntry: false }) === undefined) return;
  } catch (error) {
    throw notWritten(path, error);
  }
  throw notWritten(path, { code: 'EEXIST' });
}

function notWritten(path: string, error: unknown): Failure {
  const { code = 'error' } = error as NodeJS.ErrnoException;
  const problem = code === 'EEXIST' ? `${path} exists already` : `cannot write ${path} (${code})`;
  return new Failure('config', `--file: ${problem}`, {
    cause: error,
    hint: 'Name a new file in a folder that you may write. No file is ever overwritten.',
  });
}

/** Gives a written file its final name by a link. Unlike a rename, a link never replaces a file. */
function publish(partial: string, path: string): void {
  try {
    linkSync(partial, path);
  } catch {
    // FAT, as on a USB stick, has no links.
    copyFileSync(partial, path, constants.COPYFILE_EXCL);
  }
}

/**
 * Writes secret values as JSON to a new file that only its owner may read.
 * @throws {Failure} `config` if the file exists, or cannot be written
 */
export function writePrivateFile(path: string, value: unknown): void {
  writeNewFile(path, `${JSON.stringify(value, undefined, 2)}\n`);
}
