import { expect, test } from '@jest/globals';
import { Pod, Secret, StatefulSet } from '../../kube/kinds.ts';
import { isReady } from '../../model/members.ts';
import { digestOf } from '../../seal-keys/keys.ts';
import { SEAL_KEY } from '../testing/running-cluster.ts';
import { RestoringCluster, underSealKey } from './testing/restoring-cluster.ts';

/** Members that are down or not ready. */
function downIn(kube: RestoringCluster): string[] {
  return [...kube.disks.keys()].filter((member) => {
    const pod = kube.get(Pod, member);
    return pod === undefined || !isReady(pod) || kube.deleted.includes(member);
  });
}

/** Returns a function for the most members that were down at once from now on. */
function watchMostDown(kube: RestoringCluster): () => number {
  let most = 0;
  kube.api.onChange(() => (most = Math.max(most, downIn(kube).length)));
  return () => most;
}

test.each([
  [1, 'another cluster', [0]],
  [3, 'another cluster', [1, 2, 0]],
  [5, 'the same cluster', [1, 2, 3, 4, 0]],
  // The first leader loses its majority when the third member restarts.
  [5, 'another cluster', [1, 2, 3, 0, 4]],
])(
  'a restore restarts %d members one by one and the leader last, ' +
    'also while they cannot reach each other: a backup of %s',
  async (replicas, origin, order) => {
    const source = origin === 'the same cluster' ? underSealKey(SEAL_KEY) : undefined;
    const kube = await RestoringCluster.prepare({ replicas, source });
    const mostDown = watchMostDown(kube);
    await kube.until('Completed');
    expect(kube.restarted).toEqual(order.map((ordinal) => `bao-${ordinal}`));
    expect(mostDown()).toBe(1);
    expect(downIn(kube)).toEqual([]);
  },
);

test('a restarted member that cannot start is replaced once the spec is corrected', async () => {
  const kube = await RestoringCluster.prepare({ replicas: 1 });
  await kube.until('Settling');
  const set = { namespace: 'team', name: 'bao' };
  const { spec } = kube.get(StatefulSet, 'bao') ?? {};
  const env = [{ name: 'A', valueFrom: { secretKeyRef: { name: 'typo', key: 'a' } } }];
  const containers = spec?.template.spec?.containers.map((container) => ({ ...container, env }));
  const typo = { template: { spec: { containers } } };
  kube.api.patch(StatefulSet, set, { spec: typo });
  await kube.restart();
  const isKeptWith = async (wanted: object | undefined): Promise<boolean> => {
    kube.api.patch(StatefulSet, set, { spec: wanted });
    await kube.pass(60_000);
    await kube.reconcileRestore();
    return kube.deleted.length === 0;
  };
  expect(await isKeptWith(typo)).toBe(true);
  expect(await isKeptWith(spec)).toBe(false);
});

test('each member restarts exactly once, wherever a reconcile is interrupted', async () => {
  for (let writes = 0, isWhole = false; !isWhole; writes += 1) {
    const kube = await RestoringCluster.prepare();
    const mostDown = watchMostDown(kube);
    await kube.until('Settling');
    kube.writesLeft = writes;
    isWhole = await kube.until('Completed').then(
      () => true,
      () => false,
    );
    kube.writesLeft = Infinity;
    await kube.pass(10_000);
    await kube.until('Completed');
    expect([writes, kube.restarted, mostDown()]).toEqual([writes, ['bao-1', 'bao-2', 'bao-0'], 1]);
  }
});

test.each([
  ['is catching up', {}, []],
  ['has not received the snapshot', { cluster_id: 'old' }, ['bao-1']],
])('no further member restarts while one %s', async (_what, health, restarted) => {
  const kube = await RestoringCluster.prepare();
  await kube.until('Settling');
  if (restarted.length > 0) await kube.reconcileRestore();
  await kube.pass(10_000);
  kube.openbao.lag('bao-2');
  kube.openbao.override('bao-2', 'sys/health', health);
  for (let steps = 0; steps < 6; steps += 1) {
    await kube.reconcileRestore();
    await kube.pass(10_000);
  }
  expect([kube.status.phase, kube.restarted]).toEqual(['Settling', restarted]);
});

test('the only member does not restart while the Secret lacks the seal key', async () => {
  const kube = await RestoringCluster.prepare({ replicas: 1 });
  await kube.until('Settling');
  kube.delete(Secret, 'bao-unseal-key');
  await kube.reconcileRestore();
  expect(kube.status.message).toMatch(/^bao-0 has to restart, and cannot: .*is missing/);
  expect(kube.deleted).toEqual([]);
});

test.each([
  ['its own seal key', SEAL_KEY, 'Completed', ['bao-0']],
  ['another seal key', 'old', 'Unknown', []],
  ['an unknown seal key', undefined, 'Completed', []],
])(
  'after a forced restore with %s, the only member restarts only if it can unseal again',
  async (_key, key, end, restarted) => {
    const source = underSealKey(key ?? SEAL_KEY);
    const kube = await RestoringCluster.prepare({ replicas: 1, wanted: { force: true }, source });
    if (key === undefined)
      kube.changeReport = (report) => ({
        ...report,
        ...(report.verified && { verified: { key: kube.key } }),
      });
    await kube.until('Settling');
    if (end === 'Unknown') await kube.pass(31 * 60_000);
    await kube.until(end);
    expect(kube.restarted).toEqual(restarted);
    expect(kube.status.message?.includes(`needs seal key ${digestOf('old')}`)).toBe(end === 'Unknown');
  },
);

test('a leader that has sealed itself restarts at once, while the Job still waits for it', async () => {
  const kube = await RestoringCluster.prepare();
  await kube.until('Restoring');
  await kube.reconcileRestore();
  await kube.reconcileRestore();
  expect(kube.deleted).toEqual([]);
  kube.openbao.seal('bao-0');
  await kube.reconcileRestore();
  expect(kube.status).toMatchObject({
    phase: 'Restoring',
    message: expect.stringMatching(/bao-0 is restarting$/),
  });
  expect(kube.deleted).toEqual(['bao-0']);
});
