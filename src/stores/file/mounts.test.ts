import { mkdirSync, mkdtempSync, realpathSync, rmSync, symlinkSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { afterAll, expect, test } from '@jest/globals';
import { unmountedFailure } from './mounts.ts';

const root = realpathSync(mkdtempSync(join(tmpdir(), 'mounts-')));
afterAll(() => rmSync(root, { recursive: true }));
for (const folder of ['nfs/bao', 'nfs2', 'my disk']) mkdirSync(join(root, folder), { recursive: true });
symlinkSync(join(root, 'nfs'), join(root, 'link'));

test.each([
  ['nfs', 'host:/b @/nfs nfs defaults 0 0', '', true],
  ['nfs/bao', '\thost:/b\t@/nfs/ nfs noauto 0 0\r', '', true],
  ['link/bao', 'host:/b @/nfs nfs', '', true],
  ['my disk', 'UUID=1 @/my\\040disk ext4', '', true],
  ['nfs/bao', 'host:/b @/nfs nfs', 'host:/b @/nfs nfs4 rw 0 0', false],
  ['nfs/bao', 'host:/b @/link/ nfs', 'host:/b @/nfs nfs4 rw 0 0', false],
  ['nfs2', 'host:/b @/nfs nfs', '', false],
  ['nfs', '# host:/b @/nfs nfs\n#host:/b @/nfs nfs\n/swap none swap', '', false],
])('%s with the fstab %j and the mounts %j is not mounted: %s', async (folder, wanted, mounted, expected) => {
  const tables = { wanted: join(root, 'fstab'), mounted: join(root, 'mounts') };
  writeFileSync(tables.wanted, `UUID=0 / ext4 defaults 0 1\n${wanted.replaceAll('@', root)}\n`);
  writeFileSync(tables.mounted, `/dev/sda / ext4 rw 0 0\n${mounted.replaceAll('@', root)}\n`);
  expect((await unmountedFailure(join(root, folder), tables)) !== undefined).toBe(expected);
});
