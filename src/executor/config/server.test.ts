import { mkdtempDisposable, writeFile } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { rootCertificates } from 'node:tls';
import { describe, expect, test } from '@jest/globals';
import type { Settings } from '../../api/settings.ts';
import { OF_THE_CONNECTION } from '../../openbao/environment/variables.ts';
import type { Seal } from '../../sandbox/seal-configuration.ts';
import { sandboxEnvironment } from './sandbox-environment.ts';
import { clusterAccess } from './server.ts';
import { loginCredentials } from './server-login.ts';
import { readSettings } from './settings.ts';

/** The access for these settings and variables, and its warnings. */
function read(settings: Settings, env: NodeJS.ProcessEnv, needsAddress = false) {
  const warnings: string[] = [];
  const access = clusterAccess(settings, { env, needsAddress, log: (line) => warnings.push(String(line)) });
  return { ...access, warnings };
}

test("the store's caCert is trusted for OpenBao only without --ca-file", async () => {
  await using folder = await mkdtempDisposable(join(tmpdir(), 'credentials-'));
  const [pem = ''] = rootCertificates;
  const caFile = join(folder.path, 'caCert');
  await writeFile(caFile, pem);
  const settings = { address: ['https://bao:8200'], credentialsDir: folder.path };
  const input = { env: { SSL_CERT_FILE: join(folder.path, 'none') }, log: () => undefined };
  expect(clusterAccess(settings, input).extraCas).toHaveLength(1);
  expect(clusterAccess({ ...settings, caFile }, input).extraCas).toBeUndefined();
});

describe('an agent in the environment', () => {
  const env = { VAULT_AGENT_ADDR: 'http://agent-of-production', VAULT_TOKEN: 'token' };
  const address = ['http://staging'];

  test.each([{}, { BAO_ADDR: 'http://production' }])('never replaces --address, with %j', (more) => {
    for (const replacesData of [false, true]) {
      expect(read({ address }, { ...env, ...more }, replacesData)).toMatchObject({
        addresses: address,
        warnings: ['warning: VAULT_AGENT_ADDR is not obeyed: --address is given'],
      });
    }
  });

  test('gets a restore only if no variable names another server', () => {
    expect(read({}, env, true).addresses).toEqual([env.VAULT_AGENT_ADDR]);
    expect(() => read({}, { ...env, VAULT_ADDR: address.join() }, true)).toThrow(
      /^VAULT_ADDR and VAULT_AGENT_ADDR are both set/,
    );
    expect(() => read({ address }, { ...env, BAO_ADDR: address.join() }, true)).toThrow(
      /^BAO_ADDR and VAULT_AGENT_ADDR are both set/,
    );
  });
});

describe('BAO_ADDR next to a named address', () => {
  async function withFile(env: NodeJS.ProcessEnv, flags = {}) {
    await using folder = await mkdtempDisposable(join(tmpdir(), 'config-'));
    const config = join(folder.path, 'bao.yaml');
    await writeFile(config, 'address: [http://a, http://b]');
    return (await readSettings({ config, ...flags }, env)).settings;
  }

  test('stops a restore, and warns a backup, if the file has other servers', async () => {
    const env = { BAO_ADDR: 'http://production' };
    const settings = await withFile(env);
    expect(() => read(settings, env, true)).toThrow(/^BAO_ADDR names another server than .*bao.yaml$/);
    expect(read(settings, env)).toMatchObject({
      addresses: [env.BAO_ADDR],
      warnings: [expect.stringMatching(/^warning: BAO_ADDR names another server/)],
    });
  });

  test.each([
    ['http://b/', {}, 'http://b/'],
    ['http://production', { address: 'http://c' }, 'http://c'],
  ])('is no conflict as %s with the flags %j', async (BAO_ADDR, flags, used) => {
    const settings = await withFile({ BAO_ADDR }, flags);
    expect(read(settings, { BAO_ADDR }, true)).toMatchObject({ addresses: [used], warnings: [] });
  });

  test.each([{}, { address: 'http://a' }])('lets no agent replace it, with the flags %j', async (flags) => {
    const env = { BAO_ADDR: 'http://a', VAULT_AGENT_ADDR: 'http://agent' };
    expect(read(await withFile(env, flags), env).addresses).toEqual(['http://a']);
  });
});

