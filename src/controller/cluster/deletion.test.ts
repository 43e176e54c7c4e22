import { expect, jest, test } from '@jest/globals';
import { ALL_KINDS } from '../../../simulation/kubernetes/objects.ts';
import { PersistentVolumeClaim, Secret, StatefulSet } from '../../kube/kinds.ts';
import { OpenBaoClusters } from '../../model/clusters.ts';
import { releaseClusters } from '../run/stop.ts';
import { afterEachWrite, OperatorFixture } from '../testing/operator-fixture.ts';
import { rememberOrphaning } from './deletion.ts';

const BAO = { namespace: 'team', name: 'bao' };
const DATA = ['PersistentVolumeClaim team/data-bao-0', 'Secret team/bao-ca', 'Secret team/bao-unseal-key'];

const dataIn = (kube: OperatorFixture): string[] => kube.all().filter((name) => DATA.includes(name));
const finalizersIn = (kube: OperatorFixture) => kube.get(OpenBaoClusters, 'bao')?.metadata.finalizers ?? [];
const change = (kube: OperatorFixture, spec: object) => kube.api.patch(OpenBaoClusters, BAO, { spec });
const ownersIn = (kube: OperatorFixture) =>
  [
    kube.get(PersistentVolumeClaim, 'data-bao-0'),
    kube.get(Secret, 'bao-ca'),
    kube.get(Secret, 'bao-unseal-key'),
  ].flatMap((object) => object?.metadata.ownerReferences ?? []);

async function running(deletionPolicy = 'Delete'): Promise<OperatorFixture> {
  const kube = new OperatorFixture();
  kube.putCluster('bao', { replicas: 1, deletionPolicy, tls: {} });
  await kube.reconcile('bao');
  kube.putVolume('bao', 'bao-0');
  return kube;
}

async function deleted(kube: OperatorFixture): Promise<string[]> {
  kube.api.delete(OpenBaoClusters, BAO);
  await kube.reconcile('bao');
  expect(kube.get(OpenBaoClusters, 'bao')).toBeUndefined();
  return dataIn(kube);
}

test('volumes and keys have no owner that could take them along, or that an export would name', async () => {
  const kube = await running();
  expect(ownersIn(kube)).toEqual([]);
  expect(kube.get(StatefulSet, 'bao')?.spec?.persistentVolumeClaimRetentionPolicy?.whenDeleted).toBe('Retain');
});

test.each([
  ['Delete', 'Delete', []],
  ['Delete', 'Retain', DATA],
  ['Retain', 'Delete', []],
  ['Retain', 'Retain', DATA],
])('from %s to %s while paused: the policy at the deletion counts', async (first, deletionPolicy, left) => {
  const kube = await running(first);
  change(kube, { paused: true, deletionPolicy });
  await kube.reconcile('bao');
  expect(finalizersIn(kube)).toHaveLength(deletionPolicy === 'Delete' ? 1 : 0);
  expect(await deleted(kube)).toEqual(left);
});

test('Retain counts even if the operator has not seen it before the deletion', async () => {
  const kube = await running();
  const stale = kube.api.delete(OpenBaoClusters, BAO);
  change(kube, { deletionPolicy: 'Retain' });
  jest.spyOn(kube.operator.clusters, 'get').mockReturnValue(stale as never);
  expect(await deleted(kube)).toEqual(DATA);
});

test.each<[string, (kube: OperatorFixture) => unknown]>([
  [
    '--cascade=orphan',
    (kube) => kube.api.patch(OpenBaoClusters, BAO, { metadata: { finalizers: [...finalizersIn(kube), 'orphan'] } }),
  ],
  [
    '--cascade=orphan that Kubernetes has carried out',
    (kube) => kube.api.patch(StatefulSet, BAO, { metadata: { ownerReferences: null } }),
  ],
  ['no permissions', (kube) => jest.spyOn(kube.operator.namespaces, 'hasAccess').mockResolvedValue(false)],
])('with %s, the data stays and the finalizer goes', async (_what, arrange) => {
  const kube = await running();
  arrange(kube);
  kube.api.delete(OpenBaoClusters, BAO);
  await kube.reconcile('bao');
  expect([dataIn(kube), finalizersIn(kube).filter((name) => name !== 'orphan')]).toEqual([DATA, []]);
});

