import { expect, jest, test } from '@jest/globals';
import type { MemoryStore } from '../../../../simulation/store/memory-store.ts';
import { Failure } from '../../../base/failure.ts';
import { evaluateLatest } from '../../../history/verdict.ts';
import { addBackup, ago, emptyStore, NOW, repositoryIn, snapshotsIn } from '../../testing/backups.ts';
import { HOUR, signal, stores, writes } from '../../testing/copies.ts';
import { prune } from '../prune/prune.ts';
import { startRecord } from './records.ts';

/** Three backups, seven to five hours old, in a store whose clock the test sets. */
async function bucket() {
  let age = 4 * HOUR;
  const store = emptyStore(() => ago(age));
  const a = await addBackup(store, 7 * HOUR, 1);
  const b = await addBackup(store, 6 * HOUR, 2);
  const c = await addBackup(store, 5 * HOUR, 3);
  /** @param wrong what the restoring machine's clock is ahead */
  const restore = async (restored: string, { applied, wrong = 0 }: { applied?: boolean; wrong?: number } = {}) => {
    age -= 60_000;
    const { end } = await startRecord(repositoryIn(store), { restored, time: ago(age - wrong) }, signal);
    if (applied !== undefined) await end({ time: ago(age - wrong), applied }, signal);
  };
  return { store, a, b, c, restore };
}

async function doubtsIn(store: MemoryStore): Promise<string[]> {
  const { doubts } = evaluateLatest(await repositoryIn(store).list(signal), { now: NOW });
  return doubts.map((doubt) => doubt.alternative ?? doubt.reason);
}

async function leftByPrune(store: MemoryStore): Promise<string[]> {
  const policy = { maxCount: 1, abandonedAfter: HOUR };
  await prune({ repository: repositoryIn(store), policy, now: NOW, dryRun: false, signal });
  return snapshotsIn(store);
}

const recordsIn = (store: MemoryStore): string[] =>
  store.bucket.listing('').flatMap(({ key }) => (key.includes('/restore-') ? key : []));

test.each([
  ['has ended', { applied: true }],
  ['was killed', {}],
  ['had a clock a year ahead', { applied: true, wrong: 8_760 * HOUR }],
  ['had a clock a day behind', { applied: true, wrong: -24 * HOUR }],
])(
  'a restore that %s counts until the next backup, and its records go with the last backup before it',
  async (_, how) => {
    const { store, a, c, restore } = await bucket();
    await restore(a, how);
    expect([await doubtsIn(store), await leftByPrune(store)]).toEqual([[a], [a, c]]);
    const next = await addBackup(store, 2 * HOUR, 9);
    expect([await doubtsIn(store), await leftByPrune(store)]).toEqual([[], [next]]);
    expect(recordsIn(store)).toEqual([]);
  },
);

test('a restore that has changed nothing, or was of the latest backup, is no doubt', async () => {
  const { store, a, c, restore } = await bucket();
  await restore(a, { applied: false });
  await restore(c, { applied: true });
  expect([await doubtsIn(store), await leftByPrune(store)]).toEqual([[], [c]]);
});

test('each restore counts, the last one first: an undo, or a test without --test, hides no rollback', async () => {
  const { store, a, b, c, restore } = await bucket();
  const undo = await addBackup(store, 4.5 * HOUR, 4, { kind: 'pre-restore' });
  for (const key of [a, b, undo, c]) await restore(key, { applied: true });
  expect([await doubtsIn(store), await leftByPrune(store)]).toEqual([
    [undo, b, a],
    [a, b, c, undo],
  ]);
});

test('an older backup counts whatever its Raft index', async () => {
  const { store, restore } = await bucket();
  const older = await addBackup(store, 9 * HOUR, 99);
  await restore(older);
  expect(await doubtsIn(store)).toContain(older);
});

test('a backup that began during the restore does not close it', async () => {
  const { store, a } = await bucket();
  const { end } = await startRecord(repositoryIn(store), { restored: a, time: ago(4.2 * HOUR) }, signal);
  await addBackup(store, 4.1 * HOUR, 4);
  await end({ time: ago(4 * HOUR), applied: true }, signal);
  expect(await doubtsIn(store)).toEqual([a]);
});

test('a file is known by its bytes', async () => {
  const { store, a } = await bucket();
  const { sha256 } = (await repositoryIn(store).readManifest(a, signal)) ?? {};
  await startRecord(repositoryIn(store), { restored: './renamed.snap', sha256, time: ago(4 * HOUR) }, signal);
  expect(await doubtsIn(store)).toEqual([a]);
});

test.each(['', '{"restored":', '[]'])('the record %j keeps every backup until the next', async (text) => {
  const { store, a, b, c, restore } = await bucket();
  await restore(a, { applied: false });
  for (const key of recordsIn(store)) store.bucket.put(key, Buffer.from(text));
  expect([await doubtsIn(store), await leftByPrune(store)]).toEqual([['UnreadableRecord'], [a, b, c]]);
  await addBackup(store, 2 * HOUR, 9);
  expect(await doubtsIn(store)).toEqual([]);
});

test('credentials that may only write leave a record', async () => {
  const { store, a, restore } = await bucket();
  const list = jest.spyOn(store, 'list').mockImplementation(() => {
    throw new Failure('store-forbidden', 'no');
  });
  await restore(a, { applied: true, wrong: -24 * HOUR });
  list.mockRestore();
  expect(await doubtsIn(store)).toEqual([a]);
});

test('a copy gets the records of both stores, and writes each once', async () => {
  const { from, to, keys, copy } = await stores(3);
  await copy();
  await startRecord(repositoryIn(to), { restored: keys[1], time: ago(2 * HOUR) }, signal);
  await startRecord(repositoryIn(from), { restored: keys[0], time: ago(HOUR) }, signal);
  await copy({ maxCount: 1 });
  expect([await doubtsIn(to), await snapshotsIn(to)]).toEqual([[keys[0], keys[1]], keys]);
  writes(to);
  await copy({ maxCount: 1 });
  expect(writes(to)).toEqual([]);
});
