import { buffer, json } from 'node:stream/consumers';
import { expect, test } from '@jest/globals';
import { MemoryStore } from '../../../../simulation/store/memory-store.ts';
import { acceptedKey } from '../../../archive/keys.ts';
import { shortId } from '../../../archive/short-id.ts';
import { contentsWith } from '../../../history/testing/days.ts';
import { selectBackup } from '../../repository/select.ts';
import { addBackup, ago, emptyStore, LOCATION, NOW, repositoryIn, snapshotsIn } from '../../testing/backups.ts';
import { HOUR, signal, stores, warningsIn, writes } from '../../testing/copies.ts';

const bytesOf = async (store: MemoryStore, key: string) => buffer((await store.read(key)).chunks);
const latestIn = async (store: MemoryStore) =>
  (await selectBackup(repositoryIn(store), { wanted: 'latest', withoutManifest: false, now: NOW }, signal)).key;

async function damage(store: MemoryStore, key: string): Promise<void> {
  const bytes = await bytesOf(store, key);
  bytes.writeUInt8(bytes.readUInt8(200) ^ 1, 200);
  store.bucket.put(key, bytes, ago(HOUR));
}

test('COPY-2: a deletion in the source deletes nothing in the copy, and a copy never writes to the source', async () => {
  const { from, to, keys, copy } = await stores(3);
  expect((await copy()).copied).toEqual(keys);
  expect(writes(from)).toEqual([]);
  await repositoryIn(from).delete(keys[0], signal);
  expect(await copy({ maxCount: 3 })).toMatchObject({ copied: [], deleted: [] });
  expect(await snapshotsIn(to)).toEqual(keys);
});

test('only what the retention of the copy keeps is copied, and nothing is copied and deleted in turn', async () => {
  const { from, to, keys, copy } = await stores(5);
  expect((await copy({ maxCount: 2 })).copied).toEqual(keys.slice(3));
  const next = await addBackup(from, HOUR, 200);
  expect(await copy({ maxCount: 2 })).toMatchObject({ copied: [next], deleted: [keys[3]] });
  writes(to);
  await copy({ maxCount: 2 });
  expect(writes(to)).toEqual([]);
});

test('COPY-3: a damaged backup is reported and not copied, and an older one takes its place', async () => {
  const { from, to, keys, copy } = await stores(3);
  await damage(from, keys[2]);
  for (const copied of [[keys[1]], []]) {
    const done = await copy({ maxCount: 1 });
    expect(done).toMatchObject({ copied, deleted: [] });
    expect([...done.skipped]).toEqual([[keys[2], expect.objectContaining({ code: 'snapshot-unproven' })]]);
  }
  expect(await snapshotsIn(to)).toEqual([keys[1]]);
});

test('COPY-2: a backup that was overwritten in the source is reported, and the copy keeps its own', async () => {
  const { from, to, keys, copy } = await stores(1);
  await copy();
  const before = await bytesOf(to, keys[0]);
  await addBackup(from, 6 * HOUR, 999);
  expect((await copy()).skipped.get(keys[0])).toMatchObject({
    code: 'object-exists',
    hint: expect.stringContaining('keep both'),
  });
  expect(await bytesOf(to, keys[0])).toEqual(before);
});

test('a snapshot that an interrupted run has left is verified, and one with other bytes gets no manifest', async () => {
  const { from, to, keys, copy } = await stores(2);
  to.bucket.put(keys[0], await bytesOf(from, keys[0]));
  to.bucket.put(keys[1], await bytesOf(from, keys[0]));
  const done = await copy();
  expect(done.copied).toEqual([keys[0]]);
  expect([...done.skipped.keys()]).toEqual([keys[1]]);
  expect(writes(to)).toEqual([`put ${keys[0]}.json`]);
});

test('a destination that refuses writes fails the run, and no backup is called damaged', async () => {
  const { to, copy } = await stores(2);
  const destination = repositoryIn(new MemoryStore(to.bucket, { rights: ['list', 'read', 'delete'] }));
  await expect(copy({}, { destination })).rejects.toMatchObject({ code: 'store-forbidden' });
});

