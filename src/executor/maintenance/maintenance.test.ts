import { describe, expect, jest, test } from '@jest/globals';
import type { MemoryStore } from '../../../simulation/store/memory-store.ts';
import { manifestKey } from '../../archive/keys.ts';
import type { BackupManifest } from '../../archive/manifest.ts';
import { shortId } from '../../archive/short-id.ts';
import { pack, snapshotFiles } from '../../archive/testing/generate.ts';
import { Failure } from '../../base/failure.ts';
import { latestBackup } from '../../history/latest.ts';
import { contentsWith } from '../../history/testing/days.ts';
import { ObjectProtected } from '../../stores/failures.ts';
import { reportNewestBackups } from '../repository/inventory.ts';
import { ago, backup, NOW, repositoryIn, storeWith } from '../testing/backups.ts';
import { type MaintenanceInput, type MaintenanceResult, runMaintenance } from './maintenance.ts';

const HOUR = 3_600_000;
const DAY = 24 * HOUR;

/** Runs maintenance after `made`. */
function maintain(
  store: MemoryStore,
  made: BackupManifest,
  changes: Partial<MaintenanceInput> = {},
): Promise<MaintenanceResult> {
  const { signal } = new AbortController();
  const input = { repository: repositoryIn(store), made, policy: { abandonedAfter: DAY }, now: NOW, signal };
  return runMaintenance({ ...input, ...changes });
}

/** Keeps one backup. */
const ONE = { maxCount: 1, abandonedAfter: DAY };

/** Lets one object fail to be read, and something happen at that moment. */
function failToRead(store: MemoryStore, key: string, failure: Failure, then?: () => unknown): void {
  const read = store.read.bind(store);
  jest.spyOn(store, 'read').mockImplementation((each) => {
    if (each !== key) return read(each);
    then?.();
    return Promise.reject(failure);
  });
}

test('a clock that is ahead makes no backup too old, and no upload abandoned', async () => {
  const old = backup(3 * DAY);
  const young = backup(HOUR);
  const made = backup(0);
  const store = storeWith(old, young, made);
  store.bucket.uploads.set(backup(1).key, ago(1));
  const policy = { maxAge: DAY, abandonedAfter: DAY };
  const done = await maintain(store, made, { policy, now: ago(-365 * DAY) });
  expect(done).toMatchObject({ deleted: [old.key], swept: [] });
});

test.concurrent('a run whose backup is not listed fails, deletes nothing, and reports no inventory', async () => {
  const old = backup(3 * DAY);
  const newer = backup(DAY);
  const made = backup(0);
  const store = storeWith(old, newer, made);
  const listed = store.bucket.listing('').filter(({ key }) => key < made.key);
  jest.spyOn(store.bucket, 'listing').mockReturnValue(listed);
  const done = await maintain(store, made, { policy: ONE });
  expect(done).toMatchObject({ deleted: [], failure: { code: 'backup-unusable', exitCode: 30 } });
  expect(done.inventory).toBeUndefined();
});

test('a run waits for a listing that lags', async () => {
  const old = backup(DAY);
  const made = backup(0);
  const store = storeWith(old, made);
  jest.spyOn(store.bucket, 'listing').mockReturnValueOnce([]);
  const done = await maintain(store, made);
  expect([done.failure, done.inventory?.count]).toEqual([undefined, 2]);
});

test('a run succeeds if a later one has already deleted its backup', async () => {
  const made = backup(1_000);
  const later = backup(0);
  expect((await maintain(storeWith(later), made)).failure).toBeUndefined();
});

