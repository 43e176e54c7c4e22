import { hash } from 'node:crypto';
import { lstat } from 'node:fs/promises';
import { dirname, join } from 'node:path';
import { gitFiles } from '../git-files.ts';

const ROOT = join(import.meta.dirname, '../..');

/** Folders whose files are built or tested whether or not Git knows them. */
const SOURCES = ['chart', 'emulators', 'integration', 'scripts', 'simulation', 'src'];

function foldersOf(path: string): string[] {
  const folder = dirname(path);
  return folder === '.' ? [] : [folder, ...foldersOf(folder)];
}

/** @throws if Git hides files or changes that would take part in a release */
export async function requireNoneHidden(root = ROOT): Promise<void> {
  const hidden = [
    ...(await gitFiles(root, 'ls-files', '--others', '--ignored', '--exclude-standard', ...SOURCES)),
    ...(await gitFiles(root, 'ls-files', '-v')).filter((line) => !line.startsWith('H ')).map((line) => line.slice(2)),
  ];
  if (hidden.length === 0) return;
  throw new Error(`Git ignores these files or their changes. Remove them, or use a fresh clone:\n${hidden.join('\n')}`);
}

/** A working tree at one moment. */
export interface WatchedTree {
  /** A digest that stays the same until {@link requireUnchanged} would throw. */
  readonly stamp: string;
  /** @throws if a tracked file was changed or moved since, or a file was added to a folder of sources */
  readonly requireUnchanged: () => Promise<void>;
}

/**
 * Starts to watch the working tree for what `git status` does not show, such as a switch to another branch and back.
 * @throws as {@link requireNoneHidden}
 */
export async function watchTree(root = ROOT): Promise<WatchedTree> {
  await requireNoneHidden(root);
  const tracked = await gitFiles(root, 'ls-files');
  const folders = tracked.flatMap(foldersOf).filter((folder) => SOURCES.includes(folder.split('/')[0] ?? ''));
  const files = [...tracked, ...new Set(folders)];
  // Unlike mtime, ctime also changes when a file is moved back.
  const times = (): Promise<(number | undefined)[]> =>
    Promise.all(
      files.map((file) =>
        lstat(join(root, file)).then(
          ({ ctimeMs }) => ctimeMs,
          () => undefined,
        ),
      ),
    );
  const before = await times();
  const requireUnchanged = async (): Promise<void> => {
    await requireNoneHidden(root);
    const changed = files[(await times()).findIndex((time, index) => time !== before[index])];
    if (changed !== undefined)
      throw new Error(`${changed} changed during this run. Leave the working tree alone, and start again.`);
  };
  return { stamp: hash('sha256', JSON.stringify([files, before])), requireUnchanged };
}