test.each([
  [{ VAULT_ADDR: 'http://b' }, [/^warning: VAULT_ADDR names another server, and is not obeyed: .*bao.yaml/]],
  [{ VAULT_ADDR: 'http://a/' }, []],
  [{ BAO_PROXY_ADDR: 'http://u:secret@b' }, [/^warning: the proxy http:\/\/b decides which server/]],
])('a restore warns if it may reach another server than is meant: %j', (env, expected) => {
  const settings = { address: ['http://a'], config: 'bao.yaml' };
  expect(read(settings, env, true)).toMatchObject({
    addresses: settings.address,
    warnings: expected.map((pattern) => expect.stringMatching(pattern)),
  });
  expect(read(settings, env).warnings).toEqual([]);
});

describe('settings with an address and a login', () => {
  const own = { address: ['https://bao:8200'], jwtRole: 'backup' };
  const ofVault = {
    VAULT_TLS_SERVER_NAME: 'vault',
    VAULT_SKIP_VERIFY: 'true',
    VAULT_PROXY_ADDR: 'http://u:secret@proxy',
    VAULT_HEADERS: '{"x-key": "secret"}',
  };

  test('get nothing of the server in VAULT_ADDR, and each variable is named', () => {
    const env = { ...ofVault, VAULT_ADDR: 'https://vault:8200', VAULT_CLIENT_CERT: '/missing' };
    const { warnings, ...access } = read(own, env);
    expect({ ...access, warnings: [] }).toEqual(read(own, {}));
    expect(warnings).toHaveLength(5);
    for (const line of warnings)
      expect(line).toMatch(/^warning: VAULT_\w+ is not obeyed: VAULT_ADDR names another server$/);
  });

  test('obey those variables if VAULT_ADDR is the same server', () => {
    expect(read(own, { ...ofVault, VAULT_ADDR: 'https://bao:8200/' })).toMatchObject({
      serverName: 'vault',
      skipVerify: true,
      proxy: 'http://u:secret@proxy/',
      headers: { 'x-key': 'secret' },
      warnings: ['warning: VAULT_SKIP_VERIFY is set: the certificate of OpenBao is not verified'],
    });
  });

  test('do not go through an agent', () => {
    const env = { BAO_AGENT_ADDR: 'unix:///run/agent.sock' };
    expect(read(own, env)).toMatchObject({
      addresses: own.address,
      warnings: ['warning: BAO_AGENT_ADDR is not obeyed: an address and a login are given'],
    });
    expect(read({ address: own.address }, { ...env, BAO_ADDR: own.address.join() })).toMatchObject({
      addresses: [env.BAO_AGENT_ADDR],
      warnings: [],
    });
  });

  test('do not go through the proxy of the store, which is named if OpenBao is not reached', () => {
    const { proxy, hints } = read(own, { https_proxy: 'http://proxy' });
    expect(proxy).toBeUndefined();
    expect(hints?.['server-unreachable']).toMatch(/^https_proxy applies only to the store.*BAO_PROXY_ADDR/);
  });

  test('survive a CA variable that cannot be read, with a warning', () => {
    expect(read(own, { VAULT_CACERT: '/missing' }).warnings).toEqual([
      'warning: VAULT_CACERT: cannot read /missing (ENOENT), so it is not obeyed',
    ]);
  });
});

test('the default address is that of bao, except for a restore', () => {
  expect(read({}, {})).toMatchObject({
    addresses: ['https://127.0.0.1:8200'],
    warnings: [expect.any(String)],
  });
  expect(() => read({}, {}, true)).toThrow('--address is missing');
});

test('a missing leader names BAO_ADDR if that overrides a configuration file', () => {
  const settings = { address: ['http://standby'], config: 'bao.yaml' };
  expect(read(settings, { BAO_ADDR: 'http://standby' }).hints?.['no-leader']).toBe(
    'BAO_ADDR overrides any address in bao.yaml.',
  );
  expect(read(settings, {}).hints?.['no-leader']).toBeUndefined();
});

