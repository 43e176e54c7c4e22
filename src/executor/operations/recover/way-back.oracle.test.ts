import { expect, test } from '@jest/globals';
import { ADOPTED } from '../../../archive/manifest.ts';
import { Failure } from '../../../base/failure.ts';
import { forAll, oracleTimeout, type Random } from '../../../base/testing/oracle.ts';
import type { ListedBackup } from '../../../history/backup.ts';
import { earlierBackups, latestBackup } from '../../../history/latest.ts';
import type { LatestQuery } from '../../../history/verdict.ts';
import type { Unusable } from '../../repository/catalogue.ts';
import { type BackupHistory, mayBeRunning, newerUnusable, unusableOnWayBack } from '../../repository/unusable.ts';
import { ago, backup, NOW } from '../../testing/backups.ts';
import { rollbacksIn } from './discarded.ts';

const HOUR_MS = 3_600_000;
const failure = new Failure('object-archived', 'is archived');

function* wayBack(history: BackupHistory, first: ListedBackup, query: LatestQuery) {
  const between = unusableOnWayBack(history, first, query);
  let previous = first;
  for (const next of earlierBackups(history.backups, first, query)) {
    yield [next, ...between(next, previous)].map(({ key }) => key);
    previous = next;
  }
}

/** What a user gets who repeats a command with `--before`. */
function* byRepeatedLatest({ backups, unusable }: BackupHistory, first: ListedBackup, query: LatestQuery) {
  for (let previous = first; ;) {
    const earlier = { ...query, before: previous.started };
    const next = latestBackup(backups, NOW, earlier);
    if (next === undefined) return;
    const skipped = newerUnusable({ backups, unusable }, next, earlier).filter((each) => !mayBeRunning(each, NOW));
    yield [next, ...skipped].map(({ key }) => key);
    previous = next;
  }
}

/** Runs that overlap, logs that go back, wrong clocks, and two origins. */
function randomBackup(random: Random, number: number): ListedBackup {
  const age = random.int(-3, 40) * HOUR_MS + number;
  return {
    ...backup(age),
    finished: ago(age - random.int(0, 3) * HOUR_MS),
    raft: { index: random.int(1, 9), term: 1 },
    origin: random.pick(['own', 'other']),
    ...(random.chance(0.3) && { stored: ago(random.int(0, 40) * HOUR_MS) }),
    ...(random.chance(0.1) && { kind: 'pre-restore' }),
    ...(random.chance(0.1) && { provenBy: ADOPTED }),
  };
}

const asUnusable = ({ key, finished, stored = finished }: ListedBackup): Unusable => ({
  key,
  stored,
  failure,
  reason: 'archived',
});

test(
  'the way back through the backups is that of latest with ever earlier times',
  async () => {
    await forAll(300, (random) => {
      const backups = random.list(1, 25, (number) => randomBackup(random, number));
      const history = {
        backups,
        unusable: random.list(0, 8, (number) => asUnusable(randomBackup(random, 50 + number))),
      };
      const query = { now: NOW, origin: random.pick(['own', undefined]) };
      const first = latestBackup(backups, NOW, query);
      if (first === undefined) return;
      expect([...wayBack(history, first, query)]).toEqual([...byRepeatedLatest(history, first, query)]);
    });
  },
  oracleTimeout(),
);

test('four times as many backups take about four times as many looks at them', () => {
  const looksAt = (count: number): number => {
    let looks = 0;
    const watched = <T extends object>(each: T): T =>
      new Proxy(each, { get: (target, name) => ((looks += 1), Reflect.get(target, name)) });
    const all = Array.from({ length: count }, (_, at) => backup((count - at) * HOUR_MS));
    const backups = all.filter((_, at) => at % 2 === 1).map(watched);
    const unusable = all.filter((_, at) => at % 2 === 0).map((each) => watched(asUnusable(each)));
    const rollbackOf = rollbacksIn({ backups, restores: [] });
    const way = [...wayBack({ backups, unusable }, backup(0), { now: NOW })];
    expect(way.filter(([key = '']) => rollbackOf(key) === undefined)).toHaveLength(count / 2);
    return looks;
  };
  expect(looksAt(800) / looksAt(200)).toBeLessThan(5);
});
