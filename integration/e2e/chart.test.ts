import { cp, mkdtemp, readFile, rm, writeFile } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { describe, expect, test } from '@jest/globals';
import { parse, stringify } from 'yaml';
import { packageChart, renderManifests } from '../../scripts/release/helm.ts';
import { run } from '../../scripts/run.ts';
import { KINDS } from '../../src/api/kinds.ts';
import type { ClusterRole, Pod } from '../../src/kube/kinds.ts';
import type { KubeObject } from '../../src/kube/object.ts';
import { selectorOf } from '../../src/model/names.ts';
import { parsed } from '../chart/manifests.ts';

const CHART = join(import.meta.dirname, '../../chart');
const PROMETHEUS = ['ServiceMonitor', 'PrometheusRule'];
const WITH_PROMETHEUS = [...PROMETHEUS, 'PodMonitor'].map((kind) => `--api-versions=monitoring.coreos.com/v1/${kind}`);

/** Renders the chart. A Helm built from its Go module has no default Kubernetes version. */
const render = (...values: readonly string[]): Promise<string> => renderAs('bao', CHART, ...values);

const renderAs = (release: string, chart: string, ...values: readonly string[]): Promise<string> =>
  run('helm', ['template', release, chart, '--kube-version=1.34', ...values.map(asOption)]);

const asOption = (value: string): string => (value.startsWith('--') ? value : `--set=${value}`);

const objects = async (...values: readonly string[]): Promise<KubeObject[]> => parsed(await render(...values));

const kindsOf = (all: readonly KubeObject[]): (string | undefined)[] => all.map(({ kind }) => kind);

/** Runs `work` with a temporary folder. */
async function inFolder(work: (folder: string) => Promise<void>): Promise<void> {
  const folder = await mkdtemp(join(tmpdir(), 'chart-'));
  try {
    await work(folder);
  } finally {
    await rm(folder, { recursive: true });
  }
}

/** A copy of the chart, to change files in it. */
async function copyChart(folder: string): Promise<string> {
  await cp(CHART, folder, { recursive: true, dereference: true });
  return folder;
}

type PodSpec = NonNullable<Pod['spec']>;

/** The specs of all pods that the chart makes. */
function podsOf(all: readonly KubeObject[]): PodSpec[] {
  return all.flatMap((object) => {
    const { spec } = object as {
      readonly spec?: PodSpec & { readonly template?: { readonly spec?: PodSpec } };
    };
    const pod = object.kind === 'Pod' ? spec : spec?.template?.spec;
    return pod === undefined ? [] : [pod];
  });
}

test('the chart passes the lint of Helm', async () => {
  expect(await run('helm', ['lint', CHART, '--strict'])).toContain('0 chart(s) failed');
});

test('Helm shows the README and where the chart is from, without a warning', async () => {
  const lines: string[] = [];
  const shown = await run('helm', ['show', 'all', CHART], { onLine: (line) => lines.push(line) });
  expect(lines.filter((line) => /symbolic link/i.test(line))).toEqual([]);
  for (const part of ['home: https://', 'sources:', 'artifacthub.io/crds:', '## Values']) {
    expect(shown).toContain(part);
  }
});

test('the CRDs are installed with the chart and kept on uninstall by default', async () => {
  const crds = (text: string): number => text.split('kind: CustomResourceDefinition').length - 1;
  const standard = await render();
  expect(crds(standard)).toBe(KINDS.length);
  expect(standard.split('helm.sh/resource-policy: keep')).toHaveLength(KINDS.length + 1);
  expect(await render('crds.keep=false')).not.toContain('resource-policy');
  expect(crds(await render('crds.install=false'))).toBe(0);
});

