import { expect, test } from '@jest/globals';
import { ApiFixture } from '../../../../simulation/kubernetes/api-fixture.ts';
import { PersistentVolume, StorageClass } from '../../../kube/kinds.ts';
import { OpenBaoClusters } from '../../../model/clusters.ts';
import { requireNewVolumes } from './new-volumes.ts';

const FREE = { storageClassName: 'local', accessModes: ['ReadWriteOnce'], capacity: { storage: '10Gi' } };

function check(storageClassName: string | undefined, volumes: readonly object[] = [], kube = new ApiFixture()) {
  kube.put(StorageClass, { metadata: { name: 'cloud' }, provisioner: 'ebs.csi.aws.com' });
  kube.put(StorageClass, { metadata: { name: 'local' }, provisioner: 'kubernetes.io/no-provisioner' });
  for (const [at, spec] of volumes.entries())
    kube.put(PersistentVolume, { metadata: { name: `pv-${at}` }, spec, status: { phase: 'Available' } });
  const spec = { replicas: 3, storage: { size: '10Gi', storageClassName } };
  return requireNewVolumes(kube.client, kube.put(OpenBaoClusters, { metadata: { name: 'bao' }, spec }));
}

test('a provisioner is enough, and so is a free volume for each member', async () => {
  expect([await check('cloud'), await check('local', [FREE, FREE, FREE])]).toEqual([undefined, undefined]);
});

test.each([
  ['too small', { capacity: { storage: '9Gi' } }],
  ['of another class', { storageClassName: 'other' }],
  ['reserved for another claim', { claimRef: { namespace: 'team', name: 'postgres' } }],
])('a volume that is %s does not count', async (_why, spec) => {
  await expect(check('local', [FREE, FREE, { ...FREE, ...spec }])).rejects.toThrow('creates no volumes, and 2 of 3');
});

test('names a missing default class', async () => {
  await expect(check(undefined)).rejects.toThrow('there is no default storage class');
});

test('says what a user may not list', async () => {
  const kube = new ApiFixture();
  kube.forbid(StorageClass, 'list');
  expect(await check('local', [], kube)).toBe('storageclasses');
});
