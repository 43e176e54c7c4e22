import { mkdirSync, mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join, resolve } from 'node:path';
import { afterEach, beforeEach, expect, test } from '@jest/globals';
import type { Settings } from '../../api/settings.ts';
import { aManifest } from '../../archive/testing/manifest.ts';
import { sealSettings } from './sandbox.ts';
import { ambiguousFiles, replacedOptions } from './sandbox-seal.ts';

let folder = '';
beforeEach(() => {
  folder = mkdtempSync(join(tmpdir(), 'server config '));
});
afterEach(() => rmSync(folder, { recursive: true }));

function write(name: string, content: string | Buffer): string {
  writeFileSync(join(folder, name), content);
  return join(folder, name);
}

/** The settings of a sandbox for a backup with a seal of this type. */
function open(sealFile: string, type: string, env: NodeJS.ProcessEnv = {}, more: Settings = {}) {
  return sealSettings({ sealFile, ...more }, env, aManifest({ seal: { type } }));
}

const STATIC = 'ui = true\nseal "static" {\n  current_key_id = "k1" # now\n}\n';
const TRANSIT = 'seal "transit" {\n  address = "https://keeper:8200"\n}\n';
const OLD_TRANSIT = TRANSIT.replace('{', '{ disabled = "1"');

test.each([
  ['HCL', STATIC],
  ['a byte-order mark and CRLF', `\uFEFF${STATIC.replaceAll('\n', '\r\n')}`],
  ['UTF-16', Buffer.from(`\uFEFF${STATIC}`, 'utf16le')],
  ['capitals', STATIC.replace('seal "static"', 'Seal "Static"')],
  ['a seal in a comment', `/*\n${TRANSIT}*/\n${STATIC}`],
  ['a disabled seal', OLD_TRANSIT + STATIC],
  [
    'the ConfigMap of the official chart',
    `apiVersion: v1\nkind: ConfigMap\ndata:\n  extraconfig-from-values.hcl: |-\n${STATIC.replace(/^/gm, '    ')}`,
  ],
  ['JSON with a byte-order mark', '\uFEFF{"seal": {"static": {"current_key_id": "k1"}}}'],
])('the seal is found in a file with %s', (_name, content) => {
  const { type, options } = open(write('server.hcl', content), 'static').seal ?? {};
  expect({ type, options }).toEqual({ type: 'static', options: { current_key_id: 'k1' } });
});

test('a folder is read as the server reads it: all HCL and JSON, and nothing else', () => {
  write('10-seal.hcl', 'seal "awskms" {}\nplugin "kms" "awskms" { command = "kms" }');
  write('20-plugins.json', '{"plugin_directory": "/plugins"}');
  write('empty.hcl', '');
  write('blank.hcl', '\r\n');
  for (const ignored of ['seal.hcl~', '.#seal.hcl', 'seal.hcl.dpkg-old', 'server.env']) write(ignored, TRANSIT);
  mkdirSync(join(folder, 'old.hcl'));
  expect(open(folder, 'awskms').seal).toEqual({
    type: 'awskms',
    options: {},
    plugins: [{ kms: { awskms: { command: 'kms' } } }],
    pluginSettings: { plugin_directory: '/plugins' },
  });
});

test('a backup from before a migration gets the disabled seal', () => {
  const replacedBy = (content: string, type: string) => open(write('server.hcl', content), type).seal?.replacedBy;
  expect([
    replacedBy(OLD_TRANSIT + STATIC, 'transit'),
    replacedBy(OLD_TRANSIT, 'transit'),
    replacedBy(OLD_TRANSIT + STATIC, 'static'),
  ]).toEqual(['static', 'shamir', undefined]);
  for (const content of [OLD_TRANSIT + STATIC, OLD_TRANSIT]) {
    const { type, options } = open(write('server.hcl', content), 'transit').seal ?? {};
    expect({ type, options }).toEqual({ type: 'transit', options: { address: 'https://keeper:8200' } });
  }
});

test('a file without a seal fits a Shamir seal, or one that the environment sets', () => {
  const file = write('server.hcl', 'ui = true');
  expect(open(file, 'shamir').seal).toBeUndefined();
  const key = { VAULT_AWSKMS_SEAL_KEY_ID: 'alias/a' };
  const { seal, env } = open(file, 'awskms', { VAULT_SEAL_TYPE: 'awskms', ...key });
  expect([seal?.type, env]).toEqual(['awskms', key]);
});

test.each([
  ['ui = true', /has no seal, but the backup needs its static seal$/],
  [OLD_TRANSIT, /has no seal, but the backup needs its static seal$/],
  [TRANSIT + STATIC, /has 2 seals that are enabled: transit, static$/],
  [TRANSIT, /has the transit seal, but the backup needs its static seal$/],
  ['', /is empty$/],
  ['seal "static" {', /server\.hcl, line 1: the file ends/],
  [
    'seal "static" { current_key = "env://KEY" }',
    /current_key of the static seal is in the variable KEY, which is not set$/,
  ],
  [
    'seal "static" { current_key = "file://no.key" }',
    /current_key of the static seal: cannot read no\.key \(ENOENT\)$/,
  ],
])('%j is refused with its cause', (content, message) => {
  expect(() => open(write('server.hcl', content), 'static')).toThrow(
    expect.objectContaining({ code: 'config', message: expect.stringMatching(message) }),
  );
});

