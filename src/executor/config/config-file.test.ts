import { mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { afterAll, expect, test } from '@jest/globals';
import { type GivenSettings, readSettings } from './settings.ts';

const folder = mkdtempSync(join(tmpdir(), 'config-'));
afterAll(() => rmSync(folder, { recursive: true }));
const file = join(folder, 'backup-executor.yaml');

/** The settings of a run whose configuration file has this content. */
function settingsIn(content: string | Buffer, env: NodeJS.ProcessEnv = {}): Promise<GivenSettings> {
  writeFileSync(file, content);
  return readSettings({ config: file }, env);
}

const YAML = `# Backups of the production servers
address:
  - https://openbao-0:8200
  - https://openbao-1:8200
bucket: openbao-backups
cluster: 007
use-path-style: True
tags: { team: security }
max-age: 720h
concurrency: 5
region:
`;
const SETTINGS = {
  config: file,
  address: ['https://openbao-0:8200', 'https://openbao-1:8200'],
  bucket: 'openbao-backups',
  cluster: '007',
  usePathStyle: true,
  tags: { team: 'security' },
  maxAge: '720h',
  concurrency: 5,
};

test.each<[string, string | Buffer]>([
  ['YAML', YAML],
  ['YAML that Notepad saved', Buffer.from(`\uFEFF${YAML.replaceAll('\n', '\r\n')}`, 'utf16le')],
  ['YAML with the spaces of a web page', YAML.replaceAll(': ', ':\u00A0')],
  ['YAML with spaces before every line', YAML.replaceAll(/^/gm, '  ')],
  [
    'JSON',
    JSON.stringify(
      {
        address: SETTINGS.address.join(', '),
        bucket: 'openbao-backups',
        cluster: '007',
        'use-path-style': true,
        tags: 'team=security',
        'max-age': '720h',
        concurrency: 5,
        region: null,
      },
      undefined,
      '\t',
    ),
  ],
])('%s is read', async (_what, content) => {
  expect(await settingsIn(content)).toEqual({ settings: SETTINGS });
});

test('a variable takes precedence over the file, and a flag over both', async () => {
  const env = { BACKUP_BUCKET: 'variable', BACKUP_REGION: 'variable', BACKUP_CONFIG: file };
  writeFileSync(file, 'bucket: file\nregion: file\ncluster: file\n');
  expect((await readSettings({ bucket: 'flag' }, env)).settings).toMatchObject({
    bucket: 'flag',
    region: 'variable',
    cluster: 'file',
  });
});

test.each([
  ['pathPrefix: a', /backup-executor\.yaml has the unknown key "pathPrefix"$/, /^Write path-prefix\.$/],
  ['adress: a', /"adress"/, /^Write address\.$/],
  ['BACKUP_RETENTION_MAX_COUNT: 3', /"BACKUP_RETENTION_MAX_COUNT"/, /^Write max-count\.$/],
  ['colour: red', /"colour"/, /--help/],
  ['token: s.abc', /"token"/, /^Secrets do not belong in this file/],
  ['config: other.yaml', /"config"/, /--help/],
  ['max-count: many', /backup-executor\.yaml: max-count: "many" is not a whole number$/, undefined],
  [
    'bucket: [a, b]',
    /backup-executor\.yaml: bucket: is a list, but takes a single value/,
    /^Write it like "bucket: …"/,
  ],
  ['bucket: { name: a }', /bucket: has keys of its own/, /"bucket: …"/],
  ['bucket: a\nbucket: b', /is not valid YAML: Map keys must be unique at line 2, column 1$/, /one setting a line/],
  ['BACKUP_BUCKET=a', /has no settings$/, /one setting a line/],
])('%j is refused with the file, the key and the fix', async (content, message, hint) => {
  const { failure } = await settingsIn(content);
  expect(failure).toMatchObject({ code: 'config', message: expect.stringMatching(message) });
  if (hint) expect(failure?.hint).toMatch(hint);
});

test('a wrong value does not hide where the report goes', async () => {
  const { settings, failure } = await settingsIn('max-count: many\nreport-file: report.json\n');
  expect(failure).toBeDefined();
  expect(settings.reportFile).toBe('report.json');
});

test.each([
  'keep-montly: 12',
  'kepp-daily: 7',
  'keep-last: 5',
  'maxAge: 30d',
  'max-age: 6m',
  'retention: { maxCount: 3 }',
])('the invalid rule %j hides no other setting, so that the backup is made', async (line) => {
  expect(await settingsIn(`${line}\nbucket: a`)).toMatchObject({
    settings: { bucket: 'a' },
    onlyRules: true,
  });
});

test.each(['path-prefx: a', 'kms-kye: a', 'minio-endpoint: a'])(
  '%j stops the run: the backup would go elsewhere',
  async (line) => {
    const { failure, onlyRules } = await settingsIn(`${line}\nbucket: a`);
    expect([failure?.code, onlyRules]).toEqual(['config', undefined]);
  },
);

test.each([
  ['BACKUP_RETENTION', '30'],
  ['BACKUP_VERBOSE', 'yes'],
  ['BACKUP_OUTPUT', '/var/log/backup.log'],
  ['BACKUP_KIND', 'full'],
  ['BACKUP_INTERVAL', 'daily'],
  ['BACKUP_CONCURRENCY', '100'],
  ['BACKUP_CHECKSUM', 'sha256'],
])('%s=%s of another script is ignored with a warning, and the file applies', async (name, value) => {
  expect(await settingsIn('max-count: 2\nconcurrency: 5', { [name]: value })).toEqual({
    settings: { config: file, maxCount: 2, concurrency: 5 },
    warnings: [expect.stringMatching(new RegExp(`^${name}: .*ignored$`))],
  });
});

test.each([
  ['bucket: b', { BACKUP_BUCKET: 'a' }, '--bucket=a'],
  ['bucket: a\npath-prefix: p', { BACKUP_PATH_PREFIX: 'q' }, '--path-prefix=q'],
  ['bucket: a', { BACKUP_BUCKET: 'a', BACKUP_ENDPOINT: 'https://me:secret@minio/' }, '--endpoint=https://minio/'],
  ['bucket: a/', { BACKUP_BUCKET: 'a', BACKUP_PROVIDER: 's3' }, undefined],
  ['bucket: a', { BACKUP_ENDPOINT: 'https://minio' }, undefined],
  ['cluster: c', { BACKUP_BUCKET: 'a' }, undefined],
])('the store of %j is overridden by %j: %s', async (content, env, used) => {
  const { storeConflict } = await settingsIn(content, env);
  expect(storeConflict?.message.split('the store is ')[1]).toBe(used);
});

test.each([
  ['brackets', '['.repeat(200_000), /is nested more than 50 levels deep$/],
  ['dashes', `pin:\n${'- '.repeat(100_000)}`, /is nested more than 50 levels deep$/],
  ['comments', '#\n'.repeat(200_000), /^--config: .* is larger than 256 kB$/],
])('a file full of %s is refused by a limit', async (_what, content, message) => {
  expect((await settingsIn(content)).failure?.message).toMatch(message);
});

test('a file without an end is refused', async () => {
  expect((await readSettings({ config: '/dev/zero' }, {})).failure?.message).toMatch(/larger than 256 kB$/);
});

test.each([
  ['path-prefix: >\n  prod\nbucket: a', {}, 'path-prefix: "prod<U+000A>"'],
  ['bucket: a', { BACKUP_PATH_PREFIX: 'prod\r' }, 'BACKUP_PATH_PREFIX: "prod<U+000D>"'],
  ['cluster: c', { BACKUP_BUCKET: '/srv/backups\r' }, 'BACKUP_BUCKET: '],
  ['origin: "a\\tb"', {}, 'origin: "a<U+0009>b"'],
])('a control character in %j or %j is refused, and shown', async (content, env, message) => {
  const { failure, onlyRules } = await settingsIn(content, env);
  expect([failure?.message, onlyRules]).toEqual([expect.stringContaining(message), undefined]);
});
