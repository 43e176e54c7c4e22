import { expect, test } from '@jest/globals';
import type { MemoryStore } from '../../../simulation/store/memory-store.ts';
import type { BackupManifest } from '../../archive/manifest.ts';
import { contentsWith } from '../../history/testing/days.ts';
import { selectBackup } from '../repository/select.ts';
import { addBackup, ago, emptyStore, NOW, repositoryIn } from '../testing/backups.ts';
import { HOUR, signal } from '../testing/copies.ts';
import { type MaintenanceResult, runMaintenance } from './maintenance.ts';

async function maintain(store: MemoryStore, key: string, accepted?: string): Promise<MaintenanceResult> {
  const repository = repositoryIn(store);
  const made = (await repository.readManifest(key, signal)) as BackupManifest;
  const policy = { abandonedAfter: HOUR, maxCount: 1 };
  return runMaintenance({ repository, policy, made, accepted, now: made.finished, signal });
}

test('an earlier cluster is reported although its only backup is dated in the future', async () => {
  const store = emptyStore();
  const cluster = { id: 'aaaaaaaa-0000-0000-0000-000000000000', name: '' };
  const earlier = await addBackup(store, -3 * HOUR, 100, { cluster, origin: 'earlier', stored: ago(HOUR) });
  const { inventory } = await maintain(store, await addBackup(store, 0, 5));
  expect(inventory?.predecessor).toMatchObject({ count: 1, newest: earlier });
  const query = { wanted: 'latest', withoutManifest: false, now: NOW };
  await expect(selectBackup(repositoryIn(store), query, signal)).rejects.toThrow('latest can mean two backups');
});

test('a backup of new servers whose clock is behind says so, and its acceptance gives up no engine', async () => {
  const store = emptyStore();
  const add = (age: number, server: string, engines: string, stored = ago(age)): Promise<string> => {
    const index = server === 'old' ? 40 : 45;
    const raft = { index, term: 2, members: [server], membersIndex: 1 };
    return addBackup(store, age, index, { raft, contents: contentsWith(engines), stored });
  };
  const good = await add(2 * HOUR, 'old', 'a:9:2:2');
  const behind = await add(4 * HOUR, 'new', '', ago(HOUR));
  const { notes } = await maintain(store, behind);
  expect(notes.map(String)).toContainEqual(expect.stringMatching(/clock of this machine is 3.* behind/));

  const next = await maintain(store, await add(0, 'new', ''), behind);
  expect(next.held?.losses).toContainEqual(expect.objectContaining({ engine: 'a' }));
  expect(next.deleted).not.toContain(good);
  expect(next.notes.join()).not.toContain('clock');
});
