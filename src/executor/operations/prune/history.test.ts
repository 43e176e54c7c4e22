import { Readable } from 'node:stream';
import { setImmediate } from 'node:timers/promises';
import { describe, expect, jest, test } from '@jest/globals';
import { clusterPrefix, indexKey, manifestKey } from '../../../archive/keys.ts';
import { type BackupManifest, describeArchive } from '../../../archive/manifest.ts';
import { pack, snapshotFiles } from '../../../archive/testing/generate.ts';
import { readState } from '../../../archive/testing/read-state.ts';
import { Failure } from '../../../base/failure.ts';
import { contentsWith } from '../../../history/testing/days.ts';
import { type MaintenanceResult, runMaintenance } from '../../maintenance/maintenance.ts';
import { listObjects } from '../../repository/listing.ts';
import { formatIndex, parseIndex } from '../../repository/manifest-index.ts';
import { type BackupQuery, LATEST, selectBackup } from '../../repository/select.ts';
import { readSmall } from '../../repository/small-objects.ts';
import { ago, backup, emptyStore, LOCATION, NOW, repositoryIn } from '../../testing/backups.ts';
import { markRestored, startRecord } from '../restore/records.ts';
import { prune, type PruneResult } from './prune.ts';

const HOUR = 3_600_000;
const PREFIX = clusterPrefix(LOCATION);
const { signal } = new AbortController();
const SNAPSHOT = Buffer.concat([...pack(snapshotFiles({ stateBytes: 9, index: 10 }), 1)]);

/** The bucket of an idle cluster that makes a backup every hour. */
class Bucket {
  readonly store = emptyStore();
  readonly backups: BackupManifest[] = [];

  /** One with backups that no run has seen yet. */
  static async with(count: number): Promise<Bucket> {
    const bucket = new Bucket();
    const described = describeArchive((await readState([SNAPSHOT])).archive, 'static');
    for (let at = 0; at < count; at += 1) bucket.add('kv:9', described);
    return bucket;
  }

  add(
    engines = 'kv:9',
    { bytes, sha256, raft }: Pick<BackupManifest, 'bytes' | 'sha256' | 'raft'> = this.at(0),
  ): BackupManifest {
    const contents = { ...contentsWith(engines), entries: 900 };
    const manifest = { ...backup((9_000 - this.backups.length) * HOUR), bytes, sha256, raft, contents };
    this.store.bucket.put(manifest.key, SNAPSHOT, manifest.finished);
    this.store.bucket.put(manifestKey(manifest.key), Buffer.from(JSON.stringify(manifest)), manifest.finished);
    this.backups.push(manifest);
    return manifest;
  }

  at(position: number): BackupManifest {
    return this.backups.at(position) as BackupManifest;
  }

  /** What `backup` does after its upload. */
  backUp(maxCount = 0, engines?: string): Promise<MaintenanceResult> {
    const repository = repositoryIn(this.store);
    const made = this.add(engines);
    return runMaintenance({ repository, made, policy: { maxCount, abandonedAfter: HOUR }, now: NOW, signal });
  }

  prune(maxCount: number, dryRun = false): Promise<PruneResult> {
    const policy = { maxCount, abandonedAfter: HOUR };
    return prune({ repository: repositoryIn(this.store), policy, dryRun, now: NOW, signal });
  }

  /** What `restore latest` asks of the store. */
  async restore(changes: Partial<BackupQuery> = {}): Promise<string> {
    const repository = repositoryIn(this.store);
    const selector = { wanted: LATEST, now: NOW, withoutManifest: false, ...changes };
    const { key } = await selectBackup(repository, selector, signal);
    await repository.verify(key, { signal });
    await repository.read(key, signal);
    const { end } = await startRecord(repository, { restored: key, time: NOW }, signal);
    await markRestored(repository, key, signal);
    await end({ time: NOW, applied: true }, signal);
    return key;
  }

  async indexes(): Promise<string[]> {
    return (await listObjects(this.store, PREFIX, signal)).indexes.map(({ key }) => key);
  }

  /** The number of requests that a run makes. */
  async count(run: () => Promise<unknown>): Promise<number> {
    this.store.requests.length = 0;
    await run();
    return this.store.requests.length;
  }
}

test('an empty response for a manifest does not reach the index', async () => {
  const bucket = await Bucket.with(9);
  const read = bucket.store.read.bind(bucket.store);
  const empty = jest
    .spyOn(bucket.store, 'read')
    .mockImplementation((key) =>
      key === manifestKey(bucket.at(2).key) ? Promise.resolve({ bytes: 0, chunks: Readable.from([]) }) : read(key),
    );
  expect((await bucket.backUp()).notes).toHaveLength(1);
  empty.mockRestore();
  expect([await bucket.indexes(), (await bucket.backUp()).notes]).toEqual([[indexKey(PREFIX, 1)], []]);
});

