import { mkdtemp, rm, writeFile } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { afterAll, beforeAll, expect, test } from '@jest/globals';
import { run } from '../../scripts/run.ts';
import { GROUP } from '../../src/api/cluster/resource.ts';
import { crdOf } from '../../src/api/crd.ts';
import { KINDS } from '../../src/api/kinds.ts';
import { guideExamples, merge, SMALLEST } from '../../src/api/testing/examples.ts';
import { CronJob } from '../../src/kube/kinds.ts';
import type { Kind, KubeManifest, KubeObject } from '../../src/kube/object.ts';
import { requestFor } from '../../src/kube/request.ts';
import { KubeTransport } from '../../src/kube/transport.ts';
import { until } from '../servers/until.ts';
import { backup, BACKUP_RULES } from './backup-rules.ts';
import { type KubeFixture, openKubeFixture } from './kube/fixture.ts';
import { MEMBER_RULES } from './member-rules.ts';

/**
 * Our kinds under test names, so that no other test changes these CRDs, no operator reconciles them, and
 * `openbaocluster` still means the real kind.
 */
const GROUP_HERE = `admission-${process.pid}.test`;
const HERE = KINDS.map((definition) => ({
  ...definition,
  kind: `Tested${definition.kind}`,
  plural: `tested${definition.plural}`,
  shortNames: [],
}));
const CRDS = HERE.map((definition): unknown => {
  const text = JSON.stringify(crdOf(definition)).replaceAll(GROUP, GROUP_HERE);
  return JSON.parse(text.replace('"categories":["openbao"]', '"categories":[]'));
});
const [Cluster, Restore, Tenant] = HERE.map(({ kind, plural }): Kind<KubeObject> => {
  return { apiVersion: `${GROUP_HERE}/v1alpha1`, kind, plural, namespaced: true };
}) as [Kind<KubeObject>, Kind<KubeObject>, Kind<KubeObject>];

let shop: KubeFixture;
let transport: KubeTransport;
let folder: string;

/** Succeeds if the API server would take this object; a field that it does not know is an error too. */
async function admit(object: unknown, kind = Cluster): Promise<void> {
  const { apiVersion } = kind;
  const { metadata, ...rest } = object as { metadata: { name: string } };
  const here = { namespace: shop.namespace, name: metadata.name };
  const query = { dryRun: 'All', fieldManager: 'admission', force: true, fieldValidation: 'Strict' };
  const body = { ...rest, apiVersion, kind: kind.kind, metadata: here };
  await transport.json({ ...requestFor('apply', kind, here), query, body });
}

/** Calls kubectl with a file of these objects. */
async function kubectl(verb: string, objects: readonly unknown[], ...args: string[]): Promise<string> {
  const file = join(folder, 'objects.json');
  await writeFile(file, JSON.stringify({ apiVersion: 'v1', kind: 'List', items: objects }));
  // A separate cache: the discovery data is stale after the test.
  const options = [`--namespace=${shop.namespace}`, `--filename=${file}`, `--cache-dir=${folder}/cache`];
  return run('kubectl', [verb, ...options, ...args]);
}

const named = (name: string): unknown => ({ ...SMALLEST, metadata: { name } });
const spec = (changes: unknown): unknown => merge(SMALLEST, { spec: changes });
const target = (changes: unknown): unknown => backup({ target: changes });
const hardened = (changes: object): unknown => spec({ profile: 'Hardened', unseal: { type: 'transit' }, ...changes });
const sealPlugin = (changes: object): unknown => {
  const plugin = { image: 'ghcr.io/plugins/aws', version: 'v1', sha256: '0a'.repeat(32), ...changes };
  return spec({ unseal: { type: 'awskms', plugin } });
};
const requests = (...bodies: object[]): unknown => {
  const all = bodies.map((body) => ({ name: 'one', operation: 'update', path: 'sys/x', ...body }));
  return spec({ selfInit: { requests: all } });
};

