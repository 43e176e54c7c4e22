import { spawnSync } from 'node:child_process';
import { mkdir, mkdtemp, readdir, rm, stat, symlink, writeFile } from 'node:fs/promises';
import { hostname, tmpdir } from 'node:os';
import { basename, join, relative } from 'node:path';
import { afterEach, beforeEach, expect, test } from '@jest/globals';
import { createWorkFolder, sweepWorkFolders } from './work-folder.ts';

let parent: string;
beforeEach(async () => {
  parent = await mkdtemp(join(tmpdir(), 'work-'));
});
afterEach(() => rm(parent, { recursive: true }));

/** A folder as a killed run leaves it. */
async function abandoned(name: string, host = hostname()): Promise<void> {
  const cwd = join(parent, name);
  await mkdir(cwd);
  await writeFile(join(cwd, 'owner.host'), host);
  const script = "require('net').createServer().listen('owner.sock', () => process.kill(process.pid, 'SIGKILL'))";
  spawnSync(process.execPath, ['-e', script], { cwd });
}

test('a sweep deletes the folders of killed runs, and nothing else', async () => {
  await using live = await createWorkFolder(parent);
  await abandoned('copy-killed');
  await abandoned('copy-remote', 'another-host');
  await abandoned('not-ours');
  await symlink('not-ours', join(parent, 'copy-linked'));
  await mkdir(join(parent, 'copy-photos'));
  await writeFile(join(parent, 'copy-photos', 'a.jpg'), '');
  await sweepWorkFolders(parent);
  const kept = [basename(live.path), 'copy-remote', 'not-ours', 'copy-linked', 'copy-photos'];
  expect((await readdir(parent)).sort()).toEqual(kept.sort());
});

test('a relative folder that is too deep for a socket path gets a private folder, which is deleted when it is disposed', async () => {
  const deep = join(parent, 'x'.repeat(120));
  await mkdir(deep);
  {
    await using folder = await createWorkFolder(relative('.', deep));
    await sweepWorkFolders(deep);
    expect(folder.path.startsWith(deep)).toBe(true);
    expect((await stat(folder.path)).mode & 0o777).toBe(0o700);
    expect((await stat(join(folder.path, 'owner.sock'))).isSocket()).toBe(true);
  }
  expect(await readdir(deep)).toEqual([]);
});
