import { expect, jest, test } from '@jest/globals';
import type { MemoryStore } from '../../../simulation/store/memory-store.ts';
import { manifestKey } from '../../archive/keys.ts';
import { type BackupManifest, describeArchive } from '../../archive/manifest.ts';
import { pack, snapshotFiles } from '../../archive/testing/generate.ts';
import { readState } from '../../archive/testing/read-state.ts';
import { Failure } from '../../base/failure.ts';
import { contentsWith } from '../../history/testing/days.ts';
import { ObjectProtected } from '../../stores/failures.ts';
import { summarizeBackups } from '../repository/inventory.ts';
import type { Repository } from '../repository/repository.ts';
import { backup, emptyStore, LOCATION, NOW, repositoryIn } from '../testing/backups.ts';
import { applyPlan, isOnlyProtected } from './apply-plan.ts';
import { type CheckedPlan, planMaintenance, type Planning } from './plan.ts';

const DAY = 24 * 3_600_000;
const PREFIX = 'security/prod/';
const { signal } = new AbortController();
const markerKey = (key: string): string => `${key}.keep`;
const snapshot = (index: number, stateBytes = 9): Buffer =>
  Buffer.concat([...pack(snapshotFiles({ stateBytes, index }), 1)]);

/** One backup a day, the oldest first, each with these engines. */
async function fill(
  lists: readonly string[],
  prefix = '',
  stateBytes = 9,
): Promise<{ store: MemoryStore; all: BackupManifest[]; keys: string[] }> {
  const store = emptyStore();
  const all: BackupManifest[] = [];
  for (const [at, engines] of lists.entries()) {
    const body = snapshot(10 + at, stateBytes);
    const described = describeArchive((await readState([body])).archive, 'static');
    const contents = { ...contentsWith(engines), entries: 900 };
    const manifest = { ...backup((lists.length - 1 - at) * DAY), ...described, contents };
    store.bucket.put(prefix + manifest.key, body, manifest.finished);
    store.bucket.put(prefix + manifestKey(manifest.key), Buffer.from(JSON.stringify(manifest)), manifest.finished);
    all.push(manifest);
  }
  return { store, all, keys: all.map(({ key }) => key) };
}

/** A plan, and the repository that it was made in. */
type Planned = CheckedPlan & { readonly repository: Repository };

async function plan(
  store: MemoryStore,
  maxCount: number,
  { pathPrefix = '', ...more }: Partial<Planning> & { readonly pathPrefix?: string } = {},
): Promise<Planned> {
  const repository = repositoryIn(store, { ...LOCATION, pathPrefix });
  const catalogue = await repository.list(signal);
  const policy = { maxCount, abandonedAfter: DAY };
  return {
    repository,
    ...(await planMaintenance({ repository, catalogue, policy, now: NOW, signal, ...more })),
  };
}

async function apply(checked: Planned): Promise<string[]> {
  const deleted: string[] = [];
  await applyPlan(checked.repository, checked, { deleted: (key) => deleted.push(key), noted: () => undefined, signal });
  return deleted;
}

const prune = async (...args: Parameters<typeof plan>): Promise<string[]> => apply(await plan(...args));
const same = (count: number): string[] => Array<string>(count).fill('kv:9');

function archive(store: MemoryStore, keys: readonly string[]): void {
  const read = store.read.bind(store);
  jest
    .spyOn(store, 'read')
    .mockImplementation((key) =>
      keys.some((each) => key.startsWith(each))
        ? Promise.reject(new Failure('object-archived', `${key} is archived`))
        : read(key),
    );
}

