import { expect, test } from '@jest/globals';
import { Pod, Secret } from '../../../kube/kinds.ts';
import { imageIn } from '../../../model/server-pod.ts';
import { KEYS, RotatingCluster } from './testing/rotating-cluster.ts';

// Both versions have the same configuration, so only the image shows that a member is outdated.
test.each([1, 3])('ROTATE-4: a rotation waits until all of %d members are upgraded', async (replicas) => {
  const kube = await new RotatingCluster().start({ replicas, version: '2.6.2' });
  kube.request();
  kube.change({ version: '2.6.3' });
  await kube.until('AddingKey', async () => {
    const images = [...kube.disks.keys()].map((member) => imageIn(kube.get(Pod, member)));
    await kube.run(1);
    const isChanged = kube.get(Secret, 'bao-unseal-key')?.data?.['key'] !== KEYS[0].toString('base64');
    expect(isChanged ? images.filter((image) => image !== 'openbao:2.6.3') : []).toEqual([]);
  });
});
