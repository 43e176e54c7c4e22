import { writeFile } from 'node:fs/promises';
import { join } from 'node:path';
import { describe, expect, test } from '@jest/globals';
import { ExecutorContainer } from '../sandbox/executor-container.ts';
import { OwnServer } from '../sandbox/own-servers.ts';
import { Folder } from '../servers/folder.ts';
import { shared } from '../servers/shared.ts';

const folder = shared(() => Folder.start());
const machine = shared(() => ExecutorContainer.startOn('debianServer', ['bao', 'vault'], [folder().address]));
const at = (name: string): string => join(folder().address, name);

const APP = '# Reads its own secrets.\npath "secret/app/*" {\n\tcapabilities = ["read"]\n}\n';
const WRONG = APP.replace('"read"', '"deny"');
const PIN = 'length = 6\nrule "charset" { charset = "0123456789" }\n';

describe.each([
  ['bao', 8200],
  ['vault', 8300],
] as const)('on %s', (program, port) => {
  const snapshot = (): string => at(`${program}.snap`);
  const keys = (): string => `--unseal-keys-file=${at(`${program}.keys`)}`;
  const server = shared(async () => {
    const started = await OwnServer.start(machine(), folder().address, { port, program });
    for (const [name, text] of Object.entries({ APP, WRONG, PIN })) await writeFile(at(name), text);
    await writeFile(at(`${program}.keys`), started.keys.join('\n'));
    await started.shell(`
      for name in app ci ops team/web; do bao policy write $name ${at('APP')}; done
      bao write sys/policies/password/pin policy=@${at('PIN')}
      bao secrets enable totp; bao write totp/keys/a generate=true issuer=a account_name=a
      ${
        program === 'bao'
          ? `bao namespace create team; bao policy write -namespace=team app ${at('APP')}; ` +
            'bao secrets enable -namespace=team totp'
          : ''
      }
      bao operator raft snapshot save ${snapshot()}`);
    return started;
  });
  const recover = (...args: string[]) => server().execute('recover', ...args, `--backup=${snapshot()}`, keys());
  const textOf = (name: string, flags = '') =>
    server().shell(`bao read ${flags} -field=policy sys/policies/acl/${name}`);

  test('POLICY-1: a deleted policy comes back with its comments, and later writes stay', async () => {
    await server().shell('bao policy delete app; bao write secret/later value=1');
    expect(await recover('sys/policies/acl/app')).toEqual({
      exitCode: 2,
      output: expect.stringMatching(/1 policy missing, to be written: app[^]*Add --yes/),
    });

    expect(await recover('sys/policy/APP', '--yes')).toMatchObject({ exitCode: 0 });
    expect(await textOf('app')).toBe(APP);
    expect(await server().shell('bao read -field=value secret/later')).toBe('1');
    expect(await recover('sys/policies/acl/app', '--yes')).toEqual({
      exitCode: 0,
      output: expect.stringContaining('OpenBao has all of this backup already'),
    });
  });

  test('a changed policy shows its difference, and is replaced only with --overwrite', async () => {
    await server().shell(`bao policy write app ${at('WRONG')}`);
    const refused = await recover('sys/policies/acl/app', '--yes');
    expect(refused).toEqual({
      exitCode: 24,
      output: expect.stringContaining('-\tcapabilities = ["deny"]\n    +\tcapabilities = ["read"]'),
    });
    expect(await recover('sys/policies/acl/app', '--to=sys/policies/acl/app-old', '--yes')).toMatchObject({
      exitCode: 0,
    });
    expect([await textOf('app'), await textOf('app-old')]).toEqual([WRONG, APP]);

    expect(await recover('sys/policies/acl/app', '--overwrite', '--yes')).toMatchObject({ exitCode: 0 });
    expect(await textOf('app')).toBe(APP);
  });

  test('a token that may write only some policies gets those, and a second run the rest', async () => {
    await writeFile(
      at('some'),
      'path "sys/policies/acl/*" { capabilities = ["read"] }\n' +
        'path "sys/policies/acl/ci" { capabilities = ["read", "create", "update"] }',
    );
    const token = await server().shell(`
      for name in ci ops team/web; do bao policy delete $name; done >/dev/null
      bao delete sys/policies/password/pin >/dev/null; bao policy write some ${at('some')} >/dev/null
      bao token create -policy=some -field=token`);
    const all = ['sys/policies/', '--recursive', '--yes'];

    const some = await machine().execute(['recover', ...all, `--backup=${snapshot()}`, keys()], {
      BAO_ADDR: server().address,
      BAO_TOKEN: token,
    });
    expect(some).toEqual({
      exitCode: 14,
      output: expect.stringContaining('2 policies, 1 password policy not recovered'),
    });
    expect(await textOf('ci')).toBe(APP);

    const { exitCode, output } = await recover(...all, '--output=json', '--quiet');
    expect(exitCode).toBe(0);
    expect((JSON.parse(output) as { items: object }).items).toMatchObject({
      written: 3,
      left: 0,
      items: expect.arrayContaining([
        { kind: 'policy', path: 'sys/policies/acl/ci', state: 'same', written: false },
        { kind: 'policy', path: 'sys/policies/acl/team/web', state: 'missing', written: true },
        { kind: 'password policy', path: 'sys/policies/password/pin', state: 'missing', written: true },
      ]),
    });
    expect(await server().shell('bao read -field=password sys/policies/password/pin/generate')).toMatch(/^\d{6}$/);
  });

  test('--file has the body that writes a policy, also from a sandbox', async () => {
    const file = at(`${program}.json`);
    expect(await recover('sys/policies/acl/app', `--file=${file}`, '--sandbox')).toMatchObject({
      exitCode: 0,
    });
    await server().shell(`bao write sys/policies/acl/from-file @${file}`);
    expect(await textOf('from-file')).toBe(APP);
  });

  test('another engine is refused plainly, and compare says that it has changed', async () => {
    expect(await recover('totp/', '--recursive', '--yes')).toEqual({
      exitCode: 2,
      output: expect.stringMatching(/is a secrets engine of type totp\s+Nothing of it can be recovered/),
    });
    const later = at(`${program}-later.snap`);
    const inTeam = program === 'bao' ? '\n  ~ team/totp/' : '';
    if (inTeam) await server().shell('bao write team/totp/keys/a generate=true issuer=a account_name=a');
    await server().shell(`bao delete totp/keys/a; bao operator raft snapshot save ${later}`);
    for (const how of [[], ['--sandbox']]) {
      const { output } = await server().execute('compare', snapshot(), later, keys(), ...how);
      expect(output).toContain(`data of other engines${inTeam}\n  ~ totp/`);
    }
  });

  if (program === 'bao') {
    test('a policy of a namespace comes back there, and keeps its check-and-set', async () => {
      await server().shell(
        `bao write -namespace=team sys/policies/acl/app policy=@${at('WRONG')} cas=1 cas_required=true`,
      );
      expect(await recover('team/sys/policies/acl/app', '--overwrite', '--yes')).toMatchObject({
        exitCode: 0,
      });
      expect(await textOf('app', '-namespace=team')).toBe(APP);
      expect(await server().shell('bao read -namespace=team -field=cas_required sys/policies/acl/app')).toBe('true');
    });
  }
});