test('a manifest names its key in the copy, and keeps the fields of later versions', async () => {
  const { from, to, copy } = await stores(0);
  const key = await addBackup(from, HOUR, 1, { later: 'kept' } as object);
  await copy({}, { destination: repositoryIn(to, { ...LOCATION, pathPrefix: 'far' }) });
  expect(await json((await to.read(`far/${key}.json`)).chunks)).toMatchObject({
    key: `far/${key}`,
    later: 'kept',
  });
});

test('latest is as doubtful in the copy as in the source if a clock was behind', async () => {
  const { from, to, copy } = await stores(0);
  await addBackup(from, 2 * HOUR, 100);
  await addBackup(from, 9 * HOUR, 200, { stored: ago(HOUR) });
  await copy();
  for (const store of [from, to]) await expect(latestIn(store)).rejects.toThrow('latest can mean two backups');
});

test('the retention of the copy is held if the log went back, in whatever order the backups arrived', async () => {
  const { from, to, keys, copy } = await stores(2);
  const good = keys[1];
  const bytes = await bytesOf(from, good);
  await damage(from, good);
  const rewound = await addBackup(from, HOUR, 5);
  await copy();
  from.bucket.put(good, bytes, ago(6 * HOUR));
  const done = await copy({ maxCount: 1 });
  expect(done).toMatchObject({
    copied: [good],
    deleted: [],
    held: { reason: 'LogWentBack', lastGood: good },
  });
  expect(await latestIn(to)).toBe(rewound);
});

test('each restore that 0.2.0 has marked becomes a record in the copy', async () => {
  const { from, to, keys, copy } = await stores(2);
  const key = await addBackup(from, HOUR, 200, { kind: 'pre-restore' });
  await copy();
  for (const restored of keys) {
    const record = { key: restored, clusterId: 'first', addresses: [], proven: true };
    from.bucket.put(`${key}.replaced`, Buffer.from(JSON.stringify(record)));
    await copy();
  }
  const { restores } = await repositoryIn(to).list(signal);
  expect(restores.map(({ restored }) => restored).sort()).toEqual(keys);
  expect(restores).toMatchObject(keys.map(() => ({ takesOver: true, clusterId: 'first' })));
});

test('a destination that is the source under another address is refused before its retention deletes anything', async () => {
  const { from, keys, copy } = await stores(3);
  await expect(copy({ maxCount: 1 }, { destination: repositoryIn(from) })).rejects.toThrow('same location');
  expect(await Array.fromAsync(from.list(''))).toHaveLength(2 * keys.length);
});

test('an empty source is an error, and a dry run writes nothing', async () => {
  await expect((await stores(0)).copy()).rejects.toMatchObject({ code: 'object-missing' });
  const { to, keys, copy } = await stores(2);
  expect((await copy({}, { dryRun: true })).copied).toEqual(keys);
  expect(writes(to)).toEqual([]);
});

test('with nothing to copy, the requests do not grow with the history', async () => {
  const requestsWith = async (count: number): Promise<number> => {
    const { from, to, copy } = await stores(count);
    // As the last backup run has left it.
    const source = repositoryIn(from);
    await source.list(signal);
    await source.saveIndex(signal);
    await copy({ maxCount: 100 });
    const before = from.requests.length + to.requests.length;
    await copy({ maxCount: 100 });
    return from.requests.length + to.requests.length - before;
  };
  expect(await requestsWith(40)).toBe(await requestsWith(8));
});

test('a backdated backup does not take over the month of one that the copy has', async () => {
  const { from, to, copy } = await stores(0);
  const DAY = 24 * HOUR;
  const real = await addBackup(from, 38 * DAY, 100);
  await addBackup(from, HOUR, 200);
  const limits = { keep: { monthly: 12 } };
  await copy(limits);
  await addBackup(from, 45 * DAY, 99, { firstStored: ago(45 * DAY), stored: NOW });
  await copy(limits);
  expect(await copy(limits)).toMatchObject({ copied: [], deleted: [] });
  expect(await snapshotsIn(to)).toContain(real);
});

test('a copy of a copy has the times of the first store', async () => {
  const { from, to, copy } = await stores(0);
  for (const age of [9, 8]) {
    await addBackup(from, age * HOUR, 100 - age, { firstStored: ago(age * HOUR), stored: NOW });
    await copy();
  }
  const { backups } = await repositoryIn(to).list(signal);
  expect(backups.map(({ firstStored }) => firstStored)).toEqual([ago(9 * HOUR), ago(8 * HOUR)]);
});

