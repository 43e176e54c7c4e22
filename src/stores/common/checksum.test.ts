import { crc32 } from 'node:zlib';
import { describe, expect, test } from '@jest/globals';
import { crc32c } from '../../base/crc32c.ts';
import { combineCrc32, encodeCrc } from './checksum.ts';

describe('combineCrc32', () => {
  const text = Buffer.from('a snapshot in several parts, the last one short');

  test.each([0, 1, 7, 8, 20, text.length - 1, text.length])('gives the sum of the whole, cut at %i', (cut) => {
    const first = text.subarray(0, cut);
    const second = text.subarray(cut);
    expect(combineCrc32(crc32(first), crc32(second), second.length)).toBe(crc32(text));
  });

  test('is correct for parts of 10 MiB', () => {
    const part = Buffer.alloc(10 * 2 ** 20, 'part');
    expect(combineCrc32(crc32(part), crc32(part), part.length)).toBe(crc32(part, crc32(part)));
  });
});

test('encodeCrc writes the check value as S3 does', () => {
  expect(encodeCrc(crc32(Buffer.from('123456789')))).toBe('y/Q5Jg==');
});

const ascending = Buffer.from(Array.from({ length: 32 }, (_, i) => i));

describe('crc32c', () => {
  test.each([
    ['nothing', Buffer.alloc(0), 0],
    ['the check value of the algorithm', Buffer.from('123456789'), 0xe3069283],
    ['32 zeros (RFC 3720)', Buffer.alloc(32), 0x8a9136aa],
    ['32 ones (RFC 3720)', Buffer.alloc(32, 0xff), 0x62a8ab43],
    ['0 to 31 (RFC 3720)', ascending, 0x46dd794e],
    ['31 to 0 (RFC 3720)', Buffer.from(ascending).reverse(), 0x113fdb5c],
  ])('gives the published value for %s', (_name, bytes, expected) => {
    expect(crc32c(bytes)).toBe(expected);
  });

  test('continues from the checksum of what came before, wherever the cut is', () => {
    const bytes = Buffer.alloc(100, 'a text that repeats ');
    for (let cut = 0; cut <= bytes.length; cut += 1) {
      expect(crc32c(bytes.subarray(cut), crc32c(bytes.subarray(0, cut)))).toBe(crc32c(bytes));
    }
  });

  test('is written as Google does', () => {
    expect(encodeCrc(crc32c(Buffer.from('123456789')))).toBe('4waSgw==');
  });
});
