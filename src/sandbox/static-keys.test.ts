import { mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { afterAll, expect, test } from '@jest/globals';
import { staticKeysOf } from './static-keys.ts';

const folder = mkdtempSync(join(tmpdir(), 'static keys '));
afterAll(() => rmSync(folder, { recursive: true }));

function inFile(name: string, content: string | Buffer): string {
  writeFileSync(join(folder, name), content);
  return `file://${join(folder, name)}`;
}

/** Its base64 has both `+` and `/`, and it is not valid UTF-8. */
const KEY = Buffer.alloc(32, Buffer.from([0xfb, 0xff, 0xbe]));
const HEX = KEY.toString('hex');
const OTHER = 'o'.repeat(32);

const keysOf = (options: Record<string, unknown>, env: Record<string, string> = {}) =>
  staticKeysOf(
    { type: 'static', options: { current_key_id: 'now', ...options }, plugins: [], pluginSettings: {} },
    { KEY: HEX, ...env },
  );

test.each([
  HEX,
  HEX.toUpperCase(),
  KEY.toString('base64'),
  KEY.toString('base64url'),
  `string://${HEX}`,
  ' env://KEY ',
  inFile('raw', KEY),
  inFile('hex', HEX),
])('the key %s is read as the server reads it', (current_key) => {
  expect(keysOf({ current_key })).toEqual([{ id: 'now', bytes: KEY }]);
});

test('the previous key follows the current one, and a variable that is not empty replaces its option', () => {
  const options = { current_key: HEX, previous_key_id: 'old', previous_key: HEX };
  const env = {
    BAO_STATIC_SEAL_CURRENT_KEY: '',
    BAO_STATIC_SEAL_PREVIOUS_KEY: OTHER,
    BAO_STATIC_SEAL_PREVIOUS_KEY_ID: 'older',
  };
  expect(keysOf(options, env)).toEqual([
    { id: 'now', bytes: KEY },
    { id: 'older', bytes: Buffer.from(OTHER) },
  ]);
});

test.each([
  [undefined, /^current_key of the static seal is missing or empty$/],
  [inFile('line', `${HEX}\n`), /^current_key of the static seal is no seal key \(65 bytes\)$/],
  ['z'.repeat(64), /is no seal key \(64 bytes\)$/],
  ['env://UNSET', /is in the variable UNSET, which is not set$/],
  [`file://${folder}/none`, /none, which cannot be read \(ENOENT\)$/],
])('the key %s is refused with its cause, and is not shown', (current_key, message) => {
  expect(() => keysOf({ current_key })).toThrow(
    expect.objectContaining({ code: 'rehearsal-failed', message: expect.stringMatching(message) }),
  );
});
