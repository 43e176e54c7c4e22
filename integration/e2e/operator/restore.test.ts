import { expect, test } from '@jest/globals';
import type { RestoreStatus } from '../../../src/api/restore.ts';
import { loginAudience } from '../../../src/controller/openbao/operator-login.ts';
import { desired } from '../../../src/kube/apply.ts';
import { Job, Secret } from '../../../src/kube/kinds.ts';
import { shared } from '../../servers/shared.ts';
import { until } from '../../servers/until.ts';
import { endOf, podsOfJob } from '../harness/job.ts';
import { ManagedCluster, type SpecInput, untilCondition } from '../harness/managed.ts';
import { TestNamespace } from '../harness/namespace.ts';
import { killProgram } from '../harness/node.ts';
import { RELEASE } from '../harness/release.ts';
import { createRestore, restore, untilPhase } from '../harness/restored.ts';
import { StoreInCluster } from '../harness/stores/store.ts';

const SERVES = { type: 'Ready', status: 'True' } as const;
const OPEN_TO_OPERATOR = { type: 'OperatorAccess', status: 'True' } as const;

const space = shared(() => TestNamespace.create('restore'));
const s3 = shared(() => StoreInCluster.open('s3'));
let bucket: string;
const target = () => ({
  ...s3().target(bucket),
  provider: 's3' as const,
  credentialsSecretRef: { name: 's3' },
});
const prod = shared(async () => {
  await space().apply(s3().secret('s3'));
  bucket = await s3().newBucket();
  const spec = { replicas: 3, backup: { jwtAuthRole: 'backup', target: target() } };
  return ManagedCluster.start(space(), 'prod', spec as SpecInput);
});

/** Makes a backup of `prod` in which the secret `greeting` has this value, and returns its key. */
async function backUp(greeting: string): Promise<string> {
  await prod().setSecret('greeting', greeting);
  const job = greeting.replaceAll(' ', '-');
  await space().kubectl('create', 'job', '--from=cronjob/prod-backup', job);
  const { report, failure } = await endOf(space(), job);
  if (report?.backup === undefined) throw new Error(`${job} made no backup: ${failure?.message ?? ''}`);
  return report.backup.key;
}

/** Resolves when a restore has sent all its data, and waits for members. */
async function untilSent(name: string): Promise<void> {
  await untilPhase(space(), name, 'Restoring');
  const log = (): Promise<string> =>
    space()
      .kubectl('logs', `job/${name}-restore`)
      .catch(() => '');
  await until('the snapshot was sent', async () => (await log()).includes('waiting for every server'));
}

/**
 * The value of the secret `greeting` that the status of an interrupted restore implies. OpenBao has been seen to crash
 * between receiving a snapshot and applying it. Without the executor the snapshot is not sent again, so the data stays
 * unchanged.
 */
function expectedGreeting(status: RestoreStatus | undefined, restored: string): string | undefined {
  return { Completed: restored, Failed: 'later' }[String(status?.phase)];
}

/** The HTTP status of a login with the operator's token for `prod`, which the administrators of `prod` can see. */
async function loginWithProdToken(to: ManagedCluster): Promise<number> {
  const account = { namespace: RELEASE.namespace, name: `${RELEASE.name}-login` };
  const wanted = { audience: loginAudience(prod().names), seconds: 600 };
  const jwt = await space().client.createToken(account, wanted);
  const body = { role: 'operator', jwt };
  const { status } = await to.sendToLeader('auth/openbao-operator/login', { method: 'POST', body });
  return status;
}

test('RST-1: the newest backup is restored into its cluster, and a secret is as it was that day', async () => {
  const key = await backUp('backed up');
  await prod().setSecret('greeting', 'later');
  const status = await restore(space(), 'latest', { cluster: 'prod' });
  expect(status).toMatchObject({ phase: 'Completed', key });
  expect(await prod().secret('greeting')).toBe('backed up');
  await untilCondition(space(), 'prod', SERVES);
  await untilCondition(space(), 'prod', OPEN_TO_OPERATOR);

  // The restore can be undone.
  const undone = await restore(space(), 'undo', { cluster: 'prod', source: { key: status.snapshot ?? '' } });
  expect(undone).toMatchObject({ phase: 'Completed', key: status.snapshot });
  expect(await prod().secret('greeting')).toBe('later');
});