test.each(['', 'crds.keep=null', 'crds.install=null', 'crds=null'])(
  'with %j, Helm, Argo CD and Flux keep the CRDs',
  async (value) => {
    const all = await objects(...(value === '' ? [] : [value]));
    const annotations = all
      .filter(({ kind }) => kind === 'CustomResourceDefinition')
      .map(({ metadata }) => metadata?.annotations);
    expect(annotations).toEqual(
      KINDS.map(() => ({
        'helm.sh/resource-policy': 'keep',
        'argocd.argoproj.io/sync-options': 'Prune=false,Delete=false',
        'kustomize.toolkit.fluxcd.io/prune': 'disabled',
      })),
    );
  },
);

test('deleting the install.yaml of a release deletes no CRD and no namespace', async () => {
  const files = await renderManifests(CHART);
  const [kept, operator] = [files['crds.yaml'], files['install.yaml']].map((text) => new Set(kindsOf(parsed(text))));
  for (const kind of ['Namespace', 'CustomResourceDefinition'])
    expect([kept?.has(kind), operator?.has(kind)]).toEqual([true, false]);
  // kubectl deletes in this order, so the policy is still there to refuse the CRDs.
  const whole = kindsOf(await objects());
  expect(whole.lastIndexOf('CustomResourceDefinition')).toBeLessThan(whole.indexOf('ValidatingAdmissionPolicy'));
});

test('the default version reaches the CRD and the operator', async () => {
  const text = await render('openbao.defaultVersion=1.2.3');
  expect(text).toContain('default: "1.2.3"\n');
  expect(text).toContain('self.spec.version != "1.2.3" || oldSelf.status.version.startsWith("1.2.3")');
  expect(text).toMatch(/OPERATOR_OPENBAO_VERSION\n\s+value: 1\.2\.3\n/);
});

test('a version with a digest, as Flux makes it, restarts nothing and fits into labels', () =>
  inFolder(async (folder) => {
    const chart = await copyChart(folder);
    const file = join(chart, 'Chart.yaml');
    const written = await readFile(file, 'utf8');
    const withVersion = async (version: string): Promise<KubeObject[]> => {
      await writeFile(file, written.replace(/(?<=^version: ).*/m, version));
      return parsed(await renderAs('bao', chart));
    };
    const all = await withVersion('0.1.0+8c8e2d2f1a3b');
    for (const { metadata } of all) {
      expect(String(metadata?.labels?.['helm.sh/chart'])).toMatch(
        /^openbao-operator-0\.1\.0_8c8e2d2f1a3b$|^undefined$/,
      );
    }
    expect(podsOf(await withVersion('0.1.0+000000000000'))).toEqual(podsOf(all));
  }));

test('an operator for a single namespace has two rights elsewhere: to have tokens reviewed, and to find the Kubernetes API', async () => {
  const single = await render('tenancy=SingleNamespace', 'crds.install=false');
  expect(single.match(/^kind: (ClusterRole|ClusterRoleBinding|ValidatingAdmission\w+)$/gm)?.sort()).toEqual([
    ...['kind: ClusterRole', 'kind: ClusterRole'],
    ...['kind: ClusterRoleBinding', 'kind: ClusterRoleBinding'],
  ]);
  const all = await objects('tenancy=SingleNamespace');
  const rights = all.filter(({ kind }) => kind === 'ClusterRole').flatMap((role) => (role as ClusterRole).rules);
  expect(rights).toHaveLength(2);
  expect(rights).toEqual(
    expect.arrayContaining([
      { apiGroups: ['authentication.k8s.io'], resources: ['tokenreviews'], verbs: ['create'] },
      {
        apiGroups: ['discovery.k8s.io'],
        resources: ['endpointslices'],
        resourceNames: ['kubernetes'],
        verbs: ['get'],
      },
    ]),
  );
  expect(single).not.toContain('component: provisioner');
  await expect(render('tenancy=single')).rejects.toThrow('single is none of Automatic, Required, SingleNamespace');
});

