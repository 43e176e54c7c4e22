import * as files from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { expect, jest, test } from '@jest/globals';

/** Lets a test change how the share lists a folder. */
const readdir = jest.fn(files.readdir);
jest.unstable_mockModule('node:fs/promises', () => ({ ...files, readdir }));
const { Folder } = await import('./folder.ts');

async function keysIn(root: string, prefix: string): Promise<string[]> {
  return Array.fromAsync(new Folder(root).entries(prefix), ({ key }) => key);
}

async function folderWith(...paths: string[]) {
  const folder = await files.mkdtempDisposable(join(tmpdir(), 'listing-'));
  for (const path of paths) {
    await files.mkdir(join(folder.path, path, '..'), { recursive: true });
    await files.writeFile(join(folder.path, path), path);
  }
  return folder;
}

/** Runs `work` while each folder is listed by `list`. */
async function withShare(list: (path: string) => Promise<unknown>, work: () => Promise<void>): Promise<void> {
  await readdir.withImplementation(list as never, work);
}

const listed = (path: string) => files.readdir(path, { withFileTypes: true });

test('a folder is listed by the name that opens it, whatever its parent calls it', async () => {
  await using folder = await folderWith('openbao/prod/a');
  const inCapitals = async (path: string) =>
    (await listed(path)).map((entry) =>
      entry.isDirectory() ? Object.assign(entry, { name: entry.name.toUpperCase() }) : entry,
    );
  await withShare(inCapitals, async () => {
    expect(await keysIn(folder.path, 'openbao/prod/')).toEqual(['openbao/prod/a']);
  });
});

test('a folder that may not be read hides nothing beside it, and is an error if it is the one that was asked for', async () => {
  await using folder = await folderWith('prod/#recycle/old', 'prod/a');
  const guarded = (path: string) =>
    path.includes('#recycle') ? Promise.reject(Object.assign(new Error('denied'), { code: 'EACCES' })) : listed(path);
  await withShare(guarded, async () => {
    expect(await keysIn(folder.path, 'prod/')).toEqual(['prod/a']);
    await expect(keysIn(folder.path, 'prod/#recycle/')).rejects.toMatchObject({ code: 'store-forbidden' });
  });
});

test('a link is listed if it leads to a file', async () => {
  await using folder = await folderWith('disk/moved', 'prod/a');
  const links = { b: '../disk/moved', circle: '..', broken: 'nowhere', loop: 'loop' };
  for (const [name, target] of Object.entries(links)) await files.symlink(target, join(folder.path, 'prod', name));
  expect(await keysIn(folder.path, 'prod/')).toEqual(['prod/a', 'prod/b']);
});

test('no prefix leads out of the folder', async () => {
  await using folder = await folderWith('bucket/a', 'beside/b');
  expect(await keysIn(join(folder.path, 'bucket'), '../beside/')).toEqual([]);
});
