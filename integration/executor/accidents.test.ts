/** What would look fine, and is not: a rekey, and a volume that is not mounted. */
import { expect, test } from '@jest/globals';
import { shortId } from '../../src/archive/short-id.ts';
import { ended, sites } from '../partial/site.ts';
import { SEAL } from '../printed/shell.ts';

const start = sites();

test('REKEY-1: the first backup after a rekey, and list, say which backups need the earlier keys', async () => {
  await using site = await start({ port: 8200 });
  await site.backUp();
  await site.shell('bao operator rotate');
  const before = await site.backUp();
  expect((await site.execute('list')).output).not.toMatch(/unseal keys/);

  const begun = await site.shell('bao operator rotate-keys -init -key-shares=1 -key-threshold=1');
  await site.shell(`bao operator rotate-keys -nonce=${/Nonce +(\S+)/.exec(begun)?.[1]} ${site.servers[0].keys.join()}`);
  const said = new RegExp(`unseal keys have changed: 2 backup\\(s\\), up to ${shortId(before)}`);
  expect(await site.execute('backup')).toEqual(ended(0, said));
  expect((await site.execute('backup')).output).not.toMatch(said);
  const { output } = await site.execute('list');
  expect([output, output.match(/\(other unseal keys\)/g)?.length]).toEqual([expect.stringMatching(said), 2]);
});

test('MOUNT-1: a backup onto a mount point that is not mounted is stored, and fails', async () => {
  await using site = await start({ port: 8300, seal: SEAL });
  const run = await site.type(`mkdir -p /mnt/backups && echo 'nas:/backups /mnt/backups nfs defaults 0 0' >> /etc/fstab
    export BACKUP_BUCKET=/mnt/backups
    backup-executor backup; echo "exit $?"; backup-executor verify`);
  expect(run).toEqual(ended(0, /\/mnt\/backups is in \/etc\/fstab, but is not mounted[^]*exit 27\n[^]*Verified:/));
});