test('a backup in the copy that fails a check fails the run, and does not count', async () => {
  const { to, keys, copy } = await stores(3);
  await copy();
  await damage(to, keys[2]);
  const done = await copy({ maxCount: 2 });
  expect(done.failure).toMatchObject({
    code: 'snapshot-unproven',
    message: expect.stringContaining(keys[2]),
  });
  expect(done.backups.map(({ key }) => key)).toEqual(keys.slice(0, 2));
  expect(await snapshotsIn(to)).toEqual(keys);
});

test.each(['', '.json'])('the newest backup is reported if the source has lost its .snap%s', async (end) => {
  const { from, keys, copy } = await stores(3);
  // An older one is what an interrupted deletion leaves.
  for (const key of [keys[0], keys[2]]) await from.delete(key + end);
  const done = await copy();
  expect([done.copied, [...done.skipped.keys()]]).toEqual([[keys[1]], [keys[2]]]);
});

test('a backup that is still being made is not reported', async () => {
  const { from, copy } = await stores(1);
  await from.delete(`${await addBackup(from, 60_000, 200)}.json`);
  expect((await copy()).skipped.size).toBe(0);
});

test.each(['', '.json'])(
  'the run fails if the newest backup is only in the copy, and has lost its .snap%s',
  async (end) => {
    const { from, to, keys, copy } = await stores(3);
    await copy();
    await repositoryIn(from).delete(keys[2], signal);
    await to.delete(keys[2] + end);
    const later = { now: new Date(NOW.getTime() + HOUR) };
    expect((await copy({}, later)).failure?.message).toContain(`cannot be used: ${keys[2]}`);
    await addBackup(from, HOUR, 200);
    expect((await copy({}, later)).failure).toBeUndefined();
  },
);

test('a copy that gets only the backups of a rebuilt cluster fails until one is accepted', async () => {
  const { from, to, keys, copy } = await stores(1);
  const cluster = { id: 'bbbbbbbb-0000-0000-0000-000000000000', name: 'rebuilt' };
  const contents = contentsWith('kv:9', 55);
  const rebuilt = await addBackup(from, HOUR, 5, { cluster, contents });
  const manifest = await bytesOf(from, `${keys[0]}.json`);
  await from.delete(`${keys[0]}.json`);
  const done = await copy();
  expect(done.copied).toEqual([rebuilt]);
  expect(done.skipped.get(keys[0])?.hint).toContain(`accepted-backup of the OpenBaoCluster to ${rebuilt}`);
  expect((await copy({}, { accepted: rebuilt })).skipped.size).toBe(0);
  from.bucket.put(`${keys[0]}.json`, manifest);
  expect((await copy()).copied).toEqual([keys[0]]);
  await from.delete(`${keys[0]}.json`);
  expect((await copy()).skipped.size).toBe(0);
  // The copy has stored the acceptance, until that record is deleted.
  expect(await latestIn(to)).toBe(rebuilt);
  await to.delete(acceptedKey(rebuilt));
  await expect(latestIn(to)).rejects.toThrow('latest can mean two backups');
});

test('the warning about discarded data outlasts pre-restore backups, tests and a rebuilt cluster', async () => {
  const { from, to, keys, copy } = await stores(2);
  const { id: clusterId } = (await repositoryIn(from).readManifest(keys[0], signal))?.cluster ?? {};
  const restore = async (hours: number, at: number, address: string): Promise<void> => {
    const key = await addBackup(from, hours * HOUR, 200, { kind: 'pre-restore' });
    const record = { key: keys[at], raftIndex: 100 + at, clusterId, addresses: [address], proven: true };
    from.bucket.put(`${key}.replaced`, Buffer.from(JSON.stringify(record)));
  };
  const warnings = async (): Promise<string[]> => {
    await copy();
    const found: string[] = [];
    const selector = { wanted: 'latest', withoutManifest: false, now: NOW, ignorePredecessor: true };
    for (const store of [from, to])
      await selectBackup(repositoryIn(store), { ...selector, warn: (text) => found.push(String(text)) }, signal);
    return found.filter((text) => text.startsWith(`backup ${shortId(keys[1])} may have data that was discarded`));
  };
  await restore(5, 0, 'http://live');
  await addBackup(from, 4 * HOUR, 201, { kind: 'pre-restore' });
  expect(await warnings()).toHaveLength(2);
  await restore(3, 1, 'http://scratch');
  expect(await warnings()).toHaveLength(2);
  await addBackup(from, 2 * HOUR, 5, {
    cluster: { id: 'bbbbbbbb-0000-0000-0000-000000000000', name: 'rebuilt' },
  });
  expect(await warnings()).toHaveLength(2);
  await restore(1, 1, 'http://live');
  expect(await warnings()).toHaveLength(2);
});

