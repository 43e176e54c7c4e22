import { expect, test } from '@jest/globals';
import { exceededLimit, type SnapshotLimits, type SnapshotProgress } from './limits.ts';

const limits: SnapshotLimits = {
  healthSilence: 3_000,
  stall: 30_000,
  floorRate: 100_000,
  grace: 30_000,
  budget: 600_000,
};

/** A snapshot that has come along well for `now` milliseconds, but for `progress`. */
const at = (now: number, progress: Partial<SnapshotProgress> = {}): ReturnType<typeof exceededLimit> => {
  const well = {
    begun: 0,
    firstByte: 0,
    lastByte: now,
    bytes: now * 1_000,
    signs: [{ of: 'https://bao', at: now }],
    readerIsBehind: false,
    isFromStandby: false,
  };
  return exceededLimit('https://bao', limits, { ...well, ...progress }, now);
};

test('a snapshot that comes along may be read until the budget is spent', () => {
  expect(at(600_000)).toBeUndefined();
  expect(at(600_001)).toMatchObject({ code: 'yielded', hint: expect.stringContaining('--time-budget') });
});

test('a big database may take minutes before its first byte', () => {
  expect(at(500_000, { firstByte: undefined, lastByte: 0, bytes: 0 })).toBeUndefined();
});

test('a server that gives no sign is left alone, before its first byte too', () => {
  for (const firstByte of [undefined, 0]) {
    const signs = [
      { of: 'https://bao', at: 9_000 },
      { of: 'https://leader', at: 6_000 },
    ];
    expect(at(9_000, { firstByte, signs })).toBeUndefined();
    expect(at(9_001, { firstByte, signs })).toMatchObject({
      code: 'no-leader',
      message: expect.stringContaining('https://leader: no response for 3.0 s'),
      hint: expect.stringContaining('--health-silence'),
    });
  }
});

test('a stall names the side that stands still', () => {
  const stalled = { lastByte: 10_000, bytes: 50_000_000 };
  expect(at(40_000, stalled)).toBeUndefined();
  expect(at(40_001, stalled)?.message).toMatch(/^https:\/\/bao sent no data for 30\.0 s after 50\.0 MB/);
  expect(at(40_001, { ...stalled, readerIsBehind: true })?.message).toMatch(/^the store accepted no data/);
});

test('the lowest rate counts only after its grace, and from the first byte on', () => {
  expect(at(30_000, { bytes: 1 })).toBeUndefined();
  expect(at(30_001, { bytes: 1 })).toMatchObject({
    code: 'yielded',
    hint: expect.stringContaining('--min-rate'),
  });
  expect(at(130_001, { firstByte: 100_001, bytes: 1 })).toBeUndefined();
});

test.each<[string, Partial<SnapshotProgress>, string]>([
  ['a standby that sends nothing', { lastByte: 0 }, 'server-failed'],
  ['a standby that sends slowly', { bytes: 1 }, 'server-failed'],
  ['a store that takes nothing', { lastByte: 0, readerIsBehind: true }, 'yielded'],
])('the next try goes to the leader after %s: %o is %s', (_what, progress, code) => {
  expect(at(30_001, { ...progress, isFromStandby: true })).toMatchObject({ code });
});
