import { text } from 'node:stream/consumers';
import { expect, test } from '@jest/globals';
import { Bucket } from '../../simulation/store/bucket.ts';
import { MemoryStore } from '../../simulation/store/memory-store.ts';
import { AsOfStore } from './as-of-store.ts';
import type { ObjectStore } from './store.ts';

const { signal } = new AbortController();

/** A store whose keys were written and deleted at these times in seconds. */
function storeWithPast(): MemoryStore {
  const bucket = new Bucket({ now: () => 30_000 }, { isVersioned: true });
  const put = (key: string, seconds: number, content: string): void =>
    bucket.put(key, Buffer.from(content), new Date(seconds * 1_000));
  const remove = (key: string, seconds: number): void => bucket.delete(key, new Date(seconds * 1_000));
  put('a/deleted-before', 1, 'x');
  remove('a/deleted-before', 2);
  put('a/deleted-after', 1, 'good');
  remove('a/deleted-after', 10);
  put('a/overwritten', 1, 'good');
  put('a/overwritten', 5, 'forged');
  put('a/overwritten', 20, 'forged again');
  put('a/replaced', 1, 'outdated');
  remove('a/replaced', 2);
  put('a/replaced', 3, 'good');
  put('a/stored-at-that-time', 10, 'forged');
  put('a/later', 11, 'forged');
  return new MemoryStore(bucket);
}

const viewOf = (live = storeWithPast()): ObjectStore => new AsOfStore(live, new Date(10_000));

test('KEY-1: lists and reads what was there before the time, and never what overwrote it', async () => {
  const view = viewOf();
  const keys = await Array.fromAsync(view.list('a/', signal), ({ key }) => key);
  expect(keys).toEqual(['a/deleted-after', 'a/overwritten', 'a/replaced']);
  for (const key of keys) expect(await text((await view.read(key, signal)).chunks)).toBe('good');
});

test.each(['a/later', 'a/stored-at-that-time', 'a/deleted-before'])('%s cannot be read by its key', async (key) => {
  expect(await viewOf().head(key, signal)).toBeUndefined();
  await expect(viewOf().read(key, signal)).rejects.toMatchObject({ code: 'object-missing' });
});

test('changes nothing in the live bucket', async () => {
  const live = new MemoryStore(new Bucket({ now: () => 30_000 }, { isVersioned: true }));
  live.bucket.put('a/later', Buffer.from('x'));
  const view = viewOf(live);
  const refused = { code: 'store-forbidden' };
  await expect(view.putNew('a/new', Buffer.from('x'), signal)).rejects.toMatchObject(refused);
  await expect(view.begin('a/new', signal)).rejects.toMatchObject(refused);
  await expect(view.delete('a/later', signal)).rejects.toMatchObject(refused);
  expect(await Array.fromAsync(live.list(''), ({ key }) => key)).toEqual(['a/later']);
});
