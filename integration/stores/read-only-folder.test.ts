import { resolve } from 'node:path';
import { expect, test } from '@jest/globals';
import { IMAGES, NATIVE_BASE } from '../../emulators/images.ts';
import { pinnedNode } from '../../scripts/pinned-node.ts';
import { run } from '../../scripts/run.ts';
import { EXECUTOR } from '../bundles.ts';
import { Folder } from '../servers/folder.ts';

test('a folder on a read-only file system is reported as that, with the setting of systemd', async () => {
  await using folder = await Folder.start();
  const mounts = [resolve(import.meta.dirname, '../..'), folder.address].map(
    (path) => `--volume=${path}:${path}:ro`,
  );
  const container = ['--rm', '--pull=never', '--network=none', ...mounts, IMAGES[NATIVE_BASE]];
  const flags = [
    `--address=unix://${folder.address}/none`,
    '--provider=file',
    `--bucket=${folder.address}`,
    '--cluster=prod',
  ];
  await expect(
    run('docker', ['run', ...container, pinnedNode(), EXECUTOR, 'check', ...flags]),
  ).rejects.toMatchObject({
    output: expect.stringMatching(/the file system is read-only.*\n.*ReadWritePaths=/),
  });
});
