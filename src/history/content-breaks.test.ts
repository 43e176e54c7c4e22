import { describe, expect, test } from '@jest/globals';
import { listContents } from '../archive/engine-list.ts';
import type { BackupManifest } from '../archive/manifest.ts';
import { aManifest } from '../archive/testing/manifest.ts';
import { findBreaks } from './breaks.ts';
import type { Restore } from './history.ts';
import {
  attempt,
  contentsWith,
  type Day,
  DAY_MS,
  dayKey,
  from,
  refilled,
  repeatDay,
  restore,
  run,
} from './testing/days.ts';
import { historyWithMarks, planWithMarks } from './testing/past.ts';

const kv = (secrets: number, versions = secrets): string => `kv:${5 + secrets + versions}:${secrets}:${versions}`;
/** Issued certificates are not counted. */
const pki = (more = ''): Day => `pki:9 ${more}`;

const SCRATCH = { cluster: { id: 'scratch', name: '' } };

test.each<[string, Day]>([
  ['failed', attempt('a:9')],
  ['was not confirmed', restore('a:9', 0, { proven: false })],
  ['was of a backup from after the loss', restore('a:9', 2)],
  ['was of another cluster', restore('a:9', 0, { clusterId: 'other' })],
  ['went into a recent clone of the cluster', restore('a:9', 0, { addresses: ['elsewhere'] })],
])('a restore that %s ends no hold', (_what, day) => {
  const { kept, held } = run(['a:9', '', refilled, day, ...repeatDay(3, refilled)]);
  expect([kept[0], held?.lastGood]).toEqual([0, dayKey(0)]);
});

test('a pre-restore backup without a restore hides no loss', () => {
  const { kept, held } = run([kv(100), attempt(kv(100)), ...repeatDay(4, '')]);
  expect([kept, held?.lastGood]).toEqual([[0, 1, 2, 3, 4, 5], dayKey(1)]);
});

test('a drill on other servers hides no loss, although they have the cluster ID', () => {
  const drill = restore('a:9', 0, { addresses: ['scratch'] });
  const { kept, held } = run([from('here', 'a:9'), drill, ...repeatDay(4, from('here', ''))]);
  expect([kept[0], held?.lastGood]).toEqual([0, dayKey(0)]);
});

test('an engine that is lost between a restore and the next backup is held until it is restored or accepted', () => {
  const days = ['a:9', restore('a:9', 0), '', ...repeatDay(3, 'a:9')];
  expect(run(days)).toMatchObject({ kept: [0, 1, 2, 4, 5], held: { lastGood: dayKey(0) } });
  expect(run(days, 5).held).toBeUndefined();
  expect(run([...days, restore('a:9', 0), 'a:9']).held).toBeUndefined();
});

test('a hold names a backup that is kept', () => {
  const { kept, held } = run(['a:9', ...repeatDay(3, '')]);
  expect([kept, held?.lastGood, held?.key]).toEqual([[0, 2, 3], dayKey(0), dayKey(3)]);
  expect(held?.message.match(/ns\/bao\/\d+/g)).toEqual([dayKey(3), dayKey(0)]);
});

test("a clone without an origin keeps the last backup of the cluster's own server, until that is accepted", () => {
  const days = [...repeatDay(2, from('here', 'a:9')), ...repeatDay(3, from('clone', 'a:9'))];
  expect(run(days)).toEqual({ kept: [1, 3, 4], held: undefined });
  expect(run(days, 4).kept).toEqual([3, 4]);
  expect(run(Array.from({ length: 9 }, (_, at) => from(`host-${at}`, 'a:9'))).kept).toEqual([5, 6, 7, 8]);
});

test('a log that went back is said to be of other servers if the snapshots show that', () => {
  const at = (index: number, member: string) => ({
    ...(from(member, 'a:9') as object),
    raft: { index, term: 1, members: [member], membersIndex: 0 },
  });
  expect(run([at(99, 'clone'), at(1, 'here')]).held?.message).toContain('check that neither is a clone');
  expect(run([at(99, 'here'), at(1, 'here')]).held?.message).not.toContain('clone');
});

test('failed restores do not displace the backup that undoes a real one', () => {
  expect(run(['', restore('a:9', 0), ...repeatDay(5, attempt('')), ''])).toEqual({
    kept: [0, 1, 2, 3, 4, 5, 6, 7],
    held: undefined,
  });
});

