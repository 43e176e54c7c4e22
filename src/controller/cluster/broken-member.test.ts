import { expect, test } from '@jest/globals';
import { CronJob, Job } from '../../kube/kinds.ts';
import { jobFromCronJob } from '../../model/backup/job-from-cron-job.ts';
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
