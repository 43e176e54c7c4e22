import { existsSync } from 'node:fs';
import { mkdtemp, readdir, readFile, rm, writeFile } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { afterEach, beforeEach, expect, test } from '@jest/globals';
import { sleep } from '../../../base/time.ts';
import { typedKeySource } from './typed-keys.ts';

const KEYS = ['01', '02'].map((byte) => byte.repeat(33));
const input = { log: () => undefined, signal: new AbortController().signal };

let folder = '';
beforeEach(async () => void (folder = await mkdtemp(join(tmpdir(), 'typed-keys-'))));
afterEach(() => rm(folder, { recursive: true }));

/** Does what the plugin does, and returns the request. */
async function handOver(keys: readonly string[]): Promise<string> {
  const request = join(folder, 'threshold');
  while (!existsSync(request)) await sleep(10);
  await writeFile(join(folder, 'keys'), keys.join('\n'));
  return readFile(request, 'utf8');
}

test('asks once for as many keys as the backup needs, and leaves none in the folder', async () => {
  const source = typedKeySource(folder, input);
  const given = { keys: KEYS, threshold: 2 };
  expect(await Promise.all([source(2), handOver(KEYS)])).toEqual([given, '2']);
  expect(await readdir(folder)).toEqual(['threshold']);
  expect(await source(2)).toEqual(given);
});

test('has no keys if the user has none, and refuses too few', async () => {
  const [none] = await Promise.all([typedKeySource(folder, input)(2), handOver([])]);
  expect(none).toBeUndefined();
  await handOver(KEYS);
  await expect(typedKeySource(folder, input)(3)).rejects.toThrow('needs 3 unseal keys, but got only 2');
});

test('gives up if the plugin is gone', async () => {
  await expect(typedKeySource(folder, input, 50)(2)).rejects.toMatchObject({
    code: 'config',
    message: expect.stringContaining('no unseal keys were handed over'),
  });
});
