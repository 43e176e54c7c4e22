import { expect, test } from '@jest/globals';
import { findCondition } from '../../../api/condition.ts';
import { RunningCluster } from '../../testing/running-cluster.ts';

const upgraded = ({ cluster }: RunningCluster) => findCondition(cluster.status?.conditions, 'Upgraded');

test('a version that is raised without its image is reported with both fields, until the image follows', async () => {
  const kube = await new RunningCluster().start({ version: '2.6.3', image: 'mirror/openbao:2.6.3' });
  kube.change({ version: '2.6.4' });
  await kube.run(2);
  expect(upgraded(kube)).toMatchObject({
    status: 'False',
    reason: 'VersionMismatch',
    message: expect.stringContaining('spec.version is 2.6.4, but spec.image has the tag 2.6.3'),
  });
  expect(kube.events.filter(({ reason }) => reason === 'VersionMismatch')).toMatchObject([{ type: 'Warning' }]);

  kube.change({ image: 'mirror/openbao:2.6.4' });
  await kube.run(6);

  expect([upgraded(kube)?.reason, findCondition(kube.cluster.status?.conditions, 'Stalled')?.status]).toEqual([
    'UpToDate',
    'False',
  ]);
});

test('an image beside the default version raises no alarm, and a refused one names the image', async () => {
  const kube = await new RunningCluster().start({ image: 'mirror/openbao:2.6.3' });
  kube.change({ image: 'mirror/openbao:2.6.4' });
  await kube.run(6);
  expect(upgraded(kube)?.reason).toBe('UpToDate');

  kube.change({ image: 'mirror/openbao:2.6.3' });
  await kube.run(1);

  expect(upgraded(kube)?.message).toMatch(/^spec.image: .*not spec.version .*Set the tag 2.6.4 or later/);
});
