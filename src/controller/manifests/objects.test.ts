import { readFile } from 'node:fs/promises';
import { expect, test } from '@jest/globals';
import { ConfigMap, Secret, StatefulSet } from '../../kube/kinds.ts';
import { OperatorFixture } from '../testing/operator-fixture.ts';
import { CONFIGURATION_FILE } from './configuration.ts';

type Template = NonNullable<StatefulSet['spec']>['template'];

/** What the first release of the operator makes pods of, for a cluster that asks for nothing but version 2.4.0. */
const RELEASED = JSON.parse(
  await readFile(new URL('./testing/released-template.json', import.meta.url), 'utf8'),
) as Template;

/** The rest of the spec cannot be changed, so it is the present one. */
async function releasedSpec(): Promise<object> {
  const kube = new OperatorFixture();
  kube.putCluster('bao', {});
  await kube.reconcile('bao');
  return { ...kube.get(StatefulSet, 'bao')?.spec, replicas: 3, template: RELEASED };
}
const RELEASED_SPEC = await releasedSpec();

const ONE_FILE = ['bao', 'server', '-config=/openbao/config/server.json'];

/** A cluster of the first release, after the operator was upgraded and has reconciled it. */
async function afterUpgrade(changes: object = {}): Promise<OperatorFixture> {
  const kube = new OperatorFixture();
  kube.putSealKey('bao');
  const { metadata } = kube.putCluster('bao', { version: '2.4.0', ...changes }, { initialized: true });
  const annotations = { 'openbao.org/applied': 'cluster:0', 'openbao.org/image': 'openbao:2.4.0' };
  const owner = { apiVersion: 'openbao.org/v1alpha1', kind: 'OpenBaoCluster', controller: true };
  kube.put(StatefulSet, {
    metadata: {
      name: 'bao',
      annotations,
      ownerReferences: [{ ...owner, name: 'bao', uid: metadata.uid }],
    },
    spec: RELEASED_SPEC,
  });
  await kube.reconcile('bao');
  return kube;
}

/** Reconciles a StatefulSet that lacks what only this release writes. */
async function asEarlierRelease(kube: OperatorFixture): Promise<void> {
  const annotations = { 'openbao.org/pod-defaults': null, 'openbao.org/applied': 'cluster:0' };
  const containers = templateIn(kube)?.spec?.containers.map((each) => ({
    ...each,
    startupProbe: { ...each.startupProbe, failureThreshold: 300 },
  }));
  const spec = { template: { spec: { containers } } };
  kube.api.patch(StatefulSet, { namespace: kube.namespace, name: 'bao' }, { metadata: { annotations }, spec });
  await kube.reconcile('bao');
}

const templateIn = (kube: OperatorFixture): Template | undefined => kube.get(StatefulSet, 'bao')?.spec?.template;
const commandIn = (kube: OperatorFixture) => templateIn(kube)?.spec?.containers[0]?.command;

test('an upgrade of the operator alone leaves members as they are', async () => {
  const kube = await afterUpgrade();
  expect(JSON.parse(JSON.stringify(templateIn(kube)))).toEqual(RELEASED);
});

test('an upgrade of the operator alone keeps a certificate with names that were asked for once', async () => {
  const kube = new OperatorFixture();
  const names = (extraNames: string[]) => ({ version: '2.4.0', tls: { extraNames } });
  const certificate = () => kube.get(Secret, 'bao-tls')?.data?.['tls.crt'];
  kube.putCluster('bao', names(['bao.example.com']), { initialized: true });
  kube.putSealKey('bao');
  await kube.reconcile('bao');
  const before = certificate();
  const set = kube.get(StatefulSet, 'bao');
  kube.putCluster('bao', names([]), { initialized: true });
  kube.put(StatefulSet, { ...set, metadata: { ...set?.metadata, name: 'bao' }, spec: { ...RELEASED_SPEC } });
  await kube.reconcile('bao');
  expect(before).toBeDefined();
  expect(certificate()).toBe(before);
});

test.each([
  ['setting', { configuration: { disable_standby_reads: true } }],
  ['version', { version: '2.4.4' }],
])('members that restart for another %s get their configuration as one file', async (_what, changes) => {
  expect(commandIn(await afterUpgrade(changes))).toEqual(ONE_FILE);
});

