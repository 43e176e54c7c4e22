import { expect, test } from '@jest/globals';
import type { MemoryStore } from '../../../simulation/store/memory-store.ts';
import { shortId } from '../../archive/short-id.ts';
import { backup, LOCATION, NOW, repositoryIn, storeWith } from '../testing/backups.ts';
import { describeOtherClusters } from './foreign-snapshots.ts';
import { backupsToTry, type ResolvedBackup, selectBackup } from './select.ts';

const { signal } = new AbortController();
/** Two backups with the same ID, found by a search. */
const newer = backup(12_752_000);
const older = backup(160_255_000);
const ID = 'kkwkdwtc';
const selector = { wanted: ID, now: NOW, withoutManifest: false };

const select = (store: MemoryStore): Promise<ResolvedBackup> => selectBackup(repositoryIn(store), selector, signal);

test('an ID selects its backup, also for a rehearsal', async () => {
  const store = storeWith(older, backup(0));
  expect(await select(store)).toMatchObject({ key: older.key, manifest: { key: older.key } });
  const tried = await Array.fromAsync(backupsToTry(repositoryIn(store), selector, signal));
  expect(tried.map(({ manifest }) => manifest.key)).toEqual([older.key]);
});

test('an ID that fits two backups is refused with both, even if one is unusable', async () => {
  expect([older.key, newer.key].map(shortId)).toEqual([ID, ID]);
  const refusal = { code: 'config', message: `the ID ${ID} matches 2 backups: ${older.key}, ${newer.key}` };
  await expect(select(storeWith(older, newer))).rejects.toMatchObject(refusal);
  const store = storeWith(older);
  store.bucket.put(newer.key, Buffer.from('snap'));
  await expect(select(store)).rejects.toMatchObject(refusal);
});

test('an ID selects nothing in a subfolder or in another cluster', async () => {
  const elsewhere = ['security/prod/old/copy/', 'security/prod-2/'].map((folder) => ({
    ...older,
    key: older.key.replace('security/prod/', folder),
  }));
  await expect(select(storeWith(...elsewhere))).rejects.toMatchObject({
    code: 'object-missing',
    message: expect.stringContaining(`has the ID ${ID}`),
  });
});

test('a mistyped name gets the flags of the clusters that exist', async () => {
  const mistyped = repositoryIn(storeWith(older, newer), { ...LOCATION, cluster: 'prdo' });
  expect(await describeOtherClusters(mistyped, signal)).toEqual([
    'there are backups with --namespace=security --cluster=prod',
  ]);
});
