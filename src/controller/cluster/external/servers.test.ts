import { describe, expect, jest, test } from '@jest/globals';
import { partsOf } from '../../../advice/testing/parts.ts';
import type { Condition } from '../../../api/condition.ts';
import { CronJob, Job, Secret } from '../../../kube/kinds.ts';
import { OpenBaoClusters } from '../../../model/clusters.ts';
import type { CannedResponse } from '../../../openbao/testing/replay-server.ts';
import { endJob } from '../../testing/end-job.ts';
import { OperatorFixture } from '../../testing/operator-fixture.ts';

const addressOf = (server: string): string => `https://${server}.openbao-internal:8200`;

/** The spec of a cluster whose servers others run, as OperatorFixture takes it. */
const SPEC = {
  tls: undefined,
  external: { addresses: [addressOf('openbao-0'), addressOf('openbao-1')] },
  backup: { authPath: 'kubernetes', jwtAuthRole: 'backup', target: { bucket: 'backups' } },
};

/** A cluster `backups` with two servers that others run, which was not reconciled yet. */
function external(spec: object = {}): OperatorFixture {
  const kube = new OperatorFixture();
  Object.assign(kube.operator.settings, { audience: 'openbao-internal' });
  kube.putCluster('backups', { ...SPEC, ...spec });
  kube.openbao.domain = 'openbao-internal';
  kube.openbao.serve(['openbao-0', 'openbao-1'], { foreign: true });
  return kube;
}

function conditionOf(kube: OperatorFixture, wanted: string): Condition | undefined {
  return kube.get(OpenBaoClusters, 'backups')?.status?.conditions?.find(({ type }) => type === wanted);
}

test('only the objects of backups are made, and nothing is written to the servers', async () => {
  const kube = external();
  const before = kube.all();
  await kube.reconcile('backups');
  expect(kube.all().filter((key) => !before.includes(key))).toEqual([
    'CronJob team/backups-backup',
    'Job team/backups-inventory',
    'ServiceAccount team/backups-backup-serviceaccount',
  ]);
  expect(kube.openbao.writes).toEqual([]);
  expect(kube.get(CronJob, 'backups-backup')?.spec.jobTemplate.spec?.template).toMatchObject({
    metadata: { annotations: { 'openbao.org/members': SPEC.external.addresses.join() } },
    spec: {
      containers: [{ env: expect.arrayContaining([{ name: 'BAO_JWT_MOUNT', value: 'kubernetes' }]) as unknown }],
      volumes: [{ name: 'jwt' }],
    },
  });
});

test('a client certificate and a server name reach the Jobs, which can log in with that certificate', async () => {
  const tls = {
    tlsServerName: 'bao.example.com',
    clientCertSecretRef: { name: 'client' },
    certAuthRole: 'backup',
  };
  const kube = external({
    external: { ...SPEC.external, ...tls },
    backup: { target: { bucket: 'backups' } },
  });
  await kube.reconcile('backups');
  expect(conditionOf(kube, 'BackupReady')?.message).toContain(
    'spec.external.clientCertSecretRef: Secret client does not exist. Create it with tls.crt and tls.key',
  );
  const pod = kube.get(CronJob, 'backups-backup')?.spec.jobTemplate.spec?.template.spec;
  const variables = pod?.containers[0]?.env?.filter(({ name, value }) => name.startsWith('BAO_') && value) ?? [];
  expect(Object.fromEntries(variables.map(({ name, value }) => [name, value]))).toEqual({
    BAO_TLS_SERVER_NAME: 'bao.example.com',
    BAO_CLIENT_CERT: '/var/run/openbao/client/tls.crt',
    BAO_CLIENT_KEY: '/var/run/openbao/client/tls.key',
    BAO_CERT_ROLE: 'backup',
  });
  expect(pod?.volumes).toContainEqual({
    name: 'client',
    secret: { secretName: 'client', defaultMode: 0o440 },
  });
});

test('the status has the state of the servers, and is written only when that changes', async () => {
  const kube = external();
  await kube.reconcile('backups');
  await kube.reconcile('backups');
  expect(kube.get(OpenBaoClusters, 'backups')?.status).toMatchObject({
    members: '2/2',
    sealed: false,
    leader: addressOf('openbao-0'),
    initialized: true,
  });
  expect(conditionOf(kube, 'Ready')).toMatchObject({ status: 'True', reason: 'Serving' });
  kube.writesLeft = 0;
  await kube.reconcile('backups');
});

/** Overrides the servers' response for one path. */
const responding =
  (path: string, response: () => CannedResponse | Error) =>
  (kube: OperatorFixture): void => {
    kube.openbao.intercept = (request) => (request.path === path ? response() : undefined);
  };

