import { expect, test } from '@jest/globals';
import { ApiFixture } from '../../../../simulation/kubernetes/api-fixture.ts';
import { choiceAnnotation } from '../../../api/cluster/init-from.ts';
import { PersistentVolume, PersistentVolumeClaim } from '../../../kube/kinds.ts';
import { OpenBaoClusters } from '../../../model/clusters.ts';
import { labelsOf } from '../../../model/names.ts';
import { recreateCluster } from './recreate.ts';

const CLAIMS = { 'data-bao-0': 'bao', 'audit-bao-0': 'bao', 'data-bao-green-0': 'bao-green' };
const MANIFEST = { metadata: { name: 'bao' }, spec: { version: '2.4.0', deletionPolicy: 'Delete' } };

/** @param sync what happens after each write of the plugin, before the operator observes the spec */
function scene(sync: (kube: ApiFixture) => void = () => undefined) {
  const kube = new ApiFixture();
  for (const [name, cluster] of Object.entries(CLAIMS)) {
    kube.api.create(PersistentVolume, { metadata: { name }, spec: { persistentVolumeReclaimPolicy: 'Delete' } });
    kube.put(PersistentVolumeClaim, {
      metadata: { name, labels: labelsOf(cluster, 'server') },
      spec: { volumeName: name },
    });
  }
  const cluster = kube.put(OpenBaoClusters, MANIFEST);
  kube.afterWrite = () => {
    sync(kube);
    const { metadata } = kube.get(OpenBaoClusters, 'bao') ?? {};
    if (metadata) kube.api.patchStatus(OpenBaoClusters, metadata, { observedGeneration: metadata.generation });
  };
  return {
    kube,
    run: () => recreateCluster({ client: kube.client, cluster, key: 'old.snap', keepsDisks: true }),
    claims: () => Object.keys(CLAIMS).filter((name) => kube.get(PersistentVolumeClaim, name)),
  };
}

const change = (kube: ApiFixture, spec: object) =>
  kube.api.patch(OpenBaoClusters, { namespace: kube.namespace, name: 'bao' }, { spec });

test('replaces only the claims with the data of this cluster, and keeps their disks and the spec', async () => {
  const { kube, run, claims } = scene();
  expect([await run(), claims()]).toEqual([['data-bao-0'], ['audit-bao-0', 'data-bao-green-0']]);
  expect((await kube.client.get(PersistentVolume, { name: 'data-bao-0' }))?.spec?.persistentVolumeReclaimPolicy).toBe(
    'Retain',
  );
  const created = kube.get(OpenBaoClusters, 'bao');
  expect(created).toMatchObject({
    metadata: { annotations: { [choiceAnnotation({ uid: created?.metadata.uid ?? '' })]: 'old.snap' } },
    spec: { ...MANIFEST.spec, initFrom: {} },
  });
});

test('changes nothing if the spec has changed since the question', async () => {
  const { kube, run } = scene();
  const changed = change(kube, { version: '2.6.2' });
  await expect(run()).rejects.toThrow('has changed meanwhile');
  expect(kube.get(OpenBaoClusters, 'bao')).toEqual(changed);
});

test.each<[string, (kube: ApiFixture) => void]>([
  ['deletionPolicy was set back', (kube) => change(kube, { deletionPolicy: 'Delete' })],
  ['exists again', (kube) => kube.get(OpenBaoClusters, 'bao') ?? kube.put(OpenBaoClusters, MANIFEST)],
])('deletes no claim if a sync from Git interferes: %s', async (problem, sync) => {
  const { run, claims } = scene(sync);
  await expect(run()).rejects.toThrow(problem);
  expect(claims()).toEqual(Object.keys(CLAIMS));
});
