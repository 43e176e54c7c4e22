import { expect, test } from '@jest/globals';
import { Refusal } from '../../../../simulation/kubernetes/objects.ts';
import { API_VERSION } from '../../../api/cluster/resource.ts';
import { merge, SMALLEST } from '../../../api/testing/examples.ts';
import { CronJob, Job, Pod, Secret, StatefulSet } from '../../../kube/kinds.ts';
import type { Kind, KubeObject } from '../../../kube/object.ts';
import { OpenBaoClusters } from '../../../model/clusters.ts';
import { OpenBaoRestores } from '../../../model/restores.ts';
import { OperatorFixture } from '../../testing/operator-fixture.ts';

/** Has Kubernetes refuse to write objects of a kind. */
function refuse(kube: OperatorFixture, refused: Kind<KubeObject>, message: string, fields: string[] = []): void {
  kube.beforeRequest = ({ verb, kind }) => {
    if (kind === refused.kind && ['apply', 'create'].includes(verb)) throw new Refusal(422, 'Invalid', message, fields);
  };
}

/** A cluster of one member that serves, and has backups. */
async function serving(): Promise<OperatorFixture> {
  const kube = new OperatorFixture();
  kube.putSealKey('bao');
  kube.put(Secret, { metadata: { name: 's3' }, data: { accessKeyId: 'YQ==', secretAccessKey: 'Yg==' } });
  kube.putCluster('bao', SPEC, { initialized: true });
  kube.putVolume('bao', 'bao-0');
  await kube.reconcile('bao');
  kube.putMember('bao', 'bao-0', { ready: true, labels: { 'controller-revision-hash': 'old' } });
  return kube;
}

const SPEC = merge(SMALLEST.spec, {
  replicas: 1,
  backup: { target: { credentialsSecretRef: { name: 's3' } } },
});

const conditionIn = (kube: OperatorFixture, wanted: string) =>
  kube.get(OpenBaoClusters, 'bao')?.status?.conditions?.find(({ type }) => type === wanted);

test.each([
  ['spec.timeZone: Invalid value: "us/eastern": unknown time zone us/eastern', ['spec.timeZone'], 'ScheduleNotValid'],
  ['denied by a policy', [], 'Refused'],
  ['a policy for spec.schedule wants a label', [], 'Refused'],
])('members are changed although Kubernetes refuses the CronJob: %s', async (words, fields, reason) => {
  const kube = await serving();
  const set = { namespace: 'team', name: 'bao' };
  kube.api.patchStatus(StatefulSet, set, { updateRevision: 'new' });
  refuse(kube, CronJob, words, fields);
  const changes = { backup: { timeout: '2h' }, podAnnotations: { team: 'x' } };
  kube.putCluster('bao', merge(SPEC, changes), { initialized: true });
  await kube.reconcile('bao');
  expect(kube.get(StatefulSet, 'bao')?.spec?.template.metadata?.annotations).toMatchObject({ team: 'x' });
  expect(kube.get(Pod, 'bao-0')).toBeUndefined();
  expect(kube.get(CronJob, 'bao-backup')).toBeDefined();
  const message = expect.stringContaining(words);
  expect(conditionIn(kube, 'BackupReady')).toMatchObject({ status: 'False', reason, message });
  expect(conditionIn(kube, 'Stalled')).toMatchObject({ status: 'False' });
});

test('a Job that Kubernetes refuses is in the status, and the rest of it is as it should be', async () => {
  const kube = await serving();
  refuse(kube, Job, 'exceeded quota: jobs');
  await kube.reconcile('bao');
  const message = expect.stringContaining('exceeded quota: jobs');
  expect(conditionIn(kube, 'BackupReady')).toMatchObject({ status: 'False', reason: 'Refused', message });
  expect(conditionIn(kube, 'Stalled')).toMatchObject({ status: 'False' });
});

test('a late backup is reported although Kubernetes refuses Jobs: that may be why it is late', async () => {
  const kube = await serving();
  refuse(kube, Job, 'exceeded quota: jobs');
  const dueSince = new Date(kube.operator.now().getTime() - 24 * 3_600_000).toISOString();
  const schedule = { backup: { schedule: '0 3 * * *' } };
  kube.putCluster('bao', merge(SPEC, schedule), { initialized: true, backup: { dueSince } });
  await kube.reconcile('bao');
  expect(conditionIn(kube, 'BackupReady')).toMatchObject({ status: 'False', reason: 'Refused' });
  expect(conditionIn(kube, 'BackupHealthy')).toMatchObject({ status: 'False', reason: 'Late' });
});

test('what keeps backups from waiting for a restore is in the status, since the restore waits for that', async () => {
  const kube = await serving();
  kube.put(OpenBaoRestores, {
    apiVersion: API_VERSION,
    kind: 'OpenBaoRestore',
    spec: { cluster: 'bao' },
    status: { phase: 'Preparing' },
    metadata: { name: 'undo', namespace: 'team', uid: 'r' },
  });
  refuse(kube, CronJob, 'denied by a policy');
  kube.putCluster('bao', merge(SPEC, { backup: { timeout: '2h' } }), { initialized: true });
  await kube.reconcile('bao');
  expect(conditionIn(kube, 'BackupReady')).toMatchObject({ status: 'False', reason: 'Refused' });
});