test('operators for single namespaces can coexist', async () => {
  const outside = async (namespace: string): Promise<string[]> => {
    const all = await objects('crds.install=false', 'tenancy=SingleNamespace', `--namespace=${namespace}`);
    const others = all.filter(({ metadata }) => metadata?.namespace !== namespace);
    return others.map(({ kind, metadata }) => `${kind ?? ''} ${metadata?.name ?? ''}`);
  };
  const one = await outside('team-a');
  const other = await outside('team-b');
  expect(one).toHaveLength(4);
  expect(one.filter((object) => other.includes(object))).toEqual([]);
});

test('a list of namespaces gives rights in each of them, and in no other', async () => {
  const all = await objects('watchNamespaces={team-a,team-b}', '--namespace=home');
  const given = all.filter(({ kind, metadata }) => kind === 'Role' && metadata?.name?.endsWith('-clusters'));
  expect(given.map(({ metadata }) => metadata?.namespace)).toEqual(['team-a', 'team-b']);
  const places = new Set(all.map(({ metadata }) => metadata?.namespace));
  expect([...places].sort()).toEqual(['home', 'team-a', 'team-b', undefined]);
  const watching = podsOf(all).map(({ containers: [main] }) => [
    main?.name,
    main?.env?.find(({ name }) => name === 'WATCH_NAMESPACES')?.value,
  ]);
  expect(watching).toEqual(
    expect.arrayContaining([
      ['controller', 'team-a,team-b'],
      ['check', 'team-a,team-b'],
    ]),
  );
});

test('the cluster that the notes suggest is one that will be served', async () => {
  const notes = (tenancy: string): Promise<string> =>
    run('helm', [
      ...['install', 'notes', CHART, '--dry-run', '--namespace=apart'],
      ...['crds.install=false', `tenancy=${tenancy}`].map(asOption),
    ]);
  expect(await notes('Automatic')).toMatch(/kubectl apply --filename - <<'EOF'\napi.*\nkind: OpenBaoCluster/);
  expect(await notes('Required')).toMatch(/<<'EOF'\napi.*\nkind: OpenBaoTenant[^]*---\napi.*\nkind: OpenBaoCluster/);
  const single = await notes('SingleNamespace');
  for (const verb of ['apply', 'wait', 'port-forward']) {
    expect(single).toContain(`kubectl ${verb} --namespace apart `);
  }
});

test.each([
  ['iamge.tag=1', "additional properties 'iamge' not allowed"],
  ['openbao.defaultVersion=latest', 'openbao.defaultVersion: "latest" is not a version'],
  ['platform=ocp', 'platform: ocp is none of auto, kubernetes, openshift'],
  ['controller.replcas=2', "at '/controller': additional properties 'replcas' not allowed"],
  ['controller.replicas=two', "at '/controller/replicas': got string, want integer"],
  ['--kube-version=1.29', 'chart requires kubeVersion: >=1.30.0-0'],
  ['image.tag=2026', "at '/image/tag': got number, want string"],
  ['image.pullPolicy=true', "at '/image/pullPolicy': got boolean, want string"],
  ['controller.extraEnv.LEVEL=2', "at '/controller/extraEnv': got object, want array"],
  ['controller.extraEnv[0]=LEVEL', "at '/controller/extraEnv/0': got string, want object"],
  ['controller.extraEnv[0].value=2', "at '/controller/extraEnv/0': missing property 'name'"],
  ['controller.serviceAccount.create=false', 'controller.serviceAccount.name: is empty, and create is false'],
])('%s is refused', async (value, message) => {
  await expect(render(value)).rejects.toThrow(message);
});

test.each([
  [[], false],
  [['--api-versions=security.openshift.io/v1'], true],
  [['--api-versions=security.openshift.io/v1', 'platform=kubernetes'], false],
  [['platform=openshift'], true],
])('with %j the operator leaves user IDs to the platform: %s', async (values, isAssigned) => {
  expect((await render('crds.install=false', ...values)).includes('OPERATOR_PLATFORM')).toBe(isAssigned);
});

