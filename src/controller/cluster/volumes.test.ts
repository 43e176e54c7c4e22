import { expect, test } from '@jest/globals';
import { KubeFailure } from '../../kube/failure.ts';
import { PersistentVolumeClaim } from '../../kube/kinds.ts';
import { OpenBaoClusters } from '../../model/clusters.ts';
import { labelsOf } from '../../model/names.ts';
import { type ClusterContext, contextOf } from '../model/context.ts';
import { OperatorFixture } from '../testing/operator-fixture.ts';
import { growingVolume, growVolumes, markVolumes } from './volumes.ts';

/** The condition Stalled for a volume whose request and capacity differ. */
async function stalledWith(size: string, asked: string, capacity: string) {
  const kube = new OperatorFixture();
  kube.putSealKey('bao');
  kube.putCluster('bao', { replicas: 1, storage: { size } }, { initialized: true });
  kube.put(PersistentVolumeClaim, {
    metadata: { name: 'data-bao-0', labels: labelsOf('bao', 'server') },
    spec: { resources: { requests: { storage: asked } } },
    status: { capacity: { storage: capacity } },
  });
  await kube.reconcile('bao');
  return kube.get(OpenBaoClusters, 'bao')?.status?.conditions?.find(({ type }) => type === 'Stalled');
}

test('a size below that of the volumes is reported, and nothing waits for it', async () => {
  const message = expect.stringContaining('volumes cannot shrink, and data-bao-0 stays at 10Gi');
  const reported = { status: 'False', reason: 'StorageCannotShrink', message };
  expect(await stalledWith('5Gi', '10Gi', '10Gi')).toMatchObject(reported);
  // Network file systems report such a capacity.
  expect(await stalledWith('5Gi', '10Gi', '8Ei')).toMatchObject(reported);
});

test.each([
  ['it goes back to the size of volumes that could not grow', '10Gi', '20Gi', '10Gi'],
  ['a store has rounded it up', '10Gi', '10Gi', '12Gi'],
])('a size is fine when %s', async (_when, size, asked, capacity) => {
  expect(await stalledWith(size, asked, capacity)).toMatchObject({ status: 'False', reason: 'Progressing' });
});

/** A cluster of two members whose volumes are to have 20 GiB, and have 10. */
function growing(): { kube: OperatorFixture; ctx: ClusterContext } {
  const kube = new OperatorFixture();
  const cluster = kube.putCluster('bao', { replicas: 3, storage: { size: '20Gi' } });
  const spec = { resources: { requests: { storage: '10Gi' } } };
  for (const name of ['data-bao-0', 'data-bao-1'])
    kube.put(PersistentVolumeClaim, { metadata: { name, labels: labelsOf('bao', 'server') }, spec });
  return { kube, ctx: contextOf(kube.operator, cluster, new AbortController().signal) };
}

const sizes = (kube: OperatorFixture) =>
  [0, 1].map((n) => kube.get(PersistentVolumeClaim, `data-bao-${n}`)?.spec?.resources?.requests?.storage);

test('volumes grow to the size of the spec', async () => {
  const { kube, ctx } = growing();
  expect(await growVolumes(ctx)).toEqual([]);
  expect(sizes(kube)).toEqual(['20Gi', '20Gi']);
});

test('a volume is growing until its capacity is that of the spec', () => {
  const { kube, ctx } = growing();
  const report = (status: object) => {
    kube.put(PersistentVolumeClaim, {
      metadata: { name: 'data-bao-1', labels: labelsOf('bao', 'server') },
      status,
    });
    return growingVolume(ctx);
  };
  const small = { capacity: { storage: '10Gi' } };
  expect(report(small)).toBe('spec.storage.size: data-bao-1 has 10Gi of 20Gi: its storage has not expanded it yet');
  const conditions = [{ type: 'FileSystemResizePending', message: 'Waiting for user to (re-)start a pod' }];
  expect(report({ ...small, conditions })).toMatch(/: Waiting for user/);
  for (const storage of ['20Gi', '30e9']) expect(report({ capacity: { storage } })).toBeUndefined();
});

test('a storage class that does not let volumes grow is reported with the volume and its size', async () => {
  const { kube, ctx } = growing();
  const refusal = KubeFailure.refused('patch', { code: 403, message: 'only dynamically provisioned' });
  Object.assign(kube.operator.client, { patch: () => Promise.reject(refusal) });
  const message = expect.stringMatching(
    /^spec.storage.size: cannot expand data-bao-0 from 10Gi to 20Gi: .*provisioned\. If .*, set the size back$/,
  );
  expect(await growVolumes(ctx)).toEqual([{ type: 'Stalled', status: 'True', reason: 'StorageCannotGrow', message }]);
});

test('volumes are marked with the version of their data, and keep what is not known now', async () => {
  const { kube, ctx } = growing();
  await markVolumes(ctx, ctx.names, ['bao-1'], { version: '2.6.2' });
  await markVolumes(ctx, ctx.names, ['bao-1']);
  const marks = [0, 1].map((n) => kube.get(PersistentVolumeClaim, `data-bao-${n}`)?.metadata);
  expect(marks[0]?.labels).not.toHaveProperty(['openbao.org/set-up']);
  expect(marks[1]?.labels).toMatchObject({ 'openbao.org/set-up': 'true' });
  expect(marks[1]?.annotations).toMatchObject({
    'openbao.org/written-by': '2.6.2',
  });
});
