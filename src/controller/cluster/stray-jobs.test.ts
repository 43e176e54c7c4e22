import { expect, test } from '@jest/globals';
import { SMALLEST } from '../../api/testing/examples.ts';
import { CronJob, Job } from '../../kube/kinds.ts';
import { type Component, labelsOf } from '../../model/names.ts';
import { endJob } from '../testing/end-job.ts';
import { OperatorFixture } from '../testing/operator-fixture.ts';

function jobSpec(origin: string) {
  return {
    template: { spec: { containers: [{ name: 'backup', env: [{ name: 'BACKUP_ORIGIN', value: origin }] }] } },
  };
}

/**
 * A paused cluster with Jobs that have no owner, as a tool restores them. Each is named after its component and origin.
 */
function withJobs(...names: string[]): OperatorFixture {
  const kube = new OperatorFixture();
  kube.putCluster('bao', { ...SMALLEST.spec, paused: true });
  for (const name of names) {
    const [component, origin] = name.split('-') as [Component, string];
    const spec = jobSpec(origin === 'own' ? 'cluster-bao' : origin);
    kube.put(Job, { metadata: { name, labels: labelsOf('bao', component) }, spec });
  }
  return kube;
}

const namesIn = (kube: OperatorFixture): string[] =>
  kube.api
    .list(Job)
    .map(({ metadata }) => metadata.name)
    .filter((name) => name !== 'bao-inventory');

test('Jobs of an earlier cluster end, while logs and the backups that a person starts stay', async () => {
  const kube = withJobs('backup-earlier', 'backup-ended', 'backup-own', 'restore-earlier', 'copy-own');
  endJob(kube, 'backup-ended', {});
  await kube.reconcile('bao');
  expect(namesIn(kube).sort()).toEqual(['backup-ended', 'backup-own']);
});

test('the backups of an inherited CronJob go on while it cannot be updated', async () => {
  const kube = withJobs('backup-earlier');
  const spec = { schedule: '0 3 * * *', jobTemplate: { spec: jobSpec('earlier') } };
  kube.put(CronJob, { metadata: { name: 'bao-backup', labels: labelsOf('bao', 'backup') }, spec });
  await kube.reconcile('bao');
  expect(namesIn(kube)).toEqual(['backup-earlier']);
});