test('one registry, pull secrets and digests reach every image', async () => {
  const digest = `sha256:${'0'.repeat(64)}`;
  const text = await render(
    'crds.install=false',
    'global.imageRegistry=registry.example.com',
    'global.imagePullSecrets[0].name=keys',
    'image.repository=openbao/openbao-operator',
    'executor.image.repository=openbao/backup-executor',
    ...['image', 'executor.image'].map((image) => `${image}.digest=${digest}`),
    `openbao.image.digests.1\\.2\\.3=${digest}`,
  );
  const images = [...text.matchAll(/\S*openbao\/(?:openbao-operator|backup-executor|openbao)\b\S*/g)];
  expect(new Set(images.map(([image]) => image.replace(/v\d.*@/, 'v@')))).toEqual(
    new Set([
      `registry.example.com/openbao/openbao-operator:v@${digest}`,
      `registry.example.com/openbao/backup-executor:v@${digest}`,
      'registry.example.com/openbao/openbao',
    ]),
  );
  expect(text).toContain(`value: 1.2.3@${digest}`);
  expect(text).toMatch(/OPERATOR_IMAGE_PULL_SECRETS\n\s+value: keys/);
  const pods = text.split('serviceAccountName:').length - 1;
  expect(text.split(/imagePullSecrets:\s+- name: keys/)).toHaveLength(pods + 1);
});

test('booleans and numbers from --set become strings where Kubernetes needs strings', async () => {
  const all = await objects(
    ...WITH_PROMETHEUS,
    'crds.install=false',
    'commonLabels.cost-center=4711',
    'controller.podLabels.batch=10000000',
    'controller.podAnnotations.sidecar\\.istio\\.io/inject=false',
    'controller.nodeSelector.gpu=true',
    'controller.extraEnv[0].name=LEVEL',
    'controller.extraEnv[0].value=2',
    'metrics.serviceMonitor.labels.shard=1',
  );
  for (const { metadata } of all) expect(metadata?.labels).toMatchObject({ 'cost-center': '4711' });
  const controller = all.find(
    ({ kind, metadata }) => kind === 'Deployment' && !metadata?.name?.endsWith('provisioner'),
  );
  expect(controller).toMatchObject({
    spec: {
      template: {
        metadata: {
          labels: { batch: '10000000' },
          annotations: { 'sidecar.istio.io/inject': 'false' },
        },
        spec: {
          nodeSelector: { gpu: 'true' },
          containers: [{ env: expect.arrayContaining([{ name: 'LEVEL', value: '2' }]) }],
        },
      },
    },
  });
  const monitor = all.find(({ kind }) => kind === 'ServiceMonitor');
  expect(monitor).toMatchObject({ metadata: { labels: { shard: '1' } } });
});

/** The kind of value at each place of an object. */
function shapeOf(value: unknown): unknown {
  if (Array.isArray(value)) return value.map(shapeOf);
  if (value === null || typeof value !== 'object') return typeof value;
  return Object.fromEntries(Object.entries(value).map(([name, part]) => [name, shapeOf(part)]));
}

test('names that look like numbers or booleans stay names', async () => {
  const named = async (release: string, namespace: string, name: string): Promise<unknown> => {
    const values = ['image.repository', 'nameOverride', 'fullnameOverride', 'watchNamespaces[0]'];
    const set = values.map((value) => `--set-string=${value}=${name}`);
    const options = [...WITH_PROMETHEUS, 'metrics.podMonitor.enabled=true', 'networkPolicy.enabled=true'];
    return shapeOf(parsed(await renderAs(release, CHART, `--namespace=${namespace}`, ...options, ...set)));
  };
  const usual = await named('release', 'namespace', 'name');
  expect(await named('123', '456', '789')).toEqual(usual);
  expect(await named('true', 'null', '0')).toEqual(usual);
});