test.each([
  [{ version: '1.14.8' }, /^hashicorp\/vault:1\.14\.8$/],
  [{ version: '2.0.1', enterprise: false }, /^hashicorp\/vault:2\.0\.1$/],
  [{ version: '' }, /^hashicorp\/vault:latest$/],
  [{ version: '2.0.1' }, /openbao:2\.0\.1$/],
  [{ version: '2.6.2+hsm' }, /openbao:2\.6\.2$/],
])('backups of servers that report %j are rehearsed with %s', async (description, image) => {
  const kube = external({ backup: { ...SPEC.backup, rehearsal: {} } });
  responding('sys/health', () => ({ body: { initialized: true, ...description } }))(kube);
  await kube.reconcile('backups');
  await kube.reconcile('backups');
  const pod = kube.get(CronJob, 'backups-rehearsal')?.spec.jobTemplate.spec?.template.spec;
  expect(pod?.initContainers?.[0]?.image).toMatch(image);
});

test('the image of Vault comes from the registry of the chart', async () => {
  const kube = external({ backup: { ...SPEC.backup, rehearsal: {} } });
  Object.assign(kube.operator.settings, { vaultImage: 'localhost/hashicorp/vault' });
  responding('sys/health', () => ({ body: { initialized: true, version: '1.14.8' } }))(kube);
  await kube.reconcile('backups');
  await kube.reconcile('backups');
  const pod = kube.get(CronJob, 'backups-rehearsal')?.spec.jobTemplate.spec?.template.spec;
  expect(pod?.initContainers?.[0]?.image).toBe('localhost/hashicorp/vault:1.14.8');
});

const untrusted = (): Error =>
  Object.assign(new Error('unable to verify'), { code: 'UNABLE_TO_VERIFY_LEAF_SIGNATURE' });

describe.each<[string, (kube: OperatorFixture) => void, string, string]>([
  [
    'standbys only',
    (kube) => {
      kube.openbao.serve(['openbao-2', 'openbao-0', 'openbao-1'], { foreign: true });
    },
    'NoLeader',
    `which the standbys know as ${addressOf('openbao-2')}`,
  ],
  [
    'sealed servers',
    (kube) => {
      kube.openbao.seal('openbao-0', 'openbao-1');
    },
    'Sealed',
    'bao operator unseal',
  ],
  [
    'sealed servers of Vault',
    responding('sys/health', () => ({ body: { initialized: true, sealed: true, version: '1.19.0' } })),
    'Sealed',
    'vault operator unseal',
  ],
  [
    'servers that are not initialized',
    (kube) => {
      for (const server of ['openbao-0', 'openbao-1']) kube.openbao.start(server);
    },
    'NotInitialized',
    'bao operator init',
  ],
  [
    'storage without snapshots',
    (kube) => {
      kube.openbao.intercept = ({ path }) =>
        ({
          'sys/leader': { body: { ha_enabled: false } },
          'sys/seal-status': { body: { type: 'shamir', version: '2.6.2', storage_type: 'pebbledb' } },
        })[path];
    },
    'NoSnapshots',
    'uses pebbledb storage, and only Raft storage has snapshots',
  ],
  ['a wrong CA', responding('sys/health', untrusted), 'CertificateNotTrusted', 'spec.external.caSecretRef'],
  [
    'another service',
    responding('sys/health', () => ({ status: 404, body: '<p>inner words</p>' })),
    'NotOpenBao',
    'its response is not from OpenBao',
  ],
])('%s', (_what, prepare, reason, words) => {
  test('are named with the fix, and no Job is made to find out more', async () => {
    const kube = external();
    prepare(kube);
    await kube.reconcile('backups');
    const ready = conditionOf(kube, 'Ready');
    expect(ready).toMatchObject({ status: 'False', reason });
    expect(ready?.message).toContain(words);
    expect(ready?.message).not.toContain('inner words');
    expect(kube.get(Job, 'backups-inventory')).toBeUndefined();
  });
});

const REFUSED = {
  failure: { code: 'login-refused', exitCode: 13, message: 'https://bao: invalid role name "backup"' },
  server: { product: 'openbao', version: '2.6.2', storage: 'raft', sealType: 'shamir' },
  inventory: { count: 0, bytes: 0 },
};