describe('a backup that is not listed', () => {
  const old = backup(DAY);
  const made = backup(0);
  const future = backup(NOW.getTime() - Date.now() - 300 * DAY);
  const without = (store: MemoryStore, alsoAlone: boolean): void => {
    const list = store.bucket.listing.bind(store.bucket);
    jest
      .spyOn(store.bucket, 'listing')
      .mockImplementation((prefix) =>
        list(prefix).filter(({ key }) => !key.startsWith(made.key) || (!alsoAlone && prefix === made.key)),
      );
  };
  const failureIn = async (store: MemoryStore): Promise<unknown> => {
    const { failure, deleted } = await maintain(store, made, { policy: ONE });
    expect([failure?.exitCode, deleted]).toEqual([30, []]);
    return failure?.hint;
  };

  test.concurrent.each([future, backup(-1_000)])('fails the run although the later $key is', async (later) => {
    const store = storeWith(old, made, later);
    without(store, true);
    expect(await failureIn(store)).toContain('raise --listing-wait');
  });

  test.concurrent('has vanished, which one from the future does not excuse', async () => {
    expect(await failureIn(storeWith(old, future))).toContain('what else deletes objects');
  });

  test.concurrent('but is listed by its own name points to a cache', async () => {
    const store = storeWith(old, made);
    without(store, false);
    expect(await failureIn(store)).toContain('must not cache listings');
  });

  test.concurrent('names the object that has the name of its folder', async () => {
    const store = storeWith(old, made);
    store.bucket.put('security/prod', Buffer.from('notes'));
    without(store, true);
    expect(await failureIn(store)).toContain('The object security/prod has the name of a folder');
  });
});

test('only uploads of our own backups are aborted, however old those of others are', async () => {
  const made = backup(0);
  const { key } = backup(9 * DAY);
  const store = storeWith(made);
  const beside = (name: string): string => key.replace(/[^/]+$/, name);
  const ours = [key, manifestKey(key), beside('check-0a1b2c3d-upload')];
  const foreign = ['my notes.tar', 'sub/$&', 'check-list.txt'].map(beside);
  for (const each of [...ours, ...foreign]) store.bucket.uploads.set(each, ago(9 * DAY));
  expect((await maintain(store, made)).swept).toEqual(ours);
});

test('of a manifest without its object nothing else is deleted, and only when no copy can be under way', async () => {
  const gone = backup(3 * DAY);
  const coming = backup(2 * DAY);
  const made = backup(0);
  const store = storeWith(gone, made);
  await store.delete(gone.key);
  store.bucket.put(manifestKey(coming.key), Buffer.from(JSON.stringify(coming)), ago(HOUR));
  const deletion = jest.spyOn(store, 'delete');
  expect((await maintain(store, made, { policy: ONE })).deleted).toEqual([manifestKey(gone.key)]);
  expect(deletion.mock.calls.map(([key]) => key)).toEqual([manifestKey(gone.key)]);
});

test.each(['store-forbidden', 'store-failed', 'store-unreachable'] as const)(
  'a backup whose manifest cannot be read (%s) is left alone, and the others are still processed',
  async (code) => {
    const locked = backup(3 * DAY);
    const old = backup(2 * DAY);
    const made = backup(0);
    const store = storeWith(locked, old, made);
    const key = manifestKey(locked.key);
    failToRead(store, key, new Failure(code, `${key} is locked`));
    expect(await maintain(store, made, { policy: ONE })).toMatchObject({
      deleted: [old.key],
      notes: [`${manifestKey(locked.key)} is locked`],
    });
  },
);

test('a manifest that is listed and not found is reported, and keeps no other backup from being deleted', async () => {
  const lost = backup(3 * DAY);
  const old = backup(2 * DAY);
  const made = backup(0);
  const store = storeWith(lost, old, made);
  failToRead(store, manifestKey(lost.key), new Failure('object-missing', 'no such key'));
  const done = await maintain(store, made, { policy: ONE });
  expect({ ...done, notes: done.notes.map(String) }).toMatchObject({
    deleted: [old.key],
    notes: [`${manifestKey(lost.key)}: is listed, but the store cannot find it`],
    inventory: { count: 1 },
  });
});

test.each(['object-missing', 'store-failed', 'store-unreachable'] as const)(
  'a snapshot without a manifest that cannot be read (%s) keeps no backup from being deleted',
  async (code) => {
    const orphan = backup(3 * DAY);
    const old = backup(2 * DAY);
    const made = backup(0);
    const store = storeWith(old, made);
    store.bucket.put(orphan.key, Buffer.from('lost'), orphan.finished);
    failToRead(store, orphan.key, new Failure(code, 'no data'));
    const done = await maintain(store, made, { policy: ONE });
    expect(done).toMatchObject({ deleted: [old.key], notes: [expect.stringContaining('no data')] });
    expect(done.failure).toBeUndefined();
  },
);

