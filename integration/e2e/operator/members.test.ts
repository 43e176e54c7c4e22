import { expect, test } from '@jest/globals';
import { APP_IMAGES } from '../../../scripts/app-images.ts';
import { desired } from '../../../src/kube/apply.ts';
import { Job, Pod, PodDisruptionBudget, Secret, ServiceAccount } from '../../../src/kube/kinds.ts';
import { hasAuditVolume } from '../../../src/model/audit-volume.ts';
import { isReady } from '../../../src/model/members.ts';
import { shared } from '../../servers/shared.ts';
import { until } from '../../servers/until.ts';
import { endOf } from '../harness/job.ts';
import { ManagedCluster } from '../harness/managed.ts';
import { TestNamespace } from '../harness/namespace.ts';
import { StoreInCluster } from '../harness/stores/store.ts';

const IMAGE = APP_IMAGES['backup-executor'];
const AUDIT = { name: 'audit', mountPath: '/openbao/audit' };
const KEYS = { name: 'keys', mountPath: '/openbao/keys' };
const IDENTITY = { 'example.com/role': 'seal' };

/** Prints what comes into the audit log, until it is terminated. */
const SHIP = `
  const { readFileSync } = require('node:fs');
  let shown = 0;
  process.on('SIGTERM', () => process.exit());
  setInterval(() => {
    try {
      const log = readFileSync('/openbao/audit/audit.log');
      process.stdout.write(log.subarray(shown));
      shown = log.length;
    } catch {}
  }, 500);`;

const backup = {
  podAnnotations: { 'linkerd.io/inject': 'disabled' },
  env: [{ name: 'BACKUP_MIN_RATE', value: '0' }],
  nodeSelector: { 'kubernetes.io/os': 'linux' },
  tolerations: [{ key: 'batch', operator: 'Exists' as const }],
  priorityClassName: 'system-cluster-critical',
};

const space = shared(() => TestNamespace.create('members'));
const store = shared(() => StoreInCluster.open('s3'));
const bao = shared(async () => {
  await space().apply(
    desired(Secret, {
      metadata: { name: 'texts' },
      stringData: { greeting: 'hello', direct: 'db.example.com' },
    }),
  );
  return ManagedCluster.start(space(), 'bao', {
    replicas: 3,
    serviceAccountTemplate: { metadata: { annotations: IDENTITY } },
    configuration: { audit: [{ file: { shipped: { options: { file_path: '/openbao/audit/audit.log' } } } }] },
    resources: { limits: { memory: '512Mi' } },
    env: [
      { name: 'GOMEMLIMIT', valueFrom: { resourceFieldRef: { resource: 'limits.memory' } } },
      { name: 'GREETING', valueFrom: { secretKeyRef: { name: 'texts', key: 'greeting' } } },
      // Nothing listens there, so each request that is sent to it fails.
      { name: 'HTTPS_PROXY', value: 'http://127.0.0.1:1' },
      { name: 'no_proxy', valueFrom: { secretKeyRef: { name: 'texts', key: 'direct' } } },
    ],
    volumes: [
      { name: 'audit', emptyDir: {} },
      { name: 'keys', emptyDir: {} },
    ],
    volumeMounts: [AUDIT, { ...KEYS, readOnly: true }],
    initContainers: [
      {
        name: 'fetch',
        image: IMAGE,
        command: ['/app/node', '--eval', "require('node:fs').writeFileSync('/openbao/keys/key', 'fetched')"],
        volumeMounts: [KEYS],
      },
    ],
    sidecars: [
      {
        name: 'ship',
        image: IMAGE,
        command: ['/app/node', '--eval', SHIP],
        env: [{ name: 'NODE_EXTRA_CA_CERTS', value: '/tls/ca.crt' }],
        volumeMounts: [AUDIT, { name: 'tls', mountPath: '/tls', readOnly: true }],
      },
    ],
    network: {
      service: { type: 'NodePort', externalTrafficPolicy: 'Local' },
      services: [{ name: 'reads', members: 'Standbys' }],
      listener: { unauthenticatedMetricsAccess: true, xForwardedForAuthorizedAddrs: ['10.0.0.0/8'] },
    },
    backup: { ...(await store().backupFrom(space())), ...backup },
  });
});

/** The response to a sidecar that trusts the CA of the cluster. */
function ask(url: string): Promise<string> {
  const program = `fetch('${url}').then((response) => response.text()).then(console.log)`;
  return space().kubectl('exec', 'bao-0', '--container=ship', '--', '/app/node', '--eval', program);
}

test('members serve with variables, files and containers of the user, and one of these ships the audit log', async () => {
  await bao().setSecret('shipped', 'value');
  const inside = 'echo $GREETING $GOMEMLIMIT; cat /openbao/keys/key';
  const output = await space().kubectl('exec', 'bao-0', '--container=openbao', '--', 'sh', '-c', inside);
  expect(output.split('\n')).toEqual(['hello 536870912', 'fetched']);
  const logs = () => space().kubectl('logs', '--container=ship', '--selector=openbao-active=true', '--tail=-1');
  await until('the audit log is shipped', async () => (await logs()).includes('/shipped'));
});

