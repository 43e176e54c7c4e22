import { mkdir, mkdtempDisposable, rename, rm, writeFile } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { expect, test } from '@jest/globals';
import { sleep } from '../../src/base/time.ts';
import { run } from '../run.ts';
import { watchTree } from './watch-tree.ts';

async function repository() {
  const folder = await mkdtempDisposable(join(tmpdir(), 'tree-'));
  await mkdir(join(folder.path, 'src'));
  await writeFile(join(folder.path, '.gitignore'), '*.log');
  await writeFile(join(folder.path, 'src/a.ts'), '');
  await run('git', ['init', '--quiet', folder.path]);
  await run('git', ['-C', folder.path, 'add', '.']);
  return folder;
}

test('notices a file that was moved away and back', async () => {
  await using folder = await repository();
  const { stamp, requireUnchanged } = await watchTree(folder.path);
  await writeFile(join(folder.path, 'outside-the-sources.log'), '');
  await requireUnchanged();
  expect(await watchTree(folder.path)).toMatchObject({ stamp });
  // File times have the resolution of the kernel's tick.
  await sleep(20);
  await rename(join(folder.path, 'src/a.ts'), join(folder.path, 'b'));
  await rename(join(folder.path, 'b'), join(folder.path, 'src/a.ts'));
  await expect(requireUnchanged()).rejects.toThrow('src/a.ts changed during this run');
  expect(await watchTree(folder.path)).not.toMatchObject({ stamp });
});

test('notices a source file that came and went', async () => {
  await using folder = await repository();
  const { requireUnchanged } = await watchTree(folder.path);
  await sleep(20);
  await writeFile(join(folder.path, 'src/b.ts'), '');
  await rm(join(folder.path, 'src/b.ts'));
  await expect(requireUnchanged()).rejects.toThrow('src changed during this run');
});

test('refuses ignored sources, and files whose changes are hidden from Git', async () => {
  await using folder = await repository();
  await writeFile(join(folder.path, 'src/debug.log'), '');
  await run('git', ['-C', folder.path, 'update-index', '--assume-unchanged', 'src/a.ts']);
  await expect(watchTree(folder.path)).rejects.toThrow('src/debug.log\nsrc/a.ts');
});
