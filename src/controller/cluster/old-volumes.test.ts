import { expect, jest, test } from '@jest/globals';
import { KubeFailure } from '../../kube/failure.ts';
import { PersistentVolumeClaim, Pod } from '../../kube/kinds.ts';
import { OpenBaoClusters } from '../../model/clusters.ts';
import { labelsOf, memberNames } from '../../model/names.ts';
import { ACCEPT_VOLUME, RESCUED } from '../../model/old-volumes.ts';
import { OperatorFixture } from '../testing/operator-fixture.ts';
import { STOPPED } from './old-volumes.ts';

const RECORD = JSON.stringify({ volumes: ['old'], newestClaim: '2026-12-18T09:00:00Z' });
const EARLIER = JSON.stringify({ volumes: [], newestClaim: '2026-12-01T09:00:00Z' });
const UID = 'b01eac5c-bebf-4e04-8d36-2e1f6ab4c6d2';
const BOUND = { 'pv.kubernetes.io/bound-by-controller': 'yes' };

/** Stores a new claim for `bao-2`. */
function putClaim(kube: OperatorFixture, spec: object, more: object = {}): void {
  const metadata = { labels: labelsOf('bao', 'server'), creationTimestamp: '2026-12-18T09:30:00Z', ...more };
  kube.put(PersistentVolumeClaim, { metadata: { name: 'data-bao-2', ...metadata }, spec });
}

/** Three members that serve. By default `bao-1` has survived a rescue. */
async function rescued(spec: object = {}, annotations: object = { [RESCUED]: RECORD }): Promise<OperatorFixture> {
  const kube = new OperatorFixture();
  kube.putSealKey('bao');
  kube.putCluster('bao', { replicas: 3 }, { initialized: true });
  await kube.reconcile('bao');
  for (const name of memberNames('bao', 3)) {
    kube.putVolume('bao', name, {}, name === 'bao-1' ? { annotations } : {});
    const claim = { metadata: { name: `data-${name}` }, ...kube.get(PersistentVolumeClaim, `data-${name}`) };
    kube.put(PersistentVolumeClaim, { ...claim, spec: { volumeName: `disk-${name}` } });
    kube.putMember('bao', name, { ready: true, labels: { 'openbao-active': String(name === 'bao-0') } });
    const containers = ['sidecar', 'openbao'].map((container) => ({ name: container, image: container }));
    kube.put(Pod, { metadata: { name }, ...kube.get(Pod, name), spec: { containers } });
  }
  kube.openbao.serve(memberNames('bao', 3));
  kube.putCluster('bao', { replicas: 3, ...spec }, { initialized: true });
  return kube;
}

async function reconcile(kube: OperatorFixture) {
  await kube.reconcile('bao');
  const { conditions = [] } = kube.get(OpenBaoClusters, 'bao')?.status ?? {};
  const [ready, stalled] = ['Ready', 'Stalled'].map((name) => conditions.find(({ type }) => type === name));
  const images = kube.get(Pod, 'bao-2')?.spec?.containers.map(({ image }) => image);
  return { ready: ready?.status, reason: stalled?.reason, message: stalled?.message, images };
}

const RUNS = { ready: 'True', reason: 'Progressing', images: ['sidecar', 'openbao'] };
const IS_STOPPED = { ready: 'False', reason: 'OldVolume', images: ['sidecar', STOPPED] };

test.each<[string, object, object]>([
  ['that a rescue has left behind', { volumeName: 'old' }, { annotations: BOUND }],
  ['whose claim has no labels', { volumeName: 'old' }, { labels: {} }],
  ['whose claim has the record', { volumeName: 'old' }, { annotations: { [RESCUED]: RECORD } }],
  ['that was bound by hand under another name', { volumeName: 'renamed' }, {}],
  ['whose claim was saved after an earlier rescue', { volumeName: 'renamed' }, { annotations: { [RESCUED]: EARLIER } }],
  ['that was made for another claim', { volumeName: `pvc-${UID}` }, { annotations: BOUND }],
  ['from a snapshot', { dataSource: { kind: 'VolumeSnapshot', name: 'a' } }, {}],
])('RESCUE-6: a member with a volume %s is stopped, and stays so', async (_what, spec, metadata) => {
  const kube = await rescued();
  putClaim(kube, spec, metadata);
  expect(await reconcile(kube)).toMatchObject(IS_STOPPED);
  expect(await reconcile(kube)).toMatchObject(IS_STOPPED);
  expect(kube.get(Pod, 'bao-1')?.spec?.containers[1]?.image).toBe('openbao');
});

