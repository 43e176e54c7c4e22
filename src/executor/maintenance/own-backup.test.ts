import { expect, jest, test } from '@jest/globals';
import type { MemoryStore } from '../../../simulation/store/memory-store.ts';
import type { BackupManifest } from '../../archive/manifest.ts';
import { Failure } from '../../base/failure.ts';
import { selectBackup } from '../repository/select.ts';
import { backup, NOW, repositoryIn, snapshotsIn, storeWith } from '../testing/backups.ts';
import { runMaintenance } from './maintenance.ts';

const { signal } = new AbortController();
const OLD = backup(86_400_000);

const maintain = (store: MemoryStore, made: BackupManifest) =>
  runMaintenance({
    repository: repositoryIn(store),
    made,
    policy: { maxCount: 1, abandonedAfter: 1e9 },
    now: NOW,
    signal,
  });

const UNREADABLE = { ...backup(0), cluster: { ...OLD.cluster, name: 'prod\r' } };

test.each<[string, BackupManifest, string]>([
  ['whose manifest no reader takes', UNREADABLE, 'snap'],
  ['that the store lists with another size', backup(0), 'sn'],
])('a backup %s fails its run with 30, as it fails latest', async (_what, made, content) => {
  const store = storeWith(OLD, made);
  store.bucket.put(made.key, Buffer.from(content), made.finished);
  const latest = { wanted: 'latest', withoutManifest: false, now: NOW };
  await expect(selectBackup(repositoryIn(store), latest, signal)).rejects.toThrow('cannot be used');
  await expect(maintain(store, made)).rejects.toMatchObject({ code: 'backup-unusable', exitCode: 30 });
  expect(await snapshotsIn(store)).toEqual([OLD.key, made.key]);
});

test('credentials that may only write notice such a manifest too, and accept a good one', async () => {
  const store = storeWith(OLD);
  jest.spyOn(store, 'list').mockImplementation(() => {
    throw new Failure('store-forbidden', 'may not list');
  });
  await expect(maintain(store, UNREADABLE)).rejects.toMatchObject({ code: 'backup-unusable' });
  await expect(maintain(store, backup(0))).resolves.toMatchObject({ deleted: [] });
});
