import { expect, test } from '@jest/globals';
import type { Inventory } from '../api/report.ts';
import type { BackupStatus } from '../health/history.ts';
import { assessLoss, type BucketSighting } from '../health/intact.ts';
import { intactFinding } from './decisions.ts';

const at = (hour: number): Date => new Date(Date.UTC(2026, 11, 18, hour));
const iso = (hour: number): string => at(hour).toISOString();
const NAMES = { namespace: 'team', cluster: 'bao' };
const BEFORE: BackupStatus = { count: 10, lastListing: { time: iso(3), oldest: 'a', pruned: 0 } };

/** A listing at 4 o'clock that lacks some of the ten backups. */
function listing(
  missing: number,
  inventory: Partial<Inventory> = {},
  more: Partial<BucketSighting> = {},
): BucketSighting {
  const found = { count: 10 - missing, bytes: 1, oldest: 'b', pruned: 0, ...inventory };
  return { missing, inventory: found, ended: at(4), isAlone: true, hasRetention: true, ...more };
}

test.each([
  ['one backup is gone beside retention', listing(1), 1],
  ['one is gone from the middle, without retention', listing(1, { oldest: 'a' }, { hasRetention: false }), 1],
  ['one more is gone than prune has deleted', listing(9, { pruned: 8 }, { hasRetention: false }), 1],
  ['most are gone, and it is unknown what prune has deleted', listing(6, { pruned: undefined }), 6],
  ['prune has deleted most of them', listing(9, { pruned: 9 }, { hasRetention: false }), undefined],
  ['the oldest expire without retention', listing(2, {}, { hasRetention: false }), undefined],
  ['a few are gone, and it is unknown what prune has deleted', listing(2, { pruned: undefined }), undefined],
  ['another run has overlapped', listing(1, {}, { isAlone: false }), undefined],
  ['the operator may have missed runs', listing(1, {}, { ended: at(9) }), undefined],
])('KEY-2: the loss when %s', (_what, seen, count) => {
  expect(assessLoss(BEFORE, seen, at(4)).fields.lastLoss?.count).toBe(count);
});

test('a failed run may have deleted a few backups without a report', () => {
  expect(assessLoss({ ...BEFORE, consecutiveFailures: 1 }, listing(1), at(4)).fields.lastLoss).toBeUndefined();
});

test('an overwrite is reported once, and the condition ends after a day', () => {
  const seen = listing(0, { overwritten: { count: 2, first: iso(3), last: iso(3) } });
  const status = { ...BEFORE, ...assessLoss(BEFORE, seen, at(4)).fields };
  expect(status.lastLoss).toEqual({ time: iso(4), count: 0, overwritten: 2 });
  expect(assessLoss(status, seen, at(5)).fields.lastLoss).toBeUndefined();
  expect(intactFinding(BEFORE, NAMES, at(4))).toEqual([]);
  expect(intactFinding(status, NAMES, at(27))).toMatchObject([{ status: 'False', reason: 'Overwritten' }]);
  expect(intactFinding(status, NAMES, at(28))).toMatchObject([{ status: 'True', reason: 'NoRecentLoss' }]);
});

test('for a versioned bucket the command goes back to before the first of several losses', () => {
  const once = { ...BEFORE, ...assessLoss(BEFORE, listing(1, { versioned: true }), at(4)).fields };
  const twice = assessLoss(once, listing(1, { versioned: true }, { ended: at(5) }), at(5)).fields;
  expect(twice.lastLoss?.time).toBe(iso(5));
  expect(intactFinding(twice, NAMES, at(5))[0]?.message.split('\n')[1]).toBe(
    'kubectl openbao restore bao --as-of=2026-12-18T03:00:01.000Z --namespace=team',
  );
});
