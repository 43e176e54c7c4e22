import { posix } from 'node:path';
import { expect, test } from '@jest/globals';
import { conditionMessage, wordAdvice } from '../../../advice/advice.ts';
import { adviceOnDowngrade } from '../../../advice/on-upgrades.ts';
import { findCondition } from '../../../api/condition.ts';
import { shortId } from '../../../archive/short-id.ts';
import { CronJob, Job } from '../../../kube/kinds.ts';
import { jobFromCronJob } from '../../../model/job-from-cron-job.ts';
import { RunningCluster } from '../../testing/running-cluster.ts';

async function backUp(kube: RunningCluster, name: string): Promise<string> {
  kube.api.create(Job, jobFromCronJob(kube.get(CronJob, 'bao-backup') as never, name));
  await kube.run(3);
  return kube.cluster.status?.backup?.lastSuccess?.key ?? '';
}

test.each([0, 6])(
  'a refused version names its newest backup after %d later ones, and keeps the last upgrade',
  async (later) => {
    const kube = await new RunningCluster().start({ version: '2.6.3' });
    await backUp(kube, 'older');
    const newest = await backUp(kube, 'newest');
    kube.change({ version: '2.6.4' });
    await kube.run(5);
    for (let count = 0; count < later; count += 1) await backUp(kube, `later-${count}`);

    kube.change({ version: '2.6.3' });
    await kube.run(1);

    const { conditions, upgrade } = kube.cluster.status ?? {};
    expect(findCondition(conditions, 'Upgraded')?.message).toContain(
      `${newest}, the newest backup of 2.6.3:\nkubectl openbao roll-back bao --backup=${shortId(newest)} `,
    );
    expect(upgrade).toMatchObject({ phase: 'Complete', from: '2.6.3', to: '2.6.4' });
  },
);

test('if a restore has discarded the newest backup of a refused version, each candidate gets its command', async () => {
  const kube = await new RunningCluster().start({ version: '2.6.3' });
  const restored = await backUp(kube, 'older');
  const discarded = await backUp(kube, 'newest');
  const doubt = { reason: 'Restored', alternatives: [posix.basename(restored)] };
  const status = { backup: { versions: [{ version: '2.6.3', key: discarded, doubt }] } };
  const advice = adviceOnDowngrade({ ...kube.cluster, status }, { writer: '2.6.4', wanted: '2.6.3', isDown: false });
  expect(conditionMessage(advice, 'team')).toContain('but a restore has discarded its data');
  expect(wordAdvice(advice, []).commands).toEqual(
    [discarded, restored].map((key) => `kubectl openbao roll-back bao --backup=${shortId(key)}`),
  );
});