const REBUILT = { id: 'bbbbbbbb-0000-0000-0000-000000000000', name: 'rebuilt' };

test('a time between a restore and the next backup selects discarded data with a warning', async () => {
  const { from, to, keys, copy } = await stores(2);
  const { id: clusterId } = (await repositoryIn(from).readManifest(keys[0], signal))?.cluster ?? {};
  const key = await addBackup(from, 4 * HOUR, 200, { kind: 'pre-restore' });
  const record = { key: keys[0], raftIndex: 100, clusterId, addresses: ['http://live'], proven: true };
  from.bucket.put(`${key}.replaced`, Buffer.from(JSON.stringify(record)), ago(4 * HOUR));
  await addBackup(from, 2 * HOUR, 201);
  await copy();
  for (const store of [from, to]) {
    expect(await warningsIn(store, ago(3 * HOUR))).toEqual([
      expect.stringContaining(`backup ${shortId(keys[1])} may have data that was discarded`),
    ]);
    expect(await warningsIn(store, ago(5 * HOUR))).toEqual([]);
    expect(await warningsIn(store)).toEqual([]);
  }
});

test('the only backup of an earlier cluster is to be kept even if it is damaged', async () => {
  const { from, keys, copy } = await stores(1);
  const accepted = await addBackup(from, HOUR / 2, 5, { cluster: REBUILT });
  await damage(from, keys[0]);
  expect((await copy()).skipped.get(keys[0])).toMatchObject({
    code: 'config',
    hint: expect.stringContaining('Keep it'),
  });
  expect((await copy({}, { accepted })).skipped.get(keys[0])?.code).toBe('snapshot-unproven');
});

test('an unusable last backup of an earlier cluster is pointed out', async () => {
  const { from, keys } = await stores(2);
  await addBackup(from, HOUR, 5, { cluster: REBUILT });
  await from.delete(`${keys[1]}.json`);
  expect(await warningsIn(from)).toContainEqual(
    expect.stringContaining(`newer backup than ${keys[0]}, which cannot be used: ${keys[1]}`),
  );
});

/** Two backups, of which the older one was restored. */
async function rolledBack() {
  const made = await stores(2);
  const { from, keys } = made;
  const { id: clusterId } = (await repositoryIn(from).readManifest(keys[0], signal))?.cluster ?? {};
  const key = await addBackup(from, 4 * HOUR, 200, { kind: 'pre-restore' });
  // The key that the backup has in another store.
  const record = { key: `first/${keys[0]}`, raftIndex: 100, clusterId, addresses: [], proven: true };
  from.bucket.put(`${key}.replaced`, Buffer.from(JSON.stringify(record)), ago(4 * HOUR));
  return { ...made, key };
}

test('a copy has the restored backup until the next one, and its warning names it', async () => {
  const { from, to, keys, copy } = await rolledBack();
  expect((await copy({ maxCount: 1 })).copied).toContain(keys[0]);
  expect(await copy({ maxCount: 1 })).toMatchObject({ copied: [], deleted: [] });
  expect(await warningsIn(to)).toEqual([expect.stringContaining(`: ${shortId(keys[0])} has`)]);
  await addBackup(from, HOUR, 201);
  expect((await copy({ maxCount: 1 })).deleted).toContain(keys[0]);
});

test('a copy keeps the restored backup until the next one, even if the source has deleted it', async () => {
  const { from, keys, copy } = await rolledBack();
  await copy({ maxCount: 1 });
  await repositoryIn(from).delete(keys[0], signal);
  expect((await copy({ maxCount: 1 })).deleted).toEqual([]);
  await addBackup(from, HOUR, 201);
  expect((await copy({ maxCount: 1 })).deleted).toContain(keys[0]);
});

