import { randomUUID, X509Certificate } from 'node:crypto';
import { expect, test } from '@jest/globals';
import { parseCrl } from '../../../src/recovery/kinds/pki/x509.ts';
import { shared } from '../../servers/shared.ts';
import { until } from '../../servers/until.ts';
import { TestNamespace } from '../harness/namespace.ts';
import { StoreInCluster } from '../harness/stores/store.ts';
import { Terminal } from '../harness/terminal.ts';
import { administeredCluster } from './administered.ts';
import { drill } from './drill.ts';

const TIMEOUT_MS = 400_000;

const space = shared(() => TestNamespace.create('drill-items'));
const s3 = shared(() => StoreInCluster.open('s3'));
const terminal = shared(() => Terminal.open(space().name));
const bao = shared(() => administeredCluster(space(), s3()));

/** The `data` of a response. */
async function call<T = Record<string, string>>(method: string, path: string, body?: object): Promise<T> {
  return ((await bao().request(method, path, body)) as { data: T } | undefined)?.data as T;
}

/** Runs a command of the plugin that must succeed, and returns what it has printed. */
async function plugin(line: string): Promise<string> {
  const { code, output } = await terminal().type(`kubectl openbao ${line}`);
  expect({ code, output }).toMatchObject({ code: 0 });
  return output;
}

test(
  'DRILL-19: a policy that was deleted before the latest backup is found, and comes back',
  async () => {
    const policy = '# planted\npath "secret/*" { capabilities = ["read"] }';
    await call('POST', 'sys/policies/acl/app', { policy });
    await plugin('backup --wait');
    expect(await plugin('browse')).toMatch(/^sys\/policies\/acl\/app +policy/m);
    await call('DELETE', 'sys/policies/acl/app');
    await plugin('backup --wait');
    expect(await plugin('changes sys/policies/acl/app')).toMatch(
      /openbao recover sys\/policies\/acl\/app .*--backup=[^]*: removed/,
    );

    await drill(terminal(), 'A policy is deleted', {
      verify: async () => expect(await call('GET', 'sys/policies/acl/app')).toMatchObject({ policy }),
    });
    expect(await space().kubectl('get', 'events,jobs,pods', '--output=json')).not.toMatch(/planted|acl\/app/);
  },
  TIMEOUT_MS,
);

test(
  'DRILL-20: a deleted transit key comes back, and decrypts what it had encrypted',
  async () => {
    const plaintext = btoa('a card number');
    await call('POST', 'sys/mounts/transit', { type: 'transit' });
    await call('POST', 'transit/keys/payments', {});
    const { ciphertext } = await call('POST', 'transit/encrypt/payments', { plaintext });
    await call('POST', 'transit/keys/payments/rotate', {});
    await call('POST', 'transit/keys/payments/config', { deletion_allowed: true });
    await plugin('backup --wait');
    await call('DELETE', 'transit/keys/payments');
    expect(await plugin('browse transit/keys/')).toMatch(/payments +transit key/);

    const output = await drill(terminal(), 'A transit key is deleted', {
      verify: async () => expect(await call('POST', 'transit/decrypt/payments', { ciphertext })).toEqual({ plaintext }),
    });
    expect(await call('GET', 'transit/keys/payments')).toMatchObject({
      latest_version: 2,
      exportable: false,
    });
    // A stored key has this field, and 32 bytes in base64.
    expect(output).not.toMatch(/hmac_key|[A-Za-z0-9+/]{43}=/);
    expect(await space().kubectl('get', 'events,jobs,pods', '--output=json')).not.toMatch(/hmac_key|payments/);
  },
  TIMEOUT_MS,
);

