import { expect, test } from '@jest/globals';
import type { MemoryStore } from '../../../../simulation/store/memory-store.ts';
import { manifestKey } from '../../../archive/keys.ts';
import { shortId } from '../../../archive/short-id.ts';
import { evaluateLatest } from '../../../history/verdict.ts';
import { applyPlan } from '../../maintenance/apply-plan.ts';
import { planMaintenance } from '../../maintenance/plan.ts';
import { selectBackup } from '../../repository/select.ts';
import { addBackup, ago, NOW, repositoryIn, snapshotsIn } from '../../testing/backups.ts';
import { HOUR, signal, stores, warningsIn, writes } from '../../testing/copies.ts';
import { prune } from '../prune/prune.ts';
import { markRestored } from './records.ts';

const policy = { maxCount: 1, abandonedAfter: 24 * HOUR };

function mark(store: MemoryStore, key: string, age: number): void {
  store.bucket.put(`${key}.restored`, Buffer.from(''), ago(age));
}

async function leftByPrune(store: MemoryStore): Promise<string[]> {
  await prune({ repository: repositoryIn(store), policy, now: NOW, dryRun: false, signal });
  return snapshotsIn(store);
}

test('a backup is marked by its name, and only if the store has it', async () => {
  const { from, keys } = await stores(3);
  expect(await markRestored(repositoryIn(from), '/tmp/other.snap', signal)).toBe(false);
  expect(writes(from)).toEqual([]);
  expect(await markRestored(repositoryIn(from), `offsite/${keys[0]}`, signal)).toBe(true);
  expect(await leftByPrune(from)).toEqual([keys[0], keys[2]]);
});

test('without any record, a marked backup stays until the next good one, and its mark goes with it', async () => {
  const { from, keys } = await stores(3);
  mark(from, keys[0], 4 * HOUR);
  expect(await leftByPrune(from)).toEqual([keys[0], keys[2]]);

  const damaged = await addBackup(from, 3 * HOUR, 200);
  from.bucket.put(damaged, Buffer.from('truncated'), ago(3 * HOUR));
  expect(await leftByPrune(from)).toContain(keys[0]);

  await addBackup(from, 2 * HOUR, 201);
  expect(await leftByPrune(from)).not.toContain(keys[0]);
  expect(await from.head(`${keys[0]}.restored`)).toBeUndefined();
});

test.each([
  ['for the first time', undefined],
  ['again', 7.5 * HOUR],
])('a backup that is restored %s after the plan is not deleted', async (_, earlier) => {
  const { from, keys } = await stores(3);
  if (earlier !== undefined) mark(from, keys[0], earlier);
  const repository = repositoryIn(from);
  const catalogue = await repository.list(signal);
  const checked = await planMaintenance({ repository, catalogue, policy, now: NOW, signal });
  expect(checked.plan.delete.map(({ key }) => key)).toEqual([keys[0], keys[1]]);
  mark(from, keys[0], 0);
  await applyPlan(repository, checked, { deleted: () => undefined, noted: () => undefined, signal });
  expect(await snapshotsIn(from)).toEqual([keys[0], keys[2]]);
});

test('latest warns of a marked backup, unless it is the latest itself or a backup has followed', async () => {
  const { from, keys } = await stores(3);
  mark(from, keys[2], 5 * HOUR);
  expect(await warningsIn(from)).toEqual([]);

  mark(from, keys[0], 4 * HOUR);
  expect(await warningsIn(from)).toEqual([expect.stringContaining(`${shortId(keys[0])} has since been restored`)]);
  const selector = { wanted: 'latest', withoutManifest: false, now: NOW };
  const { doubts } = await selectBackup(repositoryIn(from), selector, signal);
  expect(doubts).toMatchObject([{ reason: 'Restored', alternative: keys[0] }]);

  await addBackup(from, 3 * HOUR, 200);
  expect(await warningsIn(from)).toEqual([]);
});

test.each<[string, object, number]>([
  ['a later one', {}, 3 * HOUR],
  ['an earlier one', { time: ago(5 * HOUR) }, 5 * HOUR],
  ['an earlier one whose mark was copied later', { time: ago(5 * HOUR) }, 3 * HOUR],
  ['an earlier one from a clock that was ahead', {}, 5 * HOUR],
  ['a later one that is unconfirmed', { proven: false }, 3 * HOUR],
  ['a later test', { addresses: ['http://scratch'] }, 3 * HOUR],
])('a marked restore counts beside the record of %s', async (_, more, age) => {
  const { from, keys } = await stores(2);
  keys[2] = await addBackup(from, 5.5 * HOUR, 102, { source: { role: 'leader', address: 'http://live' } });
  const { raft, cluster } = (await repositoryIn(from).readManifest(keys[2], signal)) ?? {};
  const restored = { key: keys[2], raftIndex: raft?.index, clusterId: cluster?.id };
  const record = { ...restored, addresses: ['http://live'], proven: true, time: ago(3 * HOUR), ...more };
  from.bucket.put(`${keys[2]}.replaced`, Buffer.from(JSON.stringify(record)), ago(age));
  mark(from, keys[2], age);
  mark(from, keys[0], 4 * HOUR);
  const warning = expect.stringContaining(`${shortId(keys[0])} has since been restored`);
  expect(await warningsIn(from)).toEqual([warning]);
});

test('a copy gets a marked backup with a record of its restore, and writes that once', async () => {
  const { from, to, keys, copy } = await stores(3);
  await copy({ maxCount: 1 });
  mark(from, keys[0], 4 * HOUR);
  await copy({ maxCount: 1 });
  expect(await leftByPrune(to)).toEqual([keys[0], keys[2]]);
  expect(await warningsIn(to)).toEqual([expect.stringContaining(`${shortId(keys[0])} has since been restored`)]);
  writes(to);
  await copy({ maxCount: 1 });
  expect(writes(to)).toEqual([]);
});

test('a mark that a backup has followed is not copied', async () => {
  const { from, to, keys, copy } = await stores(3);
  mark(from, keys[0], 6.5 * HOUR);
  await copy();
  expect(await warningsIn(to)).toEqual([]);
  expect(await leftByPrune(to)).toEqual([keys[2]]);
});

test('a mark is not copied into a store that has the next backup, from one that is behind', async () => {
  const { from, to, keys, copy } = await stores(3);
  await copy();
  mark(from, keys[0], 4 * HOUR);
  const next = await addBackup(to, 3 * HOUR, 200);
  await copy();
  expect(await warningsIn(to)).toEqual([]);
  expect(await leftByPrune(to)).toEqual([next]);
});

test('a mark is copied although another origin has made a backup since', async () => {
  const { from, to, keys, copy } = await stores(3);
  const own = await addBackup(from, 5 * HOUR, 150, { origin: 'production' });
  mark(from, keys[0], 4 * HOUR);
  await addBackup(from, 3 * HOUR, 200, { origin: 'staging' });
  await copy({}, { origin: 'production' });
  const verdict = evaluateLatest(await repositoryIn(to).list(signal), { now: NOW, origin: 'production' });
  expect(verdict).toMatchObject({
    latest: { key: own },
    doubts: [{ alternative: keys[0] }, { reason: 'OtherOrigin' }],
  });
});

test('a copy reports a restored backup that has no manifest', async () => {
  const { from, keys, copy } = await stores(3);
  await from.delete(manifestKey(keys[0]));
  mark(from, keys[0], 4 * HOUR);
  expect([...(await copy()).skipped.keys()]).toEqual([keys[0]]);
});
