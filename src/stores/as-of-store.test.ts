import { text } from 'node:stream/consumers';
import { expect, test } from '@jest/globals';
import { AsOfStore } from './as-of-store.ts';
import type { ObjectStore } from './store.ts';
import { MemoryStore } from './testing/memory-store.ts';
import { MemoryVersions } from './testing/memory-versions.ts';

const { signal } = new AbortController();

const versions = new MemoryVersions()
  .add('a/deleted-before', 1, 'x')
  .add('a/deleted-before', 2)
  .add('a/deleted-after', 1, 'good')
  .add('a/deleted-after', 10)
  .add('a/overwritten', 1, 'good')
  .add('a/overwritten', 5, 'forged')
  .add('a/overwritten', 20, 'forged again')
  .add('a/replaced', 1, 'outdated')
  .add('a/replaced', 2)
  .add('a/replaced', 3, 'good')
  .add('a/stored-at-that-time', 10, 'forged')
  .add('a/later', 11, 'forged');

const viewOf = (live = new MemoryStore()): ObjectStore =>
  new AsOfStore(Object.assign(live, { versions }), new Date(10_000));

test('KEY-1: lists and reads what was there before the time, and never what overwrote it', async () => {
  const view = viewOf();
  const keys = await Array.fromAsync(view.list('a/', signal), ({ key }) => key);
  expect(keys).toEqual(['a/deleted-after', 'a/overwritten', 'a/replaced']);
  for (const key of keys) expect(await text((await view.read(key, signal)).chunks)).toBe('good');
});

test.each(['a/later', 'a/stored-at-that-time', 'a/deleted-before'])(
  '%s cannot be read by its key',
  async (key) => {
    expect(await viewOf().head(key, signal)).toBeUndefined();
    await expect(viewOf().read(key, signal)).rejects.toMatchObject({ code: 'object-missing' });
  },
);

test('changes nothing in the live bucket', async () => {
  const live = new MemoryStore();
  live.set('a/later', Buffer.from('x'));
  const view = viewOf(live);
  const refused = { code: 'store-forbidden' };
  await expect(view.putNew('a/new', Buffer.from('x'), signal)).rejects.toMatchObject(refused);
  await expect(view.begin('a/new', signal)).rejects.toMatchObject(refused);
  await expect(view.delete('a/later', signal)).rejects.toMatchObject(refused);
  expect(await Array.fromAsync(live.list(''), ({ key }) => key)).toEqual(['a/later']);
});
