/**
 * Measures one operator that has many clusters to manage: `make bench-scale`, or `node integration/bench/scale.ts 200`
 * for 200 namespaces with two clusters each. Their pods never start: it is the operator and the Kubernetes API that are
 * measured.
 *
 * It makes a cluster of its own with kind, and removes it afterwards. KUBECONFIG names another one, which must not have
 * the operator; what is made there stays. OPERATOR_IMAGE measures another version.
 */
import { chmod, mkdtemp, rm, writeFile } from 'node:fs/promises';
import { type AddressInfo, connect as connectTo, createServer } from 'node:net';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { APP_IMAGES, buildAppImages } from '../../scripts/app-images.ts';
import { ensureEngine } from '../../scripts/engine.ts';
import { ensureCluster } from '../../scripts/kind.ts';
import { deleteCluster } from '../../scripts/kind/cluster.ts';
import { step } from '../../scripts/progress.ts';
import { run } from '../../scripts/run.ts';
import { script } from '../../scripts/script.ts';
import { ensureTool } from '../../scripts/tools.ts';
import { DEFAULT_AUDIENCE } from '../../src/api/audience.ts';
import { sleep } from '../../src/base/time.ts';
import { RESYNC_INTERVAL_MS } from '../../src/controller/model/maintenance-schedule.ts';
import { KubeClient } from '../../src/kube/client.ts';
import { connectToKubernetes } from '../../src/kube/connect.ts';
import { Deployment, Namespace } from '../../src/kube/kinds.ts';
import type { KubeManifest, KubeObject } from '../../src/kube/object.ts';
import { OpenBaoClusters } from '../../src/model/clusters.ts';
import { Grants } from '../../src/provisioner/grants.ts';
import { printHeader, printRow } from './table.ts';

const CLUSTER = 'openbao-scale';
const RELEASE = { namespace: 'openbao-system', name: 'openbao-operator' } as const;
const CLUSTERS_EACH = 2;
/** What the chart allows the operator by default, in MiB. */
const MEMORY_LIMIT = 256;
/** Milliseconds that the figures are taken over: each cluster is reconciled once in them. */
const MEASURED_MS = Number(process.env.MEASURED_SECONDS ?? RESYNC_INTERVAL_MS / 1_000) * 1_000;

/** A running operator. */
interface Operator {
  /** Open connections to the Kubernetes API. */
  readonly connections: () => number;
  /** The sum of a metric over all its labels that match. */
  readonly metric: (line: RegExp) => Promise<number>;
  readonly restart: () => Promise<void>;
}

async function waitForClusters(operator: Operator, clusters: number, title: string): Promise<void> {
  await step(title, async (at) => {
    for (;;) {
      const done = await operator.metric(/^openbao_operator_reconciles_total.*"cluster".*"done"/);
      const waiting = await operator.metric(/^openbao_operator_queue_depth.*"cluster"/);
      const memory = (await operator.metric(/^process_resident_memory_bytes/)) / 2 ** 20;
      at(`${waiting} waiting, ${operator.connections()} connections, ${memory.toFixed(0)} MiB`);
      if (done >= clusters && waiting === 0) return;
      await sleep(2_000);
    }
  });
}

/** Seconds that an operator needs for clusters that are there already. */
async function measureRestart(operator: Operator, clusters: number): Promise<string> {
  const start = performance.now();
  await operator.restart();
  await waitForClusters(operator, clusters, 'Restart the operator, and wait for the same');
  return ((performance.now() - start) / 1_000).toFixed(0);
}

async function measure(operator: Operator, clusters: number): Promise<string[]> {
  const state = async (): Promise<number[]> => [
    await operator.metric(/^openbao_operator_kube_requests_total/),
    await operator.metric(/^process_cpu_seconds_total/),
  ];
  await waitForClusters(operator, clusters, 'Wait until each cluster is reconciled');
  return step(`Measure for ${MEASURED_MS / 1_000} s`, async () => {
    await sleep(60_000);
    const [requests = 0, cpu = 0] = await state();
    await sleep(MEASURED_MS);
    const [requestsLater = 0, cpuLater = 0] = await state();
    const memory = await operator.metric(/^process_resident_memory_bytes/);
    const perMinute = (requestsLater - requests) / (MEASURED_MS / 60_000);
    return [
      String(operator.connections()),
      (memory / 2 ** 20).toFixed(0),
      (((cpuLater - cpu) / (MEASURED_MS / 1_000)) * 100).toFixed(1),
      perMinute.toFixed(0),
      (perMinute / clusters).toFixed(2),
    ];
  });
}

/** Makes namespaces with clusters, and gives the operator its rights there as the provisioner does. */
async function fill(client: KubeClient, namespaces: number, signal: AbortSignal): Promise<void> {
  const account = RELEASE.name;
  const grants = new Grants(client, {
    role: `${RELEASE.name}-tenant`,
    account,
    operatorNamespace: RELEASE.namespace,
  });
  await step(`Make ${namespaces} namespaces`, async (at) => {
    for (let index = 0; index < namespaces; index += 1) {
      const namespace = `scale-${index}`;
      at(namespace);
      await client.apply(Namespace, { metadata: { name: namespace } }, signal);
      await grants.reconcileRoleBinding(namespace, true, signal);
      for (let number = 0; number < CLUSTERS_EACH; number += 1) {
        const spec = {
          nodeSelector: { nowhere: 'yes' },
          backup: { jwtAuthRole: 'backup', target: { bucket: 'nowhere' } },
        };
        const metadata = { namespace, name: `bao-${number}` };
        await client.apply<KubeObject>(OpenBaoClusters, { metadata, spec } as KubeManifest<KubeObject>, signal);
      }
    }
  });
}

