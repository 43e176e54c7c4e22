import { expect, test } from '@jest/globals';
import { versionOf } from '../../src/model/image-version.ts';
import { latestNightly } from './nightly.ts';

test('the latest nightly build is that of the highest version, and its tag is a version', () => {
  const image = latestNightly([
    '2.10.0-nightly202612230101',
    '2.10.0-nightly202612240912',
    '2.9.3-nightly202612250101',
    'sha256-0123.sig',
  ]);
  expect(versionOf(image)).toBe('2.10.0-nightly202612240912');
});

test('tags of an unknown format are an error', () => {
  expect(() => latestNightly(['latest'])).toThrow('has no tag like');
});
