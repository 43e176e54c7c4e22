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
  expect(lossMetrics({ accounted: 10, lastLoss: undefined }, data, { now, hasRetention }).lastLoss).toBe(
    lastLoss,
  );
});
