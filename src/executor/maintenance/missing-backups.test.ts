import { expect, jest, test } from '@jest/globals';
import type { MemoryStore } from '../../../simulation/store/memory-store.ts';
import { manifestKey } from '../../archive/keys.ts';
import type { RetentionPolicy } from '../../history/retention.ts';
import { prune } from '../operations/prune/prune.ts';
import { parseManifest } from '../repository/manifest-io.ts';
import { LATEST, selectBackup } from '../repository/select.ts';
import { addBackup, ago, emptyStore, NOW, repositoryIn, snapshotsIn } from '../testing/backups.ts';
import { HOUR, signal } from '../testing/copies.ts';
import { applyPlan } from './apply-plan.ts';
import { runMaintenance } from './maintenance.ts';
import { planMaintenance } from './plan.ts';

const DAY = 24 * HOUR;

async function madeIn(store: MemoryStore, key: string) {
  const made = await repositoryIn(store).readManifest(key, signal);
  if (made === undefined) throw new Error(`${key} is missing`);
  return made;
}

/** What a run does after it has stored a backup of this age. */
async function backUp(store: MemoryStore, age: number, limits: Partial<RetentionPolicy> = {}, accepted?: string) {
  const made = await madeIn(store, await addBackup(store, age, 1_000 - Math.round(age / HOUR)));
  const policy = { abandonedAfter: DAY, ...limits };
  return runMaintenance({ repository: repositoryIn(store), made, policy, accepted, now: NOW, signal });
}

/** Backups of five, four and three days ago. The first two have lost their snapshots. */
async function emptied() {
  const store = emptyStore();
  const keys = [
    await addBackup(store, 5 * DAY, 1),
    await addBackup(store, 4 * DAY, 2),
    await addBackup(store, 3 * DAY, 3),
  ] as const;
  for (const key of keys.slice(0, 2)) await store.delete(key);
  return { store, keys };
}

test('snapshots that are missing are reported by each run until a later backup is accepted, which removes their manifests', async () => {
  const { store, keys } = await emptied();
  const held = {
    reason: 'SnapshotsMissing',
    message: expect.stringContaining(`${keys[1]}: its snapshot is missing, like those of 1 more`),
  };
  expect(await backUp(store, 3 * HOUR)).toMatchObject({ held, deleted: [] });
  const again = await backUp(store, 2 * HOUR);
  expect(again).toMatchObject({ held, deleted: [] });
  expect(again.verdict?.doubt).toBeUndefined();
  const after = await backUp(store, HOUR, {}, again.held?.key);
  expect([after.held, after.deleted]).toEqual([undefined, keys.slice(0, 2).map(manifestKey)]);
});

test.each<[Partial<RetentionPolicy>, number]>([
  [{ maxCount: 2 }, 0],
  [{ maxCount: 3 }, 1],
  [{ maxCount: 1, keep: { monthly: 1 } }, 1],
])(
  'with %j, a deletion that was interrupted is completed, and %i missing snapshots are reported',
  async (limits, count) => {
    const { store } = await emptied();
    const { held, deleted } = await backUp(store, HOUR, limits);
    expect([held !== undefined, deleted.filter((key) => key.endsWith('.json')).length]).toEqual([count > 0, 2 - count]);
  },
);

test('a manifest that another tool has just copied here waits for its snapshot', async () => {
  const store = emptyStore();
  await store.delete(await addBackup(store, 5 * DAY, 1, { stored: ago(2 * HOUR) }));
  expect(await backUp(store, HOUR)).toMatchObject({ held: undefined, deleted: [] });
});

test('a run whose backup a later run has deleted leaves the rest to that one, without a failure', async () => {
  const store = emptyStore();
  const old = await addBackup(store, DAY, 1);
  const made = await madeIn(store, await addBackup(store, 2_000, 2));
  const repository = repositoryIn(store);
  const policy = { maxCount: 1, abandonedAfter: DAY };
  const checked = await planMaintenance({
    repository,
    catalogue: await repository.list(signal),
    made,
    policy,
    now: NOW,
    signal,
  });
  const apply = () => applyPlan(repository, checked, { deleted: () => undefined, noted: () => undefined, signal });
  await repository.delete(made.key, signal);
  await expect(apply()).rejects.toThrow('is gone');
  const later = await addBackup(store, 1_000, 3);
  await apply();
  expect(await snapshotsIn(store)).toEqual([old, later]);
});

test('every command is refused the catalogue while the listing ends before a backup whose run has noticed that', async () => {
  const store = emptyStore();
  const listed = await addBackup(store, DAY, 1);
  const list = store.bucket.listing.bind(store.bucket);
  const cut = jest.spyOn(store.bucket, 'listing').mockImplementation((prefix) => list(prefix).slice(0, 2));
  expect((await backUp(store, HOUR)).failure?.code).toBe('backup-unusable');
  const latest = (before?: Date) =>
    selectBackup(repositoryIn(store), { wanted: LATEST, withoutManifest: false, now: NOW, before }, signal);
  const refusal = { code: 'store-failed', hint: expect.stringContaining(`that it lists is ${listed}`) };
  for (const read of [() => repositoryIn(store).list(signal), latest, () => latest(ago(2 * HOUR))])
    await expect(read()).rejects.toMatchObject(refusal);
  const named = { wanted: listed, withoutManifest: false, now: NOW };
  expect((await selectBackup(repositoryIn(store), named, signal)).key).toBe(listed);
  cut.mockRestore();
  expect((await latest()).key).not.toBe(listed);
});

test('the missing snapshot of a backup whose clock was ahead is reported until a later backup is accepted', async () => {
  const store = emptyStore();
  const key = await addBackup(store, -5 * DAY, 1, { stored: ago(2 * DAY) });
  await store.delete(key);
  const { held } = await backUp(store, 2 * HOUR);
  expect(held).toMatchObject({ reason: 'SnapshotsMissing', message: expect.stringContaining(key) });
  const after = await backUp(store, HOUR, {}, held?.key);
  expect([after.held, after.deleted]).toEqual([undefined, [manifestKey(key)]]);
});

test.each(['.json', '.deleting'])(
  'a prune that fails before it deletes %s raises no alarm, and leaves nothing',
  async (suffix) => {
    const store = emptyStore();
    const keys = [await addBackup(store, 9 * DAY, 1), await addBackup(store, 8 * DAY, 2)];
    const remove = store.delete.bind(store);
    const cutOff = jest
      .spyOn(store, 'delete')
      .mockImplementation((key) => (key.endsWith(suffix) ? Promise.reject(new Error('cut off')) : remove(key)));
    const pruning = { policy: { maxCount: 1, abandonedAfter: DAY }, dryRun: false, now: NOW, signal };
    await expect(prune({ ...pruning, repository: repositoryIn(store) })).rejects.toThrow('cut off');
    cutOff.mockRestore();
    const key = await addBackup(store, HOUR, 3);
    const made = parseManifest(String(store.bucket.get(manifestKey(key))?.body));
    const policy = { abandonedAfter: DAY };
    const { held, notes } = await runMaintenance({ repository: repositoryIn(store), made, policy, now: NOW, signal });
    expect([held, notes]).toEqual([undefined, []]);
    await prune({ ...pruning, repository: repositoryIn(store) });
    expect(keys.flatMap((each) => store.bucket.objects(each))).toEqual([]);
  },
);
