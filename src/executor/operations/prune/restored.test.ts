import { expect, test } from '@jest/globals';
import type { MemoryStore } from '../../../../simulation/store/memory-store.ts';
import { manifestKey, objectKey } from '../../../archive/keys.ts';
import { planWithMarks } from '../../../history/testing/past.ts';
import { evaluateLatest } from '../../../history/verdict.ts';
import { previewPlan } from '../../maintenance/plan.ts';
import { ago, backup, LOCATION, NOW, repositoryIn, storeWith } from '../../testing/backups.ts';

const { signal } = new AbortController();
const policy = { maxCount: 1, abandonedAfter: 0 };

function recordOf({ key, cluster }: ReturnType<typeof backup>) {
  return { key, raftIndex: 1, clusterId: cluster.id, addresses: ['here'], proven: true };
}

async function alternativesIn(store: MemoryStore): Promise<unknown[]> {
  return evaluateLatest(await repositoryIn(store).list(signal), { now: NOW }).doubts.map((doubt) => doubt.alternative);
}

async function deletedIn(store: MemoryStore): Promise<string[]> {
  const repository = repositoryIn(store);
  const catalogue = await repository.list(signal);
  const plan = previewPlan({ repository, catalogue, policy, now: NOW, signal });
  return plan.delete.map((each) => each.key);
}

test.each([
  ['manual', 'is truncated'],
  ['pre-restore', 'is truncated'],
  ['pre-restore', 'has no snapshot'],
  ['pre-restore', 'has no manifest'],
] as const)('a restored backup stays until the next one if the %s backup with the record %s', async (kind, fault) => {
  const restored = backup(9);
  const other = backup(8);
  const latest = backup(7);
  const made = backup(6);
  const next = backup(5);
  const clusterId = made.cluster.id;
  const key = objectKey({ ...LOCATION, time: made.started, kind, clusterId });
  const store = storeWith(restored, other, latest);
  const record = recordOf(restored);
  store.bucket.put(`${key}.replaced`, Buffer.from(JSON.stringify(record)), made.finished);
  if (fault !== 'has no snapshot') store.bucket.put(key, Buffer.from('s'), made.finished);
  if (fault !== 'has no manifest')
    store.bucket.put(manifestKey(key), Buffer.from(JSON.stringify({ ...made, key, kind })), made.started);
  expect(await deletedIn(store)).toEqual([other.key]);
  expect(await alternativesIn(store)).toEqual([restored.key]);

  store.bucket.put(next.key, Buffer.from('snap'), next.finished);
  store.bucket.put(manifestKey(next.key), Buffer.from(JSON.stringify(next)), next.finished);
  expect(await deletedIn(store)).toContain(restored.key);
});

test.each(['failedChecks', 'damaged'] as const)('a restored backup stays if the only later one is in %s', (fault) => {
  const restored = backup(9);
  const other = backup(8);
  const verified = backup(7);
  const made = backup(6);
  const next = backup(5);
  const replacedBy = recordOf(restored);
  const manifests = [restored, other, verified, { ...made, kind: 'pre-restore' as const, replacedBy }, next];
  const faults = { failedChecks: new Map([[next.key, 'is damaged']]), damaged: new Set([next.key]) };
  const plan = planWithMarks(
    {
      verified,
      manifests,
      restores: [{ record: '', restored: restored.key, time: made.finished, received: made.finished }],
      withoutObject: [],
      [fault]: faults[fault],
    },
    policy,
    NOW,
  );
  expect(plan.delete.map(({ key }) => key)).toEqual([other.key]);
});

test.each([
  ['replaced', 'snap'],
  ['replacing', 'snap'],
  ['revised', 'snap'],
  ['replaced', 'truncated'],
])('all backups stay until the next one if .%s is unreadable beside "%s"', async (kind, snapshot) => {
  const first = backup(9);
  const second = backup(8);
  const last = backup(7);
  const next = backup(5);
  const store = storeWith(first, second, last);
  store.bucket.put(last.key, Buffer.from(snapshot), last.finished);
  store.bucket.put(`${last.key}.${kind}`, Buffer.from('{"key":'), last.finished);
  expect(await deletedIn(store)).toEqual([]);

  store.bucket.put(next.key, Buffer.from('snap'), next.finished);
  store.bucket.put(manifestKey(next.key), Buffer.from(JSON.stringify(next)), next.finished);
  expect(await deletedIn(store)).toEqual(expect.arrayContaining([first.key, second.key]));
});

test.each([
  ['backups is ahead', 120_000, 0],
  ['restores is behind', 0, -120_000],
])('a restored backup stays if the clock of %s by minutes', (_, ahead, behind) => {
  const restored = backup(900_000);
  const other = backup(800_000);
  const verified = backup(300_000 - ahead);
  const made = backup(240_000 - behind);
  const replacedBy = { ...recordOf(restored), time: made.finished.toISOString() };
  const manifests = [restored, other, verified, { ...made, kind: 'pre-restore' as const, replacedBy }];
  const deleted = (age: number): string[] => {
    const modified = new Map([
      [verified.key, ago(age)],
      [made.key, ago(240_000)],
    ]);
    const restores = [{ record: '', restored: restored.key, time: made.finished, received: ago(239_000) }];
    const stored = { verified, manifests, modified, restores, withoutObject: [] };
    const plan = planWithMarks(stored, policy, NOW);
    return plan.delete.map(({ key }) => key);
  };
  expect(deleted(300_000)).toEqual([other.key]);
  expect(deleted(100_000)).toEqual([restored.key, other.key]);
});

test.each([
  { when: 'with the same Raft index', ahead: 0, received: 1, isAfter: true },
  { when: 'with a higher Raft index', ahead: 1, received: 1, isAfter: true },
  { when: 'with a lower Raft index', ahead: -1, received: 1, isAfter: true },
  { when: 'before the latest', ahead: 0, received: 25, isAfter: false },
])('a restore by a clock that is behind, whose backup is stored $when', async ({ ahead, received, isAfter }) => {
  const MINUTE = 60_000;
  const old = backup(30 * MINUTE);
  const latest = backup(20 * MINUTE);
  const made = backup(60 * MINUTE);
  const restored = { ...old, raft: { ...old.raft, index: old.raft.index - 2 } };
  const kind = 'pre-restore' as const;
  const clusterId = made.cluster.id;
  const key = objectKey({ ...LOCATION, time: made.started, kind, clusterId });
  const raft = { ...made.raft, index: made.raft.index + ahead };
  const record = {
    key: restored.key,
    raftIndex: 1,
    clusterId,
    addresses: ['here'],
    proven: true,
    time: made.finished,
  };
  const store = storeWith(restored, latest);
  const stored = ago(received * MINUTE);
  store.bucket.put(key, Buffer.from('snap'), stored);
  store.bucket.put(manifestKey(key), Buffer.from(JSON.stringify({ ...made, key, kind, raft })), stored);
  store.bucket.put(`${key}.replaced`, Buffer.from(JSON.stringify(record)), stored);

  expect(await alternativesIn(store)).toEqual(isAfter ? [restored.key] : []);
  expect((await deletedIn(store)).includes(restored.key)).toBe(!isAfter);
});
