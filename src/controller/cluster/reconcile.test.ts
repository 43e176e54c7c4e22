import { expect, test } from '@jest/globals';
import { merged } from '../../../simulation/kubernetes/json.ts';
import type { Condition } from '../../api/condition.ts';
import { merge, SMALLEST } from '../../api/testing/examples.ts';
import { CronJob, PersistentVolumeClaim, Role, Secret, StatefulSet } from '../../kube/kinds.ts';
import { OpenBaoClusters } from '../../model/clusters.ts';
import { labelsOf } from '../../model/names.ts';
import { imageIn } from '../../model/server-pod.ts';
import { afterEachWrite, OperatorFixture } from '../testing/operator-fixture.ts';

/** The mark of a volume with the data of a cluster that was set up to its end. */
const SET_UP = { 'openbao.org/set-up': 'true' };

/** The StatefulSet of the cluster `bao`. */
const SET = { namespace: 'team', name: 'bao' };
const { signal } = new AbortController();

/** What members find, and how many of them there are to be. */
interface State {
  readonly members: number;
  readonly setsUp: boolean;
}

/** How it looks after a reconcile that was interrupted after its first write, its second, and so on to a whole one. */
function cutOff(prepare?: (kube: OperatorFixture) => void): Promise<State[]> {
  const newCluster = (): Promise<OperatorFixture> => {
    const kube = new OperatorFixture();
    kube.putCluster('bao', { replicas: 3 });
    prepare?.(kube);
    return Promise.resolve(kube);
  };
  return afterEachWrite(newCluster, (kube) => ({
    members: kube.get(StatefulSet, 'bao')?.spec?.replicas ?? 0,
    setsUp: kube.get(Secret, 'bao-bootstrap') !== undefined,
  }));
}

test('wherever a reconcile is interrupted, the first member finds what to set up', async () => {
  const scenes = await cutOff();
  expect(scenes).toContainEqual({ members: 1, setsUp: true });
  expect(scenes).not.toContainEqual({ members: 1, setsUp: false });
});

test('wherever a reconcile is interrupted, no further member finds anything to set up', async () => {
  const scenes = await cutOff((kube) => {
    kube.putVolume('bao', 'bao-0', SET_UP);
    kube.put(Secret, { metadata: { name: 'bao-bootstrap', labels: labelsOf('bao', 'server') } });
    kube.putSealKey('bao');
  });
  expect(scenes).toContainEqual({ members: 2, setsUp: false });
  expect(scenes.filter(({ members, setsUp }) => members > 1 && setsUp)).toEqual([]);
});

test('the volumes of all members that are ready are marked as set up', async () => {
  const kube = new OperatorFixture();
  kube.putCluster('bao', {}, { initialized: true });
  kube.putSealKey('bao');
  for (const ordinal of [0, 1, 2]) {
    kube.putVolume('bao', `bao-${ordinal}`);
    kube.putMember('bao', `bao-${ordinal}`, { ready: ordinal > 0 });
  }
  await kube.reconcile('bao');
  const labels = [0, 1, 2].map((ordinal) => kube.get(PersistentVolumeClaim, `data-bao-${ordinal}`)?.metadata.labels);
  expect(labels).toEqual([
    expect.not.objectContaining(SET_UP),
    expect.objectContaining(SET_UP),
    expect.objectContaining(SET_UP),
  ]);
});

test.each(['bao', 'bao-green'])(
  'a cluster that is made again finds its data in %s without the first volume',
  async (set) => {
    const kube = new OperatorFixture();
    kube.putCluster('bao', {});
    kube.putSealKey('bao');
    // Of members that came to take over, or whose volume was replaced a moment ago.
    kube.putVolume('bao', 'bao-0');
    for (const ordinal of [1, 2]) kube.putVolume('bao', `${set}-${ordinal}`, SET_UP);
    await kube.reconcile('bao');
    expect(kube.get(StatefulSet, set)?.spec?.replicas).toBe(3);
    expect(kube.get(Secret, 'bao-bootstrap')).toBeUndefined();
  },
);

test('a cluster that is made again with fewer members begins with those that it had', async () => {
  const kube = new OperatorFixture();
  kube.putCluster('bao', { replicas: 1 });
  kube.putSealKey('bao');
  for (const ordinal of [0, 2]) kube.putVolume('bao', `bao-${ordinal}`, SET_UP);
  await kube.reconcile('bao');
  expect(kube.get(StatefulSet, 'bao')?.spec?.replicas).toBe(3);
});

