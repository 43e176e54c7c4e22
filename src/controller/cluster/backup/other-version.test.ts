import { expect, test } from '@jest/globals';
import { findCondition } from '../../../api/condition.ts';
import { OWN_VERSION, seriesOf } from '../../../api/same-version.ts';
import { OPERATOR_VERSION } from '../../../health/other-version.ts';
import { KubeFailure } from '../../../kube/failure.ts';
import { CronJob, Job, StatefulSet } from '../../../kube/kinds.ts';
import { OpenBaoClusters } from '../../../model/clusters.ts';
import { jobFromCronJob } from '../../../model/job-from-cron-job.ts';
import { endJob } from '../../testing/end-job.ts';
import { OperatorFixture } from '../../testing/operator-fixture.ts';
import { withBackups } from '../../testing/with-backups.ts';

const LISTED = { inventory: { count: 0, bytes: 0 } };
const MADE = {
  key: 'team/bao/20261218T030000.000Z-scheduled-1a2b3c4d.snap',
  kind: 'scheduled',
  bytes: 1_000,
  sha256: 'ab'.repeat(32),
  started: '2026-12-18T03:00:00.000Z',
  finished: '2026-12-18T03:00:01.000Z',
  provenBy: 'crc32',
};

const statusOf = (kube: OperatorFixture) => kube.get(OpenBaoClusters, 'bao')?.status;
const readyOf = (kube: OperatorFixture) => findCondition(statusOf(kube)?.conditions, 'BackupReady');

async function pin(kube: OperatorFixture, executorImage: string | null): Promise<void> {
  kube.api.patch(OpenBaoClusters, { namespace: kube.namespace, name: 'bao' }, { spec: { backup: { executorImage } } });
  // The first one deletes the last listing.
  await kube.reconcile('bao');
  await kube.reconcile('bao');
}

async function end(kube: OperatorFixture, job: string, report: object): Promise<void> {
  endJob(kube, job, report);
  await kube.reconcile('bao');
}

function startRun(kube: OperatorFixture, name: string, change = (text: string) => text): void {
  const cronJob = JSON.parse(change(JSON.stringify(kube.get(CronJob, 'bao-backup')))) as never;
  kube.put(Job, jobFromCronJob(cronJob, name, { isManual: false }));
}

test.each([
  [undefined, 'is older than 0.7'],
  ['9.9.0', 'has version 9.9.0'],
])('a pinned executor of version %s is reported until the pin goes, and still runs', async (executorVersion, says) => {
  const kube = await withBackups([], { schedule: '0 3 * * *' });
  await end(kube, 'bao-inventory', LISTED);
  await pin(kube, 'localhost/other');
  await end(kube, 'bao-inventory', { ...LISTED, executorVersion });
  const message = expect.stringMatching(new RegExp(`localhost/other ${says}.*spec.backup.executorImage.*\\w\\. Until`));
  expect(readyOf(kube)).toMatchObject({ status: 'False', reason: 'OtherVersion', message });
  expect(kube.get(CronJob, 'bao-backup')?.spec.suspend).not.toBe(true);

  startRun(kube, 'one');
  await end(kube, 'one', { backup: MADE, executorVersion });
  expect(statusOf(kube)?.backup).toMatchObject({ lastFailure: { code: 'other-version' } });
  expect(statusOf(kube)?.backup?.lastSuccess).toBeUndefined();

  await pin(kube, null);
  expect(readyOf(kube)?.reason).not.toBe('OtherVersion');
});

test('an executor of another patch version counts, whatever its tag', async () => {
  const kube = await withBackups([], { executorImage: 'localhost/executor:v0.1.0' });
  startRun(kube, 'one');
  await end(kube, 'one', { backup: MADE, executorVersion: `${seriesOf(OWN_VERSION)}.99` });
  expect(statusOf(kube)?.backup?.lastSuccess?.key).toBe(MADE.key);
});

test('a backup that runs across an upgrade of the operator counts, and raises no alarm', async () => {
  const kube = await withBackups();
  startRun(kube, 'one', (text) =>
    text.replace(`"${OPERATOR_VERSION}":"${OWN_VERSION}"`, `"${OPERATOR_VERSION}":"0.1.0"`),
  );
  await end(kube, 'one', { backup: MADE, executorVersion: '0.1.0' });
  expect(statusOf(kube)?.backup?.lastSuccess?.key).toBe(MADE.key);
  expect(readyOf(kube)?.reason).not.toBe('OtherVersion');
});

test('with CRDs of another version the operator only reports that, until they are applied', async () => {
  const kube = new OperatorFixture();
  kube.putCluster('bao', {}, { operatorVersion: undefined });
  const { client } = kube.operator;
  const applyStatus = client.applyStatus.bind(client);
  const message = 'failed to create typed patch object: .status.operatorVersion: field not declared in schema';
  client.applyStatus = (kind, ref, status, signal) =>
    'operatorVersion' in (status as object)
      ? Promise.reject(KubeFailure.refused('apply', { message, code: 500 }))
      : applyStatus(kind, ref, status, signal);
  await kube.reconcile('bao');
  expect(findCondition(statusOf(kube)?.conditions, 'Stalled')).toMatchObject({
    reason: 'OtherCrds',
    message: expect.stringContaining('crds.install'),
  });
  expect(kube.get(StatefulSet, 'bao')).toBeUndefined();

  client.applyStatus = applyStatus;
  await kube.reconcile('bao');
  expect(statusOf(kube)?.operatorVersion).toBe(OWN_VERSION);
  expect(findCondition(statusOf(kube)?.conditions, 'Stalled')?.status).toBe('False');
});
