import { expect, test } from '@jest/globals';
import { heldBy, mayTake, observeLease, released } from './lease.ts';

const at = new Date('2026-01-02T03:04:05.678Z');

test('a lease expires by our own clock, regardless of its renewTime', () => {
  const ancient = heldBy('other', {}, new Date(0), 15_000);
  const first = observeLease(ancient, undefined, 1_000);
  expect(mayTake(first, 'me', 1_000, 15_000)).toBe(false);
  const later = observeLease({ ...ancient }, first, 15_999);
  expect(mayTake(later, 'me', 15_999, 15_000)).toBe(false);
  expect(mayTake(later, 'me', 16_000, 15_000)).toBe(true);
  const renewed = observeLease(heldBy('other', ancient, at, 15_000), later, 16_000);
  expect(mayTake(renewed, 'me', 30_999, 15_000)).toBe(false);
});

test('our own lease and a released one can be taken at once', () => {
  const mine = heldBy('me', {}, at, 15_000);
  expect(mayTake(observeLease(mine, undefined, 0), 'me', 0, 15_000)).toBe(true);
  expect(mayTake(observeLease(released(mine, at), undefined, 0), 'other', 0, 15_000)).toBe(true);
});

test('renewing keeps the time it was taken, another holder counts as a transition', () => {
  const taken = heldBy('me', {}, at, 15_000);
  expect(taken).toEqual({
    holderIdentity: 'me',
    leaseDurationSeconds: 15,
    acquireTime: '2026-01-02T03:04:05.678000Z',
    renewTime: '2026-01-02T03:04:05.678000Z',
    leaseTransitions: 1,
  });
  const later = new Date(at.getTime() + 2_000);
  expect(heldBy('me', taken, later, 15_000)).toEqual({ ...taken, renewTime: '2026-01-02T03:04:07.678000Z' });
  expect(heldBy('other', released(taken, later), later, 15_000).leaseTransitions).toBe(2);
});
