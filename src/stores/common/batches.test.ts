import { PassThrough, Readable } from 'node:stream';
import { setImmediate } from 'node:timers/promises';
import { expect, test } from '@jest/globals';
import { batchesOf } from './batches.ts';

test('a slow reader gets all bytes, and the response waits for it', async () => {
  const pieces = Array.from({ length: 300 }, (_, index) => Buffer.alloc(16_000, index));
  const batches: Buffer[] = [];
  for await (const batch of batchesOf(Readable.from(pieces, { objectMode: false }))) {
    await setImmediate();
    batches.push(Buffer.from(batch));
  }
  expect(Buffer.concat(batches).equals(Buffer.concat(pieces))).toBe(true);
  expect(batches.length).toBeLessThan(30);
  expect(Math.max(...batches.map(({ length }) => length))).toBeLessThan(2 ** 20);
});

test.each([
  [new Error('reset'), 'reset'],
  [undefined, 'Premature close'],
])('what arrived before a response broke (%s) is passed on first', async (error, message) => {
  const body = new PassThrough();
  const batches = batchesOf(body)[Symbol.asyncIterator]();
  body.write('first');
  expect(String((await batches.next()).value)).toBe('first');
  body.write('second');
  await setImmediate();
  body.destroy(error);
  await setImmediate();
  expect(String((await batches.next()).value)).toBe('second');
  await expect(batches.next()).rejects.toThrow(message);
});

test('leaving the loop ends the response', async () => {
  const body = new PassThrough();
  body.write('first');
  for await (const batch of batchesOf(body)) if (batch.length > 0) break;
  expect(body.destroyed).toBe(true);
});