test.each<[string, (manifest: BackupManifest) => Buffer]>([
  ['zeros', ({ bytes }) => Buffer.alloc(bytes)],
  ['an old snapshot', () => snapshot(10)],
])('%s under newer names displace no backup', async (_what, bodyOf) => {
  const { store, all, keys } = await fill(same(6));
  for (const each of all.slice(3, 5)) {
    const body = bodyOf(each);
    store.bucket.put(each.key, body, each.finished);
    store.bucket.put(
      manifestKey(each.key),
      Buffer.from(JSON.stringify({ ...each, bytes: body.length })),
      each.finished,
    );
  }
  const checked = await plan(store, 3, { made: all[5] as BackupManifest });
  expect(checked.notes).toHaveLength(2);
  expect(await apply(checked)).toEqual([keys[0]]);

  for (const key of [keys[5] ?? '', manifestKey(keys[5] ?? '')]) await store.delete(key);
  expect(await plan(store, 2)).toMatchObject({ verified: keys[2], plan: { delete: [] } });
});

test.each([400_000, 3_000_000])('snapshots of %i bytes are pruned', async (bytes) => {
  const { store, all, keys } = await fill(same(3), '', bytes);
  expect(all[0]?.bytes).toBeGreaterThan(bytes * 0.7);
  const read = store.read.bind(store);
  jest.spyOn(store, 'read').mockImplementation(async (key) => {
    const object = await read(key);
    return { ...object, chunks: inSmallChunks(object.chunks) };
  });
  expect(await prune(store, 2)).toEqual([keys[0]]);
});

async function* inSmallChunks(chunks: AsyncIterable<Buffer>): AsyncGenerator<Buffer> {
  for await (const chunk of chunks) {
    for (let at = 0; at < chunk.length; at += 65_536) yield chunk.subarray(at, at + 65_536);
  }
}

test('prune reads the newest backup to its end, and deletes nothing in favour of a damaged one', async () => {
  const { store, keys } = await fill(same(3));
  const body = snapshot(12);
  store.bucket.put(keys[2] ?? '', body.fill(0, body.length - 8), NOW);
  expect(await prune(store, 1)).toEqual([keys[0]]);
});

test('a copied bucket is pruned under its own prefix, and the original stays', async () => {
  const { store, all, keys } = await fill(same(3), 'offsite/');
  for (const { key } of all) store.bucket.put(key, Buffer.from('original'));
  expect(await prune(store, 2, { pathPrefix: 'offsite' })).toEqual([`offsite/${keys[0]}`]);
  expect(await Array.fromAsync(store.list(PREFIX))).toHaveLength(3);
});

test('archived backups are judged by their keys', async () => {
  const { store, keys } = await fill(same(4));
  const foreign = (keys[0] ?? '').replace('56153d23', 'ffffffff');
  for (const key of [foreign, manifestKey(foreign)]) store.bucket.put(key, Buffer.from('x'), NOW);
  archive(store, [foreign, ...keys.slice(0, 2)]);
  expect(await prune(store, 3)).toEqual([keys[0]]);
  expect(await prune(store, 1)).toEqual([keys[1], keys[2]]);
});

test('the last backup with an engine stays after it was archived, until the loss is accepted', async () => {
  const { store, keys } = await fill(['kv:9', 'kv:9', '', '']);
  const [, good = '', , newest] = keys;
  expect(await prune(store, 1)).toEqual([keys[0], keys[2]]);
  archive(store, [good]);
  expect((await plan(store, 1)).plan).toMatchObject({ held: { lastGood: good }, delete: [] });
  expect(await prune(store, 1, { accepted: newest })).toEqual([good]);
  expect(await store.head(markerKey(good))).toBeUndefined();
});

test('a marker goes when its loss is accepted, but not by a run of another origin', async () => {
  const { store, all, keys } = await fill(['kv:9', '']);
  const marker = markerKey(keys[0] ?? '');
  const made = all[1] as BackupManifest;
  await prune(store, 9, { made });
  await prune(store, 9, { made: { ...made, origin: 'other' }, accepted: made.key });
  expect(await store.head(marker)).toBeDefined();
  expect(await prune(store, 9, { made, accepted: made.key })).toEqual([]);
  expect(await store.head(marker)).toBeUndefined();
});

