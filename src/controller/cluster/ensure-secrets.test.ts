import { expect, test } from '@jest/globals';
import { Secret } from '../../kube/kinds.ts';
import type { KubeManifest } from '../../kube/object.ts';
import { OpenBaoClusters } from '../../model/clusters.ts';
import { OperatorFixture } from '../testing/operator-fixture.ts';

test('a cluster that is made again without its seal key waits for it', async () => {
  const kube = new OperatorFixture();
  kube.putCluster('bao', {});
  kube.putVolume('bao', 'bao-1', { 'openbao.org/set-up': 'true' });
  await kube.reconcile('bao');
  expect(kube.get(Secret, 'bao-unseal-key')).toBeUndefined();
  const message = expect.stringContaining('Secret bao-unseal-key with the seal key is missing');
  const stalled = expect.objectContaining({ type: 'Stalled', status: 'True', message });
  expect(kube.get(OpenBaoClusters, 'bao')?.status?.conditions).toContainEqual(stalled);
});

/** The message of the condition Stalled. */
const stalledIn = (kube: OperatorFixture) =>
  kube.get(OpenBaoClusters, 'bao')?.status?.conditions?.find(({ type }) => type === 'Stalled');

test.each([
  ['ca.crt', '', 'empty'],
  ['tls.crt', 'Cg==', 'empty'],
  ['tls.key', undefined, 'missing'],
])('a certificate of the user whose %s is %j counts as incomplete', async (key, value, how) => {
  const kube = new OperatorFixture();
  kube.putCluster('bao', { replicas: 1 });
  const secret = kube.get(Secret, 'tls');
  kube.put(Secret, { metadata: { name: 'tls' }, data: { ...secret?.data, [key]: value as string } });
  await kube.reconcile('bao');
  expect(stalledIn(kube)).toMatchObject({
    status: 'True',
    message: `spec.tls.secretRef: ${key} in Secret tls is ${how} (config). It needs tls.crt, tls.key and ca.crt.`,
  });
});

test.each(['bao-unseal-key', 'bao-ca'])('an empty Secret %s is reported, and left as it is', async (name) => {
  const kube = new OperatorFixture();
  const before = kube.put(Secret, { metadata: { name }, data: { key: '', 'tls.crt': '', 'tls.key': '' } });
  kube.putCluster('bao', { tls: {} });
  await kube.reconcile('bao');
  expect(stalledIn(kube)).toMatchObject({
    status: 'True',
    message: expect.stringContaining(`Secret ${name}: `),
  });
  expect(kube.get(Secret, name)).toEqual(before);
});

test('a seal key that was copied from another cluster does not go with that one', async () => {
  const kube = new OperatorFixture();
  kube.putCluster('bao', { deletionPolicy: 'Delete' });
  await kube.reconcile('bao');
  // As in the guide.
  const text = JSON.stringify(kube.get(Secret, 'bao-unseal-key'), undefined, 2).replace(/bao-/g, 'copy-');
  kube.put(Secret, JSON.parse(text) as KubeManifest<Secret>);
  kube.putCluster('copy', {});
  await kube.reconcile('copy');
  const [key, copy] = ['bao', 'copy'].map((name) => kube.get(Secret, `${name}-unseal-key`));
  expect(copy?.data).toEqual(key?.data);
  expect(copy?.metadata).toMatchObject({
    labels: { 'app.kubernetes.io/instance': 'copy', 'app.kubernetes.io/managed-by': 'openbao-operator' },
  });
  expect(copy?.metadata.ownerReferences).toBeUndefined();
});

test.each([
  ['manually', []],
  ['by another operator', [{ apiVersion: 'v1', kind: 'ExternalSecret', name: 'key', uid: '1' }]],
])('a seal key that was made %s is left as it is', async (_how, ownerReferences) => {
  const kube = new OperatorFixture();
  const metadata = { name: 'bao-unseal-key', ownerReferences };
  const before = kube.put(Secret, { metadata, data: { key: 'a2V5' } });
  kube.putCluster('bao', { deletionPolicy: 'Delete' });
  await kube.reconcile('bao');
  expect(kube.get(Secret, 'bao-unseal-key')).toEqual(before);
});
