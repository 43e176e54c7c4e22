/** Types the pages of docs/outage/ that look into backups and recover from them, in one small cluster. */
import { readFile, writeFile } from 'node:fs/promises';
import { join } from 'node:path';
import { expect, test } from '@jest/globals';
import { examplesFor } from '../../../scripts/docs/examples.ts';
import { shortId } from '../../../src/archive/short-id.ts';
import { shared } from '../../servers/shared.ts';
import { until } from '../../servers/until.ts';
import { administeredCluster } from '../drills/administered.ts';
import { type ExampleOptions, typeAndConfirm } from '../drills/drill.ts';
import { TestNamespace } from '../harness/namespace.ts';
import { StoreInCluster } from '../harness/stores/store.ts';
import { succeeds, Terminal } from '../harness/terminal.ts';

const space = shared(() => TestNamespace.create('manual-recover'));
const s3 = shared(() => StoreInCluster.open('s3'));
const terminal = shared(() => Terminal.withBao(space().name));
const bao = shared(() => administeredCluster(space(), s3()));
const examples = examplesFor(import.meta.filename);

const SHOP = '# The shop reads its own secrets.\npath "secret/data/shop/*" {\n  capabilities = ["read"]\n}\n';
const ROLE = { bound_service_account_names: ['web'], bound_service_account_namespaces: ['shop'] };
const PLAINTEXT = btoa('a card number');

/** The ID of the backup from before all mistakes, and a time between it and the first of them. */
const good = { id: '', before: '' };
/** What the key `payments` has encrypted before that backup. */
let ciphertext = '';

const type = (page: string, heading: string, options?: ExampleOptions) =>
  typeAndConfirm(terminal(), space().name, examples.take(`docs/outage/${page}.md`, heading), options);
const post = (path: string, body: object = {}) => bao().request('POST', path, body);
const remove = (path: string) => bao().request('DELETE', path);
const put = (name: string, data: object) => post(`secret/data/${name}`, { data });
const dataOf = async (response: Promise<unknown>) => ((await response) as { data: Record<string, string> }).data;
const read = (path: string) => dataOf(bao().request('GET', path));
const decrypt = (key: string) => dataOf(post(`transit/decrypt/${key}`, { ciphertext }));

/** Backs up, and returns the ID of the backup. */
async function backUp(): Promise<string> {
  const typed = await terminal().type('kubectl openbao backup --wait');
  expect(typed).toEqual(succeeds('verified'));
  return shortId(/(\S+): verified/.exec(typed.output)?.[1] ?? '');
}

async function fillSecrets(): Promise<void> {
  await post('sys/mounts/secret', { type: 'kv', options: { version: '2' } });
  await until('the engine is ready', () => put('app/db', { user: 'app', password: 'right' }));
  for (const name of ['api', 'mail', 'old-token', 'tls/key']) await put(`app/${name}`, { value: name });
  await remove('secret/data/app/old-token');
  for (const name of ['ci', 'ops', 'shop']) await post(`sys/policies/acl/${name}`, { policy: SHOP });
}

async function fillKeys(): Promise<void> {
  await post('sys/mounts/transit', { type: 'transit' });
  for (const name of ['invoices', 'payments']) await post(`transit/keys/${name}`);
  ({ ciphertext = '' } = await dataOf(post('transit/encrypt/payments', { plaintext: PLAINTEXT })));
  await post('transit/keys/payments/rotate');
  await post('transit/keys/payments/config', { deletion_allowed: true });

  await post('sys/mounts/pki', { type: 'pki' });
  const names = { issuer_name: 'root-2026', key_name: 'root-2026', common_name: 'Root' };
  await post('pki/root/generate/internal', { ...names, key_type: 'ec', ttl: '24h' });
  await post('pki/roles/web', { allow_any_name: true, key_type: 'ec' });
  const issue = () => dataOf(post('pki/issue/web', { common_name: 'web.example', ttl: '1h' }));
  await post('pki/revoke', { serial_number: (await issue()).serial_number });
  await writeFile(join(terminal().folder, 'web.pem'), (await issue()).certificate ?? '');
}

async function fillRoles(): Promise<void> {
  for (const method of ['approle', 'kubernetes']) await post(`sys/auth/${method}`, { type: method });
  await post('auth/approle/role/web', { role_id: 'known', token_policies: ['shop'] });
  await post('auth/kubernetes/role/shop', ROLE);
}

test('browse lists what a backup has', async () => {
  await fillSecrets();
  await fillKeys();
  await fillRoles();
  good.id = await backUp();
  good.before = new Date().toISOString();
  await type('browse', 'What a backup has');
  await type('browse', 'What a backup has');
});

