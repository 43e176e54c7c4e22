import { describe, expect, test } from '@jest/globals';
import { objectKey } from '../archive/keys.ts';
import { shortId } from '../archive/short-id.ts';
import { aManifest } from '../archive/testing/manifest.ts';
import { EMPTY_PAST } from './history.ts';
import { type RetentionPlan } from './retention.ts';
import { firstOfPeriods } from './retention-calendar.ts';
import { wantedInCopy } from './retention-copy.ts';
import { type Limits, parseLimits } from './retention-limits.ts';
import { contentsWith, DAY_MS } from './testing/days.ts';
import { type GivenBackups, type MarkedBackup, planWithMarks } from './testing/past.ts';

const LOCATION = { pathPrefix: 'all', namespace: 'ns', cluster: 'bao', clusterId: aManifest().cluster.id };

/** Backups with these dates, in the order in which they were made. */
function made(...dates: readonly (string | readonly [string, Partial<MarkedBackup>])[]): MarkedBackup[] {
  return dates.map((each, index) => {
    const [date, { kind = 'scheduled', ...changes }] = typeof each === 'string' ? [each, {}] : each;
    const time = new Date(date);
    const key = objectKey({ ...LOCATION, kind, time });
    return aManifest({ key, kind, started: time, finished: time, raft: { index, term: 1 }, ...changes });
  });
}

/** The plan of the run that has made the last backup. */
function plan(manifests: readonly MarkedBackup[], limits: Limits, more: Partial<GivenBackups> = {}): RetentionPlan {
  const verified = manifests.at(-1) as MarkedBackup;
  const { modified = new Map(manifests.map(({ key, finished }) => [key, finished])) } = more;
  const now = new Date(Math.min(verified.finished.getTime(), modified.get(verified.key)?.getTime() ?? 0));
  const stored = { verified, manifests, modified, withoutObject: [], ...more };
  return planWithMarks(stored, { ...limits, abandonedAfter: DAY_MS }, now);
}

/** The positions of the backups that are kept. */
function kept(manifests: readonly MarkedBackup[], limits: Limits, more?: Partial<GivenBackups>): number[] {
  const keys = plan(manifests, limits, more).keep.map(({ key }) => key);
  return [...manifests.keys()].filter((at) => keys.includes(manifests[at]?.key ?? ''));
}

const storedAt = (manifests: readonly MarkedBackup[], ...dates: string[]): Pick<GivenBackups, 'modified'> => ({
  modified: new Map(manifests.map(({ key, finished }, at) => [key, dates[at] ? new Date(dates[at]) : finished])),
});

const MONTHS = made('2026-01-05', '2026-01-20', '2026-02-01', '2026-02-27', '2026-06-09', '2026-06-10', '2026-06-11');
const keyAt = (at: number): string => MONTHS[at]?.key ?? '';

describe('the calendar in keep', () => {
  test.each<[string, Limits, number[]]>([
    ['counts only periods that have a backup', { maxCount: 1, keep: { monthly: 3 } }, [0, 2, 4, 6]],
    ['deletes nothing without a limit', { keep: { monthly: 1 } }, [0, 1, 2, 3, 4, 5, 6]],
    ['drops the oldest period', { maxCount: 1, keep: { monthly: 2 } }, [2, 4, 6]],
    ['lets one backup fill several periods', { maxCount: 1, keep: { yearly: 1, monthly: 3, daily: 1 } }, [0, 2, 4, 6]],
    ['adds to maxCount', { maxCount: 2, keep: { yearly: 1 } }, [0, 5, 6]],
    ['adds to maxAge', { maxAge: 1.5 * DAY_MS, keep: { yearly: 1 } }, [0, 5, 6]],
    ['leaves maxCount 0 its meaning', { maxCount: 0, keep: { yearly: 1 } }, [0, 1, 2, 3, 4, 5, 6]],
  ])('RET-4: %s', (_what, limits, expected) => {
    expect(kept(MONTHS, limits)).toEqual(expected);
  });

  test('gives the periods as the reason', () => {
    expect(plan(MONTHS, { maxCount: 1, keep: { yearly: 1, monthly: 3 } }).keep[0]).toEqual({
      key: keyAt(0),
      because: '6 backups are newer, and the limit is 1, but it is the first backup of 2026',
      reasons: ['Yearly', 'Monthly'],
      periods: ['2026', '2026-01'],
    });
  });

  // As `date -u +%G-W%V` prints them.
  test.each([
    ['2021-01-03T23:59:59Z', '2020-W53'],
    ['2021-01-04T00:00:00Z', '2021-W01'],
    ['2024-12-30T00:00:00Z', '2025-W01'],
    ['2027-01-01T12:00:00Z', '2026-W53'],
  ])('%s is in the ISO week %s', (date, name) => {
    const time = new Date(date);
    expect(firstOfPeriods([{ key: 'a', time: time.getTime() }], { weekly: 1 }, time)).toMatchObject([{ name }]);
  });

  test('a backup from before an upgrade or restore fills no period', () => {
    const backups = made(['2026-01-01', { kind: 'pre-restore' }], '2026-01-02', '2026-01-03', '2026-01-04');
    expect(kept(backups, { maxCount: 1, keep: { monthly: 1 } })).toEqual([0, 1, 3]);
  });

  test('a period keeps its archived first backup', () => {
    const archived = [0, 1].map((at) => ({ key: keyAt(at), isMarked: false }));
    const { delete: deleted } = plan(MONTHS.slice(2), { maxCount: 1, keep: { monthly: 3 } }, { archived });
    expect(deleted.map(({ key }) => key)).toEqual([1, 3, 5].map(keyAt));
  });

  test('a damaged first backup stays, the next takes its place, and other damaged ones expire', () => {
    const damaged = new Set([2, 5].map(keyAt));
    expect(kept(MONTHS, { maxCount: 1, keep: { monthly: 2 } }, { damaged })).toEqual([2, 3, 4, 6]);
    expect(kept(MONTHS, { maxCount: 2 }, { damaged })).toEqual([4, 5, 6]);
  });
});

