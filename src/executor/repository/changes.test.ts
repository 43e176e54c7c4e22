import { describe, expect, test } from '@jest/globals';
import { Bucket } from '../../../simulation/store/bucket.ts';
import type { MemoryStore } from '../../../simulation/store/memory-store.ts';
import { manifestKey } from '../../archive/keys.ts';
import { ago, backup, NOW, repositoryIn, storeWith } from '../testing/backups.ts';
import type { FolderChanges } from './changes.ts';
import { describeFolderChanges, fatesIn, lastIntact } from './lost-backups.ts';

const { signal } = new AbortController();
const HOUR = 3_600_000;
const first = backup(30 * HOUR);
const second = backup(20 * HOUR);
const third = backup(10 * HOUR);

async function listed(store: MemoryStore) {
  const repository = repositoryIn(store);
  await repository.list(signal);
  return repository;
}

const changesIn = async (store: MemoryStore): Promise<FolderChanges> => (await listed(store)).readChanges(NOW, signal);

test('a backup counts as pruned from the moment that it is gone, over several runs', async () => {
  const store = storeWith(first, second, third);
  await (await listed(store)).recordPrune([first.key, second.key], signal);
  expect(await changesIn(store)).toEqual({ pruned: 0 });
  await store.delete(first.key);
  expect(await changesIn(store)).toEqual({ pruned: 1 });
  // That run was killed.
  await (await listed(store)).recordPrune([second.key], signal);
  await store.delete(second.key);
  await store.delete(third.key);
  expect(await changesIn(store)).toEqual({ pruned: 2 });
  expect(await Array.fromAsync(store.list('security/prod/pruned'))).toHaveLength(1);
});

test('prune leaves the newest index, a recent probe, and whatever is not ours', async () => {
  const store = storeWith();
  const kept = ['check-0000000b', 'check-notes', 'manifest-index-0000000002.gz', 'sub/check-0000000c'];
  for (const name of [...kept, 'check-0000000a', 'manifest-index-0000000001.gz'])
    store.bucket.put(`security/prod/${name}`, Buffer.from('x'), ago(name.endsWith('b') ? 0 : 2 * HOUR));
  await (await listed(store)).deleteLeftovers(ago(HOUR), signal);
  expect(await Array.fromAsync(store.list(''), ({ key }) => key)).toEqual(kept.map((name) => `security/prod/${name}`));
});

test('without versions, a snapshot that is newer than its manifest is overwritten, unless both were copied', async () => {
  const store = storeWith(first, second);
  store.bucket.put(first.key, Buffer.from('evil'), ago(HOUR));
  store.bucket.put(manifestKey(second.key), Buffer.from(JSON.stringify(second)), ago(2 * HOUR));
  store.bucket.put(second.key, Buffer.from('snap'), ago(HOUR));
  const time = ago(HOUR).toISOString();
  expect((await changesIn(store)).overwritten).toEqual({ count: 1, first: time, last: time });
});

describe('the time to suggest', () => {
  type Step = readonly [key: string, seconds: number, content?: string];
  const intactAfter = (...steps: Step[]) => {
    const bucket = new Bucket({ now: () => NOW.getTime() }, { isVersioned: true });
    const made: Step[] = [
      [first.key, 10, 'a'],
      [second.key, 20, 'b'],
    ];
    for (const [snapshot, seconds, content] of [...made, ...steps]) {
      const time = new Date(seconds * 1_000);
      for (const key of [snapshot, manifestKey(snapshot)]) {
        if (content === undefined) bucket.delete(key, time);
        else bucket.put(key, Buffer.from(content), time);
      }
    }
    const intact = lastIntact(fatesIn(bucket.histories(''), 'security/prod/'));
    return intact && [intact.key, intact.time.getTime() / 1_000];
  };

  test('is none after retention, or after an object was put back unchanged', () => {
    expect(intactAfter([first.key, 21])).toBeUndefined();
    expect(intactAfter([second.key, 30], [second.key, 31, 'b'])).toBeUndefined();
  });

  test('is that of the first deletion after the newest backup', () => {
    expect(intactAfter([first.key, 30], [second.key, 31])).toEqual([second.key, 30]);
  });

  test('excludes what was added after an overwrite, even if that was deleted too', () => {
    const steps: Step[] = [
      [first.key, 30, 'x'],
      [third.key, 31, 'c'],
      [second.key, 32],
      [third.key, 33],
    ];
    expect(intactAfter(...steps)).toEqual([second.key, 30]);
  });

  test('passes over a backup that was deleted in the second of its creation', () => {
    expect(intactAfter([second.key, 20], [first.key, 20])).toEqual([first.key, 20]);
  });
});

test.each([
  [{ count: 1, overwritten: { count: 3, first: 'T', last: 'U' } }, [expect.stringContaining('--as-of=T')]],
  [{ count: 0, versioned: true }, [expect.stringContaining('how to read their versions: kubectl openbao list')]],
  [{ count: 1, versioned: true }, []],
  [{ count: 0 }, []],
] as const)('check points out overwritten and hidden backups: %j', (found, lines) => {
  expect(describeFolderChanges({ bytes: 0, ...found }).map(String)).toEqual(lines);
});
