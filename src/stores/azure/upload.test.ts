import { randomBytes } from 'node:crypto';
import { StorageCRC64Calculator } from '@azure/storage-common';
import { expect, test } from '@jest/globals';
import { crc64 } from './upload.ts';

test('gives the published check value, lowest byte first', async () => {
  const sum = await crc64(Buffer.from('123456789'));
  expect(Buffer.from(sum).toString('hex')).toBe('8898790a86148bae');
});

test('gives for slices what the calculator gives for the whole', async () => {
  const bytes = randomBytes(700_001);
  const sum = await crc64(bytes);
  expect(sum).toEqual(new StorageCRC64Calculator().final(bytes, bytes.length));
});
