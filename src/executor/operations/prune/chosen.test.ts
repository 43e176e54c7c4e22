import { expect, jest, test } from '@jest/globals';
import type { MemoryStore } from '../../../../simulation/store/memory-store.ts';
import { shortId } from '../../../archive/short-id.ts';
import { contentsWith, DAY_MS } from '../../../history/testing/days.ts';
import { addBackup, emptyStore, NOW, repositoryIn, snapshotsIn } from '../../testing/backups.ts';
import { markRestored, startRecord } from '../restore/records.ts';
import { type ChosenInput, deleteChosen } from './chosen.ts';
import { prune } from './prune.ts';

const { signal } = new AbortController();
const policy = { abandonedAfter: DAY_MS };

/** A store with one backup a day, each given as its engines or as the fields that differ. */
async function storeOf(...days: (string | object)[]) {
  const store = emptyStore();
  const keys: string[] = [];
  for (const [at, day] of days.entries()) {
    const changes = typeof day === 'string' ? { contents: contentsWith(day) } : day;
    keys.push(await addBackup(store, (days.length - at) * DAY_MS, at + 1, changes));
  }
  return { store, keys };
}

function remove(store: MemoryStore, names: (string | undefined)[], more: Partial<ChosenInput> = {}) {
  const input = { repository: repositoryIn(store), policy, dryRun: false, now: NOW, signal };
  return deleteChosen({ ...input, names: names.map(String), ask: () => Promise.resolve(), ...more });
}

test('only the named backup is deleted, whatever the limits are, and the deletion is recorded', async () => {
  const { store, keys } = await storeOf({ origin: 'earlier' }, {}, {}, {});
  const ask = jest.fn(() => Promise.resolve());
  await remove(store, [shortId(keys[0] ?? ''), keys[2]], {
    ask,
    policy: { ...policy, maxCount: 1, minAge: 9 * DAY_MS },
  });
  expect([await snapshotsIn(store), ask.mock.calls]).toEqual([[keys[1], keys[3]], [[[keys[0], keys[2]]]]]);
  const repository = repositoryIn(store);
  await repository.list(signal);
  expect(await repository.readChanges(NOW, signal)).toMatchObject({ pruned: 2 });
});

test.each<[string, (string | object)[], number, RegExp]>([
  ['the newest', [{}, {}], 1, /it is the newest/],
  ['the newest, although it is not latest', [{}, { kind: 'pre-restore' }], 1, /no other backup is newer/],
  ['one that an alarm names', ['a:9 b:90', 'b:90', 'b:90'], 0, /has data that newer backups lack/],
  ['any while all are held', ['a:900', 'a:900', '', ''], 0, /retention is held/],
  ['one whose alarm has ended', ['a:9:2:2 b:90', 'b:90', 'a:9:2:2 b:90'], 0, /before a loss, and stays until/],
])('%s is refused before the question', async (_what, days, at, cause) => {
  const { store, keys } = await storeOf(...days);
  const ask = () => Promise.reject(new Error('asked'));
  await expect(remove(store, [keys[at]], { ask })).rejects.toThrow(cause);
  expect(await snapshotsIn(store)).toEqual(keys);
});

test('a pinned backup, latest, and a name that is no backup are refused', async () => {
  const { store, keys } = await storeOf({}, {}, {});
  const pinned = { policy: { ...policy, pinned: keys.slice(0, 1) } };
  await expect(remove(store, [keys[1], keys[0]], pinned)).rejects.toThrow(/it is pinned/);
  await expect(remove(store, [keys[0]], { policy: { ...policy, pinned: ['bbbbbbbb'] } })).rejects.toThrow(/bbbbbbbb/);
  await expect(remove(store, ['latest'])).rejects.toThrow(/never deleted/);
  await expect(remove(store, [keys[0], `${keys[1]}.json`])).rejects.toThrow(/no backup with a valid manifest/);
  expect(await snapshotsIn(store)).toEqual(keys);
});

test('a truncated backup is refused with its damage, and the names of its objects', async () => {
  const { store, keys } = await storeOf({ bytes: 7 }, {});
  await expect(remove(store, [shortId(keys[0] ?? '')])).rejects.toMatchObject({
    message: expect.stringContaining('but 7 according to its manifest'),
    hint: expect.stringContaining(`\n  ${keys[0]}\n  ${keys[0]}.json`),
  });
  expect(await snapshotsIn(store)).toEqual(keys);
});

test('a backup that is restored while the person is asked stays', async () => {
  const { store, keys } = await storeOf({}, {});
  const [restored = ''] = keys;
  const ask = async () => {
    await startRecord(repositoryIn(store), { restored, time: NOW }, signal);
    await markRestored(repositoryIn(store), restored, signal);
  };
  expect((await remove(store, [restored], { ask })).failure?.message).toContain('it was restored');
  expect(await snapshotsIn(store)).toEqual(keys);
});

test('the last good backup stays if the newest does not pass its verification', async () => {
  const { store, keys } = await storeOf({}, {});
  const newest = store.bucket.get(keys[1] ?? '');
  store.bucket.put(keys[1] ?? '', Buffer.alloc(newest?.bytes ?? 0), newest?.modified);
  expect((await remove(store, [keys[0]])).failure).toBeDefined();
  expect(await snapshotsIn(store)).toEqual(keys);
});

test('backups that no limit deletes are named in one note, with the way to delete them', async () => {
  const { store, keys } = await storeOf({ origin: 'earlier' }, { origin: 'earlier' }, {});
  const input = { repository: repositoryIn(store), policy: { ...policy, maxCount: 1 }, dryRun: true, now: NOW, signal };
  const ids = keys.slice(0, 2).map(shortId).join(', ');
  expect((await prune(input)).notes.map(String)).toEqual([
    expect.stringMatching(`never deletes these backups: 2 of another origin \\(${ids}\\).* backup-executor prune ID`),
  ]);
});