test('a cluster that is made again never has its data opened by an older version than that which led last', async () => {
  const kube = new OperatorFixture();
  kube.putSealKey('bao');
  kube.putCluster('bao', { version: '2.4.1' }, { initialized: true });
  kube.putVolume('bao', 'bao-0');
  const labels = { 'openbao-active': 'true', 'openbao-version': '2.4.1' };
  kube.putMember('bao', 'bao-0', { ready: true, labels });
  await kube.reconcile('bao');
  await kube.operator.client.delete(StatefulSet, SET, {}, signal);
  kube.putCluster('bao', { version: '2.4.0' });
  await kube.reconcile('bao');
  expect(kube.get(StatefulSet, 'bao')).toBeUndefined();
  const message = expect.stringContaining('Set 2.4.1 or a later version');
  expect(kube.get(OpenBaoClusters, 'bao')?.status?.conditions).toContainEqual(
    expect.objectContaining({ type: 'Stalled', status: 'True', message }),
  );
  kube.putCluster('bao', { version: '2.4.1' });
  await kube.reconcile('bao');
  expect(kube.get(StatefulSet, 'bao')).toBeDefined();
});

test('a cluster that was stored without a version keeps the one that it runs when the default changes', async () => {
  const kube = new OperatorFixture();
  // The API server stores a cluster that has no spec without a version.
  const { clusters } = kube.operator;
  const get = clusters.get.bind(clusters);
  clusters.get = (key) => merged(get(key) ?? {}, { spec: { version: null } }) as never;
  for (const [name, openbaoVersion] of Object.entries({ old: '2.4.0', new: '2.6.2' })) {
    Object.assign(kube.operator.settings, { openbaoVersion });
    kube.putCluster(name, {});
    await kube.reconcile(name);
  }
  await kube.reconcile('old');
  expect(imageIn(kube.get(StatefulSet, 'old'))).toBe('openbao:2.4.0');
  expect(imageIn(kube.get(StatefulSet, 'new'))).toBe('openbao:2.6.2');

  // As after a deletion of its StatefulSet.
  kube.putCluster('without-set', {}, { version: '2.4.0' });
  await kube.reconcile('without-set');
  expect(imageIn(kube.get(StatefulSet, 'without-set'))).toBe('openbao:2.4.0');
});

test('volumes of another cluster are never taken for those of a set', async () => {
  const kube = new OperatorFixture();
  kube.putSealKey('bao');
  kube.putVolume('bao-green', 'bao-green-0', SET_UP);
  kube.putCluster('bao', { replicas: 1 });
  await kube.reconcile('bao');
  expect(kube.get(StatefulSet, 'bao')?.spec?.replicas).toBe(1);

  kube.putMember('bao', 'bao-0', { ready: true });
  const upgrade = { strategy: 'BlueGreen', preUpgradeSnapshot: false };
  kube.putCluster('bao', { replicas: 1, version: '2.4.1', upgrade }, { initialized: true });
  await kube.reconcile('bao');
  expect(kube.get(StatefulSet, 'bao-green')).toBeUndefined();
  const message = expect.stringContaining('data-bao-green-0 is a volume of another cluster');
  expect(kube.get(OpenBaoClusters, 'bao')?.status?.conditions).toContainEqual(
    expect.objectContaining({ type: 'Stalled', status: 'True', reason: 'ForeignData', message }),
  );
});

/** A cluster with new members that were given up; one of them is not gone, and may stay for long. */
async function withLeftover(): Promise<OperatorFixture> {
  const kube = new OperatorFixture();
  kube.putSealKey('bao');
  const upgrade = { strategy: 'BlueGreen', preUpgradeSnapshot: false };
  const spec = merge(SMALLEST.spec, { replicas: 1, upgrade });
  kube.putCluster('bao', spec, { initialized: true });
  await kube.reconcile('bao');
  kube.putMember('bao', 'bao-0', { ready: true });
  kube.putMember('bao', 'bao-green-0', { ready: false });
  const set = kube.get(StatefulSet, 'bao');
  const ownerReferences = set?.metadata.ownerReferences;
  const annotations = { 'openbao.org/turn': '0', 'openbao.org/image': 'openbao:2.4.1' };
  const metadata = { name: 'bao-green', ownerReferences, annotations };
  kube.put(StatefulSet, { metadata, spec: { ...set?.spec, replicas: 0, template: {} } });
  const conditions = [reconciling('2026-12-18T09:00:00Z')];
  kube.putCluster('bao', merge(spec, { version: '2.4.1' }), { initialized: true, conditions });
  await kube.reconcile('bao');
  return kube;
}

