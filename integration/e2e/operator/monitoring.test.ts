import { afterAll, beforeAll, describe, expect, test } from '@jest/globals';
import { PANELS } from '../../../scripts/docs/dashboard.ts';
import { run } from '../../../scripts/run.ts';
import { desired } from '../../../src/kube/apply.ts';
import { Secret } from '../../../src/kube/kinds.ts';
import { PrometheusServer } from '../../monitoring/prometheus.ts';
import { shared } from '../../servers/shared.ts';
import { until } from '../../servers/until.ts';
import { endOf } from '../harness/job.ts';
import { ManagedCluster } from '../harness/managed.ts';
import { TestNamespace } from '../harness/namespace.ts';
import { CHART, CONTROLLER, operatorSpace } from '../harness/release.ts';
import { StoreInCluster } from '../harness/stores/store.ts';

const space = shared(() => TestNamespace.create('monitoring'));
const store = shared(() => StoreInCluster.open('s3'));
const bao = shared(async () => {
  return ManagedCluster.start(space(), 'bao', { backup: await store().backupFrom(space()) });
});
const operator = shared(operatorSpace);
const telemetry = shared(() => operator().forward(CONTROLLER, 8080));
const prometheus = shared(() =>
  PrometheusServer.start({
    global: { scrape_interval: '1s', evaluation_interval: '1s' },
    rule_files: [`${process.cwd()}/chart/files/alerts.yaml`],
    scrape_configs: [{ job_name: 'openbao', honor_labels: true, static_configs: [{ targets: [telemetry().host] }] }],
  }),
);

async function backUp(job: string): Promise<void> {
  await space().kubectl('create', 'job', '--from=cronjob/bao-backup', job);
  await endOf(space(), job);
}

/** The value of a metric of the cluster, when there is one. */
async function valueOf(metric: string): Promise<string | undefined> {
  const [series] = await prometheus().query(`${metric}{namespace="${space().name}",name="bao"}`);
  return series?.values[0]?.[1];
}

/** Names of the alerts about the cluster, those included that have not lasted long enough to wake anybody. */
async function alerts(): Promise<(string | undefined)[]> {
  const series = await prometheus().query(`ALERTS{namespace="${space().name}"}`);
  return series.map(({ metric }) => metric.alertname);
}

test('Prometheus learns when the newest backup was made, and how long it blocked the leader', async () => {
  await backUp('first');
  const { status } = await bao().until('includes it', ({ backup }) => backup?.lastSuccess !== undefined);
  const { time = '', leaderSeconds = 0, source } = status?.backup?.lastSuccess ?? {};
  const made = await until('Prometheus knows of it', () => valueOf('openbao_backup_last_success_timestamp_seconds'));
  expect(Number(made)).toBe(Date.parse(time) / 1_000);
  expect(Number(await valueOf('openbao_backup_leader_hold_seconds'))).toBe(leaderSeconds);
  expect(leaderSeconds > 0).toBe(source?.role === 'leader');
});

test('every panel of the dashboard has something to show', async () => {
  // Rehearsals have a test of their own.
  const panels = Object.entries(PANELS).flatMap(([row, some]) => (row === 'Rehearsals' ? [] : some));
  for (const { title, query } of panels) {
    const chosen = query.replaceAll('$namespace', space().name).replaceAll('$name', 'bao');
    await until(`"${title}" shows something`, async () => (await prometheus().query(chosen)).length > 0);
  }
});

test('an alert fires while the store refuses, until a run succeeds', async () => {
  const wrong = { ...store().credentials, secretAccessKey: 'not-the-right-one' };
  await space().apply(desired(Secret, { metadata: { name: 's3' }, stringData: wrong }));
  await backUp('refused');
  await until('there is an alert', async () => (await alerts()).includes('OpenBaoBackupStoreUnreachable'));
  expect(await alerts()).toEqual(['OpenBaoBackupStoreUnreachable']);

  await space().apply(store().secret('s3'));
  await backUp('accepted');
  await until('there is no alert', async () => (await alerts()).length === 0);
});

describe('`helm test`', () => {
  const helm = (...args: readonly string[]): Promise<string> => run('helm', [...args, `--namespace=${space().name}`]);

  // A release that does nothing but look here: others have clusters too, in any state.
  beforeAll(async () => {
    const values = ['tenancy=SingleNamespace', 'crds.install=false', 'controller.replicas=0'];
    await helm('install', 'look', CHART, ...values.map((value) => `--set=${value}`));
  });
  // Some of it belongs to no namespace.
  afterAll(() => helm('uninstall', 'look'));

  test('passes while a cluster serves, and fails when it is sealed', async () => {
    const look = (): Promise<string> => helm('test', 'look', '--logs');
    expect(await look()).toContain(`${space().name}/bao: is unsealed and ready`);
    await bao().request('POST', 'sys/seal');
    await bao().until('is sealed', ({ sealed }) => sealed === true);
    await expect(look()).rejects.toThrow(`${space().name}/bao: a member is sealed`);
  });
});