test.each<[string, object, object]>([
  ['new', { volumeName: 'new' }, { annotations: BOUND }],
  ['made for its claim', { volumeName: `pvc-${UID}` }, { uid: UID, annotations: BOUND }],
  ['not bound yet', {}, {}],
  ['bound by hand before the rescue', { volumeName: 'mine' }, { creationTimestamp: '2026-12-18T09:00:00Z' }],
  ['restored with its namespace', { volumeName: 'restored' }, { annotations: { [RESCUED]: RECORD } }],
  ['accepted', { volumeName: 'old' }, { annotations: { [ACCEPT_VOLUME]: 'true' } }],
])('a member runs with a volume that is %s', async (_what, spec, metadata) => {
  const kube = await rescued();
  putClaim(kube, spec, metadata);
  expect(await reconcile(kube)).toMatchObject(RUNS);
});

test.each([{}, { [RESCUED]: 'not JSON' }])('a cluster with the record %j is left alone', async (record) => {
  const kube = await rescued({}, record);
  putClaim(kube, { volumeName: 'old' });
  expect(await reconcile(kube)).toMatchObject(RUNS);
});

test('RESCUE-6: a scale-down deletes no old volume, and the status names it', async () => {
  const kube = await rescued({ replicas: 1 });
  putClaim(kube, { volumeName: 'old' });
  expect((await reconcile(kube)).message).toMatch(/^bao-2: kept stopped/);
  expect(kube.get(OpenBaoClusters, 'bao')?.status?.oldVolumes).toEqual([{ member: 'bao-2', volume: 'old' }]);
  expect(kube.get(PersistentVolumeClaim, 'data-bao-2')).toBeDefined();
  expect(kube.openbao.writes).toEqual([]);
});

test('a stopped pod is replaced only when it has another volume', async () => {
  const kube = await rescued();
  putClaim(kube, { volumeName: 'old' });
  await reconcile(kube);
  kube.delete(PersistentVolumeClaim, 'data-bao-2');
  expect((await reconcile(kube)).images).toContain(STOPPED);
  putClaim(kube, {});
  expect(await reconcile(kube)).toMatchObject({ reason: 'Progressing', images: undefined });
  expect(kube.get(OpenBaoClusters, 'bao')?.status?.oldVolumes).toBeUndefined();
});

test('RESCUE-6: a claim that waits, and is then bound by hand, is checked', async () => {
  const kube = await rescued();
  putClaim(kube, {});
  await reconcile(kube);
  putClaim(kube, { volumeName: 'renamed' }, kube.get(PersistentVolumeClaim, 'data-bao-2')?.metadata);
  expect(await reconcile(kube)).toMatchObject(IS_STOPPED);
});

test('the record outlives the volume of the survivor', async () => {
  const kube = await rescued();
  await reconcile(kube);
  kube.putVolume('bao', 'bao-1');
  putClaim(kube, { volumeName: 'old' });
  expect(await reconcile(kube)).toMatchObject(IS_STOPPED);
});

test('a paused cluster reports the member, and does not stop it', async () => {
  const kube = await rescued({ paused: true });
  putClaim(kube, { volumeName: 'old' });
  const message = expect.stringContaining('not stopped (spec.paused is true)');
  expect(await reconcile(kube)).toEqual({ ...IS_STOPPED, images: RUNS.images, message });
});

test('a member that Kubernetes refuses to stop is reported', async () => {
  const kube = await rescued();
  putClaim(kube, { volumeName: 'old' });
  jest.spyOn(kube.operator.client, 'patch').mockRejectedValueOnce(KubeFailure.refused('patch', { code: 403 }));
  const message = expect.stringContaining('bao-2: not stopped (');
  expect(await reconcile(kube)).toEqual({ ...IS_STOPPED, images: RUNS.images, message });
});