beforeAll(async () => {
  shop = await openKubeFixture();
  transport = new KubeTransport(shop.connection, { agent: 'admission' });
  folder = await mkdtemp(join(tmpdir(), 'admission-'));
  // Applied by the client, which keeps all of it in an annotation of limited size.
  await kubectl('apply', CRDS);
  await until('the new kinds are served', async () => {
    for (const kind of [Cluster, Restore, Tenant]) await shop.client.list(kind);
    return true;
  });
});

afterAll(async () => {
  await kubectl('delete', CRDS, '--wait=false');
  await rm(folder, { recursive: true });
  transport.close();
  await shop[Symbol.asyncDispose]();
});

test('the CRDs can be applied by the server too', async () => {
  await kubectl('apply', CRDS, '--server-side', '--force-conflicts');
});

test.each(guideExamples())('the API server takes example %s', (_title, manifest) => admit(manifest));

test.each<[rule: string, allowed: unknown, refused: unknown, message: string]>([
  ['name fits its CronJob', named('a'.repeat(45)), named('a'.repeat(46)), 'must have at most 45 characters'],
  ['name fits a Service', named('a-1'), named('1.a'), 'must begin with a letter'],
  ['replicas', spec({ replicas: 5 }), spec({ replicas: 2 }), 'supported values: "1", "3", "5"'],
  ['version', spec({ version: '1.2.3-beta1' }), spec({ version: 'v1.2.3' }), 'write it like'],
  ['volume size', spec({ storage: { size: '1.5Ti' } }), spec({ storage: { size: '10GB' } }), 'like 10Gi'],
  [
    'certificates of the user',
    spec({ tls: { mode: 'External', secretRef: { name: 'tls' } } }),
    spec({ tls: { mode: 'External' } }),
    'secretRef is required for mode External',
  ],
  [
    'certificates of the operator',
    spec({ tls: { extraNames: ['bao.example.com'] } }),
    spec({ tls: { secretRef: { name: 'tls' } } }),
    'set that mode, or leave secretRef out',
  ],
  ...['https://bao.example.com', 'bao.example.com:8200', 'a b', ''].map((name): [string, unknown, unknown, string] => [
    `names in certificates: no "${name}"`,
    spec({ tls: { extraNames: ['bäo.example.com', '*.example.com', '10.0.0.1', '2001:db8::1', 'a_b'] } }),
    spec({ tls: { extraNames: [name] } }),
    'is neither a host name nor an IP address',
  ]),
  [
    'the root token',
    requests({ path: 'auth/token/create' }),
    requests({ path: 'auth/token/revoke-self' }),
    'revokes the root token itself',
  ],
  ['a plugin has one source', sealPlugin({}), sealPlugin({ file: '/plugins/aws' }), 'give either image or file'],
  [
    'the tag of a plugin',
    sealPlugin({ image: 'registry:5000/plugins/aws' }),
    sealPlugin({ image: 'registry:5000/plugins/aws:v1' }),
    'set the tag in version',
  ],
  ['the version of a plugin', sealPlugin({}), sealPlugin({ version: undefined }), 'give both, or neither'],
  ['the checksum of a plugin', sealPlugin({}), sealPlugin({ sha256: 'sha256:01' }), '64 hexadecimal digits'],
  [
    'a plugin in the image of the members',
    sealPlugin({ image: undefined, version: undefined, file: '/plugins/aws' }),
    sealPlugin({ image: undefined, version: undefined, file: 'aws' }),
    'is not an absolute path',
  ],
  [
    'a file needs no registry',
    sealPlugin({ pullSecretRef: { name: 'registry' } }),
    sealPlugin({ image: undefined, version: undefined, file: '/plugins/aws', binaryName: 'aws' }),
    'are only for image',
  ],
  [
    'a plugin is for another seal than static',
    sealPlugin({}),
    merge(sealPlugin({}), { spec: { unseal: { type: 'static' } } }),
    'leave plugin out',
  ],
  ['seal', spec({ unseal: { type: 'transit' } }), spec({ unseal: { type: 'shamir' } }), 'unseals automatically'],
  [
    'amounts',
    spec({ resources: { requests: { cpu: 0.5, memory: '1.5Gi' }, limits: { cpu: 2 } } }),
    spec({ resources: { limits: { memory: '2GB' } } }),
    'spec.resources.limits.memory',
  ],
  [
    'service',
    spec({ network: { service: { type: 'LoadBalancer', annotations: { a: 'b' } } } }),
    spec({ network: { service: { type: 'ExternalName' } } }),
    '"ClusterIP", "NodePort", "LoadBalancer"',
  ],
  [
    'configuration',
    spec({ configuration: { log_level: 'debug', telemetry: [{ disable_hostname: true }] } }),
    spec({ configuration: { listener: { tcp: {} } } }),
    'leave listener out, the operator writes it: set spec.tls for certificates',
  ],
  ...MEMBER_RULES,
  [
    'requests have names of their own',
    requests({ name: 'a' }, { name: 'b' }),
    requests({ name: 'a' }, { name: 'a' }),
    'must be unique',
  ],
  ['name of a request', requests({ name: 'a-b' }), requests({ name: '1a' }), 'must not begin with a digit'],
  ['path of a request', requests({ path: 'sys/x' }), requests({ path: '/sys/x' }), 'nor begin with a slash'],
  [
    'body of a request',
    requests({ data: { a: 1 } }),
    requests({ data: { a: 1 }, policy: { policy: 'x' } }),
    'give only one of data, authMethod, secretEngine and policy',
  ],
  [
    'UPG-3: snapshot before upgrades',
    spec({ upgrade: { preUpgradeSnapshot: true } }),
    spec({ upgrade: { preUpgradeSnapshot: true }, backup: undefined }),
    'needs spec.backup',
  ],
  [
    'no token of a seal',
    spec({ unseal: { type: 'transit', config: { key_name: 'bao', token: 'env://TOKEN' } } }),
    spec({ unseal: { type: 'transit', config: { key_name: 'bao', token: 's.secret' } } }),
    'would be readable in this resource and in a ConfigMap',
  ],
  [
    'a rehearsal before upgrades',
    spec({ upgrade: { rehearse: true } }),
    spec({ upgrade: { rehearse: true }, backup: undefined }),
    'upgrade.rehearse needs spec.backup',
  ],
  [
    'a user ID with the group of its volumes',
    merge(SMALLEST, { spec: { podSecurityContext: { runAsUser: 7, runAsGroup: 0, fsGroup: 7 } } }),
    merge(SMALLEST, { spec: { podSecurityContext: { runAsUser: 7 } } }),
    'runAsUser needs fsGroup',
  ],
  [
    'one login, not two',
    backup({ jwtAuthRole: undefined, tokenSecretRef: { name: 'token' } }),
    backup({ tokenSecretRef: { name: 'token' } }),
    'exactly one way to log in to OpenBao',
  ],
  [
    'one login, not none, with selfInit',
    backup({ jwtAuthRole: undefined }),
    merge(backup({ jwtAuthRole: undefined }), {
      spec: { selfInit: { requests: [{ name: 'mounts', operation: 'read', path: 'sys/mounts' }] } },
    }),
    'exactly one way to log in to OpenBao',
  ],
  [
    'one login, not none, with authPath',
    backup({ authPath: 'kubernetes' }),
    backup({ authPath: 'kubernetes', jwtAuthRole: undefined }),
    'exactly one way to log in to OpenBao',
  ],
  [
    'one login, not none, with external',
    backup({ jwtAuthRole: 'backup' }),
    merge(backup({ jwtAuthRole: undefined }), { spec: { external: { addresses: ['https://bao:8200'] } } }),
    'exactly one way to log in to OpenBao',
  ],
  [
    'AUTH-5: Secrets of the same namespace',
    target({ credentialsSecretRef: { name: 'keys' } }),
    target({ credentialsSecretRef: { name: 'keys', namespace: 'other' } }),
    'leave namespace out',
  ],
  [
    'AUTH-5: a token of the same namespace',
    backup({ jwtAuthRole: undefined, tokenSecretRef: { name: 'token' } }),
    backup({ jwtAuthRole: undefined, tokenSecretRef: { name: 'token', namespace: 'other' } }),
    'leave namespace out',
  ],
  [
    'REH-1: the seal of external servers',
    backup({ rehearsal: {} }),
    backup({ rehearsal: { sealSecretRef: { name: 'seal' } } }),
    'sealSecretRef is only for external',
  ],
  [
    'REH-1: the path of a known secret',
    backup({ rehearsal: { secretPath: 'secret/data/canary' } }),
    backup({ rehearsal: { secretPath: 'v1/secret/data/canary' } }),
    'without v1/',
  ],
  [
    'isolated members open their seal alone',
    spec({ network: { isolated: true } }),
    spec({ network: { isolated: true }, unseal: { type: 'transit' } }),
    'needs unseal.type static',
  ],
  ['Hardened: members', hardened({ replicas: 5 }), hardened({ replicas: 1 }), 'needs 3 or 5 replicas'],
  [
    'Hardened: seal',
    hardened({ unseal: { type: 'static', acceptKeyInSecret: true } }),
    hardened({ unseal: { type: 'static' } }),
    'use a seal such as transit or awskms, or set unseal.acceptKeyInSecret: true',
  ],
  [
    'Hardened: store',
    hardened({ backup: { target: { endpoint: 'https://minio' } } }),
    hardened({ backup: { target: { endpoint: 'http://minio' } } }),
    'needs an endpoint with https',
  ],
  ['schedule', backup({ schedule: '0 3 * * *' }), backup({ schedule: 'daily' }), 'write five fields'],
  ...BACKUP_RULES,
  ['bucket', target({ bucket: 'b' }), target({ bucket: undefined }), 'spec.backup.target.bucket: Required'],
  ['provider', target({ provider: 's3' }), target({ provider: 'ftp' }), '"s3", "gcs", "azure"'],
  [
    'AZ-4: azure has an account',
    target({ provider: 'azure', azure: { storageAccount: 'a' } }),
    target({ provider: 'azure' }),
    'azure.storageAccount is required for provider azure',
  ],
  [
    'an account means azure',
    target({ azure: {} }),
    target({ azure: { storageAccount: 'a' } }),
    'set provider to azure',
  ],
  [
    'a project means gcs',
    target({ provider: 'gcs', gcs: { project: 'p' } }),
    target({ gcs: { project: 'p' } }),
    'set provider to gcs',
  ],
  ['a role means s3', target({ roleArn: 'r' }), target({ provider: 'gcs', roleArn: 'r' }), 'only for provider s3'],
  [
    'a further role means s3',
    target({ assumeRole: { roleArn: 'r', externalId: 'id' } }),
    target({ provider: 'gcs', assumeRole: { roleArn: 'r' } }),
    'only for provider s3',
  ],
  [
    'a role to take has a name',
    target({ assumeRole: { roleArn: 'r' } }),
    target({ assumeRole: { externalId: 'id' } }),
    'assumeRole.roleArn: Required',
  ],
  [
    'a key means KMS',
    target({ kmsKey: 'k', serverSideEncryption: 'aws:kms' }),
    target({ kmsKey: 'k', serverSideEncryption: 'AES256' }),
    'AES256 does not use a kmsKey',
  ],
  [
    'azure has scopes in place of keys',
    target({ provider: 'azure', azure: { storageAccount: 'a', encryptionScope: 's' } }),
    target({ provider: 'azure', azure: { storageAccount: 'a' }, kmsKey: 'k' }),
    'set azure.encryptionScope',
  ],
  [
    'tags',
    target({ tags: { team: 'a' } }),
    target({ tags: Object.fromEntries('abcdefghijk'.split('').map((name) => [name, ''])) }),
    'at most 10',
  ],
  ['storage class', target({ storageClass: 'Cool' }), target({ storageClass: 'A B' }), 'such as STANDARD_IA'],
  ['proxy', target({ proxy: 'http://proxy:3128' }), target({ proxy: 'proxy:3128' }), 'begins with https:// or http://'],
  [
    'endpoint',
    target({ endpoint: 'http://minio:9000' }),
    target({ endpoint: 'minio:9000' }),
    'begins with https:// or http://',
  ],
  ['part size', target({ partSize: 5_242_880 }), target({ partSize: 1_000 }), 'equal to 5242880'],
  ['concurrency', target({ concurrency: 32 }), target({ concurrency: 0 }), 'greater than or equal to 1'],
])('%s', async (_rule, allowed, refused, message) => {
  await admit(allowed);
  await expect(admit(refused)).rejects.toThrow(message);
});

