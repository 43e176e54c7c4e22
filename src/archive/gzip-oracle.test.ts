import { constants, gunzipSync, gzipSync } from 'node:zlib';
import { expect, test } from '@jest/globals';
import { Failure } from '../base/failure.ts';
import { forAll, oracleTimeout, type Random } from '../base/testing/oracle.ts';
import { GzipReader } from './gzip.ts';

/** Undefined if the input is refused or incomplete. */
async function unpack(chunks: readonly Buffer[]): Promise<Buffer | undefined> {
  const output: Buffer[] = [];
  const reader = new GzipReader((bytes) => output.push(Buffer.from(bytes)), { inPlace: true });
  try {
    for (const chunk of chunks) {
      await reader.write(chunk);
      // Callers reuse their buffers.
      chunk.fill(0);
    }
    return (await reader.end()) ? Buffer.concat(output) : undefined;
  } catch (error) {
    if (error instanceof Failure) return undefined;
    throw error;
  } finally {
    reader.close();
  }
}

/** Mostly small; sometimes the packed or the unpacked bytes end near the reader's batch size of 1 MiB. */
function generate(random: Random): { content: Buffer; packed: Buffer } {
  if (random.chance(0.04)) {
    const level = random.int(0, 1);
    const overhead = level === 0 ? gzipSync(Buffer.alloc(2 ** 20), { level }).length - 2 ** 20 - 18 : 0;
    const content = Buffer.alloc(2 ** 20 - overhead + random.int(-10, 10), random.bytes(999));
    return { content, packed: gzipSync(content, { level }) };
  }
  const content = Buffer.concat(
    random.list(0, 5, () => Buffer.alloc(random.int(0, 600), random.bytes(random.int(1, 300)))),
  );
  const strategy = random.pick([constants.Z_DEFAULT_STRATEGY, constants.Z_FIXED, constants.Z_HUFFMAN_ONLY]);
  return { content, packed: gzipSync(content, { level: random.int(0, 9), strategy }) };
}

test(
  'what zlib packs is unpacked, and after a mutation only to the bytes that zlib returns',
  async () => {
    await forAll(60, async (random) => {
      const { content, packed } = generate(random);
      expect((await unpack(random.chunks(packed)))?.equals(content)).toBe(true);
      const mutated = random.mutate(packed, ['\0', '\x1f\x8b\x08\0', gzipSync('').toString('latin1')]);
      const ours = await unpack(random.chunks(mutated));
      if (ours !== undefined) expect(ours.equals(gunzipSync(mutated))).toBe(true);
    });
  },
  oracleTimeout(),
);
