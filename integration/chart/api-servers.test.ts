/** What users apply, on real API servers of the oldest supported Kubernetes and of the newest one that can be had. */
import { readFile } from 'node:fs/promises';
import { join } from 'node:path';
import { beforeAll, describe, expect, test } from '@jest/globals';
import { IMAGES } from '../../emulators/images.ts';
import { renderManifests } from '../../scripts/release/helm.ts';
import { GROUP } from '../../src/api/cluster/resource.ts';
import { merge, SMALLEST } from '../../src/api/testing/examples.ts';
import { chooseEmptyStart } from '../../src/controller/cluster/init/testing/searches.ts';
import { OperatorFixture } from '../../src/controller/testing/operator-fixture.ts';
import { CronJob, PodDisruptionBudget, Service, StatefulSet } from '../../src/kube/kinds.ts';
import type { KubeObject } from '../../src/kube/object.ts';
import { KubeApiServer } from '../servers/kube-api.ts';
import { shared } from '../servers/shared.ts';
import { until } from '../servers/until.ts';
import { parsed, publishedManifests } from './manifests.ts';

const CHART = join(import.meta.dirname, '../../chart');
const INSTALL = ['openbao-operator', CHART, '--namespace=openbao-system'];

const versionOf = (image: string): string => image.replace(/.*:/, '');

/** As JSON, and without the empty lists that no server stores. */
const withoutEmptyLists = (value: unknown): unknown =>
  JSON.parse(
    JSON.stringify(value, (_name, part: unknown) => (Array.isArray(part) && part.length === 0 ? undefined : part)),
  );

test('the oldest API server is the oldest version that the chart and the manual promise', async () => {
  const [, minor] = /^v(\d+\.\d+)/.exec(versionOf(IMAGES.oldestApiServer)) ?? [];
  expect(await readFile(join(CHART, 'Chart.yaml'), 'utf8')).toContain(`kubeVersion: '>=${minor}.0-0'`);
  expect(await readFile(join(CHART, '../docs/start/installation.md'), 'utf8')).toContain(`| ${minor} and newer |`);
});

