import { readdir, readFile } from 'node:fs/promises';
import { join } from 'node:path';
import { expect, test } from '@jest/globals';
import { IMAGES } from '../../emulators/images.ts';

const SAMPLES = join(import.meta.dirname, '../../docs/samples');

test('samples name only pinned images, which a cluster without a registry can be given', async () => {
  const files = await readdir(SAMPLES);
  const texts = await Promise.all(files.map((file) => readFile(join(SAMPLES, file), 'utf8')));
  const named = texts.join('\n').match(/(?<=\bimage: )[^\s,}]+/g) ?? [];
  expect(named).toContain(IMAGES.seaweedfs);
  expect(Object.values(IMAGES)).toEqual(expect.arrayContaining(named));
});
