import { expect, test } from '@jest/globals';
import { CronJob, Job, Service } from '../../../kube/kinds.ts';
import { OpenBaoClusters } from '../../../model/clusters.ts';
import { RunningCluster } from '../../testing/running-cluster.ts';

const MINUTE = 60_000;

/** A cluster whose only backup of the day is due in a few minutes. */
async function nightly(): Promise<RunningCluster> {
  const kube = await new RunningCluster().start();
  const due = new Date(kube.operator.now().getTime() + 2 * MINUTE);
  kube.change({ backup: { schedule: `${due.getUTCMinutes()} ${due.getUTCHours()} * * *` } });
  await kube.reconcile('bao');
  return kube;
}

const failWith = (code: string) => (report: Readonly<Record<string, object>>) =>
  report.backup
    ? { version: report.version, command: 'backup', failure: { code, exitCode: 1, message: 'failed' } }
    : report;

/** Reconciles whenever the operator asks for it, and returns the names of the backup Jobs that there were. */
async function live(kube: RunningCluster, minutes: number): Promise<string[]> {
  const seen = new Set<string>();
  const end = kube.operator.now().getTime() + minutes * MINUTE;
  while (kube.operator.now().getTime() < end) {
    const wait = (await kube.reconcile('bao')) ?? 0;
    for (const name of backupJobs(kube)) seen.add(name);
    await kube.pass(Math.min(wait, MINUTE));
  }
  return [...seen];
}

const backupJobs = (kube: RunningCluster): string[] =>
  kube.all().flatMap((name) => /^Job team\/(bao-(backup|again)-.*)/.exec(name)?.[1] ?? []);
const condition = ({ cluster }: RunningCluster, wanted: string) =>
  cluster.status?.conditions?.find(({ type }) => type === wanted);

test('a failed backup is repeated ever later, Jobs do not pile up, and failed ones go after a success', async () => {
  const kube = await nightly();
  kube.changeReport = failWith('store-unreachable');
  const minutes = (await live(kube, 40)).map((name) => Number(name.split('-').at(-1)));
  const gaps = minutes.slice(1).map((minute, at) => minute - (minutes[at] ?? 0));
  expect(gaps.map((gap) => 2 ** Math.floor(Math.log2(gap)))).toEqual([expect.any(Number), 2, 4, 8, 16]);
  expect(backupJobs(kube)).toHaveLength(3);

  kube.changeReport = undefined;
  await live(kube, 70);
  expect(kube.cluster.status?.backup).toMatchObject({
    consecutiveFailures: 0,
    lastSuccess: { kind: 'scheduled' },
  });
  expect(backupJobs(kube)).toHaveLength(1);
});

test.each([
  ['a backup that went to another place', 'backup-unusable', {}],
  ['a paused cluster', 'store-unreachable', { paused: true }],
])('nothing is repeated for %s', async (_what, code, spec) => {
  const kube = await nightly();
  kube.changeReport = failWith(code);
  kube.change(spec);
  expect(await live(kube, 10)).toHaveLength(1);
});

test('a Job that cannot start gives way to a corrected spec, and the backup is made', async () => {
  const kube = await nightly();
  kube.change({ backup: { tokenSecretRef: { name: 'mistyped' } } });
  const [stuck = ''] = await live(kube, 6);
  expect([backupJobs(kube), kube.cluster.status?.backup?.lastSuccess]).toEqual([[stuck], undefined]);

  kube.change({ backup: { tokenSecretRef: { name: 'logins' } } });
  await live(kube, 3);
  expect(kube.get(Job, stuck)).toBeUndefined();
  expect(condition(kube, 'BackupHealthy')).toMatchObject({ status: 'True' });
});

test('a schedule that is not valid stalls the cluster, and the old one still makes its backup', async () => {
  const kube = await nightly();
  const { schedule } = kube.get(CronJob, 'bao-backup')?.spec ?? {};
  kube.change({ backup: { schedule: '0 0 1 1 *', timeZone: 'Europe/Berlim' } });
  expect(await live(kube, 4)).toHaveLength(1);
  expect(kube.get(CronJob, 'bao-backup')?.spec).toMatchObject({
    schedule,
    timeZone: 'Etc/UTC',
    suspend: false,
  });
  expect(condition(kube, 'Stalled')).toMatchObject({ status: 'True', reason: 'ScheduleNotValid' });
  expect(condition(kube, 'Ready')).toMatchObject({ status: 'True' });

  kube.change({ backup: { timeZone: 'Europe/Berlin' } });
  await kube.reconcile('bao');
  expect(condition(kube, 'Stalled')).toMatchObject({ status: 'False' });
});

test('what a maintenance has found reaches the status although its reconcile has failed', async () => {
  const kube = await new RunningCluster().start();
  kube.operator.maintenanceSchedule.forget(kube.cluster.metadata);
  kube.api.patchStatus(OpenBaoClusters, kube.cluster.metadata, { conditions: [], clusterId: null });
  const ref = { namespace: 'team', name: 'bao' };
  kube.api.delete(Service, ref);
  kube.put(Service, { metadata: ref, spec: { ports: [{ port: 1 }] } });
  await kube.reconcile('bao');
  expect(condition(kube, 'Stalled')).toMatchObject({ status: 'True' });

  kube.api.delete(Service, ref);
  await kube.reconcile('bao');
  expect(condition(kube, 'OperatorAccess')).toMatchObject({ status: 'True' });
  expect(kube.cluster.status?.clusterId).toBeDefined();
});