test('a store that is down is no fault of the object that was read last', async () => {
  const orphan = backup(3 * DAY);
  const old = backup(2 * DAY);
  const made = backup(0);
  const store = storeWith(old, made);
  store.bucket.put(orphan.key, Buffer.from('snap'), orphan.finished);
  const down = new Failure('store-unreachable', 'connection refused');
  failToRead(store, orphan.key, down, () =>
    jest.spyOn(store, 'list').mockImplementation(() => {
      throw down;
    }),
  );
  expect(await maintain(store, made, { policy: ONE })).toMatchObject({
    deleted: [],
    failure: { code: 'retention-failed', message: 'retention: connection refused' },
  });
});

describe('what changed in the store since the plan was made', () => {
  test('no backup is deleted when the newer one is gone', async () => {
    const orphan = backup(3 * DAY);
    const old = backup(2 * DAY);
    const made = backup(0);
    const store = storeWith(old, made);
    store.bucket.put(orphan.key, Buffer.from('snap'), orphan.finished);
    failToRead(store, orphan.key, new Failure('not-a-backup', 'broken'), () => store.delete(made.key));
    const { deleted, failure } = await maintain(store, made, { policy: ONE });
    expect(deleted).toEqual([]);
    expect(failure?.message).toContain(`${old.key} was kept: ${made.key}, which is newer, is gone`);
    expect(await store.head(old.key)).toBeDefined();
  });

  test('a manifest stays when its object has come', async () => {
    const orphan = backup(3 * DAY);
    const copied = backup(2 * DAY);
    const made = backup(0);
    const store = storeWith(copied, made);
    await store.delete(copied.key);
    store.bucket.put(orphan.key, Buffer.from('snap'), orphan.finished);
    failToRead(store, orphan.key, new Failure('not-a-backup', 'broken'), () =>
      store.bucket.put(copied.key, Buffer.from('snap')),
    );
    expect(await maintain(store, made)).toMatchObject({ deleted: [] });
    expect(await store.head(manifestKey(copied.key))).toBeDefined();
  });
});

test('an upload that is still listed for a finished backup is left alone, and reported', async () => {
  const old = backup(2 * DAY);
  const made = backup(0);
  const store = storeWith(old, made);
  for (const { key, finished } of [old, made]) store.bucket.uploads.set(key, finished);
  store.bucket.uploads.set(backup(3 * DAY).key, ago(3 * DAY));
  expect(await maintain(store, made)).toMatchObject({
    swept: [backup(3 * DAY).key],
    notes: [expect.stringMatching(`^${old.key}: the store still lists the upload`)],
  });
});

test('a backup that is locked on purpose keeps no other from being deleted', async () => {
  const held = backup(3 * DAY);
  const old = backup(2 * DAY);
  const made = backup(0);
  const store = storeWith(held, old, made);
  const remove = store.delete.bind(store);
  jest
    .spyOn(store, 'delete')
    .mockImplementation((key) =>
      key === held.key ? Promise.reject(new Failure('store-forbidden', `${key} is held`)) : remove(key),
    );
  const done = await maintain(store, made, { policy: { maxCount: 1, abandonedAfter: DAY } });
  expect(done).toMatchObject({ deleted: [old.key], notes: [expect.stringContaining('is held')] });
  expect(done.failure).toBeUndefined();
});

test.each<[string, MaintenanceInput['policy'], boolean]>([
  ['fails where a limit is set: the bucket grows for ever', ONE, true],
  ['is fine where none is set', { abandonedAfter: DAY }, false],
])('retention that may delete nothing %s', async (_how, policy, fails) => {
  const gone = backup(3 * DAY);
  const old = backup(2 * DAY);
  const made = backup(0);
  const store = storeWith(gone, old, made);
  await store.delete(gone.key);
  const hint = 'Allow s3:DeleteObject there.';
  jest.spyOn(store, 'delete').mockRejectedValue(new Failure('store-forbidden', 'access denied', { hint }));
  const { failure, notes } = await maintain(store, made, { policy, accepted: old.key });
  const message = 'retention: 2 of 2 old backups could not be deleted: access denied';
  if (fails) expect(failure).toMatchObject({ code: 'retention-failed', message, hint });
  else
    expect({ failure, notes }).toEqual({
      failure: undefined,
      notes: [expect.stringContaining('not permitted')],
    });
});

test('backups that the store protects for a time are no fault of retention', async () => {
  const old = backup(2 * DAY);
  const made = backup(0);
  const store = storeWith(old, made);
  jest.spyOn(store, 'delete').mockRejectedValue(new ObjectProtected(old.key));
  const { deleted, failure, notes } = await maintain(store, made, { policy: ONE });
  expect([deleted, failure]).toEqual([[], undefined]);
  expect(notes).toEqual([expect.stringContaining('is protected from deletion')]);
});

