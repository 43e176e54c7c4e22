import { expect, test } from '@jest/globals';
import { parse } from 'yaml';
import { aSealKey } from '../api/testing/seal-keys.ts';
import { digestOf } from '../base/digest.ts';
import { Failure } from '../base/failure.ts';
import { formatSealKeyFile, keysById, keysInData, parseSealKeyFile } from './key-file.ts';

const { key } = aSealKey('current');
const { key: previous } = aSealKey('previous');
const KEY = key.toString('base64');
const PREVIOUS = previous.toString('base64');
const NAME = 'bao-unseal-key';
const FILE = formatSealKeyFile(NAME, { key, previous });
const SECRET = { apiVersion: 'v1', data: { key: KEY }, kind: 'Secret', metadata: { name: NAME } };
/** As `kubectl create secret --dry-run=client` prints it. */
const CREATED =
  `apiVersion: v1\ndata:\n  key: ${KEY}\nkind: Secret\nmetadata:\n  creationTimestamp: null\n` + `  name: ${NAME}\n`;
const OTHER = 'apiVersion: v1\ndata:\n  accessKeyId: YWJj\nkind: Secret\nmetadata:\n  name: s3\n';

const read = (content: string | Buffer) => parseSealKeyFile(Buffer.from(content), 'keys.yaml');

function refusal(content: string | Buffer): Failure {
  try {
    read(content);
  } catch (error) {
    if (error instanceof Failure) return error;
    throw error;
  }
  throw new Error('the file was accepted');
}

test('the file is an immutable Secret with all keys, marked as loaded, and without namespace, owner or server fields', () => {
  expect(parse(FILE)).toEqual({
    ...SECRET,
    data: { key: KEY, previous: PREVIOUS },
    immutable: true,
    metadata: { name: NAME, annotations: { 'openbao.org/seal-key-loaded': 'file' } },
  });
  expect(FILE).toContain(`# previous has the ID ${digestOf(previous)}\n`);
  expect(read(FILE)).toEqual({ name: NAME, keys: { key, previous } });
});

test.each([
  ['kubectl create', CREATED],
  ['kubectl get', `${CREATED}  namespace: a\n  ownerReferences:\n  - uid: '1'\nimmutable: true\ntype: Opaque`],
  ['a byte-order mark and CRLF', `\uFEFF${CREATED.replaceAll('\n', '\r\n')}`],
  ['PowerShell', Buffer.from(`\uFEFF${CREATED}`, 'utf16le')],
  ['a web page', CREATED.replaceAll('  ', '\u00A0\u00A0')],
  ['the indentation of a wiki', formatSealKeyFile(NAME, { key }).replaceAll(/^/gm, '    ')],
  ['an entry that is no key', CREATED.replace('data:', 'data:\n  note: YWJj')],
  ['JSON', JSON.stringify(SECRET, undefined, 4)],
  ['a list', JSON.stringify({ apiVersion: 'v1', items: [parse(OTHER), SECRET], kind: 'List' })],
  ['several documents', `---\n${OTHER}---\n${CREATED}---\nkind: OpenBaoCluster\n`],
])('KEYFILE-3: a Secret as saved with %s is read', (_how, content) => {
  expect(read(content)).toEqual({ name: NAME, keys: { key } });
});

test('KEYFILE-3: a key with a typo is refused by the ID in its comment', () => {
  const typo = (KEY.startsWith('A') ? 'B' : 'A') + KEY.slice(1);
  for (const file of [FILE, FILE.replaceAll('\n', ' \n')])
    expect(refusal(file.replace(KEY, typo)).message).toContain(`its comment names ${digestOf(key)}`);
});

test('a key in text form keeps its bytes, and so its ID', () => {
  const hex = key.toString('hex');
  const manifest = `kind: Secret\nmetadata: { name: a }\nstringData: { key: ${hex} }`;
  for (const content of [manifest, hex]) expect(read(content).keys).toEqual({ key: Buffer.from(hex) });
});

test.each([key, KEY, `${KEY}\r\n`])('a bare key is read (%#)', (content) => {
  expect(read(content)).toEqual({ name: undefined, keys: { key } });
});

test.each([
  ['', /is empty$/],
  [KEY.slice(0, 32), /is neither the manifest of a Secret nor a seal key$/],
  ['seal "static" {}', /is neither/],
  [OTHER, /has no entry "key"$/],
  [CREATED.replace(KEY, '""'), /the entry key is not a complete key$/],
  [FILE.replace(PREVIOUS, PREVIOUS.slice(4)), /the entry previous is not a complete key$/],
  [FILE.replace('  previous:', `  retired-${digestOf(key)}:`), /the entry retired-\w{8} is not a complete key$/],
  [CREATED.replace(KEY, `${KEY.slice(0, 9)}!${KEY.slice(9)}`), /is not a complete key$/],
  [CREATED.replace(KEY, `"${KEY}`), /is not valid YAML or JSON \(line \d\)$/],
  [CREATED.replace(KEY, `*${KEY}`), /is not valid YAML or JSON$/],
  [CREATED.replace('Secret', 'SealedSecret'), /is not a Secret/],
  [`${CREATED}sops:\n  version: 3\n`, /is encrypted with SOPS$/],
  [`${CREATED}---\n${CREATED.replace('bao-', 'b-')}`, /several Secrets: bao-unseal-key, b-unseal-key$/],
])('KEYFILE-3: a bad file is refused with its cause, and without its content (%#)', (content, message) => {
  const failure = refusal(content);
  expect(failure).toMatchObject({ code: 'config', message: expect.stringMatching(message) });
  expect(`${failure.message} ${failure.hint ?? ''} ${String(failure.cause)}`).not.toContain(KEY.slice(9, 17));
});

test('KEYFILE-3: a file that is cut off anywhere never yields fewer or other keys', () => {
  const json = JSON.stringify(parse(FILE));
  const name = FILE.lastIndexOf(NAME);
  for (let end = 0; end <= name; end++) expect(refusal(FILE.slice(0, end)).code).toBe('config');
  for (let end = 0; end < json.length; end++) expect(refusal(json.slice(0, end)).code).toBe('config');
  expect(read(FILE.slice(0, name + 1)).keys).toEqual({ key, previous });
});

test('keys are listed once by ID, the current one first, without other entries', () => {
  const keys = keysInData({ previous: PREVIOUS, again: PREVIOUS, note: 'YWJj', key: KEY });
  expect([...keysById(keys)]).toEqual([key, previous].map((each) => [digestOf(each), each]));
});
