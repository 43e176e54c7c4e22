import { expect, test } from '@jest/globals';
import { API_VERSION } from '../../../api/cluster/resource.ts';
import type { RestoreStatus } from '../../../api/restore.ts';
import { Job, Secret } from '../../../kube/kinds.ts';
import { OpenBaoClusters } from '../../../model/clusters.ts';
import { CLUSTER_UID, INIT_INPUTS, OpenBaoRestores } from '../../../model/restores.ts';
import { RestoringCluster } from '../../restore/testing/restoring-cluster.ts';
import { endJob } from '../../testing/end-job.ts';
import { OperatorFixture } from '../../testing/operator-fixture.ts';

const INVENTORY = 'bao-inventory';
const TARGET = { bucket: 'backups' };
const TOKEN = { backup: { target: TARGET, tokenSecretRef: { name: 'login' } } };
const APP_ROLE = { backup: { target: TARGET, appRoleSecretRef: { name: 'login' } } };
const EXTERNAL = {
  ...TOKEN,
  tls: undefined,
  external: { addresses: ['https://bao-0.bao-internal.team.svc:8200'] },
};

const LISTED = { version: 1, inventory: { count: 0 } };
const REFUSED = {
  ...LISTED,
  failedAt: 'server',
  failure: { code: 'login-refused', exitCode: 13, message: 'the token is not valid' },
};

const readiness = (kube: OperatorFixture) =>
  kube.get(OpenBaoClusters, 'bao')?.status?.conditions?.find(({ type }) => type === 'BackupReady');
const inventoryCommand = (kube: OperatorFixture): string | undefined =>
  kube.get(Job, INVENTORY)?.spec?.template.spec?.containers[0]?.args?.[0];

/** Ends the Job that the next reconcile leaves, and lets the operator read its report. */
async function endInventory(kube: OperatorFixture, report: object): Promise<void> {
  await kube.reconcile('bao');
  endJob(kube, INVENTORY, report);
  await kube.reconcile('bao');
}

/** A cluster whose backups are ready. */
async function ready(spec: object): Promise<OperatorFixture> {
  const kube = new OperatorFixture();
  kube.openbao.serve(['bao-0']);
  kube.putSealKey('bao');
  kube.put(Secret, { metadata: { name: 'login' }, stringData: { token: 't', roleId: 'r', secretId: 's' } });
  kube.putCluster('bao', 'external' in spec ? spec : { replicas: 1, ...spec }, { initialized: true });
  kube.putVolume('bao', 'bao-0');
  await kube.reconcile('bao');
  kube.putMember('bao', 'bao-0', { ready: true });
  await endInventory(kube, LISTED);
  expect(readiness(kube)).toMatchObject({ status: 'True' });
  return kube;
}

function putRestore(kube: OperatorFixture, phase: RestoreStatus['phase'], annotations = {}): void {
  kube.put(OpenBaoRestores, {
    apiVersion: API_VERSION,
    kind: 'OpenBaoRestore',
    spec: { cluster: 'bao' },
    metadata: { name: 'undo', namespace: 'team', uid: 'r', annotations },
    status: { phase, startTime: kube.operator.now().toISOString() },
  });
}

test('LOGIN-3: a token that the restored data does not know is reported with its repair, until it is replaced', async () => {
  const kube = await RestoringCluster.prepare({ replicas: 1 });
  expect(readiness(kube)).toMatchObject({ status: 'True' });
  await kube.until('Completed');
  await kube.reconcile('bao');
  expect(readiness(kube)).toMatchObject({ status: 'Unknown' });

  await kube.run(2);
  expect(readiness(kube)).toMatchObject({
    status: 'False',
    reason: 'LoginRefused',
    message: expect.stringMatching(/the token is not valid.*Secret logins.*bao token create/s),
  });

  kube.openbao.putToken('s.new', 'auth/token/create', 'default', 'openbao-operator-restore');
  kube.api.patch(Secret, { namespace: 'team', name: 'logins' }, { data: { token: btoa('s.new') } });
  await kube.run(3);
  expect(readiness(kube)).toMatchObject({
    status: 'True',
    message: expect.stringContaining('backups go to'),
  });
});

test.each([
  ['a token', TOKEN],
  ['an AppRole', APP_ROLE],
  ['external servers', EXTERNAL],
])('LOGIN-3: with %s, a Job tries the login after each restore, also one that is deleted', async (_what, spec) => {
  const kube = await ready(spec);
  for (const [report, status] of [
    [LISTED, 'True'],
    [REFUSED, 'False'],
  ] as const) {
    kube.later(1);
    const before = kube.get(Job, INVENTORY)?.metadata.uid;
    putRestore(kube, 'Settling');
    await kube.reconcile('bao');
    await kube.reconcile('bao');
    expect([readiness(kube)?.status, kube.get(Job, INVENTORY)?.metadata.uid]).toEqual(['Unknown', before]);

    kube.api.delete(OpenBaoRestores, { namespace: 'team', name: 'undo' });
    await kube.reconcile('bao');
    expect(readiness(kube)).toMatchObject({ status: 'Unknown' });
    await endInventory(kube, report);
    expect([inventoryCommand(kube), readiness(kube)?.status]).toEqual(['check', status]);
  }
});

test('LOGIN-3: the token is also tried after the restore of initFrom', async () => {
  const kube = await ready(TOKEN);
  putRestore(kube, 'Completed', { [INIT_INPUTS]: 'digest' });
  await kube.reconcile('bao');
  await endInventory(kube, REFUSED);
  expect(readiness(kube)).toMatchObject({ status: 'False', reason: 'LoginRefused' });
});

test('a pre-restore backup, which has the token of its restore, does not hide a refused login', async () => {
  const kube = await RestoringCluster.prepare({ replicas: 1 });
  await kube.until('Completed');
  await kube.run(3);
  const spec = { cluster: 'bao', source: { key: kube.key } };
  kube.api.delete(OpenBaoRestores, kube.restore.metadata);
  await kube.reconcileRestore();
  kube.api.create(OpenBaoRestores, { metadata: { namespace: 'team', name: 'undo' }, spec });
  await kube.reconcile('bao');
  for (let step = 0; step < 30 && kube.status.snapshot === undefined; step += 1) {
    await kube.pass(4_000);
    await kube.reconcileRestore();
  }
  expect(kube.status).toMatchObject({ phase: 'Preparing', snapshot: expect.any(String) });
  await kube.reconcile('bao');
  expect(readiness(kube)).toMatchObject({ status: 'False', reason: 'LoginRefused' });
});

test.each([
  ['has failed', 'Failed', {}],
  ['was for an earlier cluster', 'Completed', { [CLUSTER_UID]: 'earlier' }],
] as const)('a restore that %s changes nothing', async (_what, phase, annotations) => {
  const kube = await ready(TOKEN);
  putRestore(kube, phase, annotations);
  await kube.reconcile('bao');
  expect([inventoryCommand(kube), readiness(kube)?.status]).toEqual(['list', 'True']);
});
