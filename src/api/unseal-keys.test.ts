import { mkdtempDisposable, writeFile } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { PassThrough } from 'node:stream';
import { text } from 'node:stream/consumers';
import { expect, test } from '@jest/globals';
import { stringify } from 'yaml';
import { asFailure, sentence } from '../base/failure.ts';
import type { Terminal } from '../base/prompt.ts';
import { forAll, oracleTimeout, type Random } from '../base/testing/oracle.ts';
import type { Words } from '../base/words.ts';
import { fittingKeys, unsealKeySource } from './unseal-keys.ts';

const SHARES = [1, 2, 3].map((byte) => Buffer.alloc(33, 0xf0 + byte));
const BASE64 = SHARES.map((one) => one.toString('base64'));
const HEX = SHARES.map((one) => one.toString('hex'));
const [FIRST = '', SECOND = ''] = BASE64;
const [FIRST_HEX = ''] = HEX;
const PRINTED = `${BASE64.map((key, at) => `Unseal Key ${at + 1}: ${key}\n`).join('')}
Initial Root Token: s.${'t'.repeat(24)}

Vault initialized with 3 key shares and a key threshold of 3.`;
const { signal } = new AbortController();
const SILENT = { log: () => undefined, signal };

function terminal(isTTY: boolean) {
  const stream = () => Object.assign(new PassThrough(), { isTTY });
  return { stdin: stream(), stderr: stream() } as unknown as Terminal;
}

/** The source of a file with this content, and what it has logged. */
async function sourceOf(content: string | Buffer) {
  await using folder = await mkdtempDisposable(join(tmpdir(), 'unseal-'));
  await writeFile(join(folder.path, 'keys'), content);
  const logged: string[] = [];
  const log = (line: Words) => logged.push(String(line));
  return { source: unsealKeySource(join(folder.path, 'keys'), terminal(false), { log, signal }), logged };
}

async function fromFile(content: string | Buffer, threshold = 3) {
  const { source, logged } = await sourceOf(content);
  return { ...(await source(threshold)), logged };
}

/** A Secret with these values, as `kubectl get` prints it. */
function secretOf(values: Readonly<Record<string, string>>): object {
  const data = Object.fromEntries(Object.entries(values).map(([name, value]) => [name, btoa(value)]));
  const metadata = { name: 'vault-unseal-keys', resourceVersion: '3294990', uid: UUID };
  return { apiVersion: 'v1', data, kind: 'Secret', metadata, type: 'Opaque' };
}

const UUID = '3b339df1-e1d1-bae1-8d53-e03518c16a3b';
const bankVaults = (token = 'hvs.Q7fK2mXw9LpR4tZc8VbN3hJd', keys = HEX): object =>
  secretOf({
    'vault-root': token,
    'vault-test': 'vault-test',
    ...Object.fromEntries(keys.map((key, at) => [`vault-unseal-${at}`, key])),
  });

test.each([
  ['the Secret of bank-vaults in YAML', stringify(bankVaults())],
  ['that Secret in JSON', JSON.stringify(bankVaults(), undefined, 4)],
  ['that Secret with the root token of an old Vault', stringify(bankVaults(UUID))],
  [
    'a Secret with lines of base64',
    stringify(
      bankVaults(
        undefined,
        BASE64.map((key) => `${key}\n`),
      ),
    ),
  ],
  ['a Secret with the text of init', stringify(secretOf({ 'init.txt': PRINTED }))],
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
  ['JSON with escapes', JSON.stringify(BASE64).replaceAll('8', '\\u0038')],
  ['the text of init in JSON', JSON.stringify({ stdout: PRINTED })],
  ['a bare key below labelled ones', `Key 1: ${FIRST}\n${BASE64.slice(1).join('\n')}`],
  ['a list with letters', BASE64.map((key, at) => `${'abc'[at]}.${key}`).join('\n')],
  ['keys from a chat', BASE64.map((key) => `\`${key.slice(0, 20)}\u200B${key.slice(20)}\``).join(', ')],
  ['a part that PowerShell has appended', `${FIRST}\n${Buffer.from(HEX.join('\r\n'), 'utf16le').toString()}`],
  ['keys beside an encrypted root token', `${BASE64.join('\n')}\nInitial Root Token: ${FIRST.repeat(9)}`],
  ['keys beside a path', `from /home/Alice/Documents/OpenBao/2026/keys.txt\n${BASE64.join('\n')}`],
])('reads %s', async (_form, content) => {
  expect(await fromFile(content)).toEqual({ keys: HEX, threshold: 3, logged: [] });
});

