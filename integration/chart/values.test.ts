/** Values as people write them, rendered without a cluster. */
import { cp, mkdtempDisposable, readFile, writeFile } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { describe, expect, test } from '@jest/globals';
import { stringify } from 'yaml';
import { readValues } from '../../scripts/docs/values.ts';
import type { Deployment } from '../../src/kube/kinds.ts';
import type { KubeObject } from '../../src/kube/object.ts';
import { parsed, template } from './manifests.ts';

const CHART = join(import.meta.dirname, '../../chart');
const MONITORING = ['PodMonitor', 'PrometheusRule', 'ServiceMonitor'];
const ALL_ON = ['serviceMonitor', 'podMonitor', 'prometheusRule'].map((name) => `--set=metrics.${name}.enabled=true`);
/** What Helm knows only from a cluster. */
const IN_CLUSTER = '--api-versions=apps/v1/Deployment';

const render = (...options: string[]): Promise<string> =>
  template('bao', CHART, '--set=crds.install=false', ...options);

async function renderFile(values: string): Promise<string> {
  await using folder = await mkdtempDisposable(join(tmpdir(), 'values-'));
  await writeFile(join(folder.path, 'values.yaml'), values);
  return await template('bao', CHART, `--values=${join(folder.path, 'values.yaml')}`);
}

async function renderAsSubchart(values: object, alias?: string): Promise<KubeObject[]> {
  await using folder = await mkdtempDisposable(join(tmpdir(), 'parent-'));
  const dependencies = [{ name: 'openbao-operator', version: '*', alias }];
  await cp(CHART, join(folder.path, 'charts/openbao-operator'), { recursive: true, dereference: true });
  await writeFile(
    join(folder.path, 'Chart.yaml'),
    stringify({ apiVersion: 'v2', name: 'all', version: '1.0.0', dependencies }),
  );
  await writeFile(join(folder.path, 'values.yaml'), stringify(values));
  return parsed(await template('bao', folder.path));
}

const monitoringIn = (text: string): unknown[] =>
  parsed(text)
    .map(({ kind = '' }) => kind)
    .filter((kind) => MONITORING.includes(kind))
    .sort();