test('all pods run on Linux, without variables for Services, and with the configured placement', async () => {
  const pods = podsOf(
    await objects(
      'controller.tolerations[0].operator=Exists',
      'provisioner.tolerations[0].operator=Exists',
      'controller.nodeSelector.disk=ssd',
      'provisioner.nodeSelector.disk=ssd',
    ),
  );
  expect(pods).toHaveLength(4);
  for (const pod of pods) {
    expect(pod).toMatchObject({
      enableServiceLinks: false,
      nodeSelector: { 'kubernetes.io/os': 'linux', disk: 'ssd' },
      tolerations: [{ operator: 'Exists' }],
    });
  }
});

test('the operator leaves a dead node after 30 seconds, unless its tolerations say otherwise', async () => {
  const own = { key: 'node.kubernetes.io/not-ready', operator: 'Exists' };
  const values = Object.entries(own).map(([name, value]) => `controller.tolerations[0].${name}=${value}`);
  const controller = podsOf(await objects(...values)).find(({ containers: [main] }) => main?.name === 'controller');
  expect(controller?.tolerations).toEqual([
    own,
    { key: 'node.kubernetes.io/unreachable', operator: 'Exists', effect: 'NoExecute', tolerationSeconds: 30 },
  ]);
});

test('duplicate variables and pull secrets appear once', async () => {
  const pods = podsOf(
    await objects(
      ...['global.imagePullSecrets[0]=keys', 'global.imagePullSecrets[1].name=keys'],
      ...['OPERATOR_EXECUTOR_IMAGE', 'LEVEL', 'LEVEL'].flatMap((name, index) => [
        `controller.extraEnv[${index}].name=${name}`,
        `controller.extraEnv[${index}].value=${index}`,
      ]),
    ),
  );
  const controller = pods.find(({ containers: [main] }) => main?.name === 'controller');
  const env = controller?.containers[0]?.env ?? [];
  expect(new Set(env.map(({ name }) => name)).size).toBe(env.length);
  expect(env).toEqual(
    expect.arrayContaining([
      { name: 'OPERATOR_EXECUTOR_IMAGE', value: '0' },
      { name: 'LEVEL', value: '2' },
    ]),
  );
  expect(controller?.imagePullSecrets).toEqual([{ name: 'keys' }]);
});

test('the pods of hooks get no sidecar, with which they would not end', async () => {
  const all = await objects('crds.install=false', 'controller.podLabels.team=x');
  const [job, pod] = ['Job', 'Pod'].map((kind) => all.find((object) => object.kind === kind));
  const metadata = {
    labels: { 'sidecar.istio.io/inject': 'false' },
    annotations: { 'linkerd.io/inject': 'disabled' },
  };
  expect(pod).toMatchObject({ metadata });
  expect(job).toMatchObject({ spec: { template: { metadata } } });
  expect(job).toMatchObject({ spec: { template: { metadata: { labels: { team: 'x' } } } } });
});

test('pull secrets may be listed by name alone, and a registry be copied with its https://', async () => {
  const usual = await render('global.imagePullSecrets[0].name=keys', 'global.imageRegistry=registry.example.com');
  expect(await render('global.imagePullSecrets[0]=keys', 'global.imageRegistry=https://registry.example.com/')).toBe(
    usual,
  );
});

test('the package of a release has Artifact Hub annotations', () =>
  inFolder(async (folder) => {
    const file = await packageChart(folder);
    expect(await run('helm', ['lint', file, '--strict'])).toContain('0 chart(s) failed');
    const { annotations } = parse(await run('helm', ['show', 'chart', file])) as {
      readonly annotations: Readonly<Record<string, string>>;
    };
    const images = parse(annotations['artifacthub.io/images'] ?? '') as { readonly name: string }[];
    expect(images.map(({ name }) => name)).toEqual(['openbao-operator', 'backup-executor', 'openbao']);
  }));

