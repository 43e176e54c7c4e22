import { expect, test } from '@jest/globals';
import { API_VERSION } from '../../api/cluster/resource.ts';
import { merge, SMALLEST } from '../../api/testing/examples.ts';
import { CronJob, Job } from '../../kube/kinds.ts';
import { OpenBaoClusters } from '../../model/clusters.ts';
import { labelsOf } from '../../model/names.ts';
import { OpenBaoRestores } from '../../model/restores.ts';
import { OperatorFixture } from '../testing/operator-fixture.ts';

const running = {
  initialized: true,
  backup: { target: 's3://openbao-backups', dueSince: '2026-12-18T03:00:00Z' },
};
const spec = merge(SMALLEST.spec, { paused: true, backup: { schedule: '0 3 * * *' } });

/**
 * A cluster whose backups were paused before, and whose members are all away. It is paused unless `more` overrides
 * that.
 */
function paused(status: object, more: object = {}): OperatorFixture {
  const kube = new OperatorFixture();
  kube.putSealKey('bao');
  kube.putCluster('bao', merge(spec, more), status);
  for (const member of ['bao-0', 'bao-1', 'bao-2']) kube.putMember('bao', member, { ready: false });
  const suspended = { annotations: { 'openbao.org/held': 'true' } };
  const jobTemplate = { metadata: suspended, spec: { suspend: true, template: {} } };
  kube.put(CronJob, { metadata: { name: 'bao-backup' }, spec: { schedule: '0 3 * * *', jobTemplate } });
  const metadata = { name: 'early', labels: labelsOf('bao', 'backup'), ...suspended };
  kube.put(Job, { metadata, spec: { suspend: true, template: {} } });
  return kube;
}

/** Whether the CronJob and the Job are still paused. */
async function suspendedIn(kube: OperatorFixture): Promise<unknown[]> {
  await kube.reconcile('bao');
  return [kube.get(CronJob, 'bao-backup')?.spec.jobTemplate, kube.get(Job, 'early')].map(
    (job) => job?.spec?.suspend === true && job.metadata?.annotations?.['openbao.org/held'] === 'true',
  );
}

test('paused backups do not continue while a restore waits, nor before there is any data', async () => {
  const kube = paused(running);
  const metadata = { name: 'undo', namespace: 'team', uid: '1', generation: 1 };
  const kind = 'OpenBaoRestore';
  kube.put(OpenBaoRestores, { apiVersion: API_VERSION, kind, metadata, spec: { cluster: 'bao' } });
  expect(await suspendedIn(kube)).toEqual([true, true]);
  expect(await suspendedIn(paused({}))).toEqual([true, true]);
});

test.each([
  ['is paused', {}, 'Reconciling=False: Paused'],
  [
    'waits for a correction',
    { paused: false, tls: { mode: 'External', secretRef: { name: 'typo' } } },
    'Stalled=True: NeedsAttention',
  ],
])('a cluster that %s reports lost members, and lets backups continue', async (_what, more, why) => {
  const kube = paused(running, more);
  expect(await suspendedIn(kube)).toEqual([false, false]);
  const { conditions } = kube.get(OpenBaoClusters, 'bao')?.status ?? {};
  const reported = conditions?.map(({ type, status, reason }) => `${type}=${status}: ${reason}`);
  const expected = ['BackupHealthy=False: Late', 'Ready=False: MembersMissing', why];
  expect(reported).toEqual(expect.arrayContaining(expected));
});

test('a paused cluster with members that are not ready is checked again soon, to report a lost quorum', async () => {
  expect(await paused(running).reconcile('bao')).toBe(15_000);
});

test.each([
  [['bao-0', 'bao-1'], 'Progressing'],
  [['bao-0', 'bao-1', 'bao-2'], 'LastCopy'],
])('a paused cluster that loses the volumes of %j reports %s', async (members, reason) => {
  const kube = paused(running);
  for (const name of members) kube.putVolume('bao', name, {}, { deletionTimestamp: '2026-12-18T09:59:00Z' });
  await kube.reconcile('bao');
  const { conditions } = kube.get(OpenBaoClusters, 'bao')?.status ?? {};
  expect(conditions?.find(({ type }) => type === 'Stalled')?.reason).toBe(reason);
});
