import { expect, test } from '@jest/globals';
import { protectionIn } from './protection.ts';

const softDeletePolicy = { retentionDurationSeconds: '604800' };

test.each([
  [{ softDeletePolicy: { retentionDurationSeconds: '0' } }, { kind: 'nothing' }],
  [{ versioning: { enabled: true } }, { kind: 'versions' }],
  [{ softDeletePolicy }, { kind: 'soft-delete', days: 7 }],
  [
    { softDeletePolicy, retentionPolicy: { retentionPeriod: '2592000', isLocked: true } },
    { kind: 'lock', days: 30, removable: false },
  ],
  [{ retentionPolicy: { retentionPeriod: '43200' } }, { kind: 'lock', days: 0.5, removable: true }],
])('a bucket with %j is protected by %j', (metadata, protection) => {
  expect(protectionIn(metadata)).toEqual(protection);
});