test('of the newest backups the first is one of the given origin, and names it', () => {
  const own = { ...backup(DAY), origin: 'us' };
  const other = { ...backup(0), origin: 'them' };
  const [first, second] = reportNewestBackups([own, other], NOW, 'us');
  expect(first).toMatchObject({ key: own.key, origin: 'us', sealKeyId: own.seal.keyId });
  expect(second).toMatchObject({ key: other.key, origin: undefined, sealKeyId: undefined });
  expect(reportNewestBackups([own, other], NOW, 'new')[0]?.key).toBe(other.key);
});

test('the last snapshot of a lost cluster is adopted without a guess, and not as one of the cluster that was rebuilt', async () => {
  const last = { ...backup(2 * HOUR), origin: 'lost' };
  const made = { ...backup(0), origin: 'rebuilt', leaderSeconds: 3 };
  const store = storeWith(last, made);
  const orphan = backup(HOUR).key;
  store.bucket.put(orphan, Buffer.concat([...pack(snapshotFiles({ stateBytes: 9 }), 1)]), ago(HOUR));
  expect((await maintain(store, made)).adopted).toEqual([orphan]);
  const adopted = await repositoryIn(store).readManifest(orphan, new AbortController().signal);
  expect(adopted).toMatchObject({ origin: 'unknown', started: ago(HOUR), seal: { keyId: 'k1' } });
  expect(adopted).not.toHaveProperty('leaderSeconds');
});

test('manifests that claim to be from the future push no backup out', async () => {
  const made = backup(0);
  const forged = [1, 2].map((days) => ({ ...backup(-days * DAY), raft: { index: 10 ** 12, term: 99 } }));
  const store = storeWith(made, ...forged);
  expect(await maintain(store, made, { policy: { maxCount: 1, abandonedAfter: DAY } })).toMatchObject({
    deleted: [],
  });
});

test('while the newest backup seems to have lost data, nothing is deleted until a person accepts it', async () => {
  const days = [3, 2, 1, 0].map((age) => ({ ...backup(age * DAY), raft: { index: 100 - age, term: 3 } }));
  const [first, second, third, made] = days.map((each, day) => ({
    ...each,
    contents: contentsWith('', day < 2 ? 900 : 40),
  })) as [BackupManifest, BackupManifest, BackupManifest, BackupManifest];
  const store = storeWith(first, second, third, made);
  await store.delete(first.key);
  const held = {
    reason: 'EntriesLost',
    message: `backup ${shortId(third.key)} has 40 entries, but the older ${shortId(second.key)} has 900`,
    key: made.key,
    lastGood: second.key,
  };
  expect(await maintain(store, made, { policy: ONE })).toMatchObject({ deleted: [], held });
  const accepted = await maintain(store, made, { policy: ONE, accepted: made.key });
  const deleted = [manifestKey(first.key), second.key, third.key];
  expect(accepted).toMatchObject({ deleted, held: undefined, inventory: { deleted: 2 } });
});

test('a pre-restore backup deletes nothing: the backup to restore may be too old', async () => {
  const old = backup(3 * DAY);
  const newer = backup(HOUR);
  const made = { ...backup(0), kind: 'pre-restore' } as const;
  const policy = { maxAge: DAY, abandonedAfter: DAY };
  expect(await maintain(storeWith(old, newer, made), made, { policy })).toMatchObject({
    deleted: [],
    inventory: { count: 3 },
  });
});

test.each([HOUR, 3 * DAY])(
  'an orphan that was copied %i ms after its start is found by a time after its start',
  async (age) => {
    const old = backup(9 * DAY);
    const made = backup(0);
    const store = storeWith(old, made);
    const orphan = backup(age).key;
    store.bucket.put(orphan, Buffer.concat([...pack(snapshotFiles({ stateBytes: 9, index: 39 }), 1)]), NOW);
    await maintain(store, made);
    const { backups } = await repositoryIn(store).list(new AbortController().signal);
    expect(latestBackup(backups, NOW, { before: ago(age - 60_000) })).toMatchObject({
      key: orphan,
      finished: age > DAY ? ago(age) : NOW,
    });
  },
);
