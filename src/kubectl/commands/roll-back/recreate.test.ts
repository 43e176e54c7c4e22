import { expect, test } from '@jest/globals';
import { ApiFixture } from '../../../../simulation/kubernetes/api-fixture.ts';
import { Refusal } from '../../../../simulation/kubernetes/objects.ts';
import { choiceAnnotation } from '../../../api/cluster/init-from.ts';
import { ConfigMap, PersistentVolume, PersistentVolumeClaim, Service } from '../../../kube/kinds.ts';
import { OpenBaoClusters } from '../../../model/clusters.ts';
import { labelsOf } from '../../../model/names.ts';
import { beginRollBack } from './begin.ts';
import { listRollBacks } from './record.ts';
import { recreateCluster } from './recreate.ts';

const CLAIMS = { 'data-bao-0': 'bao', 'audit-bao-0': 'bao', 'data-bao-green-0': 'bao-green' };
const REF = { namespace: 'team', name: 'bao' };
const SPEC = { version: '2.4.0', deletionPolicy: 'Delete' };
const WAITS = {
  type: 'Stalled',
  status: 'True',
  reason: 'RollingBack',
  message: '',
  lastTransitionTime: '2026-12-18T10:00:00Z',
};

const sync = (kube: ApiFixture, spec: object = SPEC) =>
  kube.api.apply(OpenBaoClusters, { metadata: REF, spec }, { manager: 'git' });

/** @param afterWrite what happens after each write of the plugin, before the operator reports that it waits */
function scene(afterWrite: (kube: ApiFixture) => unknown = () => undefined) {
  const kube = new ApiFixture();
  for (const [name, cluster] of Object.entries(CLAIMS)) {
    kube.api.create(PersistentVolume, { metadata: { name }, spec: { persistentVolumeReclaimPolicy: 'Delete' } });
    kube.put(PersistentVolumeClaim, {
      metadata: { name, labels: labelsOf(cluster, 'server') },
      spec: { volumeName: name },
    });
  }
  const selector = { 'app.kubernetes.io/component': 'server' };
  kube.put(Service, { metadata: { name: 'bao', labels: labelsOf('bao', 'server') }, spec: { selector } });
  const cluster = sync(kube);
  kube.afterWrite = () => {
    afterWrite(kube);
    if (kube.get(OpenBaoClusters, 'bao')) kube.api.patchStatus(OpenBaoClusters, REF, { conditions: [WAITS] });
  };
  const { signal } = new AbortController();
  const order = { cluster, version: '2.4.0', key: 'old.snap', keepsDisks: true };
  return {
    kube,
    run: async () => recreateCluster(kube, await beginRollBack(kube, order, signal), signal),
    claims: () => Object.keys(CLAIMS).filter((name) => kube.get(PersistentVolumeClaim, name)),
    policy: () => kube.get(PersistentVolume, 'data-bao-0')?.spec?.persistentVolumeReclaimPolicy,
    isAsBefore: () =>
      kube.get(OpenBaoClusters, 'bao')?.metadata.uid === cluster.metadata.uid &&
      kube.get(ConfigMap, 'bao-roll-back') === undefined &&
      kube.get(Service, 'bao')?.spec?.selector?.['app.kubernetes.io/component'] === 'server',
  };
}

test.each([
  ['alone', () => undefined],
  ['beside a sync from Git', (kube: ApiFixture) => sync(kube)],
])(
  '%s, it replaces only the claims with the data of this cluster, and keeps their disks and the spec',
  async (_how, beside) => {
    const { kube, run, claims, policy } = scene(beside);
    const { spec } = kube.get(OpenBaoClusters, 'bao') ?? {};

    const { successor: uid = '' } = await run();

    expect([claims(), policy()]).toEqual([['audit-bao-0', 'data-bao-green-0'], 'Retain']);
    const created = kube.get(OpenBaoClusters, 'bao');
    expect(created?.metadata).toMatchObject({ uid, annotations: { [choiceAnnotation({ uid })]: 'old.snap' } });
    expect(created?.spec).toEqual(spec);
    expect(await listRollBacks(kube.client, 'team')).toMatchObject([
      { successor: uid, record: { ownerReferences: [{ uid }] } },
    ]);
  },
);

test('changes nothing if the spec has changed since the question', async () => {
  const { kube, run, isAsBefore } = scene();
  const changed = sync(kube, { version: '2.6.2' });
  await expect(run()).rejects.toThrow('has changed meanwhile');
  expect([kube.get(OpenBaoClusters, 'bao'), isAsBefore()]).toEqual([changed, true]);
});

test('is undone if a sync from Git puts the new version back', async () => {
  const { run, claims, policy, isAsBefore } = scene((kube) => sync(kube, { version: '2.6.2' }));
  await expect(run()).rejects.toMatchObject({ hint: expect.stringContaining('The roll-back is undone') });
  expect([claims(), policy(), isAsBefore()]).toEqual([Object.keys(CLAIMS), 'Delete', true]);
});

test('is undone if the cluster may not be deleted', async () => {
  const { kube, run, isAsBefore } = scene();
  kube.beforeRequest = ({ verb, kind }) => {
    if (verb === 'delete' && kind === OpenBaoClusters.kind) throw new Refusal(403, 'Forbidden', 'denied by a policy');
  };
  await expect(run()).rejects.toThrow('denied by a policy');
  expect(isAsBefore()).toBe(true);
});

test('deletes no claim if the deleted cluster comes back with the new version', async () => {
  const { run, claims, policy } = scene((kube) => kube.get(OpenBaoClusters, 'bao') ?? sync(kube, { version: '2.6.2' }));
  await expect(run()).rejects.toThrow('was applied again with the version 2.6.2');
  expect([claims(), policy()]).toEqual([Object.keys(CLAIMS), 'Delete']);
});

test("leaves a user's own ConfigMap with the name of the record alone", async () => {
  const { kube, run, claims } = scene();
  const own = kube.put(ConfigMap, { metadata: { name: 'bao-roll-back' }, data: { a: '1' } });
  await expect(run()).rejects.toThrow('the ConfigMap bao-roll-back is in use');
  expect([kube.get(ConfigMap, 'bao-roll-back'), claims()]).toEqual([own, Object.keys(CLAIMS)]);
});