describe('a clock that jumps by a year', () => {
  const limits = { maxCount: 1, keep: { yearly: 2, monthly: 2 } };

  test('pushes out no period if it jumps ahead', () => {
    const backups = made('2025-03-01', '2026-05-01', '2026-06-01', '2027-06-02');
    expect(kept(backups, limits, storedAt(backups, '', '', '', '2026-06-02'))).toEqual([0, 1, 2, 3]);
  });

  test('takes over no period if it jumps back, and its backup counts for the real period', () => {
    const backups = made('2025-07-01', '2026-05-01', '2025-06-01', '2026-06-02', '2026-06-03');
    expect(kept(backups, limits, storedAt(backups, '', '', '2026-06-01'))).toEqual([0, 1, 2, 3, 4]);
  });

  test('ages no backup for minAge if it jumps ahead', () => {
    const backups = made('2026-06-01', '2026-06-02', '2027-06-03');
    const times = storedAt(backups, '', '', '2026-06-03');
    expect(kept(backups, { maxCount: 1, minAge: 1.5 * DAY_MS }, times)).toEqual([1, 2]);
  });

  test("loses no period if it is the store's, as after a move of the bucket", () => {
    const times = storedAt(MONTHS, ...MONTHS.map(() => '2027-06-11'));
    expect(kept(MONTHS, { maxCount: 1, keep: { monthly: 3 } }, times)).toEqual([0, 2, 4, 6]);
  });
});

test("RET-5: minAge counts by the store's clock, also for backups from before an upgrade", () => {
  const upgrades = made(
    ...['01', '02', '03', '04', '05'].map((day) => [`2026-06-${day}`, { kind: 'pre-upgrade' }] as const),
  );
  expect(kept(upgrades, { maxCount: 1, minAge: 3.5 * DAY_MS })).toEqual([1, 2, 3, 4]);
  expect(kept(MONTHS, { maxCount: 1, minAge: 1.5 * DAY_MS }, storedAt(MONTHS, '2026-06-10'))).toEqual([0, 5, 6]);
  expect(kept(MONTHS, { minAge: DAY_MS })).toHaveLength(7);
});

test('a backup that claims an earlier time, also for its storing, takes no period from one that arrived first', () => {
  const backups = made('2026-01-01', '2026-01-10', '2026-01-20', '2026-06-10');
  const { modified: received } = storedAt(backups, '2026-06-09');
  expect(kept(backups, { maxCount: 1, keep: { yearly: 1 } }, { received })).toEqual([0, 1, 3]);
});

test('a restored backup stays until the next backup', () => {
  const replacedBy = {
    key: keyAt(0),
    raftIndex: 0,
    clusterId: LOCATION.clusterId,
    addresses: [],
    proven: true,
  };
  const [saved, next] = made(
    ['2026-07-01', { kind: 'pre-restore', replacedBy, raft: { index: 90, term: 1 } }],
    ['2026-07-02', { raft: { index: 91, term: 1 } }],
  );
  const backups = [...MONTHS, saved as MarkedBackup];
  const time = new Date('2026-07-01T12:00Z');
  const restores = [{ record: '', restored: keyAt(0), time, received: time }];
  expect(kept(backups, { maxCount: 1 }, { verified: MONTHS.at(-1), restores })).toContain(0);
  expect(kept([...backups, next as MarkedBackup], { maxCount: 1 }, { restores })).not.toContain(0);
});

