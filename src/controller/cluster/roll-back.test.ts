import { expect, test } from '@jest/globals';
import { findCondition } from '../../api/condition.ts';
import { ConfigMap, PersistentVolumeClaim, Pod, Secret, StatefulSet } from '../../kube/kinds.ts';
import { OpenBaoClusters } from '../../model/clusters.ts';
import { rollBackRecord } from '../../model/roll-back.ts';
import { imageIn } from '../../model/server-pod.ts';
import { RunningCluster } from '../testing/running-cluster.ts';

const reasonOf = ({ cluster }: RunningCluster, type: 'Stalled' | 'Upgraded') =>
  findCondition(cluster.status?.conditions, type)?.reason;

async function recorded(spec: object = {}): Promise<RunningCluster> {
  const kube = await new RunningCluster().start({ version: '2.6.4', ...spec });
  kube.change({ version: '2.6.3' });
  await kube.run(1);
  const { metadata } = kube.cluster;
  const cluster = { uid: metadata.uid, generation: metadata.generation, spec: {} };
  const rollBack = { version: '2.6.3', key: 'old.snap', keepsDisks: true, claims: [], cluster };
  kube.api.create(ConfigMap, rollBackRecord(metadata, rollBack));
  await kube.run(1);
  return kube;
}

test('a change of the spec gives up a roll-back that has deleted nothing', async () => {
  const kube = await recorded();
  expect([reasonOf(kube, 'Stalled'), reasonOf(kube, 'Upgraded')]).toEqual(['RollingBack', 'Downgrade']);

  kube.change({ version: '2.6.4' });
  await kube.run(2);

  expect([kube.get(ConfigMap, 'bao-roll-back'), reasonOf(kube, 'Stalled')]).toEqual([undefined, 'Progressing']);
});

test('deletionPolicy: Delete takes neither key nor claim, and a cluster from Git waits', async () => {
  const kube = await recorded({ deletionPolicy: 'Delete' });
  const { metadata, spec } = kube.cluster;

  kube.api.delete(OpenBaoClusters, metadata);
  await kube.run(2);
  kube.api.create(OpenBaoClusters, { metadata: { namespace: metadata.namespace, name: 'bao' }, spec });
  await kube.run(2);

  expect([kube.get(Secret, 'bao-unseal-key'), kube.get(PersistentVolumeClaim, 'data-bao-0')]).not.toContain(undefined);
  expect([kube.get(StatefulSet, 'bao'), reasonOf(kube, 'Stalled')]).toEqual([undefined, 'RollingBack']);
});

test('a cluster that is down offers a roll-back without a backup', async () => {
  const kube = await new RunningCluster().start({ version: '2.6.4' });
  kube.down.add('bao-0');
  kube.api.delete(Pod, { namespace: kube.namespace, name: 'bao-0' });
  kube.change({ version: '2.6.3' });
  await kube.run(3);
  const { leader, conditions } = kube.cluster.status ?? {};
  expect([leader, findCondition(conditions, 'Upgraded')?.message]).toEqual([
    undefined,
    expect.stringContaining('--skip-backup'),
  ]);
});

test('an older version is refused while only a pod of a deleted cluster, and its claim, know the newer one', async () => {
  const kube = await new RunningCluster().start({ version: '2.6.4' });
  const { metadata, spec } = kube.cluster;
  const ref = { namespace: metadata.namespace, name: 'bao-0' };
  // The pod has lost its lead, and takes its time to end.
  kube.api.patch(Pod, ref, { metadata: { finalizers: ['example.com/slow'] } });
  kube.api.delete(OpenBaoClusters, metadata);
  await kube.pass(5_000);
  const older = { ...(spec as object), version: '2.6.3' };
  kube.api.create(OpenBaoClusters, { metadata: { namespace: metadata.namespace, name: 'bao' }, spec: older });

  await kube.run(1);

  expect([imageIn(kube.get(StatefulSet, 'bao')), reasonOf(kube, 'Upgraded')]).toEqual([
    expect.stringMatching(/2\.6\.4$/),
    'Downgrade',
  ]);
});
