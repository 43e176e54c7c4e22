import { expect, test } from '@jest/globals';
import { withoutAcceptedHolds } from './earlier-targets.ts';
import { statusFor } from './history.ts';

const retentionHeld = {
  reason: 'EntriesLost' as const,
  message: 'an engine is gone',
  backup: 'old/team/bao/2.snap',
};
const moved = statusFor({ target: 's3://old', count: 2, retentionHeld }, 's3://new');

test('a hold stays with its target when that changes', () => {
  expect(moved.earlierTargets).toMatchObject([{ target: 's3://old', retentionHeld }]);
  expect(statusFor({ ...moved, target: 's3://new', count: 1 }, 's3://third').earlierTargets).toMatchObject([
    { target: 's3://new' },
    { retentionHeld },
  ]);
});

test.each([undefined, 'team/bao/1.snap', 'team/bao/3.snap'])('accepting %s does not end it', (accepted) => {
  expect(withoutAcceptedHolds(moved, accepted)).toEqual(moved);
});

test('accepting its backup does', () => {
  expect(withoutAcceptedHolds(moved, retentionHeld.backup).earlierTargets).toEqual([{ target: 's3://old', count: 2 }]);
});
