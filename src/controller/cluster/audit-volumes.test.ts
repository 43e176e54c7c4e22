import { expect, test } from '@jest/globals';
import { PersistentVolumeClaim, Pod, StatefulSet } from '../../kube/kinds.ts';
import { hasAuditVolume } from '../../model/audit-volume.ts';
import { OpenBaoClusters } from '../../model/clusters.ts';
import { isReady } from '../../model/members.ts';
import { memberNames } from '../../model/names.ts';
import { TURN } from '../../model/server-pod.ts';
import { RunningCluster } from '../testing/running-cluster.ts';

const MEMBERS = memberNames('bao', 3);
const AUDITED = { auditStorage: { size: '1Gi' } };

const podsIn = (kube: RunningCluster) => MEMBERS.flatMap((name) => kube.get(Pod, name) ?? []);
const audited = (kube: RunningCluster) =>
  podsIn(kube)
    .filter(hasAuditVolume)
    .map(({ metadata }) => metadata.name);
const claimsIn = (kube: RunningCluster, kind: string) =>
  MEMBERS.flatMap((name) => kube.get(PersistentVolumeClaim, `${kind}-${name}`) ?? []);
const uidsOf = (kube: RunningCluster, kind: string) => claimsIn(kube, kind).map(({ metadata }) => metadata.uid);

/** Reconciles until something is so. At most one member is away meanwhile. */
async function runUntil(kube: RunningCluster, isDone: () => boolean): Promise<void> {
  for (let round = 0; round < 40 && !isDone(); round += 1) {
    await kube.reconcile('bao');
    const serving = podsIn(kube).filter((pod) => isReady(pod) && pod.metadata.deletionTimestamp === undefined);
    expect(serving.length).toBeGreaterThanOrEqual(2);
    await kube.pass(30_000);
  }
  expect(isDone()).toBe(true);
}

async function expectSettled(kube: RunningCluster): Promise<void> {
  await kube.run(3);
  expect(kube.cluster.status?.conditions).toEqual(
    expect.arrayContaining([
      expect.objectContaining({ type: 'Ready', status: 'True' }),
      expect.objectContaining({ type: 'Reconciling', status: 'False' }),
    ]),
  );
}

test('each member has an audit volume that outlives its pod, grows, and gets none of the marks of data', async () => {
  const kube = await new RunningCluster().start({ replicas: 3, ...AUDITED, shareProcessNamespace: true });
  const before = uidsOf(kube, 'audit');
  await kube.restart(['bao-1']);
  expect(audited(kube)).toEqual(MEMBERS);
  expect(uidsOf(kube, 'audit')).toEqual(before);
  expect(kube.get(Pod, 'bao-1')?.spec).toMatchObject({
    shareProcessNamespace: true,
    containers: [{ volumeMounts: expect.arrayContaining([{ name: 'audit', mountPath: '/openbao/audit' }]) as unknown }],
  });
  kube.change({ auditStorage: { size: '2Gi' } });
  await kube.run(2);
  const sizes = (kind: string) => claimsIn(kube, kind).map(({ spec }) => spec?.resources?.requests?.storage);
  expect([sizes('audit'), sizes('data')]).toEqual([MEMBERS.map(() => '2Gi'), MEMBERS.map(() => '10Gi')]);
  expect(kube.restarted).toEqual(['bao-1']);
  expect(JSON.stringify(claimsIn(kube, 'audit'))).not.toMatch(/set-up|written-by|sealed-by/);
});

test('a running cluster gets audit volumes with one restart of each member, and keeps them when the field is removed', async () => {
  const kube = await new RunningCluster().start({ replicas: 3 });
  const data = uidsOf(kube, 'data');
  kube.change(AUDITED);
  await runUntil(kube, () => audited(kube).length === 3);
  await expectSettled(kube);
  expect(kube.restarted).toEqual(MEMBERS);
  kube.change({ auditStorage: null });
  await runUntil(kube, () => audited(kube).length === 0);
  await expectSettled(kube);
  expect(kube.restarted).toHaveLength(6);
  expect(uidsOf(kube, 'audit')).toHaveLength(3);
  expect(uidsOf(kube, 'data')).toEqual(data);
});

test('an audit device moves from a temporary folder to the volume, which cannot be removed from under it', async () => {
  const configuration = {
    audit: [{ file: { main: { options: { file_path: '/openbao/audit/audit.log' } } } }],
  };
  const kube = await new RunningCluster().start({
    replicas: 3,
    configuration,
    volumes: [{ name: 'audit', emptyDir: {} }],
    volumeMounts: [{ name: 'audit', mountPath: '/openbao/audit' }],
  });
  kube.change({ ...AUDITED, volumes: null, volumeMounts: null });
  await runUntil(kube, () => audited(kube).length === 3);
  await expectSettled(kube);
  kube.change({ auditStorage: null, configuration: null });
  await kube.run(3);
  expect(kube.cluster.status?.conditions?.find(({ type }) => type === 'Stalled')?.message).toMatch(
    /^spec.auditStorage: .*Put the volume back/,
  );
  expect(kube.restarted).toEqual(MEMBERS);
});

test('a member that is lost before its turn comes back, and then gets its volume', async () => {
  const kube = await new RunningCluster().start({ replicas: 3 });
  kube.change(AUDITED);
  await runUntil(kube, () => audited(kube).length === 1);
  await kube.restart(['bao-2']);
  expect(kube.get(Pod, 'bao-2')).toBeUndefined();
  await runUntil(kube, () => audited(kube).length === 3);
  await expectSettled(kube);
});

test('while the StatefulSet is away, members get no other version', async () => {
  const kube = await new RunningCluster().start({ replicas: 3, version: '2.6.2' });
  kube.change(AUDITED);
  await runUntil(kube, () => kube.get(StatefulSet, 'bao') === undefined);
  kube.change({ version: '2.6.6', upgrade: { preUpgradeSnapshot: true } });
  await kube.reconcile('bao');
  const [server] = kube.get(StatefulSet, 'bao')?.spec?.template.spec?.containers ?? [];
  expect(server?.image).toMatch(/:2\.6\.2$/);
});

test.each([
  ['in the same edit', false],
  ['a moment later', true],
])(
  'a blue/green upgrade that begins %s as the volumes are removed leaves the old members active',
  async (_when, isLater) => {
    const kube = await new RunningCluster().start({ replicas: 3, version: '2.6.2', ...AUDITED });
    kube.change({ auditStorage: null });
    if (isLater) await kube.reconcile('bao');
    kube.change({ version: '2.6.6', upgrade: { strategy: 'BlueGreen', blueGreen: { autoPromote: false } } });
    await kube.run(4);
    const turns = ['bao', 'bao-green'].map((name) => kube.get(StatefulSet, name)?.metadata.annotations?.[TURN]);
    expect(turns).toEqual(['1', '0']);
    expect(kube.get(PersistentVolumeClaim, 'audit-bao-green-0')).toBeUndefined();
  },
);

test('the logs of members that leave stay, until the cluster is deleted with the policy Delete', async () => {
  const kube = await new RunningCluster().start({ replicas: 3, ...AUDITED, deletionPolicy: 'Delete' });
  kube.change({ replicas: 1 });
  await kube.run(8);
  expect([uidsOf(kube, 'data').length, uidsOf(kube, 'audit').length]).toEqual([1, 3]);
  kube.api.delete(OpenBaoClusters, kube.cluster.metadata);
  await kube.run(3);
  expect(uidsOf(kube, 'audit')).toEqual([]);
});
