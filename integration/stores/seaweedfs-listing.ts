import { expect, test } from '@jest/globals';
import type { ObjectInfo, ObjectStore } from '../../src/stores/store.ts';
import { neverAborted } from './backups.ts';

const KEYS = Array.from({ length: 25 }, (_, at) => `ns/cluster/${String(at).padStart(2, '0')}`);

/**
 * Declares the tests of a listing that ends early, without being marked as truncated. Pages of 1,000 behave as those of
 * 10, but take half a minute to fill.
 * @param listAfter applies a change to a new bucket with versions, and lists `ns/cluster/` in pages of 10
 */
export function testListingAfterDeletions(
  listAfter: (change: (store: ObjectStore) => Promise<void>) => Promise<ObjectInfo[]>,
): void {
  test.each([
    [25, [0]],
    [12, [0, 1]],
    [12, [3, 10]],
    [25, [3, 11]],
    [22, [14, 15]],
    [12, [...Array(13).keys()]],
  ])('a listing covers %i of 25 keys if %j are deleted', async (end, deleted) => {
    const gone = KEYS.filter((_, at) => deleted.includes(at));
    const found = await listAfter(async (store) => {
      await Promise.all(KEYS.map((key) => store.putNew(key, Buffer.from(key), neverAborted)));
      await Promise.all(gone.map((key) => store.delete(key, neverAborted)));
    });
    expect(found.map(({ key }) => key)).toEqual(KEYS.slice(0, end).filter((key) => !gone.includes(key)));
  });
}
