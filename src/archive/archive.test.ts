import { createHash } from 'node:crypto';
import { readFileSync } from 'node:fs';
import { gzipSync } from 'node:zlib';
import { describe, expect, test } from '@jest/globals';
import { Failure } from '../base/failure.ts';
import { ArchiveVerifier, type VerifiedArchive } from './archive.ts';
import { pack, type PlainFile, snapshotFiles, sumsOf } from './testing/generate.ts';

const FILES = snapshotFiles({ stateBytes: 300 });
const [META, STATE, SUMS, SEALED] = FILES as [PlainFile, PlainFile, PlainFile, PlainFile];
/** Generous: these loops take a second when the machine is free. */
const TIMEOUT_MS = 120_000;

const snapshot = (files: readonly PlainFile[] = FILES, level = 0): Buffer => Buffer.concat([...pack(files, level)]);

function changed(bytes: Buffer, at: number): Buffer {
  const copy = Buffer.from(bytes);
  copy.writeUInt8(copy.readUInt8(at) ^ 0xff, at);
  return copy;
}

async function verify(bytes: Buffer, chunkSize = 16_384): Promise<VerifiedArchive> {
  const verifier = new ArchiveVerifier();
  try {
    for (let at = 0; at < bytes.length; at += chunkSize) await verifier.write(bytes.subarray(at, at + chunkSize));
    return await verifier.end();
  } finally {
    verifier.destroy();
  }
}

/** The message of the failure, or undefined if the snapshot is valid. */
async function refusal(bytes: Buffer): Promise<string | undefined> {
  try {
    await verify(bytes);
    return undefined;
  } catch (error) {
    if (error instanceof Failure && error.code === 'snapshot-unproven') return error.message;
    throw error;
  }
}

describe('a valid snapshot', () => {
  test('from OpenBao 2.4.0 is verified and described', async () => {
    const bytes = readFileSync(new URL('testing/openbao-2.4.0.tar.gz', import.meta.url));
    expect(await verify(bytes)).toEqual({
      contents: { entries: 30, mounts: 1 },
      lasting: { entries: 6, mounts: 1 },
      databaseBytes: 25_336,
      hasAuditDevices: false,
      engines: [expect.objectContaining({ id: 'd5d3d25b-9f6f-4fcc-1b01-2f8bc9df0869', entries: 4 })],
      ids: { authMethods: ['498c09e1-08d6-9735-b71a-673b4f1b85bd'], namespaces: [] },
      sealableNamespaces: 0,
      rootKeyId: 'k1',
      sealedSums: expect.any(Buffer),
      bytes: 16_314,
      sha256: createHash('sha256').update(bytes).digest('hex'),
      entries: [
        { name: 'meta.json', bytes: 187, sha256: expect.stringMatching(/^0a12f042/) },
        { name: 'state.bin', bytes: 16_299, sha256: expect.stringMatching(/^9f24428e/) },
        { name: 'SHA256SUMS', bytes: 152, sha256: expect.stringMatching(/^42be6704/) },
        { name: 'SHA256SUMS.sealed', bytes: 191, sha256: expect.stringMatching(/^8bc2b98d/) },
      ],
      raft: { index: 39, term: 3 },
      membersIndex: 1,
      members: [{ id: 'n1', address: '127.0.0.1:18231', voter: true }],
      sealKeyId: 'k1',
    });
  });

  test.each([0, 6])(
    'is verified in chunks of any size (gzip level %i)',
    async (level) => {
      const bytes = snapshot(snapshotFiles({ stateBytes: 50_000 }), level);
      const whole = await verify(bytes, bytes.length);
      expect(whole).toMatchObject({ bytes: bytes.length, raft: { index: 39, term: 3 }, sealKeyId: 'k1' });
      for (const chunkSize of [1, 7, 513, 65_536]) expect(await verify(bytes, chunkSize)).toEqual(whole);
    },
    TIMEOUT_MS,
  );

  test('may have its files in any order', async () => {
    const { entries } = await verify(snapshot([SEALED, SUMS, STATE, META]));
    expect(entries.map(({ name }) => name)).toEqual(['SHA256SUMS.sealed', 'SHA256SUMS', 'state.bin', 'meta.json']);
  });

  test('has no key ID if its seal names none', async () => {
    for (const content of [Buffer.from('sealed'), Buffer.from([0x0a]), Buffer.alloc(40, 0xff)]) {
      const verified = await verify(snapshot([META, STATE, SUMS, { name: 'SHA256SUMS.sealed', content }]));
      expect(verified.sealKeyId).toBeUndefined();
    }
  });
});

