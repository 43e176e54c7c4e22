import { expect, test } from '@jest/globals';
import type { VerifiedArchive } from './archive.ts';
import { parseManifest, requireDescribed } from './manifest.ts';
import { aManifest } from './testing/manifest.ts';

const MANIFEST = aManifest();

test('a manifest is read as it was written', () => {
  expect(parseManifest(JSON.stringify(MANIFEST))).toEqual(MANIFEST);
});

test('a source that only later programs know makes no backup unreadable', () => {
  const source = { role: 'standby', address: 'https://bao-2:8200' };
  expect(parseManifest(JSON.stringify({ ...MANIFEST, source })).source).toEqual(source);
  const later = { ...MANIFEST, source: { role: 'archive' } };
  expect(parseManifest(JSON.stringify(later))).toEqual(MANIFEST);
});

test('fields that later programs add are ignored', () => {
  expect(parseManifest(JSON.stringify({ ...MANIFEST, further: { a: 1 } }))).toEqual(MANIFEST);
});

test.each<[string, string]>([
  ['', 'is not a backup manifest: it is no JSON object'],
  ['[]', 'is not a backup manifest'],
  [JSON.stringify({ ...MANIFEST, version: 2 }), 'has version 2, but this program only knows version 1'],
  [JSON.stringify({ ...MANIFEST, sha256: 'abc' }), 'is not a backup manifest: sha256: is not a SHA-256 in hex'],
  [JSON.stringify({ ...MANIFEST, raft: { index: 1 } }), 'is not a backup manifest: raft.term:'],
])('%.30s… is refused with its name', (text, description) => {
  expect(() => parseManifest(text, 'x.snap.json')).toThrow(`x.snap.json: ${description}`);
});

test('an object is held against its manifest', () => {
  const verified: VerifiedArchive = { ...MANIFEST, members: [], sealedSums: Buffer.alloc(0) };
  expect(() => requireDescribed(MANIFEST, verified)).not.toThrow();
  expect(() => requireDescribed(MANIFEST, { ...verified, bytes: 5 })).toThrow(
    `${MANIFEST.key}: its length is 5, but 16314 according to its manifest`,
  );
  expect(() => requireDescribed(MANIFEST, { ...verified, raft: { index: 39, term: 4 } })).toThrow(
    'its Raft term is 4, but 3',
  );
});