/** Requests that are allowed for the upload of a small snapshot and its manifest. */
const UPLOAD = 7;

test.each([
  [10, 5],
  [876, 5],
  [8_760, 1],
])('with %i backups, backup, prune of one and restore latest make at most 30 requests', async (count, runs) => {
  const bucket = await Bucket.with(count - 1);
  await bucket.backUp();
  for (let run = 0; run < runs; run += 1) {
    const backUp = async () => expect((await bucket.backUp(count)).deleted).toEqual([bucket.at(run).key]);
    expect((await bucket.count(backUp)) + UPLOAD).toBeLessThanOrEqual(30);
  }
  const pruneOne = async () =>
    expect((await bucket.prune(count - 1)).delete).toMatchObject([{ key: bucket.at(runs).key }]);
  expect(await bucket.count(pruneOne)).toBeLessThanOrEqual(30);
  const restore = async () => expect(await bucket.restore()).toBe(bucket.at(-1).key);
  expect(await bucket.count(restore)).toBeLessThanOrEqual(30);
  expect(await bucket.indexes()).toHaveLength(1);
});

test('deletions run side by side, each with its snapshot first', async () => {
  const bucket = await Bucket.with(21);
  const remove = bucket.store.delete.bind(bucket.store);
  const running = { now: 0, most: 0 };
  jest.spyOn(bucket.store, 'delete').mockImplementation(async (key) => {
    running.most = Math.max(running.most, (running.now += 1));
    await setImmediate();
    if (key.endsWith('.json')) expect(await bucket.store.head(key.replace(/\.json$/, ''))).toBeUndefined();
    await remove(key);
    running.now -= 1;
  });
  expect((await bucket.prune(1)).delete).toHaveLength(20);
  expect(running.most).toBe(8);
});

test('100,000 foreign objects are neither kept in memory nor touched', async () => {
  const bucket = await Bucket.with(2);
  const name = bucket.at(0).key.slice(PREFIX.length);
  const forms = ['logs/#.json', '#.snap', '#.snap.keep', `#/${name}`, `#/${name}.json`];
  for (let at = 0; at < 100_000; at += 1)
    bucket.store.bucket.put(
      PREFIX + (forms[at % forms.length] ?? '').replace('#', String(at)),
      SNAPSHOT,
      ago(9_999 * HOUR),
    );
  const { deleted, adopted, notes } = await bucket.backUp(2);
  expect([deleted, adopted, notes]).toEqual([[bucket.at(0).key], [], []]);
  const own = [PREFIX, ...bucket.backups.flatMap(({ key }) => [key, manifestKey(key), `${key}.restored`])];
  const others = bucket.store.requests.filter((request) => !own.includes(request.split(' ')[1] ?? ''));
  expect(others.filter((request) => !/\.snap\.deleting$|unlisted\.json$/.test(request))).toEqual([]);
  expect((await listObjects(bucket.store, PREFIX, signal)).objects.size).toBe(4);
});

test('a backup in a subfolder is not adopted, not deleted, and not newer than the latest', async () => {
  const bucket = await Bucket.with(2);
  const [orphan, whole] = [0, 1].map((at) => bucket.at(at).key.replace(PREFIX, `${PREFIX}keep/`)) as [string, string];
  for (const key of [orphan, whole]) bucket.store.bucket.put(key, SNAPSHOT, ago(HOUR));
  bucket.store.bucket.put(manifestKey(whole), Buffer.from(JSON.stringify(bucket.at(1))), ago(HOUR));
  expect(await bucket.backUp(1)).toMatchObject({
    adopted: [],
    deleted: [bucket.at(0).key, bucket.at(1).key],
  });
  expect(await bucket.restore()).toBe(bucket.at(-1).key);
});