test('a damaged manifest that is left in the copy is not blamed on the source', async () => {
  const { to, keys, copy } = await stores(2);
  to.bucket.put(`${keys[0]}.json`, Buffer.from('{'));
  const done = await copy();
  expect(done.copied).toEqual([keys[1]]);
  expect([...done.skipped]).toEqual([[keys[0], expect.objectContaining({ code: 'object-exists' })]]);
});

test('a restore whose pre-restore backup is incomplete is pointed out until the next backup', async () => {
  const { from, to, keys, key, copy } = await rolledBack();
  await from.delete(key);
  await copy();
  for (const store of [from, to])
    expect(await warningsIn(store)).toEqual([
      `backup ${shortId(keys[1])} may have data that was discarded: ${shortId(keys[0])} has since been restored`,
    ]);
  await addBackup(from, HOUR, 201);
  expect(await warningsIn(from)).toEqual([]);
  expect((await copy()).skipped.size).toBe(0);
});

test('a restore whose record cannot be read is pointed out in both stores until the next backup', async () => {
  const { from, to, keys, key, copy } = await rolledBack();
  from.bucket.put(`${key}.replaced`, Buffer.alloc(0), ago(4 * HOUR));
  await copy();
  for (const store of [from, to]) {
    expect(await warningsIn(store)).toEqual([
      expect.stringMatching(
        `^backup ${shortId(keys[1])} may have data that was discarded: a restore followed, ` +
          'and its record .* cannot be read',
      ),
    ]);
  }
  await addBackup(from, HOUR, 201);
  expect(await warningsIn(from)).toEqual([]);
});

test('a recent pre-restore backup without a manifest hides no restore from the copy', async () => {
  const { from, to, copy } = await stores(1);
  const key = await addBackup(from, 60_000, 200, { kind: 'pre-restore' });
  await from.delete(`${key}.json`);
  expect((await copy()).skipped.size).toBe(0);
  from.bucket.put(`${key}.replaced`, Buffer.from('{}'));
  await copy();
  expect(await warningsIn(to)).toEqual([expect.stringContaining('a restore followed')]);
});

test('the last backup of an earlier cluster is to be kept if all of them are damaged', async () => {
  const { from, keys, copy } = await stores(2);
  await addBackup(from, HOUR / 2, 5, { cluster: REBUILT });
  await damage(from, keys[1]);
  expect((await copy({}, { destination: repositoryIn(emptyStore()) })).skipped.get(keys[1])?.code).toBe(
    'snapshot-unproven',
  );
  await damage(from, keys[0]);
  expect([...(await copy()).skipped][0]).toEqual([
    keys[1],
    expect.objectContaining({ code: 'config', hint: expect.stringContaining('Keep it') }),
  ]);
});

test.each(['', '.json'])('the last backup of an earlier cluster without its .snap%s fails the run', async (end) => {
  const { from, keys, copy } = await stores(2);
  const accepted = await addBackup(from, HOUR, 5, { cluster: REBUILT });
  await from.delete(keys[1] + end);
  expect((await copy()).skipped.get(keys[1])?.hint).toContain('Keep it');
  expect((await copy({}, { accepted })).skipped.size).toBe(0);
});

test.each([true, false])('a copy without limits ends a hold only if the data is back: %s', async (isBack) => {
  const { from, to, keys, copy } = await stores(1);
  const { id: clusterId } = (await repositoryIn(from).readManifest(keys[0], signal))?.cluster ?? {};
  const lost = { contents: contentsWith('') };
  await addBackup(from, 5 * HOUR, 101, lost);
  from.bucket.put(`${keys[0]}.keep`, Buffer.from('held'));
  await copy();
  if (isBack) {
    const key = await addBackup(from, 4 * HOUR, 102, { ...lost, kind: 'pre-restore' });
    const addresses = ['http://live'];
    const record = { key: keys[0], raftIndex: 100, clusterId, addresses, proven: true };
    from.bucket.put(`${key}.replaced`, Buffer.from(JSON.stringify(record)), ago(4 * HOUR));
  }
  await from.delete(`${keys[0]}.keep`);
  await addBackup(from, HOUR, 200, isBack ? {} : lost);
  expect((await copy()).deleted).toEqual([]);
  expect(await warningsIn(to)).toEqual(isBack ? [] : [expect.stringContaining(`the older ${shortId(keys[0])} has 64`)]);
});