test('changes shows when a value went wrong, and recover brings back the one before', async () => {
  await put('app/db', { user: 'app', password: 'wrong', port: '5432' });
  await put('app/mail', { value: 'in no backup' });
  await post('secret/destroy/app/mail', { versions: [2] });
  await backUp();
  await type('browse', 'When a secret has changed');
  await type('recover', 'A secret has a wrong value', { replace: [/(?<=--before=)\S+/, good.before] });
  expect(await read('secret/data/app/db')).toMatchObject({ data: { password: 'right' } });
  await type('recover', 'A doubt about the value', { code: 25 });
  await backUp();
});

test('a preview names what a restore would change, and recover brings back a secret and a folder', async () => {
  for (const name of ['api', 'db', 'tls/key']) await remove(`secret/metadata/app/${name}`);
  await put('app/new', { value: 'in no backup' });
  await post('sys/policies/acl/shop', { policy: SHOP.replace('shop/*', 'shop') });
  await type('preview', 'Preview a restore', { isInLogin: true });

  await type('recover', 'A secret is deleted');
  expect(await type('recover', 'A secret is deleted', { isInLogin: true })).toContain('right');
  await put('app/mail', { value: 'changed' });
  await type('recover', 'A folder or an engine', { replace: [/(?<=--backup=)\S+/, good.id] });
  expect(await read('secret/data/app/tls/key')).toMatchObject({ data: { value: 'tls/key' } });
  await type('recover', 'Another path', { replace: [/(?<=--backup=)\S+/, good.id] });
  expect(await read('secret/data/app-before/mail')).toMatchObject({ data: { value: 'mail' } });
});

test('deleted and overwritten policies come back', async () => {
  for (const name of ['ci', 'ops']) await remove(`sys/policies/acl/${name}`);
  await type('recover-policies', 'Recover a policy');
  expect(await read('sys/policies/acl/ops')).toMatchObject({ policy: SHOP });
  await type('recover-policies', 'A policy was overwritten', { replace: [/(?<=--backup=)\S+/, good.id] });
  expect(await read('sys/policies/acl/shop')).toMatchObject({ policy: SHOP });
});

test('a transit key comes back alone, beside a new key of its name, and with its engine', async () => {
  await remove('transit/keys/payments');
  await type('recover-keys', 'Recover a transit key');
  expect(await decrypt('payments')).toEqual({ plaintext: PLAINTEXT });

  await remove('transit/keys/payments');
  await post('transit/encrypt/payments', { plaintext: PLAINTEXT });
  await type('recover-keys', 'The name is in use', { code: 24 });
  await type('recover-keys', 'The name is in use');
  expect(await decrypt('payments-recovered')).toEqual({ plaintext: PLAINTEXT });

  await remove('sys/mounts/transit');
  await type('recover-keys', 'All keys of an engine');
  expect(await decrypt('payments')).toEqual({ plaintext: PLAINTEXT });
});

test('a CA comes back, and revokes a certificate that it had issued', async () => {
  await remove('sys/mounts/pki');
  await type('recover-ca', 'Recover a CA');
  expect(await type('recover-ca', 'Recover a CA', { isInLogin: true })).toContain('revocation_time');
  await type('recover-ca', 'If the engine has a new CA', { isInLogin: true });
  const web = await readFile(join(terminal().folder, 'web.pem'), 'utf8');
  expect(await dataOf(post('pki/revoke', { certificate: web }))).toMatchObject({ state: 'revoked' });
});

test('deleted and changed roles come back, also into an auth method that was enabled again', async () => {
  await remove('auth/approle/role/web');
  await type('recover-roles', 'Recover a role');
  expect(await read('auth/approle/role/web/role-id')).toEqual({ role_id: 'known' });
  expect(await type('recover-roles', 'AppRole', { isInLogin: true })).toContain('secret_id');

  const before = new Date().toISOString();
  await post('auth/kubernetes/role/shop', { bound_service_account_names: ['*'] });
  await type('recover-roles', 'A role was changed', { replace: [/(?<=--before=)\S+/, before] });
  expect(await read('auth/kubernetes/role/shop')).toMatchObject(ROLE);

  await remove('sys/auth/kubernetes');
  await type('recover-roles', 'An auth method is disabled', { isInLogin: true });
  expect(await read('auth/kubernetes/role/shop')).toMatchObject(ROLE);
});

test('compare names what differs between two backups', async () => {
  const ids = `${good.id} ${await backUp()}`;
  await type('recover', 'Compare two backups', { replace: [/(?<=compare )\w+ \w+/, ids] });
});

test('all examples are typed', () => expect(examples.left()).toEqual([]));