describe('monitors and alerts', () => {
  test.each([
    ['are rendered if the values ask for them', ALL_ON, MONITORING],
    ['are rendered if their group is named', ['--api-versions=monitoring.coreos.com/v1'], MONITORING.slice(1)],
    ['are left out in a cluster that would refuse them', [...ALL_ON, IN_CLUSTER], []],
    [
      'are rendered kind by kind in a cluster with some of their CRDs',
      [IN_CLUSTER, '--api-versions=monitoring.coreos.com/v1,monitoring.coreos.com/v1/ServiceMonitor'],
      ['ServiceMonitor'],
    ],
  ])('%s', async (_title, options, kinds) => {
    expect(monitoringIn(await render(...options))).toEqual(kinds);
  });

  test('that are left out by default are named in the output, with the value that adds them', async () => {
    const text = await render();
    expect(monitoringIn(text)).toEqual([]);
    expect(text).toMatch(/^# .*PrometheusRule.* metrics\.prometheusRule\.enabled=true/m);
  });
});

const SECTIONS = readValues(await readFile(join(CHART, 'values.yaml'), 'utf8')).flatMap(({ name, parts }) => [
  ...(parts.length > 0 ? [`${name}:`] : []),
  ...parts.filter((part) => part.parts.length > 0).map((part) => `${name}:\n  ${part.name}:`),
]);

test.each(SECTIONS)('%j with only comments below gives all objects, or a plain refusal', async (values) => {
  const outcome = await renderFile(`${values}\n    # later\n`).then(
    (text) => parsed(text).map(({ kind }) => kind),
    String,
  );
  const path = values.replaceAll(/:\s*/g, '.').slice(0, -1);
  if (typeof outcome === 'string') expect(outcome).toContain(`${path}: is blank or null`);
  else expect(outcome).toEqual(expect.arrayContaining(['Deployment', 'CustomResourceDefinition']));
});

test.each([
  ['kubernetesAuth: [bao]', 'kubernetesAuth[0]: "bao" is not an OpenBaoCluster: write its namespace and name'],
  ['watchNamespaces: [""]', 'watchNamespaces[0]: "" is not the name of a namespace'],
  ['watchNamespaces: [a, "b,c"]', 'watchNamespaces[1]: "b,c" is not the name of a namespace'],
  ['global: { imagePullSecrets: ["a,b"] }', 'global.imagePullSecrets: "a,b" is not the name of a Secret'],
  ['global: { imageRegistry: "oci://example.com" }', 'global.imageRegistry: "oci://example.com" is not a registry'],
  ['image: { repository: "team/operator:v1" }', 'image.repository: "team/operator:v1" is not a repository'],
  ['executor: { image: { repository: "" } }', 'executor.image.repository: "" is not a repository'],
  ['image: { tag: "v1+2" }', 'image.tag: "v1+2" is not a tag'],
  ['image: { digest: "0a1b" }', 'image.digest: "0a1b" is not a digest'],
  ['openbao: { image: { digests: { 2.6.2: latest } } }', 'openbao.image.digests.2.6.2: "latest" is not a digest'],
  ['image: { pullPolicy: always }', 'image.pullPolicy: "always" is not one of'],
  ['fullnameOverride: Open Bao', 'fullnameOverride: "Open Bao" is not the name of an object'],
  ['commonLabels: { team: Platform Team }', 'the label team: "Platform Team" is not the value of a label'],
  ['controller: { podLabels: { app: { kubernetes: x } } }', 'escape the dots in its name'],
  ['metrics: { serviceMonitor: { interval: 30 seconds } }', 'metrics.serviceMonitor.interval: "30 seconds" is not'],
  ['networkPolicy: { enabled: true, egress: }', 'networkPolicy.egress: is blank'],
  [
    'provisioner: { serviceAccount: { name: bao-openbao-operator } }',
    'already creates bao-openbao-operator for the controller',
  ],
])('%s is refused', async (values, message) => {
  await expect(renderFile(values)).rejects.toThrow(message);
});

test('images are taken as registries and update tools write them', async () => {
  const digest = `sha256:${'0'.repeat(64)}`;
  const text = await render(
    '--set=image.repository=Registry.example.com:5000/team_a/operator',
    `--set=image.tag=v1.2.3@${digest}`,
  );
  expect(text).toContain(`image: Registry.example.com:5000/team_a/operator:v1.2.3@${digest}`);
});

const NAME = /^[a-z0-9][a-z0-9.-]*[a-z0-9]$/;

test.each(['1st', 'bao.prod'])('the release %s gets a Service with a valid name', async (release) => {
  const service = parsed(await template(release, CHART)).find(({ kind }) => kind === 'Service');
  expect(service?.metadata?.name).toMatch(/^[a-z][a-z0-9-]*$/);
});

describe('as a subchart', () => {
  test.each(['openbaoOperator', 'bao_operator'])('with the alias %s, all objects have valid names', async (alias) => {
    const names = (await renderAsSubchart({}, alias)).map(({ metadata }) => metadata?.name ?? '');
    expect(names.filter((name) => !NAME.test(name))).toEqual([]);
  });

  test.each([{ imageRegistry: null, imagePullSecrets: null }, { imagePullSecrets: ['', { name: '' }, null] }, null])(
    'the global values %j of the parent mean none',
    async (global) => {
      expect(await renderAsSubchart({ global })).toEqual(await renderAsSubchart({}));
    },
  );

  test.each([
    [{ 'openbao-operator': { metrics: null } }, 'metrics: is blank'],
    [{ global: { imagePullSecrets: ['My Keys'] } }, 'global.imagePullSecrets: "My Keys" is not'],
  ])('%j is refused', async (values, message) => {
    await expect(renderAsSubchart(values)).rejects.toThrow(message);
  });
});

test.each([
  ['team/name', 'mirror.example.com/team/name'],
  ['my.name', 'mirror.example.com/my.name'],
  ['team/my.group/name', 'mirror.example.com/team/my.group/name'],
  ['quay.io/team/name', 'quay.io/team/name'],
  ['registry:5000/name', 'registry:5000/name'],
  ['localhost/name', 'localhost/name'],
])('with global.imageRegistry, the repository %s has one registry: %s', async (repository, expected) => {
  const values = ['image', 'executor.image', 'openbao.image'].map((each) => `--set=${each}.repository=${repository}`);
  const text = await render('--set=global.imageRegistry=mirror.example.com', ...values);
  expect(new Set(text.match(new RegExp(`[^\\s"]*${repository}`, 'g')))).toEqual(new Set([expected]));
});

describe.each(['controller', 'provisioner'])('the resources of the %s', (component) => {
  async function resourcesWith(...values: string[]): Promise<unknown> {
    const text = await render(...values.map((value) => `--set=${component}.resources.${value}`));
    const containers = parsed(text).flatMap((one) =>
      one.kind === 'Deployment' ? ((one as Deployment).spec?.template.spec?.containers ?? []) : [],
    );
    return containers.find(({ name }) => name === component)?.resources;
  }

  test.each<[string[], object]>([
    [['limits.cpu=10m', 'limits.memory=64Mi'], { requests: { cpu: '10m', memory: '64Mi' } }],
    [['limits.cpu=0.01', 'limits.memory=0.09G'], { requests: { cpu: '0.01', memory: '0.09G' } }],
    [['requests.memory=1Gi'], { requests: { memory: '1Gi' }, limits: { memory: '1Gi' } }],
  ])('give way to %j where they are defaults', async (values, expected) => {
    expect(await resourcesWith(...values)).toMatchObject(expected);
  });

  test('keep their requests below a larger limit', async () => {
    const { requests } = (await resourcesWith()) as { requests: object };
    expect(await resourcesWith('limits.cpu=1', 'limits.memory=1Gi')).toMatchObject({ requests });
  });

  test('stay as a user wrote them, even where Kubernetes refuses that', async () => {
    const expected = { requests: { cpu: 2 }, limits: { cpu: 1 } };
    expect(await resourcesWith('requests.cpu=2', 'limits.cpu=1')).toMatchObject(expected);
  });
});
