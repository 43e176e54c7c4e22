import { tmpdir } from 'node:os';
import { expect, test } from '@jest/globals';
import { readNamedFile } from './named-file.ts';

const base64 = (text: string): string => Buffer.from(text).toString('base64');
const KEY = base64('k'.repeat(32));
const MANIFEST = `kind: Secret\ndata:\n  key: ${KEY}\n`;

test.each([
  ['several lines', 'seal "transit" {\n  token = "planted"\n}'],
  ['JSON', '{ "private_key": "planted" }'],
  ['a manifest that lost its line breaks', MANIFEST.replaceAll('\n', ' ')],
  ['a key in base64', KEY],
  ['a key in base64 twice', base64(KEY)],
  ['a key in hex', 'ab'.repeat(32)],
  ['a file in base64', base64(MANIFEST.repeat(3))],
])('content in place of a path is not repeated: %s', (_what, content) => {
  expect(() => readNamedFile(content, '--file', 'any')).toThrow(
    /^--file: cannot read <the content of a file, not its name> \(\w+\)$/,
  );
});

test.each(['/missing/var/run/secrets/kubernetes/serviceaccount/token', 'my keys/env=prod/key.yaml', 'key\n'])(
  'the missing path %j is named',
  (path) => {
    expect(() => readNamedFile(path, '--file', 'any')).toThrow(`--file: cannot read ${path} (ENOENT)`);
  },
);

test('a folder in place of a file is called one', () => {
  expect(() => readNamedFile(tmpdir(), '--file', 'any')).toThrow(
    expect.objectContaining({ hint: 'That is a folder: name the file in it.' }),
  );
});
