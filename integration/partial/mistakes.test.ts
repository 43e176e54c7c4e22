/** What people type by mistake gets a hint that leads on. */
import { expect, test } from '@jest/globals';
import { SEAL } from '../printed/shell.ts';
import { ended, sites } from './site.ts';

const start = sites();

test.concurrent('the near match of a path restores it, also through two names of one server', async () => {
  await using site = await start({ port: 8200, seal: SEAL });
  await site.shell(`bao auth enable userpass; bao write auth/userpass/users/app password=old
    bao secrets enable -path=apps kv; bao write apps/a b=c; bao secrets enable -path=stays kv; bao write stays/a b=c`);
  const backup = await site.backUp();
  await site.shell('bao auth disable userpass; bao secrets disable apps');
  await site.backUp();
  const names = `--address=$BAO_ADDR,${site.servers[0].address.replace('127.0.0.1', 'localhost')}`;

  const choice = await site.type('backup-executor restore --only=apps');
  expect(choice).toEqual(ended(2, /the last backup with[^]*what latest means/));
  const refused = await site.execute('restore', backup, '--only=userpass');
  expect(refused).toEqual(ended(2, /begins differently. The backup has auth\/userpass\//));
  expect(await site.type(`backup-executor restore ${backup} --only=auth/userpass/ ${names}`)).toEqual(
    ended(0, /1 server\(s\)/),
  );
  await site.shell('bao write auth/userpass/login/app password=old');
  expect(await site.type(`backup-executor restore ${backup} ${names}`)).toEqual(ended(0, /1 server\(s\)/));
  expect(await site.shell('bao read -field=b apps/a')).toBe('c');
});

test.concurrent('a path of the API, a URL and a placeholder are named as such', async () => {
  await using site = await start({ port: 8300, seal: SEAL });
  await site.shell('bao secrets enable -path=two kv-v2; until bao kv put two/a b=c; do sleep 0.2; done');
  await site.backUp();

  expect(await site.execute('recover', 'two/a', '--to=two/data/x', '--yes')).toEqual(
    ended(0, /warning: two\/data\/x is in a folder named data/),
  );
  expect(await site.execute('copy', '--to=s3://bucket')).toEqual(ended(2, /takes a file .* not a URL/));
  const sample = {
    BACKUP_PROVIDER: 's3',
    BACKUP_BUCKET: 'backups',
    AWS_ACCESS_KEY_ID: '…',
    AWS_SECRET_ACCESS_KEY: '…',
  };
  expect(await site.type('backup-executor list --endpoint=http://localhost:9', sample)).toEqual(
    ended(2, /AWS_ACCESS_KEY_ID\): is the placeholder of a sample/),
  );
});