test('a folder without a configuration, and a file that is missing, are refused', () => {
  expect(() => open(folder, 'static')).toThrow(/^--seal-file: the folder .* has no \.hcl or \.json file$/);
  expect(() => open(join(folder, 'a.hcl'), 'static')).toThrow(/^--seal-file: cannot read .*ENOENT/);
});

test('a relative file is that of the working directory, or else the one next to the configuration', () => {
  const key = write('seal.key', 'key');
  const ca = write('ca.pem', 'ca');
  write('package.json', '{}');
  const options = 'a = "file://seal.key" b = "file://package.json" tls_ca_cert = "ca.pem" key_name = "ca.pem"';
  expect(open(write('server.hcl', `seal "transit" { ${options} }`), 'transit').seal?.options).toEqual({
    a: `file://${key}`,
    b: 'file://package.json',
    tls_ca_cert: ca,
    key_name: 'ca.pem',
  });
});

test('a seal gets the variables that it names and those of seals, except in a Job', () => {
  const file = write('server.hcl', 'seal "static" { current_key = "env://KEY" previous_key = "file:///gone" }');
  const own = { KEY: 'key', BAO_STATIC_SEAL_PREVIOUS_KEY: 'old' };
  const env = { ...own, OTHER: 'other', BAO_TOKEN: 'login', AWS_SECRET_ACCESS_KEY: 'store' };
  expect(open(file, 'static', env).env).toEqual(own);
  expect(open(file, 'static', { ...env, REHEARSAL_ENV_KEY: 'given' }).env.KEY).toBe('given');
  expect(open(file, 'static', env, { jobName: 'job' }).env).toEqual({});
});

test('a transit seal gets the token of the shell, unless that is the login to another server', () => {
  const file = write('server.hcl', TRANSIT);
  const token = { VAULT_TOKEN: 'token' };
  expect(open(file, 'transit', token).env).toEqual(token);
  expect(open(file, 'transit', { ...token, VAULT_ADDR: 'https://keeper:8200/' }).env).toEqual(token);
  expect(open(file, 'transit', { ...token, BAO_ADDR: 'https://live:8200' }).env).toEqual({});
  expect(open(file, 'transit', token, { address: ['https://live:8200'] }).env).toEqual({});
  expect(open(file, 'transit', { BAO_TOKEN: 'login', REHEARSAL_ENV_VAULT_TOKEN: 'token' }).env).toEqual(token);
  expect(open(write('own.hcl', TRANSIT.replace('{', '{ token = "own"')), 'transit', token).env).toEqual({});
});

test('the seal of a cloud gets the keys of that cloud, unless the store reads them', () => {
  const file = write('server.hcl', 'seal "awskms" {}');
  const keys = { AWS_ACCESS_KEY_ID: 'id', AWS_SECRET_ACCESS_KEY: 'key' };
  const env = { ...keys, AZURE_CLIENT_SECRET: 'other' };
  expect(open(file, 'awskms', env).env).toEqual(keys);
  expect(open(file, 'awskms', env, { provider: 'azure', bucket: 'backups' }).env).toEqual(keys);
  expect(open(file, 'awskms', env, { bucket: 'backups' }).env).toEqual({});
});

test('a relative file that exists in both places is named', () => {
  const other = write('package.json', '{}');
  const file = write('server.hcl', 'seal "static" { a = "file://package.json" b = "file://README.md" }');
  const { seal } = open(file, 'static');
  const line = `the seal uses ${resolve('package.json')} of the working directory, not ${other}`;
  for (const path of [file, folder]) expect(seal && ambiguousFiles(seal, path)).toEqual([line]);
  expect(seal && ambiguousFiles(seal, '.')).toEqual([]);
});

test('a transit seal without an address does not fall back to the local server', () => {
  const file = write('server.hcl', 'seal "transit" {}');
  const env = { VAULT_ADDR: 'https://keeper:8200' };
  expect(() => open(file, 'transit', env)).toThrow(/the transit seal has no address, and VAULT_ADDR may be/);
  expect(open(file, 'transit', { ...env, REHEARSAL_ENV_VAULT_ADDR: env.VAULT_ADDR }).env).toEqual(env);
});

test('a variable that replaces an option of the seal file is named, without its value', () => {
  const options = { current_key: 'file:///wrong.key', current_key_id: 'k1' };
  const seal = { type: 'static', options, plugins: [], pluginSettings: {} };
  const env = { BAO_STATIC_SEAL_CURRENT_KEY: 'secret', BAO_STATIC_SEAL_CURRENT_KEY_ID: 'k1' };
  expect(replacedOptions(seal, env).map(String)).toEqual([
    'the seal uses BAO_STATIC_SEAL_CURRENT_KEY, not current_key of --seal-file: the servers need that variable too',
  ]);
  expect(replacedOptions(seal, {})).toEqual([]);
});
