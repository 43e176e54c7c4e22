import { expect, test } from '@jest/globals';
import { StatefulSet } from '../../../kube/kinds.ts';
import { imageIn } from '../../../model/server-pod.ts';
import { World } from '../rotation/testing/world.ts';

const imageOf = ({ kube }: World) => imageIn(kube.get(StatefulSet, 'bao'));

test('a rotation does not delay another registry for a member that is down', async () => {
  const world = await World.start({ version: '2.6.2' });
  world.request();
  world.down.add('bao-0');
  await world.until('AddingKey');
  await world.run(2);
  world.change({ image: 'mirror.test/openbao:2.6.2' });
  await world.run(1);
  expect(imageOf(world)).toBe('mirror.test/openbao:2.6.2');
});

test('a rotation does not delay the way back from an upgrade that began with it', async () => {
  const world = await World.start({ version: '2.6.2' });
  world.request();
  await world.until('Pending');
  world.down.add('bao-0');
  world.change({ version: '2.6.3' });
  await world.run(3);
  expect([world.rotation?.phase, imageOf(world)]).toEqual(['AddingKey', 'openbao:2.6.3']);
  world.change({ version: '2.6.2' });
  await world.run(1);
  expect(imageOf(world)).toBe('openbao:2.6.2');
});