test('the marker of a damaged backup stays until its loss is accepted, and then goes', async () => {
  const { store, all, keys } = await fill(['kv:9', '']);
  const marker = markerKey(keys[0] ?? '');
  const made = all[1] as BackupManifest;
  await prune(store, 9, { made });
  store.bucket.put(`${keys[0] ?? ''}.damaged`, Buffer.from('rotten'), NOW);
  await prune(store, 9, { made });
  expect(await store.head(marker)).toBeDefined();
  await prune(store, 9, { made, accepted: made.key });
  expect(await store.head(marker)).toBeUndefined();
});

test('if the last backup with an engine is damaged, the one before it stays too', async () => {
  const { store, all, keys } = await fill(['kv:9', 'kv:9', 'kv:9', '']);
  store.bucket.put(keys[2] ?? '', Buffer.alloc(all[2]?.bytes ?? 0), all[2]?.finished);
  expect(await prune(store, 1)).toEqual([keys[0]]);
});

test('the last backup with an engine is read to its end before the one before it goes, and only then', async () => {
  const { store, all, keys } = await fill(['kv:9', 'kv:9', 'kv:9', '', '', ''], '', 3_000_000);
  const damage = (at: number): void => {
    const body = snapshot(10 + at, 3_000_000);
    store.bucket.put(keys[at] ?? '', body.fill(0, body.length - 8), all[at]?.finished);
  };
  const made = all[5] as BackupManifest;
  damage(2);
  expect(await prune(store, 3, { made })).toEqual([keys[0]]);

  for (const key of [keys[2] ?? '', manifestKey(keys[2] ?? '')]) await store.delete(key);
  damage(1);
  expect(await plan(store, 1, { made })).toMatchObject({ notes: [], plan: { delete: [{}, {}] } });
});

test('archived backups are in the inventory', async () => {
  const { store, keys } = await fill(same(3));
  archive(store, keys.slice(0, 2));
  const catalogue = await repositoryIn(store).list(signal);
  expect(summarizeBackups(catalogue, { now: NOW }).count).toBe(3);
});

test('nothing is deleted once the last backup with an engine has disappeared', async () => {
  const { store, keys } = await fill(['kv:9', 'kv:9', '']);
  const checked = await plan(store, 1);
  await store.delete(keys[1] ?? '');
  await expect(apply(checked)).rejects.toThrow(`${keys[0]} was kept: ${keys[1]}`);
  expect(await store.head(keys[0] ?? '')).toBeDefined();
});

test.each<[Failure, boolean]>([
  [new ObjectProtected('it'), true],
  [new Failure('store-forbidden', 'access denied'), false],
])('a retention policy of the store is distinguished from a missing permission: %s', async (failure, expected) => {
  const { store } = await fill(same(2));
  jest.spyOn(store, 'delete').mockRejectedValue(failure);
  expect(await prune(store, 1).catch(isOnlyProtected)).toBe(expected);
});

test('the inventory points out a predecessor and a newer backup that is unusable', async () => {
  const { store, all, keys } = await fill(same(3));
  const earlier = { ...all[0], origin: 'earlier', cluster: { id: 'other', name: '' } };
  store.bucket.put(manifestKey(keys[0] ?? ''), Buffer.from(JSON.stringify(earlier)));
  store.bucket.put(keys[2] ?? '', Buffer.from('cut'), NOW);
  const catalogue = await repositoryIn(store).list(signal);
  expect(summarizeBackups(catalogue, { now: NOW })).toMatchObject({
    unusable: keys[2],
    predecessor: { newest: keys[0] },
  });
});

test('after a failed check the other backups are checked, even if nothing is left to delete', async () => {
  const { store, all, keys } = await fill(same(4));
  for (const each of all.slice(0, 3)) store.bucket.put(each.key, Buffer.alloc(each.bytes), each.finished);
  const checked = await plan(store, 3);
  expect(checked.plan.delete).toEqual([]);
  expect(checked.notes.map((note) => String(note).split(': ')[0]).sort()).toEqual(keys.slice(0, 3));
});