test.each([
  ['too few', BASE64.slice(1).join('\n'), 'needs 3 unseal keys, but got only 2'],
  ['one twice', [FIRST, FIRST_HEX, SECOND].join('\n'), 'got only 2: a key was given twice'],
  ['one cut off', PRINTED.replace(SECOND, SECOND.slice(1)), 'line 2 is no unseal key (43 characters)'],
  [
    'JSON that is cut off',
    JSON.stringify({ keys: HEX }).slice(0, -9),
    'got only 2; line 1 (key 3) is no unseal key (60 characters)',
  ],
  ['one commented out', `#${BASE64.join('\n')}`, 'got only 2; line 1 is commented out'],
  [
    'one cut off in a Secret',
    stringify(secretOf({ key: FIRST_HEX.slice(6) })),
    'line 3 is no unseal key (60 characters)',
  ],
  ['one commented out in a Secret', stringify(secretOf({ keys: `#${BASE64.join('\n')}` })), 'got only 2'],
  ['only prose', 'ask Alice', 'has no unseal key'],
  ['encrypted ones', `Unseal Key 1: ${FIRST.repeat(9)}`, 'line 1 seems to be encrypted with PGP'],
  ['the only key of another seal', FIRST_HEX.slice(2), 'a seal with another threshold'],
])('names the cause for %s, and shows no key', async (_what, content, cause) => {
  const message = await fromFile(content).catch((error: unknown) => sentence(asFailure(error)));
  expect(message).toContain(cause);
  for (const key of [...BASE64, ...HEX]) expect(message).not.toContain(key.slice(4, 16));
});

const OTHER = Buffer.from(Array.from({ length: 33 }, (_, at) => at * 41)).toString('base64');
const ARMORED = `-----BEGIN PGP MESSAGE-----\n\n${OTHER}\n${OTHER}Ab\n-----END PGP MESSAGE-----`;

test.each([
  [OTHER.slice(0, 30), 'warning', 'line 3 is no unseal key (30 characters)'],
  [FIRST_HEX.slice(0, 44), 'warning', 'line 3 is no unseal key (44 characters)'],
  ['Unseal Key 4: lost', 'warning', 'line 3 is no unseal key (4 characters)'],
  [ARMORED, 'warning', 'line 3 seems to be encrypted with PGP'],
  [
    `Key 1 fingerprint: ${'a1'.repeat(20)}; value: ${OTHER.repeat(9)}\n`.repeat(2),
    'warning',
    'each of line 3, line 4 seems to be encrypted with PGP',
  ],
  [`# ${OTHER}\n# ${FIRST}`, 'note', 'line 3 is commented out'],
  [FIRST_HEX.slice(2), 'note', 'line 3 has the wrong length for a seal with a threshold of 3'],
])('names once what it does not use, and the other keys work (%#)', async (text, label, problem) => {
  const { source, logged } = await sourceOf(`\n\n${text}\n${BASE64.join('\n')}`);
  for (const given of [await source(3), await source(3)]) expect(given && fittingKeys(given)).toEqual(HEX);
  expect(logged).toEqual([`${label}: --unseal-keys-file: ${problem}, and is not used`]);
});

test('keys that are only tried on live data with another threshold are not called wrong', async () => {
  const { source, logged } = await sourceOf(BASE64.join('\n'));
  await expect(source(1, { mayAsk: false })).rejects.toMatchObject({ code: 'config' });
  expect(logged).toEqual([]);
});

test('what the plugin passes on also opens a backup with another threshold', async () => {
  const whole = FIRST_HEX.slice(2);
  const { keys = [] } = await fromFile(`${PRINTED}\nKey 1: ${whole}`);
  const given = await (await sourceOf(keys.join('\n'))).source(1);
  expect(given && fittingKeys(given)).toEqual([whole]);
});

