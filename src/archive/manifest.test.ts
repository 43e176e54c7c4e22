import { expect, test } from '@jest/globals';
import type { VerifiedArchive } from './archive.ts';
import { requireDescribed } from './manifest.ts';
import { aManifest } from './testing/manifest.ts';

const MANIFEST = aManifest();

test('an object is held against its manifest', () => {
  const { bytes, sha256, entries, raft } = MANIFEST;
  const verified: VerifiedArchive = { bytes, sha256, entries, raft, members: [], sealedSums: Buffer.alloc(0) };
  expect(() => requireDescribed(MANIFEST, verified)).not.toThrow();
  expect(() => requireDescribed(MANIFEST, { ...verified, bytes: 5 })).toThrow(
    `${MANIFEST.key}: its length is 5, but 16314 according to its manifest`,
  );
  expect(() => requireDescribed(MANIFEST, { ...verified, raft: { index: 39, term: 4 } })).toThrow(
    'its Raft term is 4, but 3',
  );
});