describe.each([IMAGES.oldestApiServer, IMAGES.newestApiServer].map((image) => [versionOf(image), image]))(
  'Kubernetes %s',
  (version, image) => {
    const server = shared(() => KubeApiServer.start(image));
    const admit = (object: KubeObject) => server().apply(object, { dryRun: true });
    const inDefault = (object: KubeObject) => merge(object, { metadata: { namespace: 'default' } });

    beforeAll(async () => {
      await server().helm('install', ...INSTALL, '--create-namespace');
      await until('the new kinds are served', () => admit(SMALLEST));
    });

    test('helm install succeeds', async () => {
      expect(await server().read('/version')).toMatchObject({ gitVersion: expect.stringContaining(version) });
      expect(await server().helm('status', 'openbao-operator', '--namespace=openbao-system')).toMatch(
        /STATUS: deployed[^]*The PrometheusRule was left out: the cluster lacks that kind/,
      );
    });

    test('values that ask for alerts still upgrade where there is no Prometheus operator', async () => {
      const values = ['serviceMonitor', 'prometheusRule'].map((name) => `--set=metrics.${name}.enabled=true`);
      expect(await server().helm('upgrade', ...INSTALL, ...values, '--dry-run=server')).toContain(
        'The ServiceMonitor was left out',
      );
    });

    // Helm 3 only warns of an unknown field in a CRD, which kubectl refuses.
    test('the manifests of a release have no field that the server does not know', async () => {
      const objects = Object.values(await renderManifests(CHART)).flatMap(parsed);
      expect(objects.map(({ kind }) => kind)).toContain('CustomResourceDefinition');
      for (const object of objects) await admit(object);
    });

    test('it accepts all that the values can add, with the hooks', async () => {
      const process = {
        replicas: 2,
        strategy: { type: 'Recreate', rollingUpdate: null },
        podDisruptionBudget: { minAvailable: 1 },
        serviceAccount: { name: 'mine', labels: { a: 1 }, annotations: { b: true } },
        deploymentLabels: { team: 7 },
        deploymentAnnotations: { 'reloader.example.com/auto': true },
        dnsPolicy: 'None',
        dnsConfig: { nameservers: ['10.0.0.10'] },
        hostAliases: [{ ip: '10.0.0.11', hostnames: ['api.example.com'] }],
        extraEnv: [{ name: 'POD_NAME', value: 'x' }],
      };
      const values = Object.entries({
        crds: { install: false },
        networkPolicy: { enabled: true },
        controller: process,
        provisioner: { ...process, serviceAccount: { name: 'other' } },
      }).map(([name, value]) => `--set-json=${name}=${JSON.stringify(value)}`);
      for (const tenancy of ['tenancy=Required', 'watchNamespaces={kube-public}']) {
        const text = await server().helm('template', 'all', CHART, '--validate', ...values, `--set=${tenancy}`);
        const objects = parsed(text);
        const kinds = ['PodDisruptionBudget', 'NetworkPolicy', 'Job', 'Pod'];
        expect(objects.map(({ kind }) => kind)).toEqual(expect.arrayContaining(kinds));
        for (const object of objects) await admit(object);
      }
    });

    test.each(publishedManifests())('it accepts %s', async (_source, manifests) => {
      expect(manifests).not.toHaveLength(0);
      for (const manifest of manifests) await admit(inDefault(manifest));
    });

    test('a rule about a field whose name is reserved in CEL holds', async () => {
      const restore = (source: object) => ({
        apiVersion: `${GROUP}/v1alpha1`,
        kind: 'OpenBaoRestore',
        metadata: { name: 'x' },
        spec: { cluster: 'bao', source },
      });
      await admit(restore({ namespace: 'old' }));
      await expect(admit(restore({ namespace: 'old', key: 'old/bao/x.snap' }))).rejects.toThrow(
        'key already identifies the backup',
      );
    });

    test('auditStorage cannot share its name or its folder with a volume of the user', async () => {
      const withVolume = (name: string, mountPath: string) => {
        const spec = {
          auditStorage: {},
          volumes: [{ name, emptyDir: {} }],
          volumeMounts: [{ name, mountPath }],
        };
        return admit(inDefault(merge(SMALLEST, { spec })));
      };
      await withVolume('keys', '/openbao/audit-keys');
      await expect(withVolume('audit', '/openbao/keys')).rejects.toThrow('gives members the volume audit');
      await expect(withVolume('keys', '/openbao/audit/')).rejects.toThrow('is mounted at /openbao/audit');
    });

    test('usual minutes are ages, and the refusal of months has the number that was typed', async () => {
      const withAge = (age: string) =>
        admit(inDefault(merge(SMALLEST, { spec: { backup: { retention: { maxAge: age, minAge: age } } } })));
      for (const age of ['30m', '45m', '60m', '120m', '0h18m']) await withAge(age);
      await expect(withAge('18m')).rejects.toThrow('18 months as 540d, and 18 minutes as 0h18m');
      await expect(withAge('1.5m')).rejects.toThrow('not months: write months in days');
    });

    test("the chart's admission policies work", async () => {
      const crd = { apiVersion: 'apiextensions.k8s.io/v1', kind: 'CustomResourceDefinition' };
      const refusal = (request: Promise<unknown>) => request.then(() => undefined, String);
      const deletion = () =>
        refusal(server().admitDeletion({ ...crd, metadata: { name: `openbaoclusters.${GROUP}` } }));
      expect(await until('the policies are loaded', deletion)).toContain('so the CRD is kept');
      const cluster = merge(SMALLEST, { metadata: { name: 'guarded' } });
      await server().apply(cluster);
      const login = (user: string) =>
        admit(merge(cluster, { metadata: { annotations: { [`${GROUP}/emergency-login`]: `1 ${user}` } } }));
      await login('admin');
      await expect(login('another')).rejects.toThrow('has to name the user who sets it');
    });

    // A server drops a field whose feature is still switched off, without an error.
    test('it stores every field of the workloads that the operator makes', async () => {
      const operator = new OperatorFixture();
      const backup = { ...(SMALLEST.spec.backup as object), schedule: '0 3 * * *', rehearsal: {} };
      operator.putCluster('bao', { backup });
      chooseEmptyStart(operator);
      await operator.reconcile('bao');
      const made = [
        [StatefulSet, 'bao'],
        [Service, 'bao'],
        [PodDisruptionBudget, 'bao'],
        [CronJob, 'bao-backup'],
        [CronJob, 'bao-rehearsal'],
      ] as const;
      for (const [kind, name] of made) {
        const spec = withoutEmptyLists(operator.get<KubeObject & { spec?: unknown }>(kind, name)?.spec);
        const object = { apiVersion: kind.apiVersion, kind: kind.kind, metadata: { name }, spec };
        expect(await admit(object)).toMatchObject({ spec });
      }
    });
  },
);
