import { expect, test } from '@jest/globals';
import { sleep } from '../../../src/base/time.ts';
import { formatBytes } from '../../../src/base/units.ts';
import { ConfigMap, CronJob, Role, Service, ServiceAccount, StatefulSet } from '../../../src/kube/kinds.ts';
import type { Kind, KubeObject } from '../../../src/kube/object.ts';
import { OpenBaoClusters } from '../../../src/model/clusters.ts';
import { send } from '../../servers/http.ts';
import { shared } from '../../servers/shared.ts';
import { applyCluster, chooseEmptyStart, untilCondition } from '../harness/managed.ts';
import { TestNamespace } from '../harness/namespace.ts';
import { CONTROLLER, operatorSpace, RELEASE } from '../harness/release.ts';

const CLUSTERS = 30;
/** How long to watch for unwanted changes, in milliseconds. */
const WATCHED_MS = 20_000;
const KINDS: readonly Kind<KubeObject>[] = [
  OpenBaoClusters,
  StatefulSet,
  Service,
  ServiceAccount,
  ConfigMap,
  Role,
  CronJob,
];

const space = shared(() => TestNamespace.create('restart'));

/** Every object that the operator makes or writes to, with its version. */
async function versions(): Promise<string[]> {
  const lists = await Promise.all(KINDS.map((kind) => space().client.list(kind, { namespace: space().name })));
  return lists.flat().map(({ kind, metadata }) => `${kind} ${metadata.name} ${metadata.resourceVersion}`);
}

/** The sum of a metric of the operator over all its labels. */
async function metric(host: string, name: string): Promise<number> {
  const text = (await send(`http://${host}/metrics`)).body.toString();
  const values = text.split('\n').filter((line) => line.startsWith(name));
  return values.reduce((sum, line) => sum + Number(line.split(' ').at(-1)), 0);
}

test('a restarted operator changes nothing in idle clusters, and sends few requests', async () => {
  const backup = { jwtAuthRole: 'backup', target: { bucket: 'nowhere' } };
  const names = Array.from({ length: CLUSTERS }, (_none, index) => `idle-${index}`);
  // The pods are unschedulable: only the objects matter here.
  for (const name of names) await applyCluster(space(), name, { nodeSelector: { nowhere: 'yes' }, backup });
  for (const name of names) await chooseEmptyStart(space(), name);
  for (const name of names)
    await untilCondition(space(), name, { type: 'Ready', status: 'False', reason: 'MembersMissing' });
  await using operator = await operatorSpace();
  await sleep(5_000);
  const before = await versions();

  await operator.kubectl('rollout', 'restart', `deployment/${RELEASE.name}`);
  await operator.kubectl('rollout', 'status', `deployment/${RELEASE.name}`);
  await using telemetry = await operator.forward(CONTROLLER, 8080);
  const requests = (): Promise<number> => metric(telemetry.host, 'openbao_operator_kube_requests_total');
  const reconciles = (): Promise<number> =>
    metric(telemetry.host, 'openbao_operator_reconciles_total{controller="cluster",outcome="done"}');
  while ((await reconciles()) < CLUSTERS) await sleep(500);
  await sleep(WATCHED_MS);
  expect(await versions()).toEqual(before);

  const first = await requests();
  await sleep(WATCHED_MS);
  const perMinute = ((await requests()) - first) * (60_000 / WATCHED_MS);
  const memory = formatBytes(await metric(telemetry.host, 'process_resident_memory_bytes'));
  process.stderr.write(`With ${CLUSTERS} idle clusters: ${perMinute} requests a minute, ${memory}\n`);
  // Half of them renew the lease.
  expect(perMinute).toBeLessThanOrEqual(2 * CLUSTERS);
});