/**
 * Runs the operator in a container, as it would run in a pod, with the connections to the Kubernetes API counted on the
 * way.
 */
async function startOperator(
  client: KubeClient,
  server: URL,
  ca: string,
  cleanUp: AsyncDisposableStack,
): Promise<Operator> {
  const folder = await mkdtemp(join(tmpdir(), 'scale-'));
  cleanUp.defer(() => rm(folder, { recursive: true }));
  const token = await client.createToken(RELEASE, { audience: DEFAULT_AUDIENCE, seconds: 7_200 });
  await writeFile(join(folder, 'ca.crt'), ca);
  await writeFile(join(folder, 'token'), token);
  // The operator runs as another user.
  await chmod(folder, 0o755);

  let connections = 0;
  const counter = createServer((near) => {
    const far = connectTo(Number(server.port || 443), server.hostname);
    connections += 1;
    near.on('close', () => (connections -= 1));
    for (const [end, other] of [
      [near, far],
      [far, near],
    ] as const) {
      end.on('error', () => undefined).on('close', () => other.destroy());
      end.pipe(other);
    }
  });
  await new Promise<void>((listening) => counter.listen(0, '127.0.0.1', listening));
  cleanUp.defer(() => {
    counter.close();
  });

  const deployment = await client.get(Deployment, RELEASE);
  const given = deployment?.spec?.template.spec?.containers[0]?.env ?? [];
  const telemetry = 18_080;
  const env = {
    ...Object.fromEntries(given.flatMap(({ name, value }) => (value === undefined ? [] : [[name, value]]))),
    POD_NAME: 'scale',
    POD_NAMESPACE: RELEASE.namespace,
    KUBERNETES_SERVICE_HOST: '127.0.0.1',
    KUBERNETES_SERVICE_PORT: String((counter.address() as AddressInfo).port),
    TELEMETRY_PORT: String(telemetry),
  };
  const container = await run('docker', [
    ...['run', '--detach', '--network=host', `--memory=${MEMORY_LIMIT}m`, `--memory-swap=${MEMORY_LIMIT}m`],
    `--volume=${folder}:/var/run/secrets/kubernetes.io/serviceaccount:ro`,
    ...Object.entries(env).map(([name, value]) => `--env=${name}=${value}`),
    ...[process.env.OPERATOR_IMAGE ?? APP_IMAGES['openbao-operator'], 'controller'],
  ]);
  cleanUp.defer(async () => {
    await run('docker', ['rm', '--force', container]);
  });
  const inspect = (): Promise<string> =>
    run('docker', ['inspect', '--format={{.State.Status}}{{if .State.OOMKilled}}, out of memory{{end}}', container]);
  return {
    connections: () => connections,
    restart: async () => {
      await run('docker', ['restart', container]);
    },
    async metric(line) {
      for (;;) {
        const state = await inspect();
        if (state !== 'running')
          throw new Error(`the operator has ended: ${state}\n${await run('docker', ['logs', '--tail=3', container])}`);
        try {
          const text = await (await fetch(`http://127.0.0.1:${telemetry}/metrics`)).text();
          const lines = text.split('\n').filter((each) => line.test(each));
          return lines.reduce((sum, each) => sum + Number(each.split(' ').at(-1)), 0);
        } catch {
          await sleep(500);
        }
      }
    },
  };
}

async function main([count = '200']: readonly string[]): Promise<void> {
  const namespaces = Number(count);
  if (!Number.isInteger(namespaces) || namespaces < 1) throw new Error(`${count}: give a number of namespaces`);
  await ensureEngine();
  if (process.env.OPERATOR_IMAGE === undefined) await buildAppImages();
  await using cleanUp = new AsyncDisposableStack();
  const own = process.env.KUBECONFIG === undefined ? await ensureCluster({ name: CLUSTER, workers: 0 }) : undefined;
  if (own !== undefined) cleanUp.defer(() => deleteCluster(own));
  const KUBECONFIG = own?.kubeconfig ?? process.env.KUBECONFIG;
  const connection = await connectToKubernetes({ KUBECONFIG });
  const client = new KubeClient(connection, { agent: 'bench' });
  cleanUp.defer(() => client.close());
  const helm = await ensureTool('helm');
  const none = ['controller', 'provisioner'].map((part) => `--set=${part}.replicas=0`);
  await run(
    helm,
    [
      ...['upgrade', '--install', RELEASE.name, join(import.meta.dirname, '../../chart')],
      ...[`--namespace=${RELEASE.namespace}`, '--create-namespace', '--no-hooks', ...none],
    ],
    { env: { KUBECONFIG: KUBECONFIG ?? '' } },
  );
  await fill(client, namespaces, AbortSignal.timeout(3_600_000));
  const { ca } = await connection.credentials();
  const operator = await startOperator(client, connection.server, String(ca), cleanUp);
  const clusters = namespaces * CLUSTERS_EACH;
  const figures = [...(await measure(operator, clusters)), await measureRestart(operator, clusters)];
  printHeader(
    'namespaces',
    'clusters',
    'connections',
    'memory MiB',
    'CPU %',
    'requests/min',
    'per cluster',
    'restart s',
  );
  printRow(count, String(clusters), ...figures);
}

if (import.meta.main) await script(() => main(process.argv.slice(2)));