const reconciling = (lastTransitionTime: string): Condition => ({
  type: 'Reconciling',
  status: 'True',
  reason: 'Progressing',
  message: '',
  lastTransitionTime,
});

test('new members that were given up are gone before others come in their place', async () => {
  const kube = await withLeftover();
  expect(kube.get(StatefulSet, 'bao-green')?.spec?.replicas).toBe(0);
  const message = 'waiting until the other set of members is removed';
  const reported = kube.get(OpenBaoClusters, 'bao')?.status?.conditions;
  expect(reported).toContainEqual(expect.objectContaining({ type: 'Upgraded', status: 'False', message }));
});

test('backups are made while a member that is to go hangs for an hour', async () => {
  const kube = await withLeftover();
  expect(kube.get(CronJob, 'bao-backup')?.spec.jobTemplate.spec?.suspend).toBe(false);
});

test('members that are too many stay while one is away that is to remain', async () => {
  const kube = new OperatorFixture();
  kube.putCluster('bao', { replicas: 5 }, { initialized: true });
  kube.putSealKey('bao');
  await kube.reconcile('bao');
  for (const ordinal of [0, 1, 2, 3, 4]) kube.putMember('bao', `bao-${ordinal}`, { ready: ordinal !== 1 });
  kube.putCluster('bao', { replicas: 3 }, { initialized: true });
  await kube.reconcile('bao');
  expect(kube.get(StatefulSet, 'bao')?.spec?.replicas).toBe(5);
  expect(kube.get(Role, 'bao')?.rules?.[0]?.resourceNames).toContain('bao-4');
  expect(kube.get(OpenBaoClusters, 'bao')?.status?.conditions).toContainEqual(
    expect.objectContaining({
      type: 'Reconciling',
      status: 'True',
      message: 'waiting for bao-1 to become ready before removing surplus members',
    }),
  );
});

test('members come back only when those that went are gone with their volumes', async () => {
  const kube = new OperatorFixture();
  kube.putSealKey('bao');
  const sizeWith = async (replicas: number) => {
    kube.putCluster('bao', { replicas }, { initialized: true });
    await kube.reconcile('bao');
    return kube.get(StatefulSet, 'bao')?.spec?.replicas;
  };
  expect(await sizeWith(1)).toBe(1);
  const volume = { name: 'data-bao-2', deletionTimestamp: '2026-12-18T09:59:00Z' };
  kube.put(PersistentVolumeClaim, { metadata: volume });
  expect(await sizeWith(3)).toBe(1);
  kube.delete(PersistentVolumeClaim, volume.name);
  expect(await sizeWith(3)).toBe(3);
});

test('members that were scaled down without the operator come back at once, with their data', async () => {
  const kube = new OperatorFixture();
  kube.putCluster('bao', { replicas: 3 }, { initialized: true });
  kube.putSealKey('bao');
  await kube.reconcile('bao');
  const policy = { whenDeleted: 'Retain', whenScaled: 'Retain' };
  expect(kube.get(StatefulSet, 'bao')?.spec?.persistentVolumeClaimRetentionPolicy).toEqual(policy);
  await kube.operator.client.patch(StatefulSet, SET, { spec: { replicas: 0 } }, signal);
  for (const ordinal of [0, 1, 2]) kube.putMember('bao', `bao-${ordinal}`, { ready: false });
  await kube.reconcile('bao');
  const { replicas, persistentVolumeClaimRetentionPolicy } = kube.get(StatefulSet, 'bao')?.spec ?? {};
  expect({ replicas, persistentVolumeClaimRetentionPolicy }).toEqual({
    replicas: 3,
    persistentVolumeClaimRetentionPolicy: policy,
  });
});

