import { describe, expect, jest, test } from '@jest/globals';
import type { MemoryStore } from '../../../../simulation/store/memory-store.ts';
import { Failure } from '../../../base/failure.ts';
import { ago, snapshotsIn } from '../../testing/backups.ts';
import { HOUR, stores, writes } from '../../testing/copies.ts';

const mark = (store: MemoryStore, key: string, time = ago(0)): void =>
  store.bucket.put(`${key}.damaged`, Buffer.from('rotten'), time);

async function corrupt(store: MemoryStore, key: string, cut = 0): Promise<void> {
  const { bytes = 0, modified } = (await store.head(key)) ?? {};
  store.bucket.put(key, Buffer.alloc(bytes - cut), modified);
}

describe.each([true, false])('with the permission to delete: %s', (mayDelete) => {
  async function limited() {
    const made = await stores(3);
    if (!mayDelete) jest.spyOn(made.to, 'delete').mockRejectedValue(new Failure('store-forbidden', 'no'));
    return made;
  }
  const whole = { backups: { length: 3 }, skipped: { size: 0 }, failure: undefined };

  test('a backup that is copied again loses the mark of its damaged copy', async () => {
    const { to, keys, copy } = await limited();
    mark(to, keys[2]);
    expect([await copy(), await copy()]).toMatchObject([whole, whole]);
  });

  test('a copy that an earlier release has repaired loses the mark that was left', async () => {
    const { to, keys, copy } = await limited();
    await copy();
    mark(to, keys[2]);
    expect([await copy(), await copy()]).toMatchObject([whole, whole]);
  });

  test('also if the source no longer has that backup', async () => {
    const { from, to, keys, copy } = await limited();
    await copy();
    mark(to, keys[0], ago(999 * HOUR));
    for (const key of [keys[0], `${keys[0]}.json`]) await from.delete(key);
    expect(await copy()).toMatchObject(whole);
  });

  test('a copy that is still damaged fails the run, and no stolen key is suspected', async () => {
    const { to, keys, copy } = await limited();
    await copy();
    await corrupt(to, keys[1]);
    mark(to, keys[1]);
    expect((await copy()).skipped.get(keys[1])).toMatchObject({
      code: 'object-exists',
      hint: expect.stringContaining('the next run copies the backup again'),
    });
  });
});

test('a dry run ends no mark, and says that a run may', async () => {
  const { to, keys, copy } = await stores(3);
  await copy();
  mark(to, keys[1]);
  writes(to);
  expect((await copy({}, { dryRun: true })).skipped.get(keys[1])?.hint).toContain('A run verifies it again');
  expect(writes(to)).toEqual([]);
});

describe('an older backup of the source', () => {
  test.each([
    ['corrupt', (store: MemoryStore, key: string) => corrupt(store, key)],
    ['truncated', (store: MemoryStore, key: string) => corrupt(store, key, 1)],
    ['marked', (store: MemoryStore, key: string) => Promise.try(mark, store, key)],
  ])('that is %s fails one run, and is a note afterwards', async (_fault, damage) => {
    const { from, to, keys, copy } = await stores(3);
    await damage(from, keys[1]);
    expect([...(await copy()).skipped.keys()]).toEqual([keys[1]]);
    expect(await copy()).toMatchObject({
      skipped: { size: 0 },
      notes: [expect.stringContaining(`${keys[1]} is not copied`)],
    });
    expect(await snapshotsIn(to)).toEqual([keys[0], keys[2]]);
  });

  test.each(['keep', 'restored'])('that is damaged and has a .%s fails every run', async (suffix) => {
    const { from, keys, copy } = await stores(3);
    await corrupt(from, keys[1]);
    from.bucket.put(`${keys[1]}.${suffix}`, Buffer.from('x'), ago(HOUR));
    await copy();
    expect([...(await copy()).skipped.keys()]).toEqual([keys[1]]);
  });

  test('that is damaged and has lost data is a note once a later backup is accepted', async () => {
    const { from, keys, copy } = await stores(3);
    await corrupt(from, keys[1], 1);
    from.bucket.put(`${keys[1]}.keep`, Buffer.from('x'), ago(HOUR));
    await copy();
    expect((await copy({}, { accepted: keys[0] })).skipped.size).toBe(1);
    expect((await copy({}, { accepted: keys[2] })).skipped.size).toBe(0);
  });
});