test('a pre-restore backup that is too old stays as long as it explains a loss', () => {
  const upgrade: Day = { kind: 'pre-upgrade', contents: contentsWith('a:9') };
  const rest = [restore('a:9', 0), ...repeatDay(3, restore('', 0)), ...repeatDay(3, '')];
  const limits = { maxAge: 2 * DAY_MS };
  expect(run(['', upgrade, ...rest], undefined, limits)).toEqual({
    kept: [1, 2, 3, 4, 5, 7, 8],
    held: undefined,
  });
  // The last backup with the engine that the restore has discarded stays for 30 days.
  expect(run(['', 'a:9', ...rest], undefined, limits)).toEqual({ kept: [2, 5, 7, 8], held: undefined });
  expect(run(['', 'a:9', ...rest, ...repeatDay(26, '')], undefined, limits).kept).toEqual([5, 33, 34]);
});

test.each<[string, Day[], number[]]>([
  ['a small engine is disabled', ['a:21', 'a:21', ...repeatDay(4, '')], [1, 4, 5]],
  ['an engine is disabled beside a larger one', [`b:900 ${kv(100)}`, ...repeatDay(4, 'b:900')], [0, 3, 4]],
  ['a slightly shrunk engine is disabled', ['b:900 a:100', 'b:900 a:99', ...repeatDay(4, 'b:900')], [1, 4, 5]],
  ['all versions are destroyed', [kv(200), ...repeatDay(4, kv(200, 0))], [0, 3, 4]],
  ['secrets are deleted while versions grow', [kv(200), ...repeatDay(4, kv(50, 500))], [0, 3, 4]],
  ['an emptied engine is filled with other secrets', ['a:9', '', ...repeatDay(4, 'a:9')], [0, 1, 4, 5]],
  [
    'a backup that does not list all its engines had more of them',
    [
      { contents: { entries: 24, engines: 2, list: '', largestUnlisted: { entries: 20, keys: 0 } } },
      'b:4',
      ...repeatDay(3, 'b:4 c:1'),
    ],
    [0, 1, 3, 4],
  ],
])('the last good backup stays and the others rotate when %s', (_what, days, kept) => {
  const key = dayKey(days.length - 1);
  expect(run(days)).toMatchObject({
    kept,
    held: { reason: 'EntriesLost', key, lastGood: dayKey(kept[0] ?? 0) },
  });
  expect(run(days, days.length - 1)).toEqual({ kept: kept.slice(-2), held: undefined });
});

test.each<[string, Day[]]>([
  ['beside a CA', [pki(kv(100)), ...repeatDay(3, pki())]],
  ['and another engine grows', [kv(100), '', ...repeatDay(3, 'b:900')]],
])('RET-3: nothing is deleted when most data is lost %s', (_what, days) => {
  expect(run(days)).toMatchObject({ kept: [...days.keys()], held: { lastGood: dayKey(0) } });
});

test('secrets that are deleted over several backups are compared with the largest kept one', () => {
  const { kept, held } = run([200, 110, 55, 20, 0, 0, 0].map((secrets) => `b:900 ${kv(secrets)}`));
  expect(kept).toContain(0);
  expect(held?.lastGood).toBe(dayKey(3));
  expect(held?.losses[0]?.older?.at(-1)).toEqual({ backup: dayKey(0), more: '180 secrets' });
});

test.each<[string, Day[]]>([
  ['a restore of less data', ['', kv(100), restore(kv(100), 0), '', '']],
  ['a restore of the lost data', ['a:9', '', restore('', 0), refilled]],
  ['a restore into scratch servers', [kv(100), { ...restore('', 0), ...SCRATCH }, kv(100)]],
  ['a backup without counts', [kv(100), { contents: undefined }, kv(100)]],
])('%s causes no hold', (_what, days) => {
  expect(run(days).held).toBeUndefined();
});

test('an engine that is back without a record of its restore may be of any backup, so its alarm stays', () => {
  expect(run([kv(100), '', kv(100)]).held?.lastGood).toBe(dayKey(0));
});

test('a whole restore ends the alarm, and the backup that it named stays for 30 days from then', () => {
  const days = ['a:9', ...repeatDay(40, ''), restore('', 0)];
  expect(run([...days, ...repeatDay(30, refilled)])).toEqual({ kept: [0, 41, 70, 71] });
  expect(run([...days, ...repeatDay(32, refilled)])).toEqual({ kept: [41, 72, 73] });
  expect(run([...days, ...repeatDay(4, refilled)], 43).kept).not.toContain(0);
});

