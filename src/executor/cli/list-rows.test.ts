import { expect, test } from '@jest/globals';
import type { MemoryStore } from '../../../simulation/store/memory-store.ts';
import { backupListing } from '../../api/backup-rows.ts';
import { shortId } from '../../archive/short-id.ts';
import { evaluateLatest } from '../../history/verdict.ts';
import { previewPlan } from '../maintenance/plan.ts';
import { holdIn } from '../repository/inventory.ts';
import { ago, backup, NOW, repositoryIn, storeWith } from '../testing/backups.ts';
import { listNotes, listRows } from './list-rows.ts';

const HOUR = 3_600_000;

async function list(store: MemoryStore, accepted?: string): Promise<string> {
  const catalogue = await repositoryIn(store).list(new AbortController().signal);
  const viewer = { now: NOW, accepted };
  const verdict = evaluateLatest(catalogue, viewer);
  const notes = [...listNotes(catalogue, viewer, verdict), holdIn(verdict)?.message ?? ''];
  return [backupListing(listRows(catalogue, viewer, verdict)), ...notes].join('\n');
}

test('a backup with lost data is marked until the loss is accepted', async () => {
  const good = backup(2 * HOUR);
  const latest = backup(HOUR);
  const store = storeWith(good, latest);
  store.bucket.put(`${good.key}.keep`, Buffer.from('kept'));
  expect(await list(store)).toContain(`${good.key}  (has data that newer ones lack)`);
  expect(await list(store)).toContain('lacks data of the older');
  expect(await list(store, latest.key)).not.toContain('lack');
});

test('a backup is not called the latest if one from a slow clock may be newer', async () => {
  const first = backup(2 * HOUR);
  const behind = { ...backup(9 * HOUR), raft: { index: 50, term: 3 } };
  const store = storeWith(first, behind);
  store.bucket.put(behind.key, Buffer.from('snap'), ago(HOUR));
  expect(await list(store)).toContain(`${first.key}  (latest by date)`);
  expect(await list(store)).toContain(`but ${behind.key} was stored later`);
});

test('latest is reported as refused if a restore has replaced its data, without advice to accept it', async () => {
  const only = backup(HOUR);
  const store = storeWith(only);
  const record = { key: 'other', raftIndex: 1, clusterId: 'f'.repeat(12), addresses: [], proven: true };
  store.bucket.put(`${only.key}.replaced`, Buffer.from(JSON.stringify(record)), only.finished);
  expect(await list(store, only.key)).toContain(
    `${shortId(only.key)} may have data that was discarded: other has since been restored`,
  );
  expect(await list(store)).not.toContain('--accepted-backup');
});

test('the newest backup that Vault made is named if OpenBao made others', async () => {
  const ofVault = [4, 3].map((hours) => ({ ...backup(hours * HOUR), product: 'vault' as const }));
  // The manifest of an earlier release has no product.
  const earlier = { ...backup(2 * HOUR), version: 1 as never, openbao: { version: '1.14.8' } };
  const ofOpenBao = { ...backup(HOUR), product: 'openbao' as const };
  const named = (age: number): string => `${shortId(backup(age).key)} is the newest backup that Vault made`;
  expect(await list(storeWith(...ofVault, ofOpenBao))).toContain(named(3 * HOUR));
  expect(await list(storeWith(...ofVault, earlier, ofOpenBao))).toContain(named(2 * HOUR));
  for (const ofOne of [[...ofVault, earlier], [ofOpenBao]])
    expect(await list(storeWith(...ofOne))).not.toContain('Vault');
});

test('the table gives one reason for keeping a backup, and JSON gives all', async () => {
  const first = backup(5 * HOUR);
  const young = backup(3 * HOUR);
  const pinned = backup(2 * HOUR);
  const latest = backup(HOUR);
  const repository = repositoryIn(storeWith(first, young, pinned, latest));
  const { signal } = new AbortController();
  const catalogue = await repository.list(signal);
  const viewer = { now: NOW };
  const policy = {
    maxCount: 2,
    minAge: 4 * HOUR,
    keep: { yearly: 1, monthly: 1 },
    pinned: [shortId(pinned.key)],
    abandonedAfter: HOUR,
  };
  const plan = previewPlan({ ...viewer, repository, catalogue, policy, signal });
  const rows = listRows(catalogue, viewer, evaluateLatest(catalogue, viewer), plan);
  const year = NOW.toISOString().slice(0, 4);
  const month = NOW.toISOString().slice(0, 7);
  expect(String(backupListing(rows)).match(/\(kept: .*\)/g)).toEqual([
    `(kept: first of ${year})`,
    '(kept: too young to delete)',
    '(kept: pinned)',
    '(kept: newest)',
  ]);
  expect(rows.map(({ marks }) => marks.at(-1))).toEqual([
    `kept: first of ${year} and ${month}`,
    'kept: min age',
    'kept: within limits + pinned + min age',
    'kept: newest + min age',
  ]);
});