test('members with a proxy reach the Kubernetes API directly, and keep the exceptions of the user', async () => {
  await space().kubectl('wait', 'obc/bao', '--for=condition=OperatorAccess', '--timeout=60s');
  const inside = 'echo $KUBERNETES_SERVICE_HOST; echo $NO_PROXY; echo $no_proxy';
  const output = await space().kubectl('exec', 'bao-0', '--container=openbao', '--', 'sh', '-c', inside);
  const [api, ...lists] = output.split('\n');
  const exempt: unknown = expect.arrayContaining(['db.example.com', api, `.${space().name}.svc`]);
  expect(lists.map((list) => list.split(','))).toEqual([exempt, exempt]);
});

test('a further Service leads to standbys, and metrics need no token', async () => {
  const reads = `https://bao-reads.${space().name}.svc:8200`;
  expect(JSON.parse(await ask(`${reads}/v1/sys/health?standbyok=true`))).toMatchObject({ standby: true });
  expect(await ask(`${reads}/v1/sys/metrics?format=prometheus`)).toContain('vault_core_unsealed');
});

test('a cloud knows the members, sealed ones block no drain, and the cluster cannot be scaled to zero', async () => {
  const ref = { namespace: space().name, name: 'bao' };
  expect((await space().client.get(ServiceAccount, ref))?.metadata.annotations).toMatchObject(IDENTITY);
  const budget = await space().client.get(PodDisruptionBudget, ref);
  expect(budget?.spec?.unhealthyPodEvictionPolicy).toBe('AlwaysAllow');
  const scaled = space().kubectl('scale', 'obc/bao', '--replicas=0');
  await expect(scaled).rejects.toThrow('supported values: "1", "3", "5"');
});

test('a backup runs with the placement and settings of spec.backup', async () => {
  await space().kubectl('create', 'job', '--from=cronjob/bao-backup', 'by-hand');
  const { uid } = await endOf(space(), 'by-hand');
  const job = await space().client.get(Job, { namespace: space().name, name: 'by-hand' });
  expect(job?.status?.succeeded).toBe(1);
  const labels = `batch.kubernetes.io/controller-uid=${uid}`;
  const [pod] = await space().client.list(Pod, { namespace: space().name, labels });
  const { podAnnotations: annotations, env, tolerations, ...placed } = backup;
  expect(pod).toMatchObject({ metadata: { annotations }, spec: placed });
  expect(pod?.spec?.tolerations).toEqual(expect.arrayContaining(tolerations));
  expect(pod?.spec?.containers[0]?.env).toEqual(expect.arrayContaining(env));
});

test('AUDIT-4: a running cluster gets audit volumes, on which a log is rotated and outlives its pod', async () => {
  await bao().change({
    auditStorage: { size: '100Mi' },
    shareProcessNamespace: true,
    volumes: [{ name: 'keys', emptyDir: {} }],
    volumeMounts: [{ ...KEYS, readOnly: true }],
  });
  for (const name of ['bao-0', 'bao-1', 'bao-2'])
    await space().until(Pod, name, 'has its audit volume', (pod) => hasAuditVolume(pod) && isReady(pod));
  const labels = 'openbao-active=true';
  const leaders = () => space().client.list(Pod, { namespace: space().name, labels });
  await until('one member leads', async () => (await leaders()).length === 1);
  const { name = '', uid } = (await leaders())[0]?.metadata ?? {};
  const inside = (script: string) => space().kubectl('exec', name, '--container=openbao', '--', 'sh', '-c', script);
  const rotate = `
    const fs = require('node:fs');
    fs.renameSync('/openbao/audit/audit.log', '/openbao/audit/audit.log.1');
    const isServer = (id) =>
      /^\\d+$/.test(id) && fs.readFileSync('/proc/' + id + '/cmdline', 'utf8').startsWith('bao\\0server');
    process.kill(Number(fs.readdirSync('/proc').find(isServer)), 'SIGHUP');`;
  const has = async (file: string) =>
    (await inside(`test -s /openbao/audit/${file} && echo yes || true`)).includes('yes');
  await until('the leader has logged a request', () => has('audit.log'));
  await space().kubectl('exec', name, '--container=ship', '--', '/app/node', '--eval', rotate);
  await until('it opens a new file', async () => (await inside('ls /openbao/audit')).split(/\s/).includes('audit.log'));
  await space().kubectl('delete', 'pod', name);
  await space().until(Pod, name, 'is back', (pod) => pod.metadata.uid !== uid && isReady(pod));
  expect(await has('audit.log.1')).toBe(true);
});
