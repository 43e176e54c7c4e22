import { expect, test } from '@jest/globals';
import { Pod, Secret } from '../../../kube/kinds.ts';
import { imageIn } from '../../../model/server-pod.ts';
import { KEYS, World } from './testing/world.ts';

// Both versions have the same configuration, so only the image shows that a member is outdated.
test.each([1, 3])('ROTATE-4: a rotation waits until all of %d members are upgraded', async (replicas) => {
  const world = await World.start({ replicas, version: '2.6.2' });
  world.request();
  world.change({ version: '2.6.3' });
  await world.until('AddingKey', async () => {
    const images = [...world.loaded.keys()].map((member) => imageIn(world.kube.get(Pod, member)));
    await world.run(1);
    const isChanged = world.kube.get(Secret, 'bao-unseal-key')?.data?.['key'] !== KEYS[0].toString('base64');
    expect(isChanged ? images.filter((image) => image !== 'openbao:2.6.3') : []).toEqual([]);
  });
});
