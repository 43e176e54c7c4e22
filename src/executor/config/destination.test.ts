import { mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { afterAll, expect, test } from '@jest/globals';
import type { Settings } from '../../api/settings.ts';
import { destinationOf } from './destination.ts';

const folder = mkdtempSync(join(tmpdir(), 'destination-'));
afterAll(() => rmSync(folder, { recursive: true }));

const SOURCE: Settings = { bucket: 'first', endpoint: 'https://localhost:9000', cluster: 'bao' };

function read(text: string, env: NodeJS.ProcessEnv = {}, source = SOURCE): Promise<Settings> {
  const file = join(folder, 'to.yaml');
  writeFileSync(file, text);
  return destinationOf(file, source, env);
}

test('neither the settings nor the variables of the source reach the destination', async () => {
  const source = { ...SOURCE, pathPrefix: 'p', maxCount: 1, proxy: 'http://localhost:1', origin: 'o' };
  const env = { BACKUP_ENDPOINT: 'https://localhost:9000', BACKUP_RETENTION_MAX_COUNT: '1' };
  expect(await read('provider: file\nbucket: /mnt', env, source)).toEqual({
    provider: 'file',
    bucket: '/mnt',
    config: join(folder, 'to.yaml'),
    namespace: 'default',
    cluster: 'bao',
    origin: 'o',
    partSize: 8 * 2 ** 20,
  });
});

test.each([
  ['the source', 'bucket: first\nendpoint: https://LOCALHOST:9000/', {}, 'same location as the source'],
  ['another cluster', 'bucket: second\ncluster: other', {}, 'another cluster than default/bao'],
  ['no bucket', 'provider: gcs', {}, 'bucket is missing'],
  ['an unknown key', 'bukket: second', {}, 'unknown key "bukket"'],
  ['no endpoint', 'bucket: second', { AWS_ENDPOINT_URL: 'https://localhost:9000' }, 'AWS_ENDPOINT_URL'],
  ['another service and no credentials', 'bucket: b\nendpoint: https://localhost:1', {}, "source's identity"],
  [
    'no credentials beside keys in variables',
    'bucket: second\nendpoint: https://localhost:9000',
    { AWS_ACCESS_KEY_ID: 'key' },
    'AWS_ACCESS_KEY_ID',
  ],
])('a file with %s is refused', async (_what, text, env, message) => {
  const reading = read(text, env);
  await expect(reading).rejects.toMatchObject({
    code: 'config',
    message: expect.stringMatching(/^--to: .*to\.yaml/),
  });
  await expect(reading).rejects.toThrow(message);
});

test('two buckets of one service may share the identity of the machine', async () => {
  expect(await read('bucket: second\nendpoint: https://localhost:9000')).toMatchObject({ bucket: 'second' });
});
