import { describe, expect, test } from '@jest/globals';
import { backoffDelay } from './backoff.ts';
import { resendDelay } from './transport.ts';

type Fault = Parameters<typeof resendDelay>[1];

test('delays double up to the maximum, with up to 50% jitter', () => {
  const backoff = { first: 100, longest: 1_000 };
  expect([1, 2, 3, 4, 5, 2_000].map((failures) => backoffDelay(failures, backoff, () => 0))).toEqual([
    100, 200, 400, 800, 1_000, 1_000,
  ]);
  expect(backoffDelay(3, backoff, () => 0.999)).toBeCloseTo(200, -1);
});

describe('a request that failed', () => {
  const refused = (status: number): Fault => ({ status, retryable: status >= 429, retryAfter: undefined });

  test('is retried after a transient error, four attempts in total', () => {
    expect(resendDelay({ verb: 'get' }, refused(503), 1)).toBeGreaterThan(0);
    expect(resendDelay({ verb: 'get' }, refused(503), 4)).toBeUndefined();
    expect(resendDelay({ verb: 'get' }, refused(403), 1)).toBeUndefined();
  });

  test('with 401 is retried once, immediately, since tokens are rotated', () => {
    expect(resendDelay({ verb: 'get' }, refused(401), 1)).toBe(0);
    expect(resendDelay({ verb: 'get' }, refused(401), 2)).toBeUndefined();
  });

  test('waits for Retry-After, up to 30 seconds', () => {
    const busy = { ...refused(429), retryAfter: 7_000 };
    expect(resendDelay({ verb: 'create' }, busy, 1)).toBe(7_000);
    expect(resendDelay({ verb: 'create' }, { ...busy, retryAfter: 900_000 }, 1)).toBe(30_000);
  });

  test('is not retried if it may have been applied and is not idempotent', () => {
    expect(resendDelay({ verb: 'create' }, refused(503), 1)).toBeUndefined();
    expect(resendDelay({ verb: 'apply' }, refused(503), 1)).toBeGreaterThan(0);
  });
});
