import { expect, test } from '@jest/globals';
import { attentionFor } from '../../advice/attention.ts';
import { adviceSubject } from '../../advice/subject.ts';
import { findCondition } from '../../api/condition.ts';
import { Pod, Service } from '../../kube/kinds.ts';
import { RunningCluster } from '../testing/running-cluster.ts';

const SERVICE = { namespace: 'team', name: 'bao' };
const CLOSED = { spec: { selector: { 'app.kubernetes.io/component': 'none' } } };

const readyOf = ({ cluster }: RunningCluster) => findCondition(cluster.status?.conditions, 'Ready');

function actionsOf(kube: RunningCluster) {
  const observed = { cluster: kube.cluster, pods: kube.api.list(Pod, {}), restores: [], unseen: [], now: kube.now() };
  return attentionFor(adviceSubject(observed))[0]?.actions;
}

test.each<[string, (kube: RunningCluster) => unknown]>([
  ['selects app.kubernetes.io/component=none', ({ api }) => api.patch(Service, SERVICE, CLOSED)],
  ['has no selector', ({ api }) => api.patch(Service, SERVICE, { spec: { selector: null } })],
  ['is missing', ({ api }) => api.delete(Service, SERVICE)],
])('a paused cluster whose Service %s is not ready until it is resumed', async (problem, damage) => {
  const kube = await new RunningCluster().start();
  kube.change({ paused: true });
  damage(kube);
  await kube.run(3);
  expect(readyOf(kube)).toMatchObject({ status: 'False', reason: 'NoService' });
  expect(readyOf(kube)?.message).toContain(`Service bao ${problem}`);
  expect(actionsOf(kube)).toMatchObject([{ action: 'patchSpec' }]);

  kube.change({ paused: false });
  await kube.run(1);
  expect(readyOf(kube)?.status).toBe('True');
});

test('a Service that the same reconcile repairs, or that has only lost its labels, is no alarm', async () => {
  const kube = await new RunningCluster().start();
  const before = readyOf(kube)?.lastTransitionTime;
  kube.api.patch(Service, SERVICE, CLOSED);
  await kube.run(1);
  kube.change({ paused: true });
  kube.api.patch(Service, SERVICE, { metadata: { labels: null } });
  await kube.run(1);
  expect(readyOf(kube)).toMatchObject({ status: 'True', lastTransitionTime: before });
});

test('a label that others have added to the selector is named', async () => {
  const kube = await new RunningCluster().start();
  kube.api.patch(Service, SERVICE, { spec: { selector: { track: 'canary' } } });
  await kube.run(3);
  expect(readyOf(kube)?.message).toContain('selects track=canary');
  expect(actionsOf(kube)).toMatchObject([{ action: 'edit' }]);
});

test.each([false, true])('a change of the leader never blames the Service (paused: %s)', async (paused) => {
  const kube = await new RunningCluster().start({ replicas: 3 });
  kube.change({ paused });
  kube.openbao.stepDownFor('bao-1');
  for (let time = 0; time < 15; time += 1) {
    await kube.reconcile('bao');
    expect(readyOf(kube)?.reason).not.toBe('NoService');
    await kube.pass(1_000);
  }
  expect([readyOf(kube)?.status, kube.cluster.status?.leader]).toEqual(['True', 'bao-1']);
});