test('a restore that is refused has touched nothing, and reports why', async () => {
  const damaged = await backUp('damaged');
  await s3().damage(bucket, damaged);
  await prod().setSecret('greeting', 'kept');
  const restores = [
    ['damaged', { key: damaged }, /snapshot|archive|gzip/i],
    ['unknown', { key: 'restore/prod/nothing.snap' }, /no such object/],
    ['too-early', { before: '2020-01-01T00:00:00Z' }, /there is no backup from before 2020/],
  ] as const;
  for (const [name, source, cause] of restores) {
    const { phase, message } = await restore(space(), name, { cluster: 'prod', source });
    expect({ phase, message }).toEqual({ phase: 'Failed', message: expect.stringMatching(cause) });
    expect(message).toContain("The cluster's data is unchanged");
  }
  expect(await prod().secret('greeting')).toBe('kept');
});

test('RST-1: a new cluster is rebuilt from the bucket and the old seal key, also one of another Kubernetes', async () => {
  // As an operator in another Kubernetes cluster would have set it up.
  const login = 'auth/openbao-operator/config';
  const ours = (await prod().read(login)) as object;
  const stranger = await space().client.get(Secret, { namespace: space().name, name: 'prod-ca' });
  const foreignCa = Buffer.from(stranger?.data?.['tls.crt'] ?? '', 'base64').toString();
  await prod().write(login, { ...ours, kubernetes_ca_cert: foreignCa });
  await backUp('elsewhere');
  await prod().write(login, ours);
  const before = new Date().toISOString();
  await backUp('too late');

  const { unsealKey } = prod().names;
  const key = await space().client.get(Secret, { namespace: space().name, name: unsealKey });
  await space().apply(desired(Secret, { metadata: { name: 'rebuilt-unseal-key' }, data: key?.data }));
  await using rebuilt = await ManagedCluster.start(space(), 'rebuilt', { selfInit: { requests: [] } });
  const source = { cluster: 'prod', before, target: target() };
  const { phase, message } = await restore(space(), 'rebuild', { cluster: 'rebuilt', source });
  expect({ phase, message }).toMatchObject({ phase: 'Completed' });
  expect(await rebuilt.secret('greeting')).toBe('elsewhere');
  await untilCondition(space(), 'rebuilt', OPEN_TO_OPERATOR);
  expect(await loginWithProdToken(prod())).toBe(200);
  expect(await loginWithProdToken(rebuilt)).toBe(403);

  // New members unseal only if the restored member accepts their Raft connections.
  await rebuilt.change({ replicas: 3 });
  await rebuilt.until('has three ready members', ({ members }) => members === '3/3');
});

test('a backup of a foreign seal is refused before anything is touched', async () => {
  await using other = await ManagedCluster.start(space(), 'other');
  await other.setSecret('greeting', 'mine');
  const source = { cluster: 'prod', target: target() };
  const { phase, message } = await restore(space(), 'foreign', { cluster: 'other', source });
  expect(phase).toBe('Failed');
  expect(message).toMatch(/needs seal key \w+, but OpenBaoCluster other uses/);
  expect(await space().client.get(Job, { namespace: space().name, name: 'foreign-restore' })).toBeUndefined();
  expect(await other.secret('greeting')).toBe('mine');
});

test('a snapshot of another tool is restored by its key', async () => {
  const key = 'agent/last night $(BACKUP_BUCKET).snapshot.gz';
  await s3().copyAsForeign(bucket, await backUp('saved by a script'), key);
  await prod().setSecret('greeting', 'later');
  const status = await restore(space(), 'script', {
    cluster: 'prod',
    source: { key },
    preRestoreSnapshot: false,
  });
  expect(status).toMatchObject({ phase: 'Completed', key });
  expect(await prod().secret('greeting')).toBe('saved by a script');
  await untilCondition(space(), 'prod', SERVES);
  await untilCondition(space(), 'prod', OPEN_TO_OPERATOR);
});