test('as a subchart it accepts foreign global values and an enabled switch', () =>
  inFolder(async (folder) => {
    const dependency = { name: 'openbao-operator', version: '*', condition: 'openbao-operator.enabled' };
    const chart = { apiVersion: 'v2', name: 'platform', version: '1.0.0', dependencies: [dependency] };
    await cp(CHART, join(folder, 'charts/openbao-operator'), { recursive: true, dereference: true });
    await writeFile(join(folder, 'Chart.yaml'), stringify(chart));
    const values = {
      global: { cattle: { clusterId: 'x' }, imageRegistry: 'registry.example.com' },
      // null removes a default.
      'openbao-operator': {
        enabled: true,
        image: { repository: 'openbao/openbao-operator' },
        controller: { replicas: 2, podLabels: null },
      },
    };
    await writeFile(join(folder, 'values.yaml'), stringify(values));
    const text = await run('helm', ['template', 'bao', folder, '--kube-version=1.34']);
    expect(text).toContain('image: registry.example.com/openbao/openbao-operator:v');
    expect(text).toContain('replicas: 2');
  }));

test('two or more replicas are evicted one after the other, by default', async () => {
  const budgets = async (...values: string[]): Promise<unknown[]> =>
    (await objects('crds.install=false', ...values)).filter(({ kind }) => kind === 'PodDisruptionBudget');
  expect(await budgets()).toEqual([]);
  expect(await budgets('controller.replicas=2')).toMatchObject([{ spec: { maxUnavailable: 1 } }]);
  const [budget] = await budgets('controller.replicas=3', 'controller.podDisruptionBudget.minAvailable=2');
  expect(budget).toMatchObject({ spec: { minAvailable: 2 } });
  expect(budget).not.toHaveProperty('spec.maxUnavailable');
});

describe('for Prometheus', () => {
  test('there are a ServiceMonitor and alerts where their kinds exist, and only there', async () => {
    expect(kindsOf(await objects())).not.toEqual(expect.arrayContaining(PROMETHEUS));
    const all = await objects(...WITH_PROMETHEUS, 'metrics.prometheusRule.labels.release=x');
    expect(kindsOf(all)).toEqual(expect.arrayContaining(PROMETHEUS));
    const rule = all.find(({ kind }) => kind === 'PrometheusRule');
    expect(rule).toMatchObject({
      metadata: { labels: { release: 'x' } },
      spec: { groups: expect.any(Array) },
    });
  });

  test('a PodMonitor scrapes members in the watched namespaces', async () => {
    const monitor = async (...values: string[]): Promise<unknown> =>
      (await objects(...WITH_PROMETHEUS, ...values)).find(({ kind }) => kind === 'PodMonitor');
    expect(await monitor()).toBeUndefined();
    const selector = { matchLabels: selectorOf('', 'server') };
    delete selector.matchLabels['app.kubernetes.io/instance'];
    const spec = { selector, namespaceSelector: { any: true } };
    expect(await monitor('metrics.podMonitor.enabled=true')).toMatchObject({ spec });
    expect(await monitor('metrics.podMonitor.enabled=true', 'watchNamespaces={team}')).toMatchObject({
      spec: { selector, namespaceSelector: { matchNames: ['team'] } },
    });
  });

  test('alerts link to the configured runbook URL', async () => {
    const url = 'https://git.example.com/runbooks';
    const text = await render(...WITH_PROMETHEUS, `metrics.prometheusRule.runbookUrl=${url}/`);
    expect(text).toContain(`runbook_url: ${url}/backup-failed.md`);
  });

  test('the dashboard is for the sidecar of Grafana', async () => {
    const all = await objects('metrics.dashboard.enabled=true');
    const dashboard = all.find(({ metadata }) => metadata?.labels?.grafana_dashboard === '1') as {
      readonly data?: Record<string, string>;
    };
    expect(JSON.parse(dashboard.data?.['openbao.json'] ?? '')).toHaveProperty('panels');
  });
});
