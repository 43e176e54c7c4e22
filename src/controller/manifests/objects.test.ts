import { readFile } from 'node:fs/promises';
import { expect, test } from '@jest/globals';
import { ConfigMap, Secret, StatefulSet } from '../../kube/kinds.ts';
import { OperatorFixture } from '../testing/operator-fixture.ts';
import { CONFIGURATION_FILE } from './configuration.ts';

type Template = NonNullable<StatefulSet['spec']>['template'];

const ONE_FILE = ['bao', 'server', '-config=/openbao/config/server.json'];

const templateIn = (kube: OperatorFixture): Template | undefined => kube.get(StatefulSet, 'bao')?.spec?.template;
const commandIn = (kube: OperatorFixture) => templateIn(kube)?.spec?.containers[0]?.command;

test('members get an hour to read a large database', async () => {
  const kube = new OperatorFixture();
  kube.putCluster('bao', {});
  await kube.reconcile('bao');
  expect(templateIn(kube)?.spec?.containers[0]?.startupProbe).toMatchObject({
    periodSeconds: 1,
    failureThreshold: 3_600,
  });
});

test('an upgrade of the operator alone restarts no member: their template is that of the last release', async () => {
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

test('members restart for another timing of Raft', async () => {
  const kube = new OperatorFixture();
  kube.putSealKey('bao');
  kube.putCluster('bao', {}, { initialized: true });
  await kube.reconcile('bao');
  const before = templateIn(kube)?.metadata?.annotations;
  kube.putCluster('bao', { raft: { performanceMultiplier: 5 } }, { initialized: true });
  await kube.reconcile('bao');
  expect(kube.get(ConfigMap, 'bao-config')?.data?.[CONFIGURATION_FILE]).toContain('"performance_multiplier": 5');
  expect(templateIn(kube)?.metadata?.annotations).not.toEqual(before);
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