test('kubectl scale accepts a valid number of members, and never zero', async () => {
  const { apiVersion, kind } = Cluster;
  const cluster = { ...SMALLEST, apiVersion, kind, metadata: { name: 'scaled' } };
  await kubectl('apply', [cluster]);
  await kubectl('scale', [cluster], '--replicas=5');
  expect(await kubectl('get', [cluster], '--output=jsonpath={.items[0].spec.replicas}{.spec.replicas}')).toBe('5');
  for (const replicas of [0, 4])
    await expect(kubectl('scale', [cluster], `--replicas=${replicas}`)).rejects.toThrow('supported values');
});

test('the namespace of a tenant has the name of one', async () => {
  const tenant = (targetNamespace: string): unknown => ({
    metadata: { name: 'x' },
    spec: { targetNamespace },
  });
  await admit(tenant('team-a'), Tenant);
  await expect(admit(tenant('team_a'), Tenant)).rejects.toThrow('is not the name of a namespace');
});

const restore = (changes: object): unknown => ({
  metadata: { name: 'x' },
  spec: { cluster: 'bao', ...changes },
});

test.each<[rule: string, allowed: unknown, refused: unknown, message: string]>([
  ['cluster', restore({}), { metadata: { name: 'x' }, spec: {} }, 'spec.cluster is required'],
  ['spec', restore({}), { metadata: { name: 'x' } }, 'spec.cluster is required'],
  [
    'one source',
    restore({ source: { before: '2026-12-18T09:30:00Z', cluster: 'old' } }),
    restore({ source: { before: '2026-12-18T09:30:00Z', key: 'default/bao/x.snap' } }),
    'key already identifies the backup',
  ],
  [
    'time',
    restore({ source: { before: '2026-12-18T10:30:00+01:00' } }),
    restore({ source: { before: 'friday' } }),
    'date-time',
  ],
  [
    'one login',
    restore({ jwtAuthRole: 'admin' }),
    restore({ jwtAuthRole: 'admin', tokenSecretRef: { name: 'token' } }),
    'give one way to log in',
  ],
  [
    'AUTH-5: the namespace of a Secret',
    restore({ tokenSecretRef: { name: 'token' } }),
    restore({ tokenSecretRef: { name: 'token', namespace: 'other' } }),
    'leave namespace out',
  ],
])('%s, in a restore', async (_rule, allowed, refused, message) => {
  await admit(allowed, Restore);
  await expect(admit(refused, Restore)).rejects.toThrow(message);
});