test('a change is in progress before Kubernetes has seen it', async () => {
  const kube = new OperatorFixture();
  kube.putCluster('bao', { replicas: 1 }, { initialized: true });
  kube.putSealKey('bao');
  await kube.reconcile('bao');
  kube.putMember('bao', 'bao-0', { ready: true });
  const { generation = 0 } = kube.get(StatefulSet, 'bao')?.metadata ?? {};
  const isReconciling = async (observedGeneration: number) => {
    kube.api.patchStatus(StatefulSet, SET, { observedGeneration });
    await kube.reconcile('bao');
    const { conditions } = kube.get(OpenBaoClusters, 'bao')?.status ?? {};
    return conditions?.find(({ type }) => type === 'Reconciling')?.status;
  };
  expect(await isReconciling(generation - 1)).toBe('True');
  expect(await isReconciling(generation)).toBe('False');
});

test('backups are made while a member has been away for an hour', async () => {
  const kube = new OperatorFixture();
  const conditions = [reconciling('2026-12-18T09:00:00Z')];
  kube.putCluster('bao', SMALLEST.spec, { initialized: true, conditions });
  kube.putSealKey('bao');
  for (const ordinal of [0, 1, 2]) kube.putMember('bao', `bao-${ordinal}`, { ready: ordinal > 0 });
  await kube.reconcile('bao');
  expect(kube.get(CronJob, 'bao-backup')?.spec.jobTemplate.spec?.suspend).toBe(false);
});

test('an admission policy that writes digests into images suspends no backups, and is no upgrade', async () => {
  const kube = new OperatorFixture();
  kube.putCluster('bao', SMALLEST.spec, { initialized: true });
  kube.putSealKey('bao');
  await kube.reconcile('bao');
  const containers = [
    { name: 'proxy', image: 'proxy' },
    { name: 'openbao', image: 'openbao@sha256:01' },
  ];
  const pinned = { spec: { template: { spec: { containers } } } };
  await kube.operator.client.patch(StatefulSet, SET, pinned, signal);
  for (const ordinal of [0, 1, 2]) kube.putMember('bao', `bao-${ordinal}`, { ready: true });
  await kube.reconcile('bao');
  expect(kube.get(CronJob, 'bao-backup')?.spec.jobTemplate.spec?.suspend).toBe(false);
  expect(kube.get(OpenBaoClusters, 'bao')?.status?.conditions).toContainEqual(
    expect.objectContaining({ type: 'Upgraded', status: 'True' }),
  );
});

test('a cluster is reconciled again within seconds while a member is missing, and rarely while all is well', async () => {
  const kube = new OperatorFixture();
  kube.putCluster('bao', { replicas: 3 }, { initialized: true });
  kube.putSealKey('bao');
  kube.openbao.serve(['bao-0', 'bao-1', 'bao-2']);
  await kube.reconcile('bao');
  const againWith = async (missing?: number) => {
    for (const ordinal of [0, 1, 2]) {
      const labels = { 'openbao-active': String(ordinal === 0) };
      kube.putMember('bao', `bao-${ordinal}`, { ready: ordinal !== missing, labels });
    }
    return kube.reconcile('bao');
  };
  expect(await againWith(2)).toBe(15_000);
  expect(await againWith()).toBe(600_000);
});

test('a cluster that waits for its first member costs no more than one that is well', async () => {
  const kube = new OperatorFixture();
  kube.putCluster('bao', { replicas: 3 });
  await kube.reconcile('bao');
  // By then Kubernetes has tried to create the pod.
  kube.later(1);
  expect(await kube.reconcile('bao')).toBe(600_000);
});

test('a cluster that serves costs three requests each time, beside those for what the operator watches', async () => {
  const kube = new OperatorFixture();
  kube.putCluster('bao', { replicas: 1, tls: { mode: 'OperatorManaged' } }, { initialized: true });
  kube.putSealKey('bao');
  kube.putVolume('bao', 'bao-0', SET_UP);
  kube.putMember('bao', 'bao-0', { ready: true });
  for (let time = 0; time < 3; time += 1) await kube.reconcile('bao');
  const asked: string[] = [];
  const { client } = kube.operator;
  const get = client.get.bind(client);
  client.get = (kind, ref, given) => {
    if (kind === Secret) asked.push(ref.name);
    return get(kind, ref, given);
  };
  await kube.reconcile('bao');
  expect(asked.sort()).toEqual(['bao-ca', 'bao-tls', 'bao-unseal-key']);
});