test('new members, and those that restart anyway, get an hour to read a large database', async () => {
  const fresh = new OperatorFixture();
  fresh.putCluster('bao', {});
  await fresh.reconcile('bao');
  const restarted = [await afterUpgrade({ version: '2.4.4' }), await afterUpgrade({ podAnnotations: { a: 'b' } })];
  for (const kube of [fresh, ...restarted]) {
    await kube.reconcile('bao');
    expect(templateIn(kube)?.spec?.containers[0]?.startupProbe).toMatchObject({
      periodSeconds: 1,
      failureThreshold: 3_600,
    });
  }
});

test('members of a spec without newer fields are made byte for byte as before there were any', async () => {
  const kube = new OperatorFixture();
  kube.putSealKey('bao');
  const spec = {
    version: '2.6.2',
    replicas: 5,
    configuration: { log_level: 'info', telemetry: [{ disable_hostname: true }] },
    resources: { requests: { cpu: '500m' } },
    tolerations: [{ key: 'vault', operator: 'Exists' }],
    nodeSelector: { pool: 'a' },
    priorityClassName: 'high',
    topologySpreadConstraints: [{ maxSkew: 1, topologyKey: 'zone', whenUnsatisfiable: 'DoNotSchedule' }],
    podLabels: { team: 'a' },
    podAnnotations: { note: 'b' },
    imagePullSecrets: [{ name: 'pull' }],
    storage: { size: '20Gi', storageClassName: 'fast' },
  };
  kube.putCluster('bao', spec, { initialized: true });
  await kube.reconcile('bao');
  await asEarlierRelease(kube);
  const before = await readFile(new URL('./testing/members-before.json', import.meta.url), 'utf8');
  expect(JSON.stringify(kube.get(StatefulSet, 'bao')?.spec)).toBe(JSON.stringify(JSON.parse(before)));
});

test.each([
  [undefined, { requests: { cpu: '100m' } }],
  [{ requests: { memory: '1Gi' } }, { requests: { memory: '1Gi', cpu: '100m' } }],
  [{ requests: { cpu: 0 } }, { requests: { cpu: 0 } }],
  [{ limits: { cpu: '50m' } }, { limits: { cpu: '50m' } }],
])('members of a new cluster with the resources %j get %j, and spread', async (resources, expected) => {
  const kube = new OperatorFixture();
  kube.putCluster('bao', { resources });
  await kube.reconcile('bao');
  await kube.reconcile('bao');
  const { containers, affinity } = templateIn(kube)?.spec ?? {};
  expect(containers?.[0]?.resources).toEqual(expected);
  const terms = affinity?.podAntiAffinity?.preferredDuringSchedulingIgnoredDuringExecution;
  expect(terms?.map(({ podAffinityTerm }) => podAffinityTerm.topologyKey)).toEqual([
    'kubernetes.io/hostname',
    'topology.kubernetes.io/zone',
  ]);
});

test('members restart for another timing of Raft, and get no request that they did not have', async () => {
  const kube = await afterUpgrade({ raft: { performanceMultiplier: 5 } });
  expect(kube.get(ConfigMap, 'bao-config')?.data?.[CONFIGURATION_FILE]).toContain('"performance_multiplier": 5');
  expect(templateIn(kube)?.metadata?.annotations).not.toEqual(RELEASED.metadata?.annotations);
  expect(templateIn(kube)?.spec?.containers[0]?.resources).toBeUndefined();
});

test('an audit device with options only is one that OpenBao can read', async () => {
  const kube = new OperatorFixture();
  const options = { file_path: 'stdout' };
  const described = { description: 'all', options };
  kube.putCluster('bao', { configuration: { audit: [{ file: { plain: { options }, described } }] } });
  await kube.reconcile('bao');
  const { data } = kube.get(ConfigMap, 'bao-config') ?? {};
  expect(JSON.parse(data?.[CONFIGURATION_FILE] ?? '{}')).toMatchObject({
    audit: [{ file: { plain: { description: '', options }, described } }],
  });
});

test('a new cluster is set up with one file that contains all of its configuration', async () => {
  const kube = new OperatorFixture();
  kube.putCluster('bao', { configuration: { disable_standby_reads: true } });
  await kube.reconcile('bao');
  expect(commandIn(kube)).toEqual(ONE_FILE);
  const encoded = kube.get(Secret, 'bao-bootstrap')?.data?.[CONFIGURATION_FILE] ?? '';
  const first = JSON.parse(Buffer.from(encoded, 'base64').toString()) as object;
  const later = JSON.parse(kube.get(ConfigMap, 'bao-config')?.data?.[CONFIGURATION_FILE] ?? '') as object;
  expect(first).toMatchObject({ ...later, initialize: expect.any(Array) as unknown });
});
