import { expect, test } from '@jest/globals';
import { manifestKey, objectKey } from '../../snapshot/keys.ts';
import { planRetention } from '../../snapshot/retention.ts';
import { previewPlan } from '../maintenance/plan.ts';
import { unusableRestore } from '../repository/rollback.ts';
import { backup, LOCATION, NOW, repositoryIn, storeWith } from '../testing/backups.ts';

const { signal } = new AbortController();
const policy = { maxCount: 1, abandonedAfter: 0 };

test.each([
  ['manual', 'is truncated'],
  ['pre-restore', 'is truncated'],
  ['pre-restore', 'has no snapshot'],
  ['pre-restore', 'has no manifest'],
] as const)(
  'a restored backup stays until the next one if the %s backup with the record %s',
  async (kind, fault) => {
    const [restored, other, latest, made, next] = [backup(9), backup(8), backup(7), backup(6), backup(5)];
    const clusterId = made.cluster.id;
    const key = objectKey({ ...LOCATION, time: made.started, kind, clusterId });
    const store = storeWith(restored, other, latest);
    const record = { key: restored.key, raftIndex: 1, clusterId, addresses: ['here'], proven: true };
    store.set(`${key}.replaced`, Buffer.from(JSON.stringify(record)), made.finished);
    if (fault !== 'has no snapshot') store.set(key, Buffer.from('s'), made.finished);
    if (fault !== 'has no manifest')
      store.set(manifestKey(key), Buffer.from(JSON.stringify({ ...made, key, kind })), made.started);
    const deleted = async (): Promise<string[]> => {
      const repository = repositoryIn(store);
      const catalogue = await repository.list(signal);
      const plan = await previewPlan({ repository, catalogue, policy, now: NOW, signal });
      return plan.delete.map((each) => each.key);
    };
    expect(await deleted()).toEqual([other.key]);
    expect(unusableRestore(await repositoryIn(store).list(signal), latest)?.key).toBe(key);

    store.set(next.key, Buffer.from('snap'), next.finished);
    store.set(manifestKey(next.key), Buffer.from(JSON.stringify(next)), next.finished);
    expect(await deleted()).toContain(restored.key);
  },
);

test.each(['failedChecks', 'damaged'] as const)(
  'a restored backup stays if the only later one is in %s',
  (fault) => {
    const [restored, other, verified, made, next] = [backup(9), backup(8), backup(7), backup(6), backup(5)];
    const replacedBy = {
      key: restored.key,
      raftIndex: 1,
      clusterId: made.cluster.id,
      addresses: ['here'],
      proven: true,
    };
    const manifests = [
      restored,
      other,
      verified,
      { ...made, kind: 'pre-restore' as const, replacedBy },
      next,
    ];
    const faults = { failedChecks: new Map([[next.key, 'is damaged']]), damaged: new Set([next.key]) };
    const plan = planRetention(
      { verified, manifests, withoutObject: [], [fault]: faults[fault] },
      policy,
      NOW,
    );
    expect(plan.delete.map(({ key }) => key)).toEqual([other.key]);
  },
);