test('a restore cannot be changed', async () => {
  const { client, namespace } = shop;
  const metadata = { namespace, name: 'once' };
  await client.create(Restore, { metadata, spec: { cluster: 'bao' } } as KubeManifest<KubeObject>);
  await expect(client.patch(Restore, metadata, { spec: { force: true } })).rejects.toThrow(
    'create another OpenBaoRestore',
  );
});

test('refuses changes to immutable fields, and reapplying changes nothing', async () => {
  const { apiVersion, kind } = Cluster;
  const storage = { size: '10Gi', storageClassName: 'fast' };
  const before = merge(spec({ storage }), { apiVersion, kind });
  await kubectl('apply', [before]);
  // Ends with 1 if there is a difference.
  await kubectl('diff', [before]);
  // Users must be able to revert the size if the volumes could not grow.
  for (const size of ['0.02Ti', '9Gi']) await admit(merge(before, { spec: { storage: { size } } }));
  for (const [changes, message] of [
    [{ storage: { storageClassName: 'slow' } }, 'storage class of volumes cannot be changed'],
    [{ unseal: { type: 'transit' } }, 'type of the seal cannot be changed'],
  ] as const) {
    await expect(admit(merge(before, { spec: changes }))).rejects.toThrow(message);
  }
});

test('a stored cluster with an age in months can still be changed, and get a status', async () => {
  const { client, namespace } = shop;
  const metadata = { namespace, name: 'stored' };
  const stored = {
    ...(backup({ retention: { maxAge: '6m' } }) as object),
    apiVersion: Cluster.apiVersion,
    kind: Cluster.kind,
    metadata,
  };
  // Earlier releases had no such rule.
  const earlier = JSON.stringify(CRDS).replaceAll('"] || !self.matches(', '"] || true || self.matches(');
  await kubectl('apply', JSON.parse(earlier) as unknown[], '--server-side', '--force-conflicts');
  await until('the earlier CRD is served', () => client.create(Cluster, stored));
  await kubectl('apply', CRDS, '--server-side', '--force-conflicts');
  await until('the rule is back', () =>
    admit(backup({ retention: { maxAge: '6m' } })).then(
      () => undefined,
      () => true,
    ),
  );

  await client.patch(Cluster, metadata, { spec: { backup: { retention: { maxCount: 3 } } } });
  await client.applyStatus(Cluster, metadata, { initialized: true });
  await expect(client.patch(Cluster, metadata, { spec: { backup: { retention: { maxAge: '7m' } } } })).rejects.toThrow(
    'not months',
  );
});

