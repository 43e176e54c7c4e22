import { expect, test } from '@jest/globals';
import { Registry } from 'prom-client';
import { argo, HEALTH_CHECKS } from '../../scripts/docs/argo.ts';
import { KINDS } from '../../src/api/kinds.ts';
import { registerClusterMetrics } from '../../src/controller/run/metrics.ts';
import { RunningCluster } from '../../src/controller/testing/running-cluster.ts';
import { CronJob, Job, Pod, Secret } from '../../src/kube/kinds.ts';
import { overviewOf } from '../../src/kubectl/diagnosis/overview.ts';
import { OpenBaoClusters } from '../../src/model/clusters.ts';
import { jobFromCronJob } from '../../src/model/job-from-cron-job.ts';
import { panel, TILE } from './panels.ts';
import { seriesOf, testRules } from './promtool.ts';

const ref = (name: string) => ({ namespace: 'team', name });

async function runJob(kube: RunningCluster, from: string, name: string): Promise<void> {
  kube.api.create(Job, jobFromCronJob(kube.get(CronJob, from) as never, name));
  await kube.run(2);
}

const failing = () => ({ failure: { code: 'store-login', exitCode: 1, message: 'refused' } });

/** Stores what a run has reported. */
function reported(kube: RunningCluster, backup: object): void {
  kube.api.patchStatus(OpenBaoClusters, kube.cluster.metadata, { backup });
}

/** The value of a column of `kubectl get`. */
function column(cluster: object, wanted: string): unknown {
  const { jsonPath = '' } = KINDS[0]?.columns.find(({ name }) => name === wanted) ?? {};
  const keys = jsonPath.split('.').slice(1);
  return keys.reduce<unknown>((value, key) => (value as Record<string, unknown> | undefined)?.[key], cluster);
}

/** Fails unless the dashboard's tile for backups shows this value, or none, by the real PromQL. */
async function expectTile(metrics: string, value: number | undefined, now = new Date()): Promise<void> {
  const expr = panel(TILE).query;
  const check = { expr, eval_time: '0m', exp_samples: value === undefined ? [] : [{ labels: '{}', value }] };
  await testRules([{ interval: '1m', input_series: seriesOf(metrics, now), promql_expr_test: [check] }]);
}

async function expectEverywhere(kube: RunningCluster, state: string): Promise<void> {
  const { cluster, operator } = kube;
  const isWell = state === 'Healthy';
  const pods = kube.api.list(Pod, { namespace: 'team' });
  const seen = { restores: [], operator: { state: 'running' }, unseen: [], typed: [] } as const;
  expect({
    status: overviewOf({ ...seen, cluster, pods, now: operator.now() }).state,
    column: column(cluster, 'Backups'),
    argo: (await argo(cluster)).status,
    waves: (await argo(cluster, 'health-without-backups.lua')).status,
  }).toEqual({
    status: isWell ? 'healthy' : 'needs attention',
    column: state,
    argo: isWell ? 'Healthy' : 'Degraded',
    // Without its seal key, no member would start again.
    waves: state === 'SealKeyMissing' ? 'Degraded' : 'Healthy',
  });
  const registry = new Registry();
  registerClusterMetrics(registry, () => [cluster], operator.now);
  await expectTile(await registry.metrics(), isWell ? 0 : 1, operator.now());
}

const OTHER = 'team/bao/20260101T000000.000Z-scheduled-00000000.snap';

test.each<[string, (kube: RunningCluster) => unknown]>([
  ['Healthy', () => undefined],
  ['LastRunFailed', (kube) => runJob(Object.assign(kube, { changeReport: failing }), 'bao-backup', 'second')],
  ['ScheduleNotValid', (kube) => kube.change({ backup: { schedule: '0 3 * * *', timeZone: 'Europe/Berlim' } })],
  ['SecretNotUsable', (kube) => kube.api.delete(Secret, ref('logins'))],
  ['SealKeyMissing', (kube) => kube.api.delete(Secret, ref('bao-unseal-key'))],
  ['TooOld', (kube) => kube.later(8 * 24 * 60)],
  [
    'RetentionHeld',
    (kube) => reported(kube, { retentionHeld: { reason: 'EntriesLost', message: 'lost', backup: OTHER } }),
  ],
  [
    'PredecessorBackups',
    (kube) => reported(kube, { predecessor: { count: 1, backup: OTHER, time: '2026-01-01T00:00:00Z' } }),
  ],
  ['Vanished', (kube) => reported(kube, { lastLoss: { count: 1, time: kube.operator.now().toISOString() } })],
  ['CopyFailing', (kube) => kube.change({ backup: { copies: [{ name: 'same', target: { bucket: 'backups' } }] } })],
  [
    'NotRestorable',
    async (kube) => {
      kube.change({ backup: { rehearsal: {} } });
      await kube.run(1);
      await runJob(Object.assign(kube, { changeReport: failing }), 'bao-rehearsal', 'rehearsal');
    },
  ],
])('status, kubectl get, Argo CD and the dashboard agree on %s', async (state, happen) => {
  const kube = await new RunningCluster().start();
  await runJob(kube, 'bao-backup', 'first');
  await happen(kube);
  await kube.reconcile('bao');
  await expectEverywhere(kube, state);
});

test('nothing is green without a backup, and a failed run is not shown as the last backup', async () => {
  const kube = await new RunningCluster().start();
  await expectEverywhere(kube, 'NoBackupYet');
  kube.api.create(Job, jobFromCronJob(kube.get(CronJob, 'bao-backup') as never, 'first'));
  await kube.reconcile('bao');
  expect([column(kube.cluster, 'Backups'), (await argo(kube.cluster)).status]).toEqual(['Pending', 'Progressing']);
  kube.changeReport = failing;
  await kube.run(2);
  await expectEverywhere(kube, 'LastRunFailed');
  expect(column(kube.cluster, 'Last backup')).toBeUndefined();
});

test('a leader that fails requests is not healthy for Argo CD, with either check', async () => {
  const kube = await new RunningCluster().start();
  await runJob(kube, 'bao-backup', 'first');
  kube.openbao.leader.failsAudit = true;
  await kube.run(3);
  for (const check of HEALTH_CHECKS) {
    expect(await argo(kube.cluster, check)).toEqual({
      status: expect.stringMatching(/^(Degraded|Progressing)$/),
      message: expect.stringContaining('answers requests with 500'),
    });
  }
});

test('without metrics, the dashboard shows no value', () => expectTile('', undefined));
