import { execFileSync, spawn } from 'node:child_process';
import { mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { afterAll, expect, test } from '@jest/globals';
import { aSealKey } from '../../api/testing/seal-keys.ts';
import { aManifest } from '../../archive/testing/manifest.ts';
import { formatSealKeyFile } from '../../seal-keys/key-file.ts';
import { sealSettings } from './sandbox.ts';
import type { SealNeeds } from './sandbox-keys.ts';

const folder = mkdtempSync(join(tmpdir(), 'seal keys '));
afterAll(() => rmSync(folder, { recursive: true }));

function write(name: string, content: string | Buffer): string {
  writeFileSync(join(folder, name), content);
  return join(folder, name);
}

const first = aSealKey('1');
const second = aSealKey('2');
const third = aSealKey('3');
const ENTRIES = { key: third.key, [`retired-${first.id}`]: first.key, [`retired-${second.id}`]: second.key };
const TEXT = formatSealKeyFile('bao-unseal-key', ENTRIES);
const KEY_FILE = write('keys.yaml', TEXT);
for (const [name, key] of Object.entries(ENTRIES)) write(name, key);
const CONFIGURED = { current_key_id: third.id, current_key: `file://${folder}/key` };
const SERVER = write('server.json', JSON.stringify({ seal: [{ static: CONFIGURED }] }));

function optionsFor(sealFile: string, needs: SealNeeds) {
  const manifest = aManifest({ seal: { ...needs, type: needs.type ?? 'static' } });
  return sealSettings({ sealFile }, {}, manifest).seal?.options;
}

const current = ({ id, key }: typeof first) => ({ current_key_id: id, current_key: key.toString('hex') });
const previous = ({ id, key }: typeof first) => ({ previous_key_id: id, previous_key: key.toString('hex') });

test.each([
  [{ keyId: third.id, rootKeyId: third.id }, current(third)],
  [{ keyId: first.id, rootKeyId: first.id }, current(first)],
  [
    { keyId: second.id, rootKeyId: first.id },
    { ...current(second), ...previous(first) },
  ],
  [{ keyId: first.id }, current(first)],
  [{ rootKeyId: first.id }, { ...current(third), ...previous(first) }],
  [{ rootKeyId: 'ours' }, current({ ...third, id: 'ours' })],
  [{}, current(third)],
  [{ keyId: 'ours', rootKeyId: 'ours' }, current({ ...third, id: 'ours' })],
])('KEYFILE-4: a backup with %j gets only its keys from a key file', (needs, options) => {
  expect(optionsFor(KEY_FILE, needs)).toEqual(options);
});

test.each([KEY_FILE, SERVER])('a pipe serves more than one sandbox (%#)', (file) => {
  const pipe = `${file}.pipe`;
  execFileSync('mkfifo', [pipe]);
  // The second, empty write ends a repeated read instead of blocking it.
  const script = 'cat "$0" > "$1"; sleep 1; : > "$1"';
  const writer = spawn('sh', ['-c', script, file, pipe], { stdio: 'ignore' });
  const needs = { keyId: third.id, rootKeyId: third.id };
  try {
    const expected = optionsFor(file, needs);
    expect([optionsFor(pipe, needs), optionsFor(pipe, needs)]).toEqual([expected, expected]);
  } finally {
    writer.kill();
  }
});

test('a backup that does not name the key of its root key also gets the previous key', () => {
  const file = write('both.yaml', formatSealKeyFile('a', { key: second.key, previous: first.key }));
  expect(optionsFor(file, { keyId: second.id })).toEqual({ ...current(second), ...previous(first) });
});

test.each([
  [TEXT, { keyId: third.id, rootKeyId: '0badc0de' }, `needs seal key 0badc0de, but .* has ${third.id}, `],
  [TEXT, { type: 'transit', keyId: '0badc0de' }, 'has the static seal, but the backup needs its transit seal'],
  [TEXT.slice(0, -50), { keyId: third.id }, 'is cut off'],
])('KEYFILE-4: a key file that cannot open the backup is refused (%#)', (text, needs, message) => {
  expect(() => optionsFor(write('other.yaml', text), needs)).toThrow(
    expect.objectContaining({ code: 'config', message: expect.stringMatching(message) }),
  );
});

test('retired keys next to the configured one open older backups', () => {
  const retired = (id: string): string => `file://${folder}/retired-${id}`;
  expect(optionsFor(SERVER, { keyId: first.id, rootKeyId: first.id })).toEqual({
    current_key_id: first.id,
    current_key: retired(first.id),
  });
  expect(optionsFor(SERVER, { keyId: third.id, rootKeyId: second.id })).toEqual({
    ...CONFIGURED,
    previous_key_id: second.id,
    previous_key: retired(second.id),
  });
});

test.each([{ keyId: third.id }, { keyId: first.id, rootKeyId: '0badc0de' }, { keyId: '/../key' }, {}])(
  'the configured seal stays as it is for %j',
  (needs) => {
    expect(optionsFor(SERVER, needs)).toEqual(CONFIGURED);
  },
);
