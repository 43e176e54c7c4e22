import { expect, test } from '@jest/globals';
import { Failure } from '../../base/failure.ts';
import { IS_MISSING, NOT_AS_SENT, NOT_CHECKED, writeAndCheck } from './checked-write.ts';
import type { LiveServer } from './server.ts';

const RESET = new Failure('server-unreachable', 'connection reset');
const REFUSED = new Failure('config', 'was changed in the meantime');

/** Each send and each read takes the next of its results. @returns the failure, and how many were left */
async function write(sends: (Failure | 'accepted')[], reads: (Failure | 'there' | 'missing')[], lags = 0) {
  const mayBeElecting = () => Promise.resolve(lags-- > 0);
  const live = { node: { mayBeElecting }, signal: new AbortController().signal } as unknown as LiveServer;
  const take = <T>(results: (Failure | T)[]): Promise<T> => {
    const result = results.shift() ?? new Failure('internal', 'one request too many');
    return result instanceof Failure ? Promise.reject(result) : Promise.resolve(result);
  };
  const failure = await writeAndCheck(live, {
    path: 'kv/a',
    send: () => take(sends),
    findDifference: async () => ((await take(reads)) === 'there' ? undefined : IS_MISSING),
  }).catch((error: unknown) => error);
  expect([sends, reads]).toEqual([[], []]);
  return failure;
}

test('a write that a new leader shows late is sent once, and counts', async () => {
  expect(await write(['accepted'], ['missing', 'missing', 'there'], 5)).toBeUndefined();
});

test('a write that never shows does not count, however long an election may take', async () => {
  expect(await write(['accepted'], ['missing', 'missing', 'missing'], 2)).toMatchObject({ reason: NOT_AS_SENT });
});

test('a refusal by the leader is neither repeated nor read back', async () => {
  expect(await write([REFUSED], [])).toBe(REFUSED);
});

test('a write that an election has cut off is sent again if it is missing', async () => {
  expect(await write([RESET, 'accepted'], ['missing', 'there'], 5)).toBeUndefined();
});

test('a second try that meets the first one does not deny it', async () => {
  expect(await write([RESET, REFUSED], ['missing', 'there'], 5)).toBeUndefined();
  expect(await write([RESET, REFUSED], ['missing', RESET], 1)).toMatchObject({ reason: NOT_CHECKED });
});
