import { crc32, deflateRawSync, gzipSync } from 'node:zlib';
import { expect, test } from '@jest/globals';
import { GzipReader } from './gzip.ts';
import { noise } from './testing/generate.ts';

/** What a reader unpacks from chunks whose memory is reused; undefined if it refuses them. */
async function unpack(packed: Buffer, chunkSize: number, inPlace = true): Promise<string | undefined> {
  const pieces: Buffer[] = [];
  const reader = new GzipReader((piece) => pieces.push(Buffer.from(piece)), { inPlace });
  const chunk = Buffer.alloc(chunkSize);
  try {
    for (let at = 0; at < packed.length; at += chunkSize)
      await reader.write(chunk.subarray(0, packed.copy(chunk, 0, at)));
    return (await reader.end()) ? Buffer.concat(pieces).toString('latin1') : undefined;
  } catch {
    return undefined;
  } finally {
    reader.close();
  }
}

function storedBlock(content: Buffer, isLast = false): Buffer {
  const header = Buffer.from([Number(isLast), 0, 0, 0, 0]);
  header.writeUInt16LE(content.length, 1);
  header.writeUInt16LE(content.length ^ 0xffff, 3);
  return Buffer.concat([header, content]);
}

function gzipOf(blocks: readonly Buffer[], content: Buffer): Buffer {
  const trailer = Buffer.alloc(8);
  trailer.writeUInt32LE(crc32(content));
  trailer.writeUInt32LE(content.length, 4);
  return Buffer.concat([gzipSync('').subarray(0, 10), ...blocks, trailer]);
}

test.each([[[100]], [[65_535]], [[20_000, 0, 20_000, 7]], [[65_535, 65_535, 1_000]]])(
  'a compressed block may refer to stored blocks of %j bytes',
  async (sizes) => {
    const stored = noise(sizes.reduce((sum, size) => sum + size));
    let at = 0;
    const blocks = sizes.map((size) => storedBlock(stored.subarray(at, (at += size))));
    const repeated = stored.subarray(-32_000);
    const compressed = deflateRawSync(repeated, { dictionary: stored });
    expect(compressed.length).toBeLessThan(repeated.length / 2);
    const content = Buffer.concat([stored, repeated]);
    const packed = gzipOf([...blocks, compressed], content);
    for (const chunkSize of [97, 40_000, packed.length])
      expect(await unpack(packed, chunkSize)).toBe(content.toString('latin1'));
  },
);

test.each([1, 3, 100])(
  'stored blocks in chunks of %i bytes are accepted exactly when zlib accepts them',
  async (size) => {
    const one = Buffer.from('one');
    const two = Buffer.from('two');
    const none = Buffer.alloc(0);
    const blocks = [storedBlock(one), storedBlock(none), storedBlock(two), storedBlock(none, true)];
    const whole = gzipOf(blocks, Buffer.from('onetwo'));
    expect(await unpack(whole, size)).toBe('onetwo');
    const variants = [...whole.entries()].flatMap(([at, byte]) => [
      whole.subarray(0, at),
      ...[1, 2, 4, 128].map((bit) => Buffer.from(whole.with(at, byte ^ bit))),
    ]);
    for (const variant of [...variants, Buffer.concat([whole, one])])
      expect(await unpack(variant, size)).toBe(await unpack(variant, size, false));
  },
);