test(
  'DRILL-21: a disabled PKI engine comes back with its root, its role and its revocation',
  async () => {
    const issue = () => call('POST', 'pki/issue/web', { common_name: 'web.example', ttl: '1h' });
    await call('POST', 'sys/mounts/pki', { type: 'pki' });
    const root = await call('POST', 'pki/root/generate/internal', {
      common_name: 'Root',
      key_type: 'ec',
      ttl: '24h',
    });
    await call('POST', 'pki/roles/web', { allow_any_name: true, key_type: 'ec' });
    const { serial_number } = await issue();
    await call('POST', 'pki/revoke', { serial_number });
    await plugin('backup --wait');
    await call('DELETE', 'sys/mounts/pki');

    const output = await drill(terminal(), 'A CA is deleted', {
      verify: async () => {
        const { certificate = '' } = await issue();
        const { publicKey } = new X509Certificate(root.certificate ?? '');
        expect(new X509Certificate(certificate).verify(publicKey)).toBe(true);
        const { crl = '' } = await call('GET', 'pki/issuer/default/crl');
        expect([...parseCrl(crl).serials]).toEqual([serial_number]);
      },
    });
    expect(output).not.toContain('PRIVATE KEY');
    expect(await space().kubectl('get', 'events,jobs,pods', '--output=json')).not.toContain('PRIVATE KEY');
  },
  TIMEOUT_MS,
);

const ROLE = 'auth/approle/role/web';

/** Logs in with a role ID and a new secret ID. */
async function expectLogin(roleId: string): Promise<void> {
  const { secret_id } = await call('POST', `${ROLE}/secret-id`, {});
  expect(await bao().request('POST', 'auth/approle/login', { role_id: roleId, secret_id })).toMatchObject({
    auth: { token_policies: ['default', 'web'] },
  });
}

/** Backs up a new AppRole method with one role, and returns its role ID. */
async function backUpRole(): Promise<string> {
  await call('DELETE', 'sys/auth/approle');
  await call('POST', 'sys/auth/approle', { type: 'approle' });
  const roleId = randomUUID();
  await call('POST', ROLE, { role_id: roleId, token_policies: ['web'] });
  await plugin('backup --wait');
  return roleId;
}

test(
  'DRILL-22: a deleted AppRole role comes back, and its role ID logs in',
  async () => {
    const roleId = await backUpRole();
    await call('DELETE', ROLE);

    const output = await drill(terminal(), 'A role is deleted', { verify: () => expectLogin(roleId) });
    expect(output + (await space().kubectl('get', 'events,jobs,pods', '--output=json'))).not.toContain(roleId);
  },
  TIMEOUT_MS,
);

test(
  'DRILL-23: an auth method that was enabled again gets its roles back',
  async () => {
    const roleId = await backUpRole();
    await call('DELETE', 'sys/auth/approle');
    await call('POST', 'sys/auth/approle', { type: 'approle' });

    await drill(terminal(), 'An auth method is disabled', { verify: () => expectLogin(roleId) });
  },
  TIMEOUT_MS,
);

test(
  'DRILL-24: a namespace that was created again gets its policy and its secret back',
  async () => {
    const policy = 'path "secret/*" { capabilities = ["read"] }';
    await call('POST', 'sys/namespaces/team', {});
    await call('POST', 'team/sys/mounts/secret', { type: 'kv' });
    await call('POST', 'team/secret/db', { password: 'kept' });
    await call('POST', 'team/sys/policies/acl/app', { policy });
    await plugin('backup --wait');
    await call('DELETE', 'sys/namespaces/team');
    await until('the namespace is gone', async () => (await bao().request('GET', 'sys/namespaces/team')) === undefined);
    await call('POST', 'sys/namespaces/team', {});

    await drill(terminal(), 'A namespace of OpenBao is deleted', {
      replies: [
        [/Type yes to write 1 policy/, 'yes'],
        [/Type yes to write 1 secret/, 'yes'],
      ],
      verify: async () => {
        expect(await call('GET', 'team/sys/policies/acl/app')).toMatchObject({ policy });
        expect(await call('GET', 'team/secret/db')).toEqual({ password: 'kept' });
      },
    });
  },
  TIMEOUT_MS,
);