test('a restore whose program is killed after the data was sent is found to be complete, and not done again', async () => {
  await backUp('before the kill');
  await prod().setSecret('greeting', 'later');
  await createRestore(space(), 'killed', { cluster: 'prod', preRestoreSnapshot: false });
  await untilSent('killed');
  const [pod] = await podsOfJob(space(), 'killed-restore');
  if (pod === undefined) throw new Error('the restore has no pod');
  await killProgram(pod);
  const { status } = await untilPhase(space(), 'killed', 'Completed', 'Failed', 'Unknown');
  expect(await prod().secret('greeting')).toBe(expectedGreeting(status, 'before the kill'));
});

test('a restore that is deleted after its data was sent still restarts the members before it is removed', async () => {
  await backUp('before it was given up');
  await prod().setSecret('greeting', 'later');
  await createRestore(space(), 'given-up', { cluster: 'prod', preRestoreSnapshot: false });
  await untilSent('given-up');
  const [{ status }] = await Promise.all([
    untilPhase(space(), 'given-up', 'Completed', 'Failed', 'Unknown'),
    space().kubectl('delete', 'openbaorestore', 'given-up', '--timeout=5m'),
  ]);
  expect(await prod().secret('greeting')).toBe(expectedGreeting(status, 'before it was given up'));
  await untilCondition(space(), 'prod', OPEN_TO_OPERATOR);
  const ref = { namespace: space().name, name: 'given-up-restore-token' };
  expect(await space().client.get(Secret, ref)).toBeUndefined();
});

test('a restore whose pod is deleted before it could send anything has changed nothing', async () => {
  await backUp('before the deletion');
  await prod().setSecret('greeting', 'kept');
  await createRestore(space(), 'deleted', { cluster: 'prod', preRestoreSnapshot: false });
  const made = await space().until(Job, 'deleted-restore', 'is there', () => true);
  await space().client.delete(Job, made.metadata);
  const { status } = await untilPhase(space(), 'deleted', 'Completed', 'Failed', 'Unknown');
  expect(status).toMatchObject({ phase: 'Failed', message: expect.stringContaining('was deleted') });
  expect(await prod().secret('greeting')).toBe('kept');
});

// This test empties the bucket, so it comes last.
test('KEY-1, KEY-2: after the bucket was emptied, the cluster names the time, and source.asOf restores from its versions', async () => {
  await s3().enableVersioning(bucket);
  const key = await backUp('behind a marker');
  const counted = await prod().until('has counted it', ({ backup }) => backup?.lastSuccess?.key === key);
  // The operator allows a second for the rounded end of the Job.
  const intact = Date.parse(counted.status?.backup?.lastListing?.time ?? '') + 1_000;
  await until('that second has passed', () => Date.now() > intact);
  await s3().empty(bucket);
  await prod().setSecret('greeting', 'later');

  const missed = await restore(space(), 'missed', { cluster: 'prod' });
  expect(missed).toMatchObject({ phase: 'Failed', message: expect.stringContaining('source.asOf') });
  // The damaged backup of an earlier test may have set the condition already.
  await prod().until('has noticed the loss', ({ backup }) => backup?.lastLoss?.asOf !== undefined);
  const { message } = await untilCondition(space(), 'prod', { type: 'BackupsIntact', status: 'False' });
  const [, asOf = ''] = /--as-of=(\S+)/.exec(message) ?? [];
  const status = await restore(space(), 'as-of', { cluster: 'prod', source: { asOf } });
  expect(status).toMatchObject({ phase: 'Completed', key });
  expect(await prod().secret('greeting')).toBe('behind a marker');
  expect((await s3().objects(bucket)).map((object) => object.key)).toContain(status.snapshot);
});
