import { mkdtempDisposable, writeFile } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { PassThrough } from 'node:stream';
import { expect, test } from '@jest/globals';
import { asFailure, sentence } from '../base/failure.ts';
import type { Terminal } from '../base/prompt.ts';
import { unsealKeySource } from './unseal-keys.ts';

const SHARES = [1, 2, 3].map((byte) => Buffer.alloc(33, 0xf0 + byte));
const [BASE64, HEX] = [SHARES.map((one) => one.toString('base64')), SHARES.map((one) => one.toString('hex'))];
const [[FIRST = '', SECOND = ''], [FIRST_HEX = '']] = [BASE64, HEX];
const PRINTED = `${BASE64.map((key, at) => `Unseal Key ${at + 1}: ${key}\n`).join('')}
Initial Root Token: s.${'t'.repeat(24)}

Vault initialized with 3 key shares and a key threshold of 3.`;
const { signal } = new AbortController();

function terminal(isTTY: boolean) {
  const stream = () => Object.assign(new PassThrough(), { isTTY });
  return { stdin: stream(), stderr: stream() } as unknown as Terminal;
}

async function fromFile(content: string | Buffer, threshold = 3) {
  await using folder = await mkdtempDisposable(join(tmpdir(), 'unseal-'));
  await writeFile(join(folder.path, 'keys'), content);
  return await unsealKeySource(join(folder.path, 'keys'), terminal(false), signal)(threshold);
}

test.each([
  ['lines of base64', BASE64.join('\n')],
  ['lines of hex, with a comment', `# ours\n\n${HEX.join('\n').toUpperCase()}\n`],
  ['the text of init', PRINTED],
  ['that text through kubectl exec -it', PRINTED.replace(/^.+$/gm, '\x1b[0m$&\x1b[0m\r')],
  ['that text from PowerShell', Buffer.from(`\uFEFF${PRINTED.replaceAll('\n', '\r\n')}`, 'utf16le')],
  ['lines from Notepad', `\uFEFF${BASE64.join('\r\n')}\r\n`],
  ['the text of rekey', PRINTED.replaceAll('Unseal ', '')],
  ['the JSON of init', JSON.stringify({ unseal_keys_b64: BASE64, recovery_keys_b64: null, root_token: 's' })],
  ['the JSON from before a migration', JSON.stringify({ unseal_keys_b64: [], recovery_keys_b64: BASE64 })],
  ['the JSON of the API', JSON.stringify({ keys: HEX, keys_base64: BASE64 })],
])('reads %s', async (_form, content) => {
  expect(await fromFile(content)).toEqual({ keys: HEX, threshold: 3 });
});

test.each([
  ['too few', BASE64.slice(1).join('\n'), 'needs 3 unseal keys, but got only 2'],
  ['one twice', [FIRST, FIRST_HEX, SECOND].join('\n'), 'got only 2: a key was given twice'],
  ['one cut off', PRINTED.replace(SECOND, SECOND.slice(1)), 'line 2 is no unseal key (43 characters)'],
  ['JSON that is cut off', JSON.stringify({ keys: HEX }).slice(0, -9), 'has no unseal key, or is cut off'],
  ['encrypted ones', `Unseal Key 1: ${FIRST.repeat(9)}`, 'line 1 seems to be encrypted with PGP'],
  ['the only key of another seal', FIRST_HEX.slice(2), 'a seal with another threshold'],
])('names the cause for %s, and shows no key', async (_what, content, cause) => {
  const message = await fromFile(content).catch((error: unknown) => sentence(asFailure(error)));
  expect(message).toContain(cause);
  for (const key of [...BASE64, ...HEX]) expect(message).not.toContain(key.slice(4, 16));
});

test.each([FIRST, FIRST_HEX, BASE64.join(',')])('a key in place of the path is not shown', (key) => {
  expect(() => unsealKeySource(key, terminal(false), signal)).toThrow(
    /^--unseal-keys-file: cannot read <[a-z ,]+> \(/,
  );
});

test('a terminal is asked once, takes pasted lines, and shows none', async () => {
  const tty = terminal(true);
  const source = unsealKeySource(undefined, tty, signal);
  const asked = source(3);
  tty.stdin.write(`${BASE64.join('\r')}\r`);
  expect([await asked, await source(3)]).toEqual(Array(2).fill({ keys: HEX, threshold: 3 }));
  expect(String(tty.stderr.read())).toMatch(/sealed\.\n(Unseal key \d of 3 \(hidden\): \n){3}$/);
});

test('an empty line, or no terminal, leaves the backup sealed, and Ctrl-C stops', async () => {
  const ask = (typed?: string) => {
    const tty = terminal(typed !== undefined);
    const asked = unsealKeySource(undefined, tty, signal)(3);
    tty.stdin.write(typed ?? '');
    return asked;
  };
  expect([await ask('\r'), await ask(undefined)]).toEqual([undefined, undefined]);
  await expect(ask('\x03')).rejects.toMatchObject({ code: 'interrupted' });
});