/** What a command prints, or a person writes, for these keys. */
function documentOf(random: Random, keys: readonly Buffer[]): string {
  const base64 = keys.map((key) => key.toString('base64'));
  const hex = keys.map((key) => key.toString('hex'));
  const either = random.pick([base64, hex]);
  const nonce = [4, 2, 2, 2, 6].map((length) => random.bytes(length).toString('hex')).join('-');
  const token = random.pick([
    `s.${random.text('abcXYZ019', 24, 24)}`,
    `hvs.${random.text('abcXYZ019', 24, 24)}`,
    `hvs.${random.bytes(70).toString('base64url')}`,
  ]);
  const data = random.pick([
    { unseal_keys_b64: base64, unseal_keys_hex: hex, recovery_keys_threshold: 0, root_token: token },
    { nonce, keys: hex, keys_base64: base64, pgp_fingerprints: null, VerificationRequired: false },
  ]);
  const lines = (label: (number: number) => string) => either.map((key, at) => label(at + 1) + key).join('\n');
  return random.pick([
    lines(() => ''),
    lines((number) => `export UNSEAL_KEY_${number}=`),
    lines((number) => `productionUnsealKey${number}=`),
    `${lines((number) => `Unseal Key ${number}: `)}\n\nInitial Root Token: ${token}`,
    `Unseal Key (will be hidden):\n${lines((number) => `Key ${number}: `)}\n\nOperation nonce: ${nonce}`,
    JSON.stringify(data, undefined, random.pick([0, 2])),
    stringify(data),
  ]);
}

test(
  'SHAMIR-1: in any mixture of documents each key is used once, and only one that is cut off is named',
  () =>
    forAll(300, async (random) => {
      const generations = random.list(1, 4, () => random.list(3, 7, () => random.bytes(33)));
      const documents = [...generations, random.pick(generations)].map((keys) => documentOf(random, keys));
      const cut = random
        .bytes(33)
        .toString(random.pick(['hex', 'base64'] as const))
        .slice(0, random.int(36, 39));
      const isCut = random.chance();
      if (isCut) documents.splice(random.int(0, documents.length), 0, cut);
      const lines = documents.join(random.pick(['\n', '\n\n', '\n---\n'])).split('\n');
      const problem = `line ${lines.indexOf(cut) + 1} is no unseal key (${cut.length} characters)`;
      expect(await fromFile(lines.join(random.pick(['\n', '\r\n', '\r\r\n'])))).toEqual({
        keys: generations.flat().map((key) => key.toString('hex')),
        threshold: 3,
        logged: isCut ? [`warning: --unseal-keys-file: ${problem}, and is not used`] : [],
      });
    }),
  oracleTimeout(),
);

test(
  'SHAMIR-1: no message about a damaged file has a part of a key',
  () =>
    forAll(300, async (random) => {
      const keys = random.list(3, 4, () => random.bytes(33));
      const damaged = random.mutate(Buffer.from(documentOf(random, keys)), ['\n', '#', '"', 'Key 1: ']);
      const said = await fromFile(damaged).then(
        ({ logged }) => logged.join('\n'),
        (error: unknown) => {
          expect(error).toMatchObject({ code: 'config' });
          return sentence(asFailure(error));
        },
      );
      const forms = keys.flatMap((key) => [key.toString('hex'), key.toString('base64')]);
      const parts = forms.flatMap((form) => form.match(/.{8}/g) ?? []);
      expect(parts.filter((part) => said.includes(part))).toEqual([]);
    }),
  oracleTimeout(),
);

test.each([FIRST, FIRST_HEX, BASE64.join(',')])('a key in place of the path is not shown', (key) => {
  expect(() => unsealKeySource(key, terminal(false), SILENT)).toThrow(/^--unseal-keys-file: cannot read <[a-z ,]+> \(/);
});

test('a terminal is asked once, takes pasted lines, and shows none', async () => {
  const tty = terminal(true);
  const source = unsealKeySource(undefined, tty, SILENT);
  const asked = source(3);
  tty.stdin.write(`${BASE64.join('\r')}\r`);
  expect([await asked, await source(3)]).toEqual(Array(2).fill({ keys: HEX, threshold: 3 }));
  expect(await text(tty.stderr.end())).toMatch(/^(Unseal key \d of 3 \(hidden\): \n){3}$/);
});

test('an empty line, or no terminal, leaves the backup sealed, and Ctrl-C stops', async () => {
  const ask = (typed?: string) => {
    const tty = terminal(typed !== undefined);
    const asked = unsealKeySource(undefined, tty, SILENT)(3);
    tty.stdin.write(typed ?? '');
    return asked;
  };
  expect([await ask('\r'), await ask(undefined)]).toEqual([undefined, undefined]);
  await expect(ask('\x03')).rejects.toMatchObject({ code: 'interrupted' });
});
