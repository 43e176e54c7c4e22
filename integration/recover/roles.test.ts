import { readFile, writeFile } from 'node:fs/promises';
import { join } from 'node:path';
import { describe, expect, test } from '@jest/globals';
import { parseExactJson } from '../../src/base/json.ts';
import { shellWord } from '../../src/base/shell.ts';
import { authority } from '../../src/base/testing/certificates.ts';
import { OracleServer } from '../reader/oracle-server.ts';
import { ExecutorContainer } from '../sandbox/executor-container.ts';
import { OwnServer } from '../sandbox/own-servers.ts';
import { Folder } from '../servers/folder.ts';
import { serviceAccount, tokenIssuer } from '../servers/identities.ts';
import { shared } from '../servers/shared.ts';
import { serveTokenReviews } from '../servers/token-review.ts';
import { until } from '../servers/until.ts';
import type { PluginRun } from './plugin.ts';
import { ends, helpersFor } from './programs.ts';
import { backUpFor } from './sandboxed.ts';

const folder = shared(() => Folder.start());
const machine = shared(() => ExecutorContainer.startOn('debianServer', ['bao', 'vault'], [folder().address]));
const kubernetes = shared(serveTokenReviews);

const TOKEN = {
  token_policies: ['web', 'db'],
  token_ttl: '20m',
  token_max_ttl: '1h',
  token_explicit_max_ttl: '2h',
  token_period: '10m',
  token_num_uses: 50,
  token_no_default_policy: true,
  token_type: 'service',
  // Only Vault has this one.
  alias_metadata: { team: 'shop' },
  token_bound_cidrs: ['127.0.0.1/32', '10.0.0.0/8', '::1/128'],
};
const DEPRECATED = {
  policies: 'b,a',
  period: 300,
  ttl: 60,
  max_ttl: 120,
  num_uses: 3,
  bound_cidrs: '10.1.0.0/16',
};
const ACCOUNT = { bound_service_account_names: 'web', bound_service_account_namespaces: 'shop' };
const JWT = { role_type: 'jwt', user_claim: 'sub', bound_audiences: 'bao' };

/** `web` has every field and logs in, `old` has the deprecated fields, and `bare` has only what is required. */
const ROLES: Readonly<Record<string, object>> = {
  'approle/role/web': {
    ...TOKEN,
    secret_id_bound_cidrs: '127.0.0.0/8',
    secret_id_num_uses: 5,
    secret_id_ttl: '3000h',
  },
  'approle/role/old': { policies: 'b,a', period: 300, bound_cidr_list: '10.1.0.0/16', bind_secret_id: false },
  'approle/role/bare': { token_type: 'default' },
  'approle/role/local': { local_secret_ids: true, token_type: 'batch', token_strictly_bind_ip: true },
  'kubernetes/role/web': { ...TOKEN, ...ACCOUNT, audience: 'bao', alias_name_source: 'serviceaccount_name' },
  'kubernetes/role/old': {
    ...DEPRECATED,
    bound_service_account_names: '*',
    bound_service_account_namespace_selector: '{"matchLabels":{"team":"shop"}}',
  },
  'kubernetes/role/bare': ACCOUNT,
  'jwt/role/web': {
    ...TOKEN,
    ...JWT,
    user_claim: '/sub',
    user_claim_json_pointer: true,
    groups_claim: 'aud',
    bound_subject: 'system:serviceaccount:shop:web',
    bound_claims_type: 'glob',
    bound_claims: { '/kubernetes.io/namespace': ['sh*', 'a,b'] },
    claim_mappings: { iss: 'issuer' },
    expiration_leeway: -1,
    not_before_leeway: '5m',
    clock_skew_leeway: 30,
  },
  'jwt/role/old': {
    ...DEPRECATED,
    ...JWT,
    bound_claims: parseExactJson('{"id":9007199254740993,"ok":true}'),
  },
  'jwt/role/bare': JWT,
  'oidc/role/people': {
    user_claim: 'email',
    allowed_redirect_uris: 'http://localhost:8250/oidc/callback',
    oidc_scopes: 'email',
    max_age: '1h',
    verbose_oidc_logging: true,
    callback_mode: 'device',
    poll_interval: 7,
    oauth2_metadata: 'id_token',
    token_policies_template_claims: true,
  },
};
const METHODS = ['approle', 'kubernetes', 'jwt', 'oidc'];

