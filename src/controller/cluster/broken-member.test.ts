import { expect, test } from '@jest/globals';
import { CronJob, Job, Pod } from '../../kube/kinds.ts';
import { jobFromCronJob } from '../../model/job-from-cron-job.ts';
import { RunningCluster } from '../testing/running-cluster.ts';

const conditionOf = ({ cluster }: RunningCluster, wanted: string) =>
  cluster.status?.conditions?.find(({ type }) => type === wanted);

function backUp(kube: RunningCluster, name: string): void {
  kube.api.create(Job, jobFromCronJob(kube.get(CronJob, 'bao-backup') as never, name));
}

test('a backup is made at once while a member is down', async () => {
  const kube = await new RunningCluster().start({ replicas: 3 });
  kube.down.add('bao-2');
  await kube.restart(['bao-2']);
  await kube.reconcile('bao');
  expect(conditionOf(kube, 'Ready')?.status).toBe('False');
  backUp(kube, 'now');
  await kube.pass(30_000);
  expect(kube.get(Job, 'now')?.status?.succeeded).toBe(1);
});

const labelled = (kube: RunningCluster) =>
  kube.api.list(Pod, { labels: 'openbao-active=true' }).map(({ metadata }) => metadata.name);

test("the Service leads only to the new leader, long before Kubernetes notices that the old one's node is dead", async () => {
  const kube = await new RunningCluster().start({ replicas: 3 });
  const [name = ''] = labelled(kube);
  kube.kubelet.killNodeOf({ namespace: kube.namespace, name });
  await kube.pass(5_000);
  expect(labelled(kube)).toHaveLength(2);
  await kube.reconcile('bao');
  expect(labelled(kube)).toEqual([kube.openbao.leader.settings.id]);

  await kube.run(3);
  expect(conditionOf(kube, 'Ready')?.message).toContain(`${name}: node node does not respond`);
  await kube.run(11);
  expect(conditionOf(kube, 'Ready')?.message).toContain(`${name}: Terminating, node node does not respond`);
  expect(conditionOf(kube, 'Stalled')?.status).toBe('False');
});

test('a leader that has lost its label gets it back', async () => {
  const kube = await new RunningCluster().start({ replicas: 3 });
  const [name = ''] = labelled(kube);
  kube.api.patch(Pod, { namespace: kube.namespace, name }, { metadata: { labels: { 'openbao-active': 'false' } } });
  await kube.reconcile('bao');
  expect(labelled(kube)).toEqual([name]);
});

test('the leaders of two clusters keep their labels, and are reported', async () => {
  const kube = await new RunningCluster().start({ replicas: 3 });
  const name = ['bao-1', 'bao-2'].find((one) => !labelled(kube).includes(one)) ?? '';
  kube.openbao.override(name, 'sys/leader', { is_self: true });
  kube.openbao.override(name, 'sys/health', { cluster_id: 'another' });
  kube.api.patch(Pod, { namespace: kube.namespace, name }, { metadata: { labels: { 'openbao-active': 'true' } } });
  await kube.reconcile('bao');
  expect([labelled(kube).length, conditionOf(kube, 'Stalled')?.reason]).toEqual([2, 'SeveralClusters']);
});

test('a leader that does not respond keeps its label if the one that responds has other data', async () => {
  const kube = await new RunningCluster().start({ replicas: 3 });
  kube.change({ podLabels: {} });
  await kube.reconcile('bao');
  const [name = ''] = labelled(kube);
  kube.kubelet.killNodeOf({ namespace: kube.namespace, name });
  await kube.pass(5_000);
  kube.openbao.override(kube.openbao.leader.settings.id, 'sys/health', { cluster_id: 'another' });
  await kube.reconcile('bao');
  expect(labelled(kube)).toContain(name);
});

test('two dead nodes of three are a lost quorum within two minutes', async () => {
  const kube = await new RunningCluster().start({ replicas: 3 });
  for (const name of ['bao-0', 'bao-2']) kube.kubelet.killNodeOf({ namespace: kube.namespace, name });
  await kube.run(5);
  expect(conditionOf(kube, 'Stalled')?.message).toMatch(/^the quorum is lost: bao-0 is down \(node node does not/);
});

test.each([
  ['is behind', true, 'False'],
  ['has all the data', false, 'True'],
])(
  'with a member that autopilot finds unhealthy and that %s, Ready is right soon after an election',
  async (_what, lags, status) => {
    const kube = await new RunningCluster().start({ replicas: 3 });
    await kube.reconcile('bao');
    const servers = { 'bao-0': { healthy: true }, 'bao-1': { healthy: true }, 'bao-2': { healthy: false } };
    kube.openbao.stepDownFor('bao-1');
    kube.openbao.override('bao-1', 'sys/storage/raft/autopilot/state', { data: { servers } });
    if (lags) kube.openbao.lag('bao-2');
    await kube.run(2);
    expect(conditionOf(kube, 'Ready')).toMatchObject({
      status,
      message: expect.stringMatching(lags ? /^bao-2: behind/ : /^3 of 3/),
    });
  },
);

test('the CronJob controls a manual backup only once it has ended, and then limits the history', async () => {
  const kube = await new RunningCluster().start();
  const names = ['one', 'two', 'three', 'four'];
  for (const name of names) {
    backUp(kube, name);
    await kube.run(1);
    expect(kube.get(Job, name)?.metadata.ownerReferences).toMatchObject([{ controller: false }]);
  }
  await kube.run(1);
  expect(names.filter((name) => kube.get(Job, name) !== undefined)).toEqual(names.slice(1));
});

test('a cluster is not ready until its new members have a vote', async () => {
  const kube = await new RunningCluster().start();
  kube.change({ replicas: 3 });
  const seen = new Set<string>();
  for (let second = 0; second < 120; second += 2) {
    await kube.reconcile('bao');
    seen.add(`${conditionOf(kube, 'Ready')?.status} ${conditionOf(kube, 'MembersJoined')?.reason}`);
    await kube.pass(2_000);
  }
  expect([...seen]).toEqual(['False Joined', 'False AwaitingVote', 'True Joined']);
});