describe('the index', () => {
  async function indexed(): Promise<Bucket> {
    const bucket = await Bucket.with(9);
    await bucket.backUp();
    return bucket;
  }

  /** Makes a manifest unreadable in a way that no listing shows. */
  function lock({ store }: Bucket, { key }: BackupManifest): void {
    const read = store.read.bind(store);
    store.read = (name) =>
      name === manifestKey(key) ? Promise.reject(new Failure('store-forbidden', `${name} is locked`)) : read(name);
  }

  test('is not written for a few backups, nor by a dry run', async () => {
    const bucket = await Bucket.with(4);
    await bucket.backUp(5);
    bucket.add();
    await bucket.prune(9, true);
    expect(await bucket.indexes()).toEqual([]);
  });

  test('gives the same catalogue as the manifests', async () => {
    const bucket = await indexed();
    const fromIndex = await repositoryIn(bucket.store).list(signal);
    await bucket.store.delete(indexKey(PREFIX, 1));
    expect(await repositoryIn(bucket.store).list(signal)).toEqual(fromIndex);
  });

  test('is replaced if it is damaged', async () => {
    const bucket = await indexed();
    bucket.store.bucket.put(indexKey(PREFIX, 1), Buffer.from('junk'));
    expect(await bucket.backUp(10)).toMatchObject({ deleted: [bucket.at(0).key], notes: [] });
    expect(await bucket.indexes()).toEqual([indexKey(PREFIX, 2)]);
  });

  test('shrinks with the history', async () => {
    const bucket = await indexed();
    await bucket.prune(1);
    expect(parseIndex(await readSmall(bucket.store, indexKey(PREFIX, 2), Infinity, signal))).toHaveLength(2);
  });

  test.each<[Failure, unknown[]]>([
    [new Failure('store-forbidden', 'denied'), []],
    [new Failure('store-failed', 'full'), [expect.stringContaining('was not updated: full')]],
  ])('that cannot be written fails no backup: %s', async (error, expected) => {
    const bucket = await Bucket.with(9);
    jest.spyOn(bucket.store, 'putNew').mockRejectedValue(error);
    const { failure, notes, deleted } = await bucket.backUp(9);
    expect([failure, notes, deleted]).toEqual([undefined, expected, [bucket.at(0).key]]);
  });

  test('hides no manifest and no snapshot that was overwritten', async () => {
    const bucket = await indexed();
    bucket.store.bucket.put(manifestKey(bucket.at(5).key), Buffer.from('junk'), bucket.at(5).finished);
    bucket.store.bucket.put(bucket.at(6).key, Buffer.alloc(SNAPSHOT.length), ago(HOUR));
    const { deleted, notes } = await bucket.backUp(8);
    expect([deleted, notes.length]).toEqual([[bucket.at(0).key], 2]);
  });

  test('hides no snapshots that can no longer be read, and forgets that they passed', async () => {
    const bucket = await indexed();
    for (const { key, finished } of bucket.backups.slice(1, 7))
      bucket.store.bucket.put(key, Buffer.alloc(SNAPSHOT.length), finished);
    const { delete: deleted, notes } = await bucket.prune(4);
    expect([deleted, notes.length]).toEqual([[], 6]);
    const entries = parseIndex(await readSmall(bucket.store, indexKey(PREFIX, 2), Infinity, signal));
    expect(entries.filter(({ key }) => key.endsWith('.snap'))).toHaveLength(4);
  });

  test.each([1, 5, 9])('lets unreadable snapshot %i displace no backup for good', async (at) => {
    const bucket = await indexed();
    const { key, finished } = bucket.at(at);
    bucket.store.bucket.put(key, Buffer.alloc(SNAPSHOT.length), finished);
    for (let run = 0; run < at; run += 1) await bucket.backUp(10);
    expect(await bucket.store.head(bucket.at(at - 1).key)).toBeDefined();
  });

  test('hides no engine that was lost long ago', async () => {
    const bucket = await indexed();
    const good = bucket.at(-1).key;
    for (let run = 0; run < 20; run += 1) {
      const { held, deleted } = await bucket.backUp(8, '');
      expect(held?.lastGood).toBe(good);
      expect(deleted).not.toContain(good);
    }
  });

  test('that is wrong about a backup does not get it deleted', async () => {
    const bucket = await indexed();
    const entries = parseIndex(await readSmall(bucket.store, indexKey(PREFIX, 1), Infinity, signal));
    const wrong = entries.map((entry) => ({ ...entry, text: entry.text.replace('kv:9', '') }));
    bucket.store.bucket.put(indexKey(PREFIX, 1), formatIndex(wrong));
    const good = bucket.at(-1).key;
    const { held, deleted } = await bucket.backUp(1, '');
    expect([held?.lastGood, deleted.length]).toEqual([good, 9]);
  });

  test('does not stand in for an unreadable manifest that is the newest, selected, or to be deleted', async () => {
    const bucket = await indexed();
    lock(bucket, bucket.at(0));
    expect((await bucket.prune(8)).delete).toMatchObject([{ key: bucket.at(1).key }]);
    lock(bucket, bucket.at(5));
    await expect(bucket.restore({ before: bucket.at(6).started })).rejects.toThrow('is locked');
    lock(bucket, bucket.at(-1));
    expect((await repositoryIn(bucket.store).list(signal)).unusable.at(-1)?.key).toBe(bucket.at(-1).key);
  });
});
