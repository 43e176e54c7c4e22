import { lstat } from 'node:fs/promises';
import { join } from 'node:path';
import { run } from '../run.ts';

const ROOT = join(import.meta.dirname, '../..');

/** Folders whose files are built or tested whether or not Git knows them. */
const SOURCES = ['chart', 'emulators', 'integration', 'scripts', 'src'];

/**
 * Starts to watch the working tree for what `git status` does not show, such as a switch to another branch and back.
 * @returns a check that throws if a tracked file was changed or moved since
 * @throws if Git hides files or changes that would take part in a release
 */
export async function watchTree(root = ROOT): Promise<() => Promise<void>> {
  const list = async (...args: readonly string[]): Promise<string[]> =>
    (await run('git', ['-C', root, 'ls-files', '-z', ...args])).split('\0').filter((line) => line !== '');
  const requireNoneHidden = async (): Promise<void> => {
    const hidden = [
      ...(await list('--others', '--ignored', '--exclude-standard', ...SOURCES)),
      ...(await list('-v')).filter((line) => !line.startsWith('H ')).map((line) => line.slice(2)),
    ];
    if (hidden.length === 0) return;
    throw new Error(
      `Git ignores these files or their changes. Remove them, or use a fresh clone:\n${hidden.join('\n')}`,
    );
  };
  await requireNoneHidden();
  const files = await list();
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
  return async () => {
    await requireNoneHidden();
    const changed = files[(await times()).findIndex((time, index) => time !== before[index])];
    if (changed !== undefined)
      throw new Error(`${changed} changed during this run. Leave the working tree alone, and start again.`);
  };
}
