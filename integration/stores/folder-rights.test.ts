import { resolve } from 'node:path';
import { expect, test } from '@jest/globals';
import { IMAGES, NATIVE_BASE } from '../../emulators/images.ts';
import { pinnedNode } from '../../scripts/pinned-node.ts';
import { run } from '../../scripts/run.ts';
import { EXECUTOR } from '../bundles.ts';

const PROJECT = resolve(import.meta.dirname, '../..');
/** Without a server it fails, but still tests the store. */
const CHECK = '"$0" "$1" check --address=unix:///none --provider=file --bucket=/backups --cluster=prod || true';
const AS_USER = 'setpriv --reuid=1234 --regid=1234 --clear-groups';

/** The output of a script that runs as root, with an empty file system at /backups. */
function asRoot(options: string, ...lines: string[]): Promise<string> {
  const mounts = [`--volume=${PROJECT}:${PROJECT}:ro`, `--tmpfs=/backups:${options}`];
  const container = ['--rm', '--pull=never', '--network=none', ...mounts, IMAGES[NATIVE_BASE]];
  return run('docker', ['run', ...container, 'sh', '-ec', lines.join('\n'), pinnedNode(), EXECUTOR]);
}

test('a folder on a read-only file system is reported as that, with the setting of systemd', async () => {
  expect(await asRoot('ro', CHECK)).toMatch(/the file system is read-only.*\n.*ReadWritePaths=/);
});

test.each(['uid=1234,gid=1234,mode=750', 'gid=1234,mode=2770'])(
  'a folder with %s that root has used first still works for its user',
  async (options) => {
    const output = await asRoot(options, `(${CHECK}) >/dev/null`, `${AS_USER} ${CHECK}`);
    expect(output).toMatch(/ok +store: write[^]*ok +store: list[^]*ok +store: delete/);
  },
);

test('subfolders that root has left are named, with a command that mends them', async () => {
  const output = await asRoot(
    'uid=1234,gid=1234,mode=750',
    'mkdir -p -m 750 /backups/default/prod',
    `(${AS_USER} ${CHECK}) | tee /tmp/first`,
    `eval "$(sed -n 's/.*As root, run: //p' /tmp/first)"`,
    `${AS_USER} ${CHECK}`,
  );
  expect(output).toMatch(/\/backups\/default belongs to user 0.*chown -R 1234 \/backups\n[^]*ok +store: write/);
});
