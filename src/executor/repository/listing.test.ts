import { expect, jest, test } from '@jest/globals';
import { Failure } from '../../base/failure.ts';
import { backup, NOW, repositoryIn, storeWith } from '../testing/backups.ts';

const { signal } = new AbortController();
const older = backup(7_200_000);
const newer = backup(3_600_000);

test.each(['toLowerCase', 'toUpperCase'] as const)(
  'a share that shows the name of a file after %s lists the backup that its key opens',
  async (change) => {
    const store = Object.assign(storeWith(older, newer), { provider: 'file' });
    const shown = (key: string): string => key.replace(/[^/]+$/, (name) => name[change]());
    const listed = store.bucket
      .listing('')
      .map((each) => (each.key < newer.key ? each : { ...each, key: shown(each.key) }));
    const foreign = { key: shown(backup(0).key), bytes: 4, modified: NOW };
    jest.spyOn(store.bucket, 'listing').mockReturnValue([...listed, foreign].reverse());
    const { backups, unusable } = await repositoryIn(store as never).list(signal);
    expect([backups.map(({ key }) => key), unusable]).toEqual([[older.key, newer.key], []]);
  },
);

test('commands need no other list than that of the folder, which check tests', async () => {
  const store = storeWith(older, newer);
  const repository = repositoryIn(store);
  const list = store.bucket.listing.bind(store.bucket);
  jest.spyOn(store.bucket, 'listing').mockImplementation((prefix) => {
    if (prefix !== repository.prefix) throw new Failure('store-forbidden', 'access denied');
    return list(prefix);
  });
  expect((await repository.list(signal)).backups.map(({ key }) => key)).toEqual([older.key, newer.key]);
  expect(await repository.isFaultOfObject(new Failure('store-failed', 'bad block'), older.key, signal)).toBe(true);
});
