import { expect, test } from '@jest/globals';
import { StatefulSet } from '../../../kube/kinds.ts';
import { imageIn } from '../../../model/server-pod.ts';
import { RotatingCluster } from '../seal-key/testing/rotating-cluster.ts';

const imageOf = (kube: RotatingCluster) => imageIn(kube.get(StatefulSet, 'bao'));

test('a rotation does not delay another registry for a member that is down', async () => {
  const kube = await new RotatingCluster().start({ version: '2.6.2' });
  kube.request();
  kube.down.add('bao-0');
  await kube.until('AddingKey');
  await kube.run(2);
  kube.change({ image: 'mirror.test/openbao:2.6.2' });
  await kube.run(1);
  expect(imageOf(kube)).toBe('mirror.test/openbao:2.6.2');
});

test('a rotation does not delay the way back from an upgrade that began with it', async () => {
  const kube = await new RotatingCluster().start({ version: '2.6.2' });
  kube.request();
  await kube.until('Pending');
  kube.down.add('bao-0');
  kube.change({ version: '2.6.3' });
  await kube.run(3);
  expect([kube.rotation?.phase, imageOf(kube)]).toEqual(['AddingKey', 'openbao:2.6.3']);
  kube.change({ version: '2.6.2' });
  await kube.run(1);
  expect(imageOf(kube)).toBe('openbao:2.6.2');
});