function write(path: string, body: object): string {
  return `printf %s ${shellWord(JSON.stringify(body))} | bao write auth/${path} - >/dev/null 2>&1`;
}

describe.each([
  ['bao', 8200],
  ['vault', 8300],
] as const)('on %s', (program, port) => {
  const at = (name: string): string => join(folder().address, `${program}-${name}`);
  const store = (): string[] => ['--provider=file', `--bucket=${folder().address}`, `--cluster=${program}`];
  const keys = (): string => `--unseal-keys-file=${at('keys')}`;
  /** What the server returned before the backup, as text, which keeps the digits of numbers. */
  const before = new Map<string, string>();
  let oldSecretId = '';

  const server = shared(async () => {
    const started = await OwnServer.start(machine(), folder().address, { port, program });
    await writeFile(at('keys'), started.keys.join('\n'));
    const pem = tokenIssuer().publicKey;
    await started.shell(
      [
        ...METHODS.map((type) => `bao auth enable ${type}`),
        write('jwt/config', { jwt_validation_pubkeys: [pem] }),
        write('kubernetes/config', {
          kubernetes_host: kubernetes().url,
          kubernetes_ca_cert: (await authority()).pem,
          disable_local_ca_jwt: true,
        }),
        ...Object.entries(ROLES).map(([path, body]) => write(path, body)),
        ...(program === 'bao'
          ? [
              'bao namespace create team',
              'export BAO_NAMESPACE=team',
              'bao auth enable approle; bao secrets enable -path=secret kv; bao write secret/db value=kept',
              write('approle/role/web', { role_id: 'of-team' }),
            ]
          : []),
      ].join('\n'),
    );
    for (const [path, text] of await readAll(started, Object.keys(ROLES))) before.set(path, text);
    oldSecretId = await started.shell('bao write -force -field=secret_id auth/approle/role/web/secret-id');
    expect(await started.execute('backup', ...store())).toMatchObject({ exitCode: 0 });
    await started.shell(`bao operator raft snapshot save ${at('first.snap')}`);
    return started;
  });

  async function readAll(from: OwnServer, paths: readonly string[]): Promise<Map<string, string>> {
    const read = (path: string): string => `bao read -format=json -field=data auth/${path} 2>/dev/null`;
    const commands = paths.map((path) =>
      [read(path), ...(path.startsWith('approle') ? [read(`${path}/role-id`)] : [])].join(';'),
    );
    const texts = (await from.shell(commands.join('; echo ---;'))).split('---\n');
    return new Map(paths.map((path, index) => [path, texts[index] ?? '']));
  }
  const recover = (...args: string[]) => server().execute('recover', ...args, ...store(), keys());
  const roleId = (name: string) => server().shell(`bao read -field=role_id auth/approle/role/${name}/role-id`);
  const oldRoleId = (name = 'web'): string =>
    /"role_id": "(.*)"/.exec(before.get(`approle/role/${name}`) ?? '')?.[1] ?? '';
  const logIn = (method: string, ...fields: string[]) =>
    server().shell(`bao write -field=token_policies auth/${method}/login ${fields.join(' ')}`);
  /** The reader alone: no server program is found. */
  const withoutSandbox = (...args: string[]) => machine().execute([...args, keys()], { PATH: '/none' });
  const compareWithNow = async (): Promise<string> => {
    await server().shell(`bao operator raft snapshot save ${at('now.snap')}`);
    return (await withoutSandbox('compare', at('first.snap'), at('now.snap'))).output;
  };

  test('ROLE-1: deleted roles read as before, a login with each works, and later writes stay', async () => {
    await server().shell(
      [...Object.keys(ROLES).map((path) => `bao delete auth/${path}`), 'bao write secret/later value=1'].join('\n'),
    );
    expect(await compareWithNow()).toMatch(/- auth\/approle\/role\/web[^]*- auth\/jwt\/role\/web/);

    for (const method of METHODS) {
      const { exitCode, output } = await recover(`auth/${method}/`, '--recursive', '--yes');
      expect({ exitCode, remarks: output.match(/^(note|warning): .*/gm) }).toEqual({
        exitCode: 0,
        remarks: method === 'approle' ? [expect.stringContaining('Secret IDs do not come back')] : null,
      });
    }

    expect(await readAll(server(), Object.keys(ROLES))).toEqual(before);
    expect(await compareWithNow()).not.toContain('/role/');
    expect(await server().shell('bao read -field=value secret/later')).toBe('1');
    const jwt = await tokenIssuer().sign(serviceAccount('shop', 'web', 'bao'));
    const secretId = await server().shell('bao write -force -field=secret_id auth/approle/role/web/secret-id');
    expect([
      await logIn('approle', `role_id=${oldRoleId()}`, `secret_id=${secretId}`),
      await logIn('jwt', 'role=web', `jwt=${jwt}`),
      await logIn('kubernetes', 'role=web', `jwt=${jwt}`),
    ]).toEqual(Array(3).fill(expect.stringMatching(/db.*web/)));
    await expect(logIn('approle', `role_id=${oldRoleId()}`, `secret_id=${oldSecretId}`)).rejects.toThrow(
      /invalid (role or )?secret id/i,
    );
  });

  test('a changed role is replaced only with --overwrite, which also resets what the backup lacks', async () => {
    const fullest = (method: string): object => ({ ...ROLES[`${method}/role/web`], policies: 'admin' });
    await server().shell(
      [
        write('approle/role/bare', { ...fullest('approle'), role_id: 'changed-id' }),
        write('kubernetes/role/bare', fullest('kubernetes')),
        write('kubernetes/role/old', ACCOUNT),
        write('jwt/role/bare', { ...fullest('jwt'), ...ROLES['oidc/role/people'], role_type: 'oidc' }),
      ].join('\n'),
    );
    const secretId = await server().shell('bao write -force -field=secret_id auth/approle/role/bare/secret-id');

    const { exitCode, output } = await recover('auth/approle/role/BARE', '--yes');
    expect(output).toMatch(/role_id: differs \(not shown\)[^]*token_ttl: 1200 now, 0 in the backup/);
    for (const id of ['changed-id', oldRoleId('bare')]) expect(output).not.toContain(id);
    expect([exitCode, await roleId('bare')]).toEqual([24, 'changed-id']);

    for (const method of ['approle', 'kubernetes', 'jwt'])
      expect(await recover(`auth/${method}/role/`, '--recursive', '--overwrite', '--yes')).toMatchObject({
        exitCode: 0,
      });
    // A list or map that was reset is empty, where it was null.
    const plain = (texts: Map<string, string>): string => [...texts.values()].join().replace(/\[\]|\{\}/g, 'null');
    expect(plain(await readAll(server(), Object.keys(ROLES)))).toBe(plain(before));
    expect(await compareWithNow()).not.toContain('/role/');
    expect(await logIn('approle', `role_id=${await roleId('bare')}`, `secret_id=${secretId}`)).toContain('default');
  });

  test('beside its original, a role gets a role ID of its own', async () => {
    expect(await recover('auth/approle/role/web', '--to=auth/approle/role/copy', '--yes')).toEqual({
      exitCode: 0,
      output: expect.stringContaining('It has a role ID of its own, since web still has that of the backup.'),
    });
    expect(await roleId('web')).toBe(oldRoleId());
    expect(await roleId('copy')).not.toBe(oldRoleId());
  });

  test('a role whose role ID another role has, or whose local_secret_ids differs, is not written', async () => {
    await server().shell(
      [
        'bao delete auth/approle/role/web',
        'bao delete auth/approle/role/local',
        write('approle/role/copy', { role_id: oldRoleId() }),
        write('approle/role/local', { token_ttl: 5 }),
      ].join('\n'),
    );
    expect(await recover('auth/approle/', '--recursive', '--overwrite', '--yes')).toEqual({
      exitCode: 2,
      output: expect.stringMatching(
        /local_secret_ids can be set only[^]*another role of the auth method has the role ID of web/,
      ),
    });
    expect(await roleId('copy')).toBe(oldRoleId());
    expect(await server().shell('bao read -field=token_ttl auth/approle/role/local')).toMatch(/^5s?$/);
    await expect(roleId('web')).rejects.toThrow('No value found');
  });

  test('--file has a body that bao write takes', async () => {
    expect(await recover('auth/approle/role/web', `--file=${at('web.json')}`)).toMatchObject({ exitCode: 0 });
    await server().shell(`bao delete auth/approle/role/copy; bao write auth/approle/role/web @${at('web.json')}`);
    expect(JSON.parse(await readFile(at('web.json'), 'utf8'))).toMatchObject({ role_id: oldRoleId() });
    expect(await compareWithNow()).not.toContain('role/web');
  });

  test('a disabled auth method has to be enabled with its type, and configured', async () => {
    await server().shell('bao auth disable jwt');
    expect(await recover('auth/jwt/role/web', '--yes')).toEqual({
      exitCode: 2,
      output: expect.stringMatching(/restore \w+ --only=auth\/jwt\/[^]*(bao|vault) auth enable -path=jwt jwt && /),
    });
    expect(await recover('auth/jwt/role/web', '--to=auth/kubernetes/role/other', '--yes')).toEqual({
      exitCode: 2,
      output: expect.stringContaining('it is not of type jwt'),
    });

    // The two types are one auth method.
    await server().shell('bao auth enable -path=jwt oidc');
    expect(await recover('auth/jwt/role/web', '--yes')).toEqual({
      exitCode: 15,
      output: expect.stringContaining('auth/jwt/ has no config, so every login fails'),
    });
    const login = ['role=web', `jwt=${await tokenIssuer().sign(serviceAccount('shop', 'web', 'bao'))}`];
    await expect(logIn('jwt', ...login)).rejects.toThrow('could not load configuration');
    await server().shell(write('jwt/config', { jwt_validation_pubkeys: [tokenIssuer().publicKey] }));
    expect(await logIn('jwt', ...login)).toContain('web');
    expect(await recover('auth/jwt/role/web', '--yes')).toMatchObject({ exitCode: 0 });
  });

  if (program === 'bao') {
    test('a namespace that was created again gets its policies, secrets and roles back', async () => {
      await server().shell('bao namespace delete team');
      await until('the namespace is gone', () => server().shell('! bao namespace lookup team'));
      await server().shell('bao namespace create team; bao auth enable -namespace=team approle');

      expect((await withoutSandbox('browse', 'team/', ...store())).output).toContain('secret/');
      for (const path of ['team/sys/policies/', 'team/secret/'])
        expect(await recover(path, '--recursive', '--yes')).toMatchObject({ exitCode: 0 });
      expect(await server().shell('bao read -namespace=team -field=value secret/db')).toBe('kept');
      expect(await recover('team/auth/approle/role/web', '--yes')).toMatchObject({ exitCode: 0 });
      expect(await server().shell('bao read -namespace=team -field=role_id auth/approle/role/web/role-id')).toBe(
        'of-team',
      );
    });
  }

  test('browse and changes see roles without a sandbox', async () => {
    await server().shell(write('kubernetes/role/web', { token_ttl: '1m' }));
    expect(await server().execute('backup', ...store())).toMatchObject({ exitCode: 0 });
    expect(await withoutSandbox('browse', 'auth/kubernetes/role/', ...store())).toEqual({
      exitCode: 0,
      output: expect.stringMatching(/bare[^]*old[^]*web/),
    });
    expect(await withoutSandbox('changes', 'auth/kubernetes/role/web', ...store())).toEqual({
      exitCode: 0,
      output: expect.stringMatching(/changed.*token_ttl/),
    });
  });
});