test('a backup that a slow clock dated before the accepted one is still compared', () => {
  const on = (day: number, index: number, engines: string): BackupManifest => {
    const started = new Date(Date.UTC(2027, 0, day));
    const key = `ns/bao/202701${day}T000000.000Z-scheduled-56153d23.snap`;
    return aManifest({
      key,
      started,
      finished: started,
      raft: { index, term: 1 },
      contents: contentsWith(engines),
    });
  };
  const slow = on(10, 2, 'a:9');
  const accepted = on(15, 1, '').key;
  const verified = on(21, 3, '');
  const modified = new Map([[slow.key, on(20, 2, '').finished]]);
  const stored = { verified, manifests: [slow, verified], withoutObject: [], accepted, modified };
  const plan = planWithMarks(stored, { maxCount: 1, abandonedAfter: DAY_MS }, verified.finished);
  expect(plan).toMatchObject({ held: { lastGood: slow.key }, delete: [] });
});

test('a log that went back stays a hold in a copy whose store times have another order', () => {
  const on = (day: number, index: number): BackupManifest => {
    const started = new Date(day * DAY_MS);
    return aManifest({
      key: dayKey(day),
      started,
      finished: started,
      raft: { index, term: 1 },
      contents: contentsWith('a:9'),
    });
  };
  let manifests = [on(0, 10), on(1, 50), on(2, 20)];
  const modified = new Map([0, 2, 1].map((day, at) => [dayKey(day), new Date(3 * DAY_MS + at)]));
  for (const verified of [on(4, 60), on(5, 70), on(6, 80)]) {
    const stored = { verified, manifests: [...manifests, verified], withoutObject: [], modified };
    const plan = planWithMarks(stored, { maxCount: 1, abandonedAfter: DAY_MS }, verified.finished);
    expect(plan.held).toMatchObject({ reason: 'LogWentBack', lastGood: dayKey(1) });
    manifests = stored.manifests.filter(({ key }) => plan.keep.some((kept) => kept.key === key));
  }
  expect(manifests.map(({ raft }) => raft.index)).toEqual([10, 50, 20, 60, 70, 80]);
});

test('with thousands of engines a manifest stays small, and a vanished one is noticed', () => {
  const engines = Array.from({ length: 5_000 }, (_, at) => ({
    id: String(at).padStart(8, '0'),
    lasting: 99_999_999 - at,
    secrets: 10_000_000,
    versions: 10_000_000,
  }));
  const day = (list: typeof engines): Partial<BackupManifest> => ({
    contents: { entries: 1, engines: list.length, ...listContents(list, { authMethods: [], namespaces: [] }) },
  });
  expect(JSON.stringify(aManifest(day(engines)), undefined, 2).length).toBeLessThan(60_000);
  const larger = engines.map((engine, at) => (at < 3_000 ? engine : { ...engine, lasting: 10 ** 8 }));
  expect(run([day(engines), day(larger)]).held).toBeUndefined();
  expect(run([day(engines), day(engines.slice(0, -1))]).held?.message).toContain('4999 secrets engines');
});

describe('an engine that a take-over has discarded', () => {
  const made = (day: number, engines: string, more: Partial<BackupManifest> = {}): BackupManifest => {
    const started = new Date(day * DAY_MS);
    const source = { role: 'leader', address: 'here' } as const;
    const contents = contentsWith(engines);
    return aManifest({
      key: dayKey(day),
      raft: { index: day, term: 1 },
      started,
      finished: started,
      contents,
      source,
      ...more,
    });
  };
  const restoreOf = (day: number, at: number, more: Partial<Restore> = {}): Restore => {
    const time = new Date(at * DAY_MS);
    const clusterId = aManifest().cluster.id;
    return {
      record: `restore-${at}`,
      restored: dayKey(day),
      time,
      received: time,
      clusterId,
      servers: ['here'],
      ...more,
    };
  };
  const takeOver = restoreOf(0, 1.5, { takesOver: true });
  const openLosses = (restores: Restore[], between: BackupManifest[] = []): string[] => {
    const newest = made(3, '');
    const history = historyWithMarks([made(0, ''), made(1, 'a:9:2:2'), ...between, newest], { restores });
    return findBreaks(history, newest, {}).flatMap(({ engine, endedAt }) => (engine && !endedAt ? engine.id : []));
  };

  test.each<[string, Restore[]]>([
    ['nothing follows', [takeOver]],
    ['its backup was restored before', [restoreOf(1, 1.2), takeOver]],
    ['its backup is restored into other servers', [takeOver, restoreOf(1, 2.5, { servers: ['clone'] })]],
    ['a further restore discards it again', [takeOver, restoreOf(1, 2.5), restoreOf(0, 2.7)]],
  ])('is no loss if %s', (_what, restores) => {
    expect(openLosses(restores)).toEqual([]);
  });

  test('is lost if a later restore has brought it back', () => {
    expect(openLosses([takeOver, restoreOf(1, 2.5)])).toEqual(['a']);
  });

  test('is lost if another cluster has backed up since', () => {
    expect(openLosses([takeOver], [made(2, '', SCRATCH)])).toEqual(['a']);
  });
});
