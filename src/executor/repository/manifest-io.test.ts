import { expect, test } from '@jest/globals';
import { aManifest } from '../../archive/testing/manifest.ts';
import { parseManifest } from './manifest-io.ts';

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
  [JSON.stringify({ ...MANIFEST, version: 3 }), 'has version 3, but this program only knows versions up to 2'],
  [JSON.stringify({ ...MANIFEST, sha256: 'abc' }), 'is not a backup manifest: sha256: is not a SHA-256 in hex'],
  [JSON.stringify({ ...MANIFEST, raft: { index: 1 } }), 'is not a backup manifest: raft.term:'],
])('%.30s… is refused with its name', (text, description) => {
  expect(() => parseManifest(text, 'x.snap.json')).toThrow(`x.snap.json: ${description}`);
});
