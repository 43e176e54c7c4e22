import { expect, test } from '@jest/globals';
import { ConfigMap, PersistentVolumeClaim, Pod, Secret, StatefulSet } from '../../../kube/kinds.ts';
import { OpenBaoClusters } from '../../../model/clusters.ts';
import { digestOf } from '../../../seal-keys/keys.ts';
import { contextOf } from '../../model/context.ts';
import { OperatorFixture } from '../../testing/operator-fixture.ts';
import { markBeforeRestore } from './mark.ts';
import { requireSealKey } from './secret.ts';

const [RIGHT, WRONG] = ['right', 'wrong'].map(digestOf) as [string, string];
const SET = { namespace: 'team', name: 'bao' };
const { signal } = new AbortController();
const LATER = { creationTimestamp: '2026-12-18T09:30:00Z' };

/** A cluster of one member that serves under the key `right`. */
async function serving(): Promise<OperatorFixture> {
  const kube = new OperatorFixture();
  kube.putCluster('bao', { replicas: 1 }, { initialized: true });
  kube.putSealKey('bao', 'right');
  kube.putVolume('bao', 'bao-0');
  await kube.reconcile('bao');
  await become(kube, 'old');
  kube.putMember('bao', 'bao-0', { ready: true, labels: { 'controller-revision-hash': 'old' } });
  return kube;
}

/** Gives the StatefulSet another revision, and a configuration of its own. */
const become = async (kube: OperatorFixture, updateRevision: string, restartOn = updateRevision) => {
  const annotations = { 'openbao.org/restart-on': restartOn };
  const template = { metadata: { annotations } };
  await kube.client.patch(StatefulSet, SET, { spec: { template } }, signal);
  kube.api.patchStatus(StatefulSet, SET, { updateRevision });
};

/** Puts another key in place of the one that is there, and has a change ready that would restart the member. */
async function swap(kube: OperatorFixture, key: string): Promise<void> {
  const secret = kube.putSealKey('bao', key);
  kube.put(Secret, { ...secret, metadata: { ...secret.metadata, ...LATER } });
  await become(kube, 'new');
}

const stalled = (kube: OperatorFixture) =>
  kube.get(OpenBaoClusters, 'bao')?.status?.conditions?.find(({ type }) => type === 'Stalled');
const recorded = (kube: OperatorFixture) =>
  kube.get(PersistentVolumeClaim, 'data-bao-0')?.metadata.annotations?.['openbao.org/sealed-by'];

test('another seal key in the Secret reaches no member, and the right one heals the cluster', async () => {
  const kube = await serving();
  await kube.reconcile('bao');
  expect(recorded(kube)).toBe(RIGHT);
  await swap(kube, 'wrong');
  await kube.reconcile('bao');
  expect(kube.get(Pod, 'bao-0')).toBeDefined();
  expect(kube.get(ConfigMap, 'bao-config')?.data?.['server.json']).toContain(RIGHT);
  const message = expect.stringContaining(`holds the seal key ${WRONG}, and the data needs ${RIGHT}`);
  expect(stalled(kube)).toMatchObject({ status: 'True', message });
  await swap(kube, 'right');
  await kube.reconcile('bao');
  expect(stalled(kube)).toMatchObject({ status: 'False' });
  expect(kube.get(Pod, 'bao-0')).toBeUndefined();
});

test('a cluster whose volumes name no key is asked for its own before the Secret is believed', async () => {
  const kube = await serving();
  await swap(kube, 'wrong');
  await become(kube, 'old');
  await kube.reconcile('bao');
  expect(stalled(kube)?.message).toContain(`the data needs ${RIGHT}`);
  expect(kube.get(Pod, 'bao-0')).toBeDefined();
});

test('if no member shows its key, OpenBao is asked whether it was set up with the one in the Secret', async () => {
  const kube = await serving();
  await swap(kube, 'new');
  const cluster = kube.get(OpenBaoClusters, 'bao');
  const secret = kube.get(Secret, 'bao-unseal-key');
  if (cluster === undefined || secret === undefined) throw new Error('not there');
  const send = (isOwn: boolean) => {
    kube.openbao.serve(['bao-0'], { sealKey: isOwn ? 'new' : 'right' });
    return requireSealKey(contextOf(kube.operator, cluster, signal), secret, digestOf('new'));
  };
  expect(await send(true)).toEqual([digestOf('new')]);
  await expect(send(false)).rejects.toThrow('Secret bao-unseal-key has changed');
});

const WRITTEN = { manager: 'kubectl', time: '2026-12-18T08:59:00Z', fieldsV1: { 'f:data': {} } };
const LABELLED = { manager: 'kubectl-label', time: '2026-12-18T09:59:00Z', fieldsV1: { 'f:metadata': {} } };

test.each([
  ['has the present configuration', { restartOn: 'old' }],
  ['has started with the present Secret', { managedFields: [WRITTEN, LABELLED] }],
])('a key that users gave a cluster without marks is known when a member %s', async (_why, known) => {
  const { restartOn, managedFields } = { restartOn: 'new', managedFields: [], ...known };
  const kube = await serving();
  const secret = kube.putSealKey('bao', 'right');
  kube.put(Secret, { ...secret, immutable: false, metadata: { ...secret.metadata, managedFields } });
  await become(kube, 'new', restartOn);
  await kube.reconcile('bao');
  expect(stalled(kube)).toMatchObject({ status: 'False' });
  expect(recorded(kube)).toBe(RIGHT);
});

test('a Secret that was overwritten and made immutable is not taken for the one that members started with', async () => {
  const kube = await serving();
  const secret = kube.putSealKey('bao', 'wrong');
  const managedFields = [{ ...WRITTEN, time: LABELLED.time }];
  kube.put(Secret, { ...secret, metadata: { ...secret.metadata, managedFields } });
  await kube.reconcile('bao');
  expect(stalled(kube)).toMatchObject({ status: 'True', message: expect.stringContaining(RIGHT) });
  expect(recorded(kube)).not.toBe(WRONG);
});

test('members that do not serve get the key that users provide after a forced restore', async () => {
  const kube = await serving();
  await kube.reconcile('bao');
  const cluster = kube.get(OpenBaoClusters, 'bao');
  if (cluster === undefined) throw new Error('no cluster');
  await markBeforeRestore(contextOf(kube.operator, cluster, signal), true);
  expect(recorded(kube)).toBeUndefined();
  kube.putMember('bao', 'bao-0', { ready: false, labels: { 'controller-revision-hash': 'old' } });
  await swap(kube, 'of the backup');
  await kube.reconcile('bao');
  expect(kube.get(Pod, 'bao-0')).toBeUndefined();
});