test('a cluster that was never reconciled is not reported as up to date', async () => {
  const { client, namespace } = shop;
  const created = await client.create(Cluster, { metadata: { namespace, name: 'new' } });
  expect(created).toMatchObject({ metadata: { generation: 1 }, status: { observedGeneration: -1 } });
});

const cronJob = (schedule: string): unknown => {
  const containers = [{ name: 'x', image: 'x' }];
  const template = { spec: { restartPolicy: 'Never', containers } };
  return { metadata: { name: 'x' }, spec: { schedule, jobTemplate: { spec: { template } } } };
};

test.each([
  '*/15 0-23/2 1,15 jan-Jun MON-fri',
  '59 23 31 12 6',
  '05 03 ? * 0',
  '0  3 * * 1,3-5',
  '0 3 * * *\n',
  '@daily',
])('the schedule %s is taken, as a CronJob takes it', async (schedule) => {
  await admit(cronJob(schedule), CronJob);
  await admit(backup({ schedule }));
});

test.each([
  '60 * * * *',
  '0 24 * * *',
  '0 0 0 * *',
  '0 0 * 13 *',
  '0 0 * * 7',
  '* * * *',
  '*/0 * * * *',
  'TZ=UTC 0 3 * * *',
  '@never',
])('the schedule %s is refused, as a CronJob refuses it', async (schedule) => {
  await expect(admit(cronJob(schedule), CronJob)).rejects.toThrow('spec.schedule');
  await expect(admit(backup({ schedule }))).rejects.toThrow('is not a schedule');
});
