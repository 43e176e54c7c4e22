import { expect, test } from '@jest/globals';
import { limitsVariable } from '../../api/testing/retention.ts';
import { EXECUTOR } from '../../health/job-failure.ts';
import { CronJob } from '../../kube/kinds.ts';
import { apiWith, stateOf } from '../testing/states.ts';
import { findAppliedCronJob } from './cron-jobs.ts';

const pinned = ['kqzmtbxw'];
const LIMIT = limitsVariable({ maxCount: 3 });

function find(retention: object | undefined, variables: Record<string, string>): Promise<unknown> {
  const { cluster } = stateOf('prod');
  const kube = apiWith([]);
  const env = Object.entries(variables).map(([name, value]) => ({ name, value }));
  const template = { spec: { containers: [{ name: EXECUTOR, env }] } };
  kube.put(CronJob, { metadata: { name: 'prod-backup' }, spec: { jobTemplate: { spec: { template } } } });
  const changed = { ...cluster, spec: { backup: { retention } } };
  return findAppliedCronJob({ client: kube.client, typed: [] } as never, changed);
}

test.each([{ maxCount: 3, pinned }, { maxCount: 30 }, { maxCount: 3, keepLostFor: '30d' }, undefined])(
  'no backup starts while the CronJob would delete by other rules than %j',
  async (retention) => {
    await expect(find(retention, LIMIT)).rejects.toThrow('has another retention than spec.backup');
  },
);

test.each<[string, object, Record<string, string>]>([
  ['has the same limit', { maxCount: 3 }, LIMIT],
  ['has the same rules', { maxCount: 3, pinned }, limitsVariable({ maxCount: 3, pinned })],
  ['has only keepLostFor', { maxCount: 3, keepLostFor: '30d' }, { BACKUP_KEEP_LOST_FOR: '30d' }],
  ['deletes nothing', { maxCount: 3 }, {}],
])('a backup starts if the CronJob %s', async (_what, retention, variables) => {
  await expect(find(retention, variables)).resolves.toMatchObject({ metadata: { name: 'prod-backup' } });
});
