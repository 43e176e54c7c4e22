/** The first command for each loss that a user names. src/ways-back/choose.test.ts has all ways of each. */
import { expect, test } from '@jest/globals';
import { SNAPSHOT_POLICY } from '../../src/model/backup-login.ts';
import { ended, sites } from '../partial/site.ts';
import { SEAL } from '../printed/shell.ts';
import { NAMED, play } from './situations.ts';

const start = sites();

test.concurrent(
  'WAYS-1: on OpenBao, the first command brings back what was named',
  async () => {
    await using site = await start({ port: 8200, seal: SEAL });
    for (const situation of NAMED) await play(site, situation);
  },
  900_000,
);

test.concurrent(
  'WAYS-1: on Vault with a Shamir seal, the first command brings back what was named',
  async () => {
    await using site = await start({ port: 8300, program: 'vault', shares: [2, 3] });
    const commands = [];
    for (const situation of NAMED.filter(({ hasNamespaces }) => !hasNamespaces))
      commands.push(...(await play(site, situation)));
    expect(commands.join('\n')).not.toMatch(/^bao /m);
  },
  900_000,
);

test.concurrent('a token that may not list mounts is told so, unless its own rights show the loss', async () => {
  await using site = await start({ port: 8400, seal: SEAL });
  await site.shell(`bao secrets enable -path=apps kv; bao write apps/a value=kept
    echo '${SNAPSHOT_POLICY}' | bao policy write backup -
    echo 'path "apps/*" { capabilities = ["read", "create", "update"] }' | bao policy write apps -`);
  await site.backUp();
  const recoverWith = async (policy: string) =>
    site.type('backup-executor recover apps/a --to=apps/a --yes', {
      BAO_TOKEN: await site.shell(`bao token create -policy=${policy} -field=token`),
    });
  expect(await recoverWith('backup')).toEqual(
    ended(14, /apps\/: your token may not use it.*\n.*administrator's token/),
  );
  await site.shell('bao secrets disable apps');
  expect(await recoverWith('apps')).toEqual(ended(2, /apps\/: the secrets engine is gone\n.*\n.*--only=apps\//));
});