test('a login that is refused is named with the commands that create it, and tried again soon', async () => {
  const kube = external();
  const start = kube.operator.now();
  await kube.reconcile('backups');
  endJob(kube, 'backups-inventory', REFUSED);
  await kube.reconcile('backups');
  const { description, commands } = partsOf(conditionOf(kube, 'BackupReady')?.message ?? '');
  expect(description).toContain('invalid role name "backup"');
  expect(`${kube.get(OpenBaoClusters, 'backups')?.status?.backup?.loginProblem ?? ''}:`).toBe(description);
  expect(kube.get(OpenBaoClusters, 'backups')?.status?.backup?.loginAudience).toBe('openbao-internal');
  expect(commands).toEqual([
    expect.stringContaining('bao auth enable -path=kubernetes kubernetes'),
    expect.stringContaining('bao policy write backup -'),
    'bao write auth/kubernetes/role/backup audience=openbao-internal ' +
      'bound_service_account_names=backups-backup-serviceaccount ' +
      'bound_service_account_namespaces=team token_policies=backup',
  ]);
  expect(kube.get(Job, 'backups-inventory')).toBeDefined();
  Object.assign(kube.operator, { now: () => new Date(start.getTime() + 40_000) });
  await kube.reconcile('backups');
  expect(kube.get(Job, 'backups-inventory')).toBeUndefined();
  await kube.reconcile('backups');
  endJob(kube, 'backups-inventory', { server: REFUSED.server, inventory: REFUSED.inventory });
  await kube.reconcile('backups');
  expect(conditionOf(kube, 'BackupReady')).toMatchObject({ status: 'True', reason: 'Ready' });
});

test('servers that only the operator does not reach are no alarm while backups do', async () => {
  const kube = external();
  kube.openbao.stop('openbao-0', 'openbao-1');
  await kube.reconcile('backups');
  expect(conditionOf(kube, 'Ready')).toMatchObject({ status: 'False', reason: 'Unreachable' });
  endJob(kube, 'backups-inventory', { server: REFUSED.server, inventory: REFUSED.inventory });
  for (let times = 0; times < 2; times += 1) {
    await kube.reconcile('backups');
    expect(conditionOf(kube, 'Ready')).toMatchObject({ status: 'Unknown', reason: 'Unreachable' });
  }
});

test('servers that have stopped are an alarm, whatever backups did before', async () => {
  const kube = external();
  await kube.reconcile('backups');
  endJob(kube, 'backups-inventory', { server: REFUSED.server, inventory: REFUSED.inventory });
  await kube.reconcile('backups');
  kube.openbao.stop('openbao-0', 'openbao-1');
  Object.assign(kube.operator, { now: () => new Date('2026-12-18T11:00:00Z') });
  for (let times = 0; times < 2; times += 1) {
    await kube.reconcile('backups');
    expect(conditionOf(kube, 'Ready')).toMatchObject({ status: 'False', reason: 'Unreachable' });
  }
});

test('a Secret for the CA that is missing is named with its field', async () => {
  const kube = external({ external: { ...SPEC.external, caSecretRef: { name: 'openbao-ca' } } });
  await kube.reconcile('backups');
  expect(conditionOf(kube, 'BackupReady')).toMatchObject({
    reason: 'SecretNotUsable',
    message: 'spec.external.caSecretRef: Secret openbao-ca does not exist. Create it with ca.crt',
  });
  kube.put(Secret, { metadata: { name: 'openbao-ca' }, data: { 'ca.crt': 'Y2E=' } });
  await kube.reconcile('backups');
  expect(kube.get(Job, 'backups-inventory')?.spec?.template.spec?.volumes).toContainEqual(
    expect.objectContaining({
      name: 'ca',
      secret: expect.objectContaining({ secretName: 'openbao-ca' }) as unknown,
    }),
  );
});

test('a CronJob of others that has the name of ours is left alone, and named', async () => {
  const kube = external();
  const theirs = kube.put(CronJob, { metadata: { name: 'backups-backup' }, spec: {} });
  await kube.reconcile('backups');
  expect(kube.get(CronJob, 'backups-backup')).toEqual(theirs);
  expect(conditionOf(kube, 'BackupReady')).toMatchObject({ reason: 'Refused' });
});

test.each([
  [0, 10],
  [450, 3],
])('a standby that takes %i ms for each response is probed in %i rounds', async (delay, rounds) => {
  const kube = external({ external: { addresses: [addressOf('openbao-1')] } });
  const paths: string[] = [];
  kube.openbao.intercept = ({ path }) => void paths.push(path);
  const clock = jest.spyOn(performance, 'now').mockImplementation(() => delay * paths.length);
  await kube.reconcile('backups').finally(() => clock.mockRestore());
  expect(paths.filter((path) => path === 'sys/health')).toHaveLength(rounds);
});
