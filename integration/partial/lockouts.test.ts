/** A login that comes back works, although its clients have retried meanwhile. */
import { expect, test } from '@jest/globals';
import { SEAL } from '../printed/shell.ts';
import { ended, type Site, sites } from './site.ts';

const start = sites();

const ROLE = 'auth/approle/role/app';
const LOG_IN = 'bao write auth/userpass/login/ann password=old';
const sixTimes = (command: string) => `for n in 1 2 3 4 5 6; do ${command} || true; done`;

/** Runs the command that a run has printed, with which a login works that was refused. */
async function expectUnlocked(site: Site, output: string, logIn: string): Promise<void> {
  await expect(site.shell(logIn)).rejects.toThrow('permission denied');
  await site.shell(/: (bao .*locked-users.*)$/m.exec(output)?.[1] ?? 'false');
  await site.shell(logIn);
}

test.concurrent('LOCKED-1: recover says that a role is locked out, or that it may not look', async () => {
  await using site = await start({ port: 8200, seal: SEAL });
  await site.shell(`bao auth enable approle; bao write ${ROLE} role_id=the-role-id`);
  await site.backUp();
  await site.shell(`bao delete ${ROLE}`);
  const { output } = await site.execute('recover', ROLE, '--yes');
  await site.shell(sixTimes('bao write auth/approle/login role_id=the-role-id secret_id=old'));

  expect(await site.execute('recover', ROLE, '--yes')).toEqual(ended(15, /the role app is locked out/));
  expect(output).not.toContain('the-role-id');
  const narrow = await site.shell(`echo 'path "auth/approle/*" { capabilities = ["read", "update"] }' |
    bao policy write roles - >/dev/null; bao token create -policy=roles -field=token`);
  expect(await site.type(`backup-executor recover ${ROLE} --yes`, { BAO_TOKEN: narrow, VAULT_TOKEN: narrow })).toEqual(
    ended(0, /sys\/locked-users could not be read/),
  );
  const secretId = `$(bao write -f -field=secret_id ${ROLE}/secret-id)`;
  await expectUnlocked(site, output, `bao write auth/approle/login role_id=the-role-id secret_id=${secretId}`);
});

test.concurrent.each([
  [8210, ['--reset=auth/userpass']],
  [8220, []],
])('LOCKED-1: a restore names the user who is locked out (%i, %j)', async (port, flags) => {
  await using site = await start({ port, seal: SEAL });
  await site.shell('bao auth enable userpass; bao write auth/userpass/users/ann password=old');
  const backup = await site.backUp();
  await site.shell(`bao write auth/userpass/users/ann password=other; ${sixTimes(LOG_IN)}`);

  const run = await site.execute('restore', backup, ...flags);
  expect(run).toEqual(ended(0, /^Restored[^]*The user ann is locked out/m));
  await expectUnlocked(site, run.output.slice(run.output.indexOf('Restored')), LOG_IN);
});
