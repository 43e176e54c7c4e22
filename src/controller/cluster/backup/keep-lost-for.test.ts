import { expect, test } from '@jest/globals';
import { backupSchema } from '../../../api/cluster/backup.ts';
import { limitsVariable } from '../../../api/testing/retention.ts';
import { executorIn } from '../../../health/job-failure.ts';
import { CronJob, type Job } from '../../../kube/kinds.ts';
import { backupCronJob } from '../../manifests/backup-cron-job.ts';
import { copyJob } from '../../manifests/copy-job.ts';
import { restoreBackupJob } from '../../restore/jobs.ts';
import { aContext } from '../../restore/testing/restores.ts';
import { OperatorFixture } from '../../testing/operator-fixture.ts';
import { executorInput } from './objects.ts';
import { stopOutdatedRetention } from './unapplied.ts';

const KEPT = { BACKUP_KEEP_LOST_FOR: '30d' };
const keepLostFor = '30d';

const backupWith = (retention: object, more: object = {}) =>
  backupSchema.parse({ jwtAuthRole: 'backup', target: { bucket: 'backups' }, retention, ...more });

function retentionOf(job: Pick<Job, 'spec'> | undefined): Record<string, string | undefined> {
  const { env = [] } = executorIn(job ?? {}) ?? {};
  return Object.fromEntries(
    env.filter(({ name }) => /RETENTION|KEEP/.test(name)).map(({ name, value }) => [name, value]),
  );
}

function cronJobWith(retention: object) {
  return backupCronJob({ ...executorInput(aContext({}), backupWith(retention)), backupsSuspended: false });
}

test.each([
  [{ maxCount: 3 }, limitsVariable({ maxCount: 3 })],
  [{ maxCount: 3, minAge: '1h' }, limitsVariable({ maxCount: 3, minAge: '1h' })],
  [{ maxAge: '6m' }, {}],
])('beside %j, backups get keepLostFor in a variable of its own', (limits, variables) => {
  expect(retentionOf(cronJobWith({ ...limits, keepLostFor }).spec.jobTemplate)).toEqual({
    ...variables,
    ...KEPT,
  });
});

test('a keepLostFor that may mean months is not passed, and nothing is deleted', () => {
  expect(retentionOf(cronJobWith({ maxCount: 3, keepLostFor: '6m' }).spec.jobTemplate)).toEqual({});
});

test('a pre-restore backup gets it without the limits', () => {
  expect(retentionOf(restoreBackupJob(aContext({}), 'snapshot', backupWith({ maxCount: 3, keepLostFor })))).toEqual(
    KEPT,
  );
});

test('a copy gets only its own, in the file of the destination', () => {
  const backup = backupWith(
    { keepLostFor },
    { copies: [{ name: 'far', target: { bucket: 'far' }, retention: { keepLostFor: '90d' } }] },
  );
  const [job] = (backup.copies ?? []).map((copy) => copyJob(executorInput(aContext({}), backup), copy));
  expect(retentionOf(job)).toEqual({});
  expect(job?.spec?.template.metadata?.annotations?.['openbao.org/copy-to']).toContain('"keep-lost-for":"90d"');
});

test.each([
  [{ maxCount: 3, keepLostFor }, { maxCount: 5, keepLostFor }, KEPT],
  [{ maxCount: 3 }, { maxCount: 3, keepLostFor }, KEPT],
  [{ maxCount: 3, keepLostFor }, { maxCount: 3 }, {}],
])(
  'a CronJob with %j that is not updated to %j loses its limits, and follows keepLostFor',
  async (before, wanted, variables) => {
    const kube = new OperatorFixture();
    const ctx = aContext({ spec: { backup: backupWith(wanted) } }, kube);
    kube.put(CronJob, cronJobWith(before) as never);
    await stopOutdatedRetention(ctx);
    const patched = kube.get(CronJob, 'bao-backup');
    expect(retentionOf(patched?.spec.jobTemplate)).toEqual(variables);
    kube.writesLeft = 0;
    await stopOutdatedRetention(ctx);
  },
);
