import { expect, test } from '@jest/globals';
import { lossMetrics } from './loss-metrics.ts';

const now = new Date(5_000);

test.each([
  ['one has vanished beside retention', { count: 9, pruned: 0 }, true, 5],
  ['most have vanished', { count: 4, pruned: 0 }, false, 5],
  ['one more has vanished than prune has deleted', { count: 1, pruned: 8 }, false, 5],
  ['prune has deleted most', { count: 1, pruned: 9 }, false, undefined],
  ['a few have expired without retention', { count: 8, pruned: 0 }, false, undefined],
  ['the record of prune could not be read', { count: 1 }, true, undefined],
])('the time of the last loss when, of ten backups, %s', (_what, found, hasRetention, lastLoss) => {
  const data = { inventory: { bytes: 1, ...found } };
  expect(lossMetrics({ accounted: 10, lastLoss: undefined }, data, { now, hasRetention }).lastLoss).toBe(lastLoss);
});

test.each([
  ['is a loss if the oldest is still there', '01', 5],
  ['is taken for a lifecycle rule if the oldest is gone', '03', undefined],
])('without retention, a few missing backups: it %s', (_what, second, lastLoss) => {
  const oldest = `ns/bao/19700101T0000${second}.000Z-manual-1a2b3c4d.snap`;
  const data = { inventory: { bytes: 1, count: 8, pruned: 0, oldest } };
  const before = { accounted: 10, oldest: 1, lastLoss: undefined };
  expect(lossMetrics(before, data, { now, hasRetention: false })).toEqual({
    accounted: 8,
    oldest: Number(second),
    lastLoss,
  });
});
