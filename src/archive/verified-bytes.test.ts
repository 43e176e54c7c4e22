import { createHash } from 'node:crypto';
import { Readable } from 'node:stream';
import { expect, test } from '@jest/globals';
import { verifiedBytes } from './verify-stream.ts';

const VERIFIED = { bytes: 6, sha256: createHash('sha256').update('abcdef').digest('hex') };

async function pass(pieces: readonly string[]): Promise<{ sent: string; error?: unknown }> {
  const chunks = Readable.from(pieces.map((piece) => Buffer.from(piece)));
  let sent = '';
  try {
    for await (const chunk of verifiedBytes(chunks, VERIFIED, 'key')) sent += chunk.toString();
    return { sent };
  } catch (error) {
    return { sent, error };
  }
}

test('the bytes that were verified are passed on', async () => {
  expect(await pass(['ab', 'cd', 'ef', ''])).toEqual({ sent: 'abcdef' });
});

test.each([[['aX', 'cd', 'ef']], [['ab', 'cd', 'eX']], [['ab', 'cd']], [['ab', 'cd', 'ef', 'g']], [['ab', 'cdefg']]])(
  'an object that has changed to %j is never sent in its full length',
  async (pieces) => {
    const { sent, error } = await pass(pieces);
    expect(error).toMatchObject({ code: 'snapshot-unproven' });
    expect(sent.length).toBeLessThan(VERIFIED.bytes);
  },
);
