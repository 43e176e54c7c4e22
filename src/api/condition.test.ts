import { expect, test } from '@jest/globals';
import { clusterStatusSchema } from './cluster/status.ts';
import { blockingStall, type Condition, findCondition, type Finding } from './condition.ts';
import type { Reason } from './reasons.ts';

const SINCE = { message: '', lastTransitionTime: '2026-07-01T12:00:00Z' };
const STALLED: Condition = { type: 'Stalled', status: 'True', reason: 'LastCopy', ...SINCE };

// The type check fails if the compiler accepts one of the marked lines.
test('the compiler refuses a misspelt type or reason, and the reason of another condition', () => {
  // @ts-expect-error -- the type is CertificatesValid
  expect(findCondition([STALLED], 'CertificateValid')).toBeUndefined();
  // @ts-expect-error -- the reason is MemberStuck
  expect(blockingStall([STALLED])?.reason === 'MemberStuk').toBe(false);
  // @ts-expect-error -- the reason is LastCopy
  const atRisk: readonly Reason<'Stalled'>[] = ['LastCoppy'];
  expect(atRisk).not.toContain(STALLED.reason);
  // @ts-expect-error -- Proven is a reason of BackupHealthy
  expect(findCondition([STALLED], 'Stalled')?.reason === 'Proven').toBe(false);
  // @ts-expect-error -- nor can it be written
  const finding: Finding = { type: 'Stalled', status: 'True', reason: 'Proven', message: '' };
  expect(findCondition([finding], 'BackupHealthy')).toBeUndefined();
});

test('a status with the types and reasons of another release is read as it is', () => {
  const stalled = { ...STALLED, reason: 'OfALaterRelease' };
  const status = {
    conditions: [stalled, { ...stalled, type: 'OfALaterRelease' }],
    backup: {
      retentionHeld: { reason: 'OfALaterRelease', message: '', backup: 'key' },
      unusable: { reason: 'OfALaterRelease', backup: 'key' },
      verdict: { latest: 'key', doubt: { reason: 'OfALaterRelease' } },
      copies: [{ name: 'offsite', target: 's3://far', reason: 'OfALaterRelease', message: '' }],
    },
  };
  const read = clusterStatusSchema.parse(status);
  expect(read).toEqual(status);
  expect(blockingStall(read.conditions)).toEqual(stalled);
});

test('of several findings of one type, the last one is found', () => {
  const later: Condition = { ...STALLED, reason: 'QuorumLost' };
  expect(findCondition([STALLED, later], 'Stalled')).toBe(later);
});