test.each([
  [{ VAULT_ADDR: 'bao:8200' }, 'VAULT_ADDR: "bao:8200" is not a URL'],
  [{ VAULT_ADDR: 'unix://' }, 'VAULT_ADDR: "unix://" is not a URL'],
  [
    { VAULT_ADDR: 'https://u:secret@bao/ui/vault' },
    'VAULT_ADDR: "https://bao/ui/vault" has a path of the server itself',
  ],
  [{ VAULT_ADDR: 'https://bao/?a' }, 'has a query'],
  [{ BAO_SKIP_VERIFY: 'yes' }, 'BAO_SKIP_VERIFY: "yes" is neither true nor false'],
  [{ BAO_PROXY_ADDR: 'socks5://u:secret@proxy' }, /^BAO_PROXY_ADDR: is not the URL of an HTTP proxy$/],
  [{ VAULT_HEADERS: 'a: b' }, 'VAULT_HEADERS: is not a JSON object'],
  [{ VAULT_HEADERS: '{"X-Vault-Namespace": "a"}' }, 'VAULT_HEADERS: is not a JSON object'],
  [{ VAULT_HEADERS: '{"a": "b\\r\\nc: d"}' }, 'VAULT_HEADERS: is not a JSON object'],
  [{ BAO_CLIENT_CERT_BYTES: 'a' }, 'BAO_CLIENT_CERT_BYTES is set without its key'],
  [{ VAULT_CLIENT_KEY: '/missing' }, 'VAULT_CLIENT_KEY: cannot read /missing'],
  [{ BAO_CLIENT_CERT_BYTES: 'a', BAO_CLIENT_KEY_BYTES: 'b' }, 'is not unencrypted PEM'],
])('%j is refused', (env, message) => {
  expect(() => read({}, env)).toThrow(message);
});

describe('a login', () => {
  test.each<[Settings, NodeJS.ProcessEnv, string]>([
    [{}, { VAULT_TOKEN: 's.x # backups' }, 'VAULT_TOKEN: the token contains a space'],
    [{}, { VAULT_TOKEN: 's.x', BAO_SECRET_ID: 'id' }, '--role-id-file is missing'],
    [{ tokenFile: `s.${'a'.repeat(24)}` }, {}, '--token-file: cannot read <a token, not the name of a file>'],
    [{ certRole: 'backup' }, {}, '--client-cert is missing'],
    [{ certRole: 'backup', jwtRole: 'backup' }, {}, '--jwt-role and --cert-role are both given'],
  ])('with %j and %j is refused', (settings, env, message) => {
    expect(() => loginCredentials(settings, env)).toThrow(message);
  });

  test('asks a token helper whose path has a space for the address in use, and reports its failure', async () => {
    await using home = await mkdtempDisposable(join(tmpdir(), 'my home-'));
    const helper = join(home.path, 'helper');
    await writeFile(helper, '#!/bin/sh\n[ "$BAO_ADDR" = https://bao ] && echo s.kept', { mode: 0o700 });
    const config = `/*\ntoken_helper = "/old"\n*/\n# token_helper = "/older"\ntoken_helper = "${helper}"`;
    await writeFile(join(home.path, '.bao'), config);
    const at = (address: string) => loginCredentials({ address: [address] }, { HOME: home.path });
    expect(at('https://bao')).toMatchObject({ token: 's.kept' });
    expect(() => at('https://other')).toThrow(`the token helper ${helper} failed (exit code 1)`);
  });
});

test.each(['static', 'transit'])('no variable of the live cluster reaches a sandbox with a %s seal', (type) => {
  const names = [
    'TOKEN',
    'TOKEN_PATH',
    'CONFIG_PATH',
    'NAMESPACE',
    'CACERT',
    'CAPATH',
    'CACERT_BYTES',
    ...OF_THE_CONNECTION,
  ];
  const seal = { type, options: { address: 'https://seal' } } as unknown as Seal;
  for (const address of ['BAO_ADDR', 'VAULT_ADDR', 'BAO_AGENT_ADDR', 'VAULT_AGENT_ADDR']) {
    const all = [address, ...names.flatMap((name) => [`BAO_${name}`, `VAULT_${name}`])];
    const env = Object.fromEntries(all.map((name) => [name, 'https://live']));
    expect(sandboxEnvironment({}, env, seal)).toEqual({});
  }
});
