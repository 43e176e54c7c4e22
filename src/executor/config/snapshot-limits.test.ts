import { expect, test } from '@jest/globals';
import { exceededLimit } from '../../openbao/limits.ts';
import { snapshotLimits } from './snapshot-limits.ts';

test.each([
  [{}, 0.9e9, 60],
  [{}, 10e9, 160],
  [{ timeBudget: 3_600_000 }, 10e9, 60],
])('with the settings %j, reading %d bytes may take %d minutes', (settings, bytes, minutes) => {
  const flowing = { begun: 0, firstByte: 0, bytes, signs: [], readerIsBehind: false, isFromStandby: false };
  const at = (now: number) => exceededLimit('bao', snapshotLimits(settings), { ...flowing, lastByte: now }, now);
  expect(at(minutes * 60_000)).toBeUndefined();
  expect(at(minutes * 60_000 + 1)).toMatchObject({ code: 'yielded' });
});