describe('a pin', () => {
  test.each([
    ['key', keyAt(1)],
    ['key in another target', keyAt(1).replace('all/', 'other/prefix/')],
    ['file name', keyAt(1).replace(/.*\//, '')],
    ['ID', shortId(keyAt(1))],
  ])('RET-5: keeps a backup by its %s', (_what, pin) => {
    expect(kept(MONTHS, { maxAge: 1, pinned: [pin] })).toEqual([1, 6]);
  });

  test.each([
    ['a typo', keyAt(1).replace('0120', '0121')],
    ['another cluster', keyAt(1).replace('/bao/', '/other/')],
  ])('RET-5: prevents all deletions if it names no backup because of %s', (_what, pin) => {
    expect(plan(MONTHS, { maxCount: 1, pinned: [keyAt(0), pin] })).toMatchObject({
      missingPins: [pin],
      delete: [],
    });
  });

  test('is no typo if it names a snapshot without a usable manifest', () => {
    const others = MONTHS.slice(1);
    expect(kept(others, { maxCount: 1, pinned: [keyAt(0)] }, storedAt(MONTHS))).toEqual([5]);
  });
});

describe('in a thinned history', () => {
  const limits = { maxCount: 1, keep: { monthly: 12 } };
  const has = (engines: string, entries?: number): Partial<MarkedBackup> => ({
    contents: { ...contentsWith(engines), ...(entries && { entries }) },
  });

  /** Prunes after each backup, and returns the last plan and the positions that are left. */
  function thin(backups: readonly MarkedBackup[], accepted?: string): [RetentionPlan['held'], number[]] {
    let left: MarkedBackup[] = [];
    for (const backup of backups) {
      const all = [...left, backup];
      left = kept(all, limits, { accepted }).map((at) => all[at] as MarkedBackup);
    }
    return [plan(left, limits, { accepted }).held, left.map(({ raft }) => raft.index)];
  }

  test('RET-3: a loss still holds retention, and keeps the last backup with the data', () => {
    const backups = made(
      ['2026-01-01', has('a:9 b:90')],
      ['2026-01-09', has('a:9 b:90')],
      ['2026-01-10', has('b:90')],
      ['2026-01-11', has('b:90')],
      ['2026-02-01', has('b:90')],
    );
    expect(thin(backups)).toEqual([expect.objectContaining({ lastGood: backups[1]?.key }), [0, 1, 4]]);
    expect(thin(backups, backups[3]?.key)).toEqual([undefined, [0, 3, 4]]);
  });

  test('entries that go slowly are reported at the same backup, whether or not those between are kept', () => {
    const backups = made(
      ...[1_000, 900, 700, 600, 450].map((entries, day) => [`2026-01-0${day + 1}`, has(`a:${entries}`)] as const),
    );
    expect(thin(backups.slice(0, -1))).toEqual([undefined, [0, 3]]);
    const held = { lastGood: backups[3]?.key, losses: [{ older: [{ backup: shortId(backups[0]?.key ?? '') }] }] };
    expect([thin(backups)[0], plan(backups, limits).held]).toMatchObject([held, held]);
  });

  test('a loss that a restore has undone does not return', () => {
    const [, good] = made('2026-01-01', '2026-01-09');
    const replacedBy = {
      key: good?.key ?? '',
      raftIndex: 1,
      clusterId: LOCATION.clusterId,
      addresses: [],
      proven: true,
    };
    const backups = made(
      ['2026-01-01', has('a:9 b:90')],
      ['2026-01-09', has('a:9 b:90')],
      ['2026-01-10', has('b:90')],
      ['2026-01-11', { ...has('b:90'), kind: 'pre-restore', replacedBy }],
      ['2026-01-12', has('a:9 b:90')],
      ['2026-01-13', has('a:9 b:90')],
    );
    expect(thin(backups)).toEqual([undefined, [0, 1, 3, 5]]);
    const later = made(['2026-02-12', has('a:9 b:90')]).map((each) => ({ ...each, raft: { index: 6, term: 1 } }));
    expect(thin([...backups, ...later])).toEqual([undefined, [0, 3, 6]]);
  });
});

test('a copy wants only what it lacks and would keep', () => {
  const lists = { source: MONTHS.slice(1), copy: MONTHS.slice(0, 1), latest: MONTHS[6], ...storedAt(MONTHS) };
  const wanted = wantedInCopy(
    { ...lists, past: EMPTY_PAST },
    { maxCount: 1, keep: { monthly: 3 }, abandonedAfter: DAY_MS },
    new Date('2026-06-11'),
  );
  expect(wanted.map(({ key }) => key)).toEqual([2, 4, 6].map(keyAt));
});

test.each([
  ['02:01', { maxAge: '60m' }, [2, 3]],
  ['02:00', { maxAge: '60m' }, [0, 1, 2, 3]],
  ['02:00', { maxAge: '60m', maxCount: 1 }, [0, 1, 2, 3]],
  ['02:00', { maxAge: '1h' }, [2, 3]],
  ['02:00', { minAge: '60m', maxCount: 1 }, [2, 3]],
])(
  'at noon, with backups since %s, %j keeps %j: ten times an ambiguous maxAge means months',
  (first, block, positions) => {
    const backups = made(...[first, '10:00', '11:30', '12:00'].map((time) => `2026-06-09T${time}Z`));
    expect(kept(backups, parseLimits(block))).toEqual(positions);
  },
);
