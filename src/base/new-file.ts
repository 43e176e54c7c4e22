import { randomUUID } from 'node:crypto';
import { constants, copyFileSync, linkSync, rmSync, writeFileSync } from 'node:fs';
import { Failure } from './failure.ts';

/**
 * Writes a new file that only its owner may read. It is complete and on the disk, or absent: it gets its name last.
 * @throws {Failure} `config` if the file exists, or cannot be written
 */
export function writeNewFile(path: string, text: string): void {
  // Other programs read it as stdout, and a file of that name is easily left behind.
  if (path === '-')
    throw new Failure('config', '--file: takes a path, not -', { hint: 'Keys are never printed.' });
  const partial = `${path}.${randomUUID().slice(0, 8)}.partial`;
  try {
    writeFileSync(partial, text, { flag: 'wx', mode: 0o600, flush: true });
    try {
      publish(partial, path);
    } finally {
      rmSync(partial);
    }
  } catch (error) {
    const { code = 'error' } = error as NodeJS.ErrnoException;
    if (code === 'ENOSPC') rmSync(partial, { force: true });
    const problem = code === 'EEXIST' ? `${path} exists already` : `cannot write ${path} (${code})`;
    throw new Failure('config', `--file: ${problem}`, {
      cause: error,
      hint: 'Name a new file in a folder that you may write. No file is ever overwritten.',
    });
  }
}

/** Unlike a rename, a link never replaces a file. */
function publish(partial: string, path: string): void {
  try {
    linkSync(partial, path);
  } catch {
    // FAT, as on a USB stick, has no links.
    copyFileSync(partial, path, constants.COPYFILE_EXCL);
  }
}
