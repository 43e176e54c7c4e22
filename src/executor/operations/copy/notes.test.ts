import { expect, test } from '@jest/globals';
import { addBackup, ago, backup, NOW, repositoryIn } from '../../testing/backups.ts';
import { HOUR, signal, stores } from '../../testing/copies.ts';

test('a copy notes a backup that is dated in the future', async () => {
  const { from, copy } = await stores(3);
  const key = await addBackup(from, -365 * 24 * HOUR, 200, { stored: NOW });
  expect((await copy()).notes).toEqual([expect.stringMatching(`^${key}: .* latest may fail`)]);
});

test('a copy notes a restored backup that neither store has', async () => {
  const { from, keys, copy } = await stores(3);
  const clusterId = backup(0).cluster.id;
  const record = { key: keys[0], raftIndex: 100, clusterId, addresses: ['here'], proven: true };
  from.bucket.put(`${keys[2]}.replaced`, Buffer.from(JSON.stringify(record)), ago(HOUR));
  expect((await copy({}, { dryRun: true })).notes).toEqual([]);
  await repositoryIn(from).delete(keys[0], signal);
  expect((await copy()).notes).toEqual([expect.stringContaining(`${keys[0]} was restored`)]);
});
