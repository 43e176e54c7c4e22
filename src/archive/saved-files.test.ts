import { readFile } from 'node:fs/promises';
import { join } from 'node:path';
import { Readable } from 'node:stream';
import { gunzipSync, gzipSync } from 'node:zlib';
import { expect, test } from '@jest/globals';
import { verifyStream } from './verify-stream.ts';

const fresh = await readFile(join(import.meta.dirname, 'testing/openbao-2.4.0.tar.gz'));
const joined = (...parts: (Buffer | string)[]): Buffer => Buffer.concat(parts.map((part) => Buffer.from(part)));
const withName = joined(fresh.subarray(0, 3), '\x08', fresh.subarray(4, 10), 'bao.tar\0', fresh.subarray(10));

function verify(bytes: Buffer, isSavedFile: boolean, size = 7) {
  const chunks = Array.from({ length: Math.ceil(bytes.length / size) }, (_chunk, at) =>
    bytes.subarray(at * size, (at + 1) * size),
  );
  return verifyStream(Readable.from(chunks), undefined, undefined, { isSavedFile });
}

test.each([
  ['a line after it', joined(fresh, 'pod "x" deleted\n'), ['has extra bytes after its end']],
  ['zeros after it', joined(fresh, Buffer.alloc(3e3)), ['has extra bytes after its end']],
  ['the padding of tar', gzipSync(joined(gunzipSync(fresh), Buffer.alloc(5_120))), ['was packed again']],
  ['a name in its gzip header', withName, undefined],
])('a saved file may have %s, and a fresh snapshot may not', async (_what, bytes, tolerated) => {
  for (const size of [7, 1e6]) {
    const archive = await verify(bytes, true, size);
    expect([archive.bytes, archive.tolerated]).toEqual([bytes.length, tolerated]);
  }
  await expect(verify(bytes, false)).rejects.toMatchObject({ code: 'snapshot-unproven' });
});

test.each([
  ['a second snapshot', joined(fresh, fresh), /tar -czf/],
  ['no gzip layer', gunzipSync(fresh), /gzip </],
  ['its end cut off, and a line instead', joined(fresh.subarray(0, -4), 'pod "x" deleted\n'), undefined],
])('a saved file with %s is refused', async (_what, bytes, hint) => {
  await expect(verify(bytes, true, 1e6)).rejects.toMatchObject({
    code: 'snapshot-unproven',
    hint: hint && expect.stringMatching(hint),
  });
});
