import { expect, test } from '@jest/globals';
import { contentsWith } from '../../../history/testing/days.ts';
import { addBackup, ago, backup, NOW, repositoryIn } from '../../testing/backups.ts';
import { HOUR, signal, stores } from '../../testing/copies.ts';

test('a copy notes a backup that is dated in the future', async () => {
  const { from, copy } = await stores(3);
  const key = await addBackup(from, -365 * 24 * HOUR, 200, { stored: NOW });
  expect((await copy()).notes.map(String)).toEqual([expect.stringMatching(`^${key}: .* latest may fail`)]);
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

test.each([
  ['snapshot', ''],
  ['manifest', '.json'],
])('a copy notes an older backup that lacks its %s, unless it has that backup', async (part, suffix) => {
  const { from, keys, copy } = await stores(3);
  await from.delete(keys[0] + suffix, signal);
  const done = await copy();
  expect(done.notes).toEqual([`${keys[0]} lacks its ${part} in the source, so it is not copied`]);
  expect(done.skipped.size).toBe(0);
  await from.delete(keys[1] + suffix, signal);
  expect((await copy()).notes).toEqual(done.notes);
});

test('a copy never advises accepting the backup of a cluster that was rebuilt empty', async () => {
  const { from, keys, copy } = await stores(1);
  const cluster = { id: 'bbbbbbbb-0000-0000-0000-000000000000', name: 'rebuilt' };
  await addBackup(from, HOUR, 5, { cluster, contents: contentsWith('') });
  await from.delete(`${keys[0]}.json`);
  expect((await copy()).skipped.get(keys[0])?.hint).toMatch(/Make it usable in the source\.$/);
});