describe('the plugin', () => {
  const server = shared(() => OracleServer.start({ program: 'bao', seal: 'shamir' }));
  const { read, remove, tokenWith } = helpersFor(server);
  const ROLE = 'auth/machines/role/web';

  test('gives a role ID only to a token that may read it', async () => {
    await server().write('sys/auth/machines', { type: 'approle' });
    await server().write(ROLE, { role_id: 'planted' });
    const programs = await backUpFor(machine(), server(), folder());
    await remove(ROLE);
    const file = join(folder().address, 'role.json');
    const plugin = (token: string, run: PluginRun = {}) => programs.plugin(ROLE, { ...run, token });
    const rights = { [ROLE]: ['read', 'create'], 'auth/machines/role/mine*': ['read', 'create'] };

    const without = await tokenWith('without', rights);
    for (const run of [{ file }, { to: 'auth/machines/role/mine' }])
      expect(await plugin(without, run)).toMatchObject(ends(14, `lacks read on ${ROLE}/role-id`));
    await expect(readFile(file)).rejects.toThrow('ENOENT');

    const recovered = await plugin(await tokenWith('with', { ...rights, [`${ROLE}/role-id`]: ['read'] }));
    expect(recovered).toMatchObject(ends(0, '1 AppRole role written'));
    expect(JSON.stringify(recovered)).not.toContain('planted');
    expect(await read(`${ROLE}/role-id`)).toEqual({ role_id: 'planted' });
  });
});
