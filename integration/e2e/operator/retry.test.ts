import { expect, test } from '@jest/globals';
import { desired } from '../../../src/kube/apply.ts';
import { CronJob, Secret } from '../../../src/kube/kinds.ts';
import { shared } from '../../servers/shared.ts';
import { ManagedCluster, untilCondition } from '../harness/managed.ts';
import { TestNamespace } from '../harness/namespace.ts';
import { StoreInCluster } from '../harness/stores/store.ts';

const space = shared(() => TestNamespace.create('retry'));
const s3 = shared(() => StoreInCluster.open('s3'));

test('a nightly backup that has failed is made once its cause is fixed, also under a mistyped time zone', async () => {
  await using bao = await ManagedCluster.start(space(), 'bao', { backup: await s3().backupFrom(space()) });
  const stringData = { ...s3().credentials, secretAccessKey: 'mistyped' };
  await space().apply(desired(Secret, { metadata: { name: 's3' }, stringData }));
  const due = new Date(Date.now() + 75_000);
  const schedule = `${due.getUTCMinutes()} ${due.getUTCHours()} * * *`;
  await bao.change({ backup: { schedule } } as never);
  await space().until(CronJob, 'bao-backup', 'has the schedule', ({ spec }) => spec.schedule === schedule);
  await untilCondition(space(), 'bao', { type: 'BackupHealthy', status: 'False', reason: 'LastRunFailed' });
  expect(await space().kubectl('get', 'obc', 'bao')).toMatch(/BACKUPS\n.* LastRunFailed$/);

  await bao.change({ backup: { timeZone: 'Europe/Berlim' } } as never);
  await untilCondition(space(), 'bao', { type: 'Stalled', status: 'True', reason: 'ScheduleNotValid' });
  await space().apply(s3().secret('s3'));
  await bao.until('has a scheduled backup', ({ backup }) => backup?.lastSuccess?.kind === 'scheduled');
  const cronJob = await space().client.get(CronJob, { namespace: space().name, name: 'bao-backup' });
  expect(cronJob?.spec).toMatchObject({ schedule, suspend: false });
}, 600_000);
