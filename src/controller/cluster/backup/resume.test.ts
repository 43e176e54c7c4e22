import { expect, test } from '@jest/globals';
import { API_VERSION } from '../../../api/cluster/resource.ts';
import { SMALLEST } from '../../../api/testing/examples.ts';
import { CronJob, Job, StatefulSet } from '../../../kube/kinds.ts';
import { OpenBaoClusters } from '../../../model/clusters.ts';
import { labelsOf } from '../../../model/names.ts';
import { OpenBaoRestores } from '../../../model/restores.ts';
import { SUSPENDED_BY_OPERATOR } from '../../manifests/backup-cron-job.ts';
import { OperatorFixture } from '../../testing/operator-fixture.ts';
import { resumeAll } from './resume.ts';

const HERE = new AbortController().signal;
const REF = { namespace: 'team', name: 'bao' };

/** A cluster whose members were changing when its operator ended: new backups wait, and two have begun to. */
async function aKubeThatWaits(): Promise<OperatorFixture> {
  const kube = new OperatorFixture();
  kube.putCluster('bao', SMALLEST.spec, { initialized: true });
  kube.putSealKey('bao');
  await kube.reconcile('bao');
  expect(kube.get(StatefulSet, 'bao')).toBeDefined();
  const labels = labelsOf('bao', 'backup');
  for (const [name, annotations] of [
    ['ours', { [SUSPENDED_BY_OPERATOR]: 'true' }],
    ['suspended-by-user', {}],
  ] as const) {
    kube.put(Job, { metadata: { name, labels, annotations }, spec: { suspend: true, template: {} } });
  }
  expect(whoWaits(kube)).toEqual({ new: true, ours: true, other: true });
  return kube;
}

function whoWaits(kube: OperatorFixture) {
  const isSuspended = (name: string) => kube.get(Job, name)?.spec?.suspend;
  return {
    new: kube.get(CronJob, 'bao-backup')?.spec.jobTemplate.spec?.suspend,
    ours: isSuspended('ours'),
    other: isSuspended('suspended-by-user'),
  };
}

test('backups that the operator has suspended resume at its shutdown, and no others', async () => {
  const kube = await aKubeThatWaits();
  await resumeAll(kube.operator, HERE);
  expect(whoWaits(kube)).toEqual({ new: false, ours: false, other: true });
});

test('a rehearsal that waits for its turn resumes at the shutdown too, without the addresses of the members', async () => {
  const kube = await aKubeThatWaits();
  const metadata = {
    name: 'second',
    labels: labelsOf('bao', 'rehearsal'),
    annotations: { [SUSPENDED_BY_OPERATOR]: 'true' },
  };
  kube.put(Job, { metadata, spec: { suspend: true, template: {} } });
  await resumeAll(kube.operator, HERE);
  expect(kube.get(Job, 'second')?.spec?.suspend).toBe(false);
  expect(JSON.stringify(kube.get(Job, 'second'))).not.toContain('https://');
});

test('whether backups wait is up to the next operator once that leads', async () => {
  const kube = await aKubeThatWaits();
  await resumeAll(kube.operator, AbortSignal.abort());
  expect(whoWaits(kube)).toMatchObject({ new: true, ours: true });
});

test('nothing is written for a cluster that has no data yet', async () => {
  const kube = await aKubeThatWaits();
  await kube.operator.client.applyStatus(OpenBaoClusters, REF, { initialized: false });
  await resumeAll(kube.operator, HERE);
  expect(whoWaits(kube)).toMatchObject({ new: true, ours: true });
});

test('no backup of data that a restore is to replace is made while the operator is away', async () => {
  const kube = await aKubeThatWaits();
  const restore = { apiVersion: API_VERSION, kind: 'OpenBaoRestore', spec: { cluster: 'bao' } } as const;
  kube.put(OpenBaoRestores, { ...restore, metadata: { name: 'undo', namespace: 'team', uid: 'r' } });
  await resumeAll(kube.operator, HERE);
  expect(whoWaits(kube)).toMatchObject({ new: true, ours: true });
});

test('after a kill the next operator resumes them as soon as the members are ready', async () => {
  const kube = await aKubeThatWaits();
  for (const ordinal of [0, 1, 2]) kube.putMember('bao', `bao-${ordinal}`, { ready: true });
  await kube.reconcile('bao');
  expect(whoWaits(kube)).toEqual({ new: false, ours: false, other: true });
});