test.each([
  [['orphan'], DATA],
  [['foregroundDeletion'], []],
])('%j counts if only the watch has seen it, and all objects still have their owner', async (finalizers, left) => {
  const kube = await running();
  const { metadata } = kube.api.delete(OpenBaoClusters, BAO);
  const seen = { metadata: { ...metadata, finalizers } } as never;
  const onChange = rememberOrphaning(kube.operator);
  onChange(seen, undefined);
  onChange(kube.get(OpenBaoClusters, 'bao'), seen);
  expect(await deleted(kube)).toEqual(left);
  onChange(undefined, seen);
  expect(kube.operator.orphaning.size).toBe(0);
});

test.each([
  ['Retain', true],
  ['Delete', true],
  ['Delete', false],
])(
  '--cascade=orphan with %s is not undone by a running reconcile, with a change of the spec: %p',
  async (policy, isChanged) => {
    for (let requests = 0; ; requests += 1) {
      const kube = await running(policy);
      if (isChanged) change(kube, { podLabels: { changed: 'yes' }, replicas: 3 });
      const { metadata } = kube.api.get(OpenBaoClusters, BAO) ?? { metadata: { uid: '' } };
      const owned = () =>
        ALL_KINDS.flatMap((kind) => kube.api.list(kind).map((object) => ({ kind, object }))).filter(({ object }) =>
          object.metadata.ownerReferences?.some(({ uid }) => uid === metadata.uid),
        );
      const before = owned().map(({ object }) => object.metadata.uid);
      let left = requests;
      kube.beforeRequest = () => {
        if (left-- !== 0) return;
        for (const { kind, object } of owned())
          kube.api.patch(kind, object.metadata, { metadata: { ownerReferences: null } });
        kube.api.delete(OpenBaoClusters, BAO);
      };
      await kube.reconcile('bao').catch(() => undefined);
      // The reconcile has ended before the deletion.
      if (left >= 0) {
        expect(requests).toBeGreaterThan(1);
        return;
      }
      expect(owned().filter(({ object }) => before.includes(object.metadata.uid))).toEqual([]);
      // This process has not seen the finalizer `orphan`, as after a restart.
      await kube.reconcile('bao');
      expect([kube.get(OpenBaoClusters, 'bao'), dataIn(kube)]).toEqual([undefined, DATA]);
    }
  },
);

test("a user's own key, and the volume of a cluster that is called like a set, stay", async () => {
  const kube = await running();
  kube.put(Secret, { metadata: { name: 'bao-unseal-key' }, data: { key: 'a2V5' } });
  kube.putVolume('bao-green', 'bao-green-0');
  expect(await deleted(kube)).toEqual(['Secret team/bao-unseal-key']);
  expect(kube.get(PersistentVolumeClaim, 'data-bao-green-0')).toBeDefined();
});

test('wherever a deletion is interrupted, no volume outlives its key, and no data the finalizer', async () => {
  const prepare = async () => {
    const kube = await running();
    kube.api.delete(OpenBaoClusters, BAO);
    return kube;
  };
  const scenes = await afterEachWrite(prepare, (kube) => [dataIn(kube), finalizersIn(kube).length]);
  // StatefulSet, volume, password, CA, seal key, finalizer.
  expect(scenes).toEqual([
    [DATA, 1],
    [DATA, 1],
    [DATA.slice(1), 1],
    [DATA.slice(1), 1],
    [DATA.slice(2), 1],
    [[], 1],
    [[], 0],
  ]);
});

test('after the uninstall of the operator, a cluster can be deleted, and its data stays', async () => {
  const kube = await running();
  await releaseClusters(kube.client, undefined, new AbortController().signal);
  kube.api.delete(OpenBaoClusters, BAO);
  expect([kube.get(OpenBaoClusters, 'bao'), dataIn(kube)]).toEqual([undefined, DATA]);
});
