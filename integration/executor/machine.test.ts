import { mkdir, mkdtemp, readFile, rename, rm, writeFile } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join, resolve } from 'node:path';
import { expect, test } from '@jest/globals';
import { stringify } from 'yaml';
import { ensurePrometheus } from '../../scripts/prometheus.ts';
import { run } from '../../scripts/run.ts';
import { authority } from '../../src/base/testing/certificates.ts';
import { throttle } from '../faults/body-faults.ts';
import { FaultProxy } from '../faults/proxy.ts';
import { PrometheusServer } from '../monitoring/prometheus.ts';
import { LocalServer } from '../servers/local-server.ts';
import { Machines } from '../servers/machines.ts';
import { until } from '../servers/until.ts';
import { type Run, type RunningExecutor, startExecutor } from './program.ts';

/** A machine with the files of docs/systemd, whose store is a folder. */
class Host implements AsyncDisposable {
  readonly #folder: string;
  readonly bucket: string;
  readonly metrics: string;

  private constructor(folder: string) {
    this.#folder = folder;
    this.bucket = join(folder, 'backups');
    this.metrics = join(folder, 'openbao.prom');
  }

  static async start(): Promise<Host> {
    const host = new Host(await mkdtemp(join(tmpdir(), 'machine-')));
    await mkdir(host.bucket);
    await writeFile(join(host.#folder, 'ca.pem'), (await authority()).pem);
    return host;
  }

  /** Starts the executor with the arguments of a line in the documentation. */
  async start(
    line: string,
    { nodes, token }: Pick<Machines, 'token'> & { readonly nodes: readonly { readonly address: string }[] },
  ): Promise<RunningExecutor> {
    const settings = {
      address: nodes.map(({ address }) => address),
      'ca-file': join(this.#folder, 'ca.pem'),
      provider: 'file',
      bucket: this.bucket,
      cluster: 'production',
      'health-silence': '30s',
      'metrics-file': this.metrics,
    };
    const config = join(this.#folder, 'config.yaml');
    await writeFile(config, stringify(settings));
    const args = line.replace('/etc/backup-executor.yaml', config).split(' ');
    return startExecutor({ args, env: { BAO_TOKEN: token, BACKUP_CONFIG: config } });
  }

  /** Does what the timer does. */
  async backUp(machines: Machines): Promise<Run> {
    const service = await readFile(resolve('docs/systemd/backup-executor.service'), 'utf8');
    const [, line = ''] = /^ExecStart=\S+ (.+)$/m.exec(service) ?? [];
    return (await this.start(line, machines)).ended;
  }

  async [Symbol.asyncDispose](): Promise<void> {
    await rm(this.#folder, { recursive: true });
  }
}

/** The labels of the alert that a missing store leads to. */
const ALERT =
  'alertname="OpenBaoBackupStoreUnreachable",cause="bucket-missing",' +
  'namespace="default",name="production",severity="warning"';

/**
 * A Prometheus that has been restarted. Before, it had seen the alert for eleven minutes: one has to last for ten
 * before it fires.
 * @param metrics address of a node exporter
 */
async function prometheusAfter11Minutes(metrics: string, folder: string): Promise<PrometheusServer> {
  const now = Math.floor(Date.now() / 1_000);
  const history = join(folder, 'history.txt');
  const samples = [60, 5].map((age) => `ALERTS_FOR_STATE{${ALERT}} ${now - 660} ${now - age}`);
  await writeFile(history, ['# TYPE ALERTS_FOR_STATE gauge', ...samples, '# EOF', ''].join('\n'));
  const { promtool } = await ensurePrometheus();
  const data = join(folder, 'data');
  await run(promtool, ['tsdb', 'create-blocks-from', 'openmetrics', history, data]);
  // As in the manual.
  const rules = await run('sed', ['/name: openbao-clusters/,$d', 'chart/files/alerts.yaml']);
  await writeFile(join(folder, 'backup-alerts.yaml'), rules);
  const config = {
    global: { scrape_interval: '1s', evaluation_interval: '6s' },
    rule_files: [join(folder, 'backup-alerts.yaml')],
    scrape_configs: [{ job_name: 'node', static_configs: [{ targets: [new URL(metrics).host] }] }],
  };
  return PrometheusServer.start(config, data);
}

test('Prometheus warns while the store of a machine is away, by the metrics that its service writes', async () => {
  await using source = await Machines.start(1);
  await using host = await Host.start();
  expect(await host.backUp(source)).toMatchObject({
    exitCode: 0,
    stderr: '',
    report: { backup: { kind: 'scheduled' } },
  });
  await rename(host.bucket, `${host.bucket}-away`);
  expect((await host.backUp(source)).exitCode).toBe(23);
  expect(await readFile(host.metrics, 'utf8')).toMatch(/openbao_backup_last_success_timestamp_seconds\{/);

  // It gives out the file as the node exporter does.
  await using exporter = await LocalServer.start((_request, response) => {
    response.setHeader('content-type', 'text/plain; version=0.0.4');
    void readFile(host.metrics).then((text) => response.end(text));
  });
  await using prometheus = await prometheusAfter11Minutes(exporter.address, resolve(host.metrics, '..'));
  const alerts = async (): Promise<string[]> =>
    (await prometheus.query('ALERTS')).map(({ metric }) => `${metric.alertname ?? ''} ${metric.alertstate ?? ''}`);
  await until('the alert fires', async () => (await alerts()).includes('OpenBaoBackupStoreUnreachable firing'));
  expect(await alerts()).toEqual(['OpenBaoBackupStoreUnreachable firing']);

  await rename(`${host.bucket}-away`, host.bucket);
  expect((await host.backUp(source)).exitCode).toBe(0);
  await until('there is no alert', async () => (await alerts()).length === 0);
});

test('three servers with a Shamir seal are restored into new ones, whose listener has to give the upload more time', async () => {
  await using host = await Host.start();
  let backup: { readonly key: string; readonly token: string; readonly bytes: number };
  {
    await using source = await Machines.start(3);
    await source.request('POST', 'sys/mounts/secret', { type: 'kv' });
    await source.request('POST', 'secret/a', { value: 'of the old servers' });
    const { report } = await host.backUp(source);
    backup = { key: source.key, token: source.token, bytes: report?.backup?.bytes ?? 0 };
  }
  await using target = await Machines.start(3);
  /** Restores over a line on which the upload takes 33 seconds: a listener gives up after 30. */
  const restore = async (meanwhile?: () => Promise<void>): Promise<Run> => {
    await using lines = new AsyncDisposableStack();
    const slowly = async ({ address }: { readonly address: string }): Promise<FaultProxy> => {
      const line = lines.use(await FaultProxy.start(address));
      line.inject({
        when: ({ method, path }) => method === 'POST' && path.includes('/raft/snapshot'),
        request: throttle(backup.bytes / 33),
      });
      return line;
    };
    const nodes = await Promise.all(target.nodes.map(slowly));
    const executor = await host.start('restore latest --wait=30m --force', { nodes, token: target.token });
    await meanwhile?.();
    return await executor.ended;
  };

  expect(await restore()).toMatchObject({
    exitCode: 41,
    stderr: expect.stringContaining('set http_read_timeout = "60m" in the listener of each server'),
  });
  for (const node of target.nodes) await node.configureListener({ http_read_timeout: '10m' });
  await target.unsealAll();
  const restored = await restore(async () => {
    await until('the servers are sealed', async () => {
      const states = await Promise.all(target.nodes.map((node) => node.state()));
      return states.every((state) => state === 'sealed');
    });
    // Time for the executor to see it.
    await new Promise((done) => setTimeout(done, 3_000));
    await target.unsealAll(backup.key);
  });
  expect(restored).toMatchObject({ exitCode: 0, report: { restored: { standbysToRestart: [] } } });
  expect(restored.stderr.match(/: is sealed\. .*bao operator unseal -address=https:\S+$/gm)).toHaveLength(3);
  for (const node of target.nodes) {
    const read = () => target.request('GET', 'secret/a', undefined, { token: backup.token, node });
    // A standby redirects until it is connected to the new leader.
    const secret = await until(`${node.name} serves`, read);
    expect(secret).toMatchObject({ data: { value: 'of the old servers' } });
  }
});
