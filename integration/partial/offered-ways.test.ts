/** What `compare`, `changes` and `recover` offer works as it is printed. */
import { expect, test } from '@jest/globals';
import { SEAL } from '../printed/shell.ts';
import { HAS_SEALED_NAMESPACES } from '../reader/untidy-server.ts';
import { until } from '../servers/until.ts';
import { ended, sites } from './site.ts';

const start = sites();
const commandsIn = (output: string) => output.match(/(?<=^ +)backup-executor .*/gm) ?? [];

test.concurrent('compare lists all that --only-missing would bring back, and its command does that', async () => {
  await using site = await start({ port: 8200, seal: SEAL });
  const paths = ['auth/token/roles/ci', 'identity/mfa/login-enforcement/all', 'identity/oidc/role/app'];
  await site.shell(`bao auth enable userpass; bao write auth/userpass/users/ann password=p; bao namespace create team
    bao write auth/userpass/login/ann password=p; bao write -f ${paths[0]}; bao write -namespace=team -f ${paths[0]}
    bao write ${paths[1]} mfa_method_ids=$(bao write -field=method_id identity/mfa/method/totp issuer=us) \\
      auth_method_types=userpass
    bao write -f identity/oidc/key/app; bao write ${paths[2]} key=app`);
  const backup = await site.backUp();
  await site.shell(`for path in ${paths.join(' ')} team/${paths[0]}; do bao delete $path; done
    bao delete identity/entity-alias/id/$(bao list identity/entity-alias/id | tail -1)`);

  const { output } = await site.execute('compare', backup, 'live');
  for (const path of [...paths, `team/${paths[0]}`, 'identity/entity-alias/id/'])
    expect(output).toContain(`back  ${path}`);
  const later = await site.backUp();
  const [read, opened] = await Promise.all(
    [[], ['--sandbox']].map((flags) =>
      site.type(`backup-executor compare ${backup} ${later} ${flags.join()} 2>/dev/null`),
    ),
  );
  expect(read?.output).toContain(`  - ${paths[1]}`);
  expect(opened?.output.replaceAll(' --sandbox', '')).toBe(read?.output);

  expect(await site.type(commandsIn(output)[0] ?? 'false')).toEqual(ended(0, /^Restored/m));
  expect(await site.execute('restore', backup, '--only-missing')).toEqual(ended(0, /Nothing to restore/));
});

test.concurrent('a deleted namespace with its own seal is left by --only-missing, and not offered for it', async () => {
  await using site = await start({ port: 8210, seal: SEAL });
  const create = () => site.shell('bao namespace create -key-shares=1 -key-threshold=1 bank');
  if (!HAS_SEALED_NAMESPACES) {
    await expect(create()).rejects.toThrow('key-shares');
    return;
  }
  await site.shell(`bao namespace unseal bank ${/Key 1: (\S+)/.exec(await create())?.[1] ?? ''}
    bao secrets enable -path=gone kv`);
  const backup = await site.backUp();
  await site.shell('bao namespace delete bank; bao secrets disable gone');
  await until('it is gone', () => site.shell('! bao namespace list | grep bank'));

  expect((await site.execute('compare', backup, 'live')).output).not.toContain('--only=bank');
  expect(await site.execute('restore', backup, '--only-missing')).toEqual(ended(0, /^Restored[^]*bank\//m));
  expect(await site.shell('bao secrets list')).toContain('gone/');
});

test.concurrent('an engine that was moved and then disabled is followed by its UUID', async () => {
  await using site = await start({ port: 8220, seal: SEAL });
  await site.shell('bao secrets enable -path=old -version=2 kv');
  await until('the engine is ready', () => site.shell('bao kv put old/db value=first'));
  await site.backUp();
  await site.shell('bao secrets move old new');
  await until('the engine is ready', () => site.shell('bao kv put new/db value=second'));
  await site.backUp();
  await site.shell('bao secrets disable new');
  await site.backUp();

  expect(await site.type('backup-executor changes old/db')).toEqual(
    ended(0, /appeared \(version 1\)[^]*changed \(version 2\)[^]*recover new\/db[^]*vanished/),
  );
  const refused = await site.execute('recover', 'old/db', '--to=old/db', '--yes');
  expect(refused).toEqual(ended(25, /For the later values/));
  expect(await site.type(commandsIn(refused.output)[0] ?? 'false')).toEqual(ended(0, /written/));
  expect(await site.shell('bao kv get -field=value new/db')).toBe('second');
});

test.concurrent('a command of bao that is printed in a shell without BAO_ADDR reaches the server', async () => {
  await using site = await start({ port: 8230, seal: SEAL });
  await site.shell('bao auth enable approle; bao write -f auth/approle/role/app');
  await site.backUp();
  await site.shell('bao delete auth/approle/role/app');
  const prepared = (script: string) => site.type(`unset BAO_ADDR VAULT_ADDR; ${script}`);

  const { output } = await prepared(
    `backup-executor recover auth/approle/role/app --yes --address=${site.servers[0].address}`,
  );
  expect(await prepared(/new ones with: (.*)/.exec(output)?.[1] ?? 'false')).toEqual(ended(0, /secret_id /));
});