describe('verification rejects', () => {
  const bytes = snapshot();
  const withMeta = (meta: string): Buffer => {
    const file = { name: META.name, content: Buffer.from(meta) };
    return snapshot([file, STATE, sumsOf([file, STATE]), SEALED]);
  };
  const withSums = (content: string): Buffer =>
    snapshot([META, STATE, { name: SUMS.name, content: Buffer.from(content) }, SEALED]);
  const text = SUMS.content.toString();

  test.each<[string, Buffer, string]>([
    ['an archive without entries', snapshot(snapshotFiles({ stateBytes: 0 })), 'has no entries: state.bin is empty'],
    ['an empty response', Buffer.alloc(0), 'is empty'],
    [
      'a page of HTML',
      Buffer.from('<!DOCTYPE html>\n<html><head><title>Sign in</title></head></html>'),
      'is not gzip data: it begins with "<!DOCTYPE html> <html><head><title>Sign in</title></head></h"',
    ],
    ['a short text', Buffer.from('no'), 'is not gzip data: it begins with "no"'],
    ['another format', Buffer.from('504b030414000000', 'hex'), 'is not gzip data: it begins with the bytes 504b0304'],
    ['a gzip without an archive', gzipSync('x'.repeat(600)), 'is damaged: it contains an invalid tar header'],
    ['an empty gzip', gzipSync(''), 'contains an archive that ends before its first file'],
    ['a snapshot truncated in its header', bytes.subarray(0, 10), 'is cut off after 10 bytes, before its first file'],
    [
      'a snapshot truncated in its data',
      bytes.subarray(0, 1_600),
      'is cut off after 1600 bytes, at byte 9 of 300 of state.bin',
    ],
    ['a snapshot without the last byte', bytes.subarray(0, -1), 'is cut off after 5272 bytes, after its last file'],
    ['a byte after the end', Buffer.concat([bytes, Buffer.alloc(1)]), 'has extra bytes after its end'],
    ['two snapshots in one', Buffer.concat([bytes, bytes]), 'has extra bytes after its end'],
    [
      'a changed byte of the data',
      changed(bytes, 1_700),
      'is damaged: the checksum of state.bin does not match SHA256SUMS',
    ],
    [
      'a changed byte of the trailer',
      changed(bytes, bytes.length - 8),
      'is damaged: its CRC-32 does not match the gzip trailer',
    ],
    [
      'no seal',
      snapshot([META, STATE, SUMS]),
      'lacks SHA256SUMS.sealed: the seal of the server failed in the last step',
    ],
    [
      'an empty seal',
      snapshot([META, STATE, SUMS, { name: SEALED.name, content: Buffer.alloc(0) }]),
      'has an empty SHA256SUMS.sealed: the seal of the server failed in the last step',
    ],
    ['no checksums', snapshot([META, STATE, SEALED]), 'lacks SHA256SUMS'],
    ['no data', snapshot([META, SUMS, SEALED]), 'lacks state.bin'],
    [
      'a file too many',
      snapshot([...FILES, { name: 'x\u001b[2J', content: Buffer.alloc(0) }]),
      'contains "x\\u001b[2J", which OpenBao would refuse',
    ],
    ['a file twice', snapshot([META, ...FILES]), 'contains meta.json twice'],
    [
      'a huge meta.json',
      snapshot([{ ...META, times: 1_000_000 }, STATE, SUMS, SEALED]),
      'has a meta.json of 184000000 bytes; OpenBao accepts less than 8192',
    ],
    [
      'checksums without the data',
      withSums(text.replace(/.*state.bin\n/, '')),
      'has no checksum for state.bin in SHA256SUMS',
    ],
    [
      'a checksum of a missing file',
      withSums(`${text}${'0'.repeat(64)}  other\n`),
      'has a checksum in SHA256SUMS for "other", which it does not contain',
    ],
    ['invalid checksums', withSums('<html>'), 'has an invalid line in SHA256SUMS'],
    [
      'a meta.json of something else',
      withMeta('{"Index":"one"}'),
      'has a meta.json that does not describe a Raft snapshot',
    ],
    ['a meta.json that is no JSON', withMeta('{'), 'has a meta.json that does not describe a Raft snapshot'],
    [
      'another length in meta.json',
      withMeta(META.content.toString().replace('"Size":300', '"Size":301')),
      'has 300 bytes of state.bin, but 301 according to meta.json',
    ],
  ])('%s', async (_name, damaged, description) => {
    expect(await refusal(damaged)).toBe(`the snapshot ${description}`);
  });

  test(
    'every prefix of a snapshot',
    async () => {
      const whole = snapshot(FILES, 6);
      const accepted: number[] = [];
      for (let length = 0; length < whole.length; length += 1) {
        if ((await refusal(whole.subarray(0, length))) === undefined) accepted.push(length);
      }
      expect(accepted).toEqual([]);
    },
    TIMEOUT_MS,
  );

  test(
    'a snapshot with any byte changed, except the six with time and system in the gzip header',
    async () => {
      const whole = snapshot(FILES, 6);
      const harmless: number[] = [];
      for (let at = 0; at < whole.length; at += 1) {
        if ((await refusal(changed(whole, at))) === undefined) harmless.push(at);
      }
      expect(harmless).toEqual([4, 5, 6, 7, 8, 9]);
    },
    TIMEOUT_MS,
  );

  test('every call after the first failure', async () => {
    const verifier = new ArchiveVerifier();
    await verifier.write(Buffer.concat([snapshot(FILES, 6), Buffer.alloc(1)]));
    await expect(verifier.end()).rejects.toThrow('after its end');
    await expect(verifier.write(Buffer.alloc(1))).rejects.toThrow('after its end');
    await expect(verifier.end()).rejects.toThrow('after its end');
    verifier.destroy();
  });

  test('every call after a failure in uncompressed blocks, which is found at once', async () => {
    const verifier = new ArchiveVerifier();
    const extended = Buffer.concat([snapshot(FILES, 0), Buffer.alloc(1)]);
    await expect(verifier.write(extended)).rejects.toThrow('after its end');
    await expect(verifier.end()).rejects.toThrow('after its end');
    verifier.destroy();
  });
});
