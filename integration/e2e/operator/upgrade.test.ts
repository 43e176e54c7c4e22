import { expect, test } from '@jest/globals';
import { laterVersion, missingImage, VERSIONS } from '../../../emulators/versions.ts';
import { backupSchema, type BackupSpec } from '../../../src/api/cluster/backup.ts';
import { clusterSpecSchema } from '../../../src/api/cluster/spec.ts';
import type { ClusterStatus } from '../../../src/api/cluster/status.ts';
import { needsPlugin } from '../../../src/api/mount-types.ts';
import type { BackupMade } from '../../../src/health/history.ts';
import { desired } from '../../../src/kube/apply.ts';
import { Pod, Secret } from '../../../src/kube/kinds.ts';
import type { Stored } from '../../../src/kube/object.ts';
import { Clients } from '../../openbao/clients.ts';
import { shared } from '../../servers/shared.ts';
import { until } from '../../servers/until.ts';
import { endOf, restoreJob } from '../harness/job.ts';
import { ManagedCluster, type SpecInput, untilCondition } from '../harness/managed.ts';
import { TestNamespace } from '../harness/namespace.ts';
import { StoreInCluster } from '../harness/stores/store.ts';

const { previousOpenbao: before, nextOpenbao: after } = VERSIONS;

const space = shared(() => TestNamespace.create('upgrade'));
const store = shared(() => StoreInCluster.open('s3'));
/** Where its backups go. */
let target: BackupSpec['target'];
const bao = shared(async () => {
  await space().apply(store().secret('s3'));
  const where = { ...store().target(await store().newBucket()), credentialsSecretRef: { name: 's3' } };
  const backup = backupSchema.parse({ jwtAuthRole: 'backup', target: where });
  target = backup.target;
  const spec = { replicas: 3, version: before, backup, upgrade: { rehearse: false } };
  return ManagedCluster.start(space(), 'bao', spec as SpecInput);
});

/** The members' pods, oldest first. */
async function members(): Promise<Stored<Pod>[]> {
  const labels = 'app.kubernetes.io/instance=bao,app.kubernetes.io/component=server';
  const pods = await space().client.list(Pod, { namespace: space().name, labels });
  const time = ({ metadata }: Stored<Pod>) => metadata.creationTimestamp;
  return pods.toSorted((a, b) => time(a).localeCompare(time(b)) || a.metadata.name.localeCompare(b.metadata.name));
}

const uids = async (): Promise<string[]> => (await members()).map(({ metadata }) => metadata.uid).sort();

if (!needsPlugin(before, 'auth', 'ldap')) {
  test('an upgrade to 2.7 names the mounts that it would end, and replaces nothing', async () => {
    await untilCondition(space(), 'bao', { type: 'Reconciling', status: 'False' });
    const there = await uids();
    const mounts = ['sys/auth/staff', 'sys/mounts/accounts'];
    for (const path of mounts) await bao().write(path, { type: 'ldap' });
    await bao().change({ image: missingImage('2.7.0') });
    const stalled = { type: 'Stalled', status: 'True', reason: 'MountsNeedPlugins' } as const;
    const { message } = await untilCondition(space(), 'bao', stalled);
    await bao().change({ image: null });
    await untilCondition(space(), 'bao', { type: 'Upgraded', status: 'True' });
    for (const path of mounts) expect(await bao().request('DELETE', path)).toMatchObject({ status: 204 });
    expect(message).toContain('auth/staff/ (ldap), accounts/ (ldap)');
    expect(await uids()).toEqual(there);
  });
} else {
  test('this version includes no LDAP, which is why an upgrade to it checks the mounts', async () => {
    for (const path of ['sys/auth/staff', 'sys/mounts/accounts'])
      await expect(bao().write(path, { type: 'ldap' })).rejects.toThrow('plugin not found');
  });
}

test('UPG-1: while the snapshot fails nothing is replaced, and the status names the cause', async () => {
  await untilCondition(space(), 'bao', { type: 'Reconciling', status: 'False' });
  await bao().setSecret('greeting', 'before the upgrade');
  const there = await uids();
  const wrong = { ...store().credentials, secretAccessKey: 'not-the-right-one' };
  await space().apply(desired(Secret, { metadata: { name: 's3' }, stringData: wrong }));
  await bao().change({ version: after });
  const failed = { type: 'Upgraded', status: 'False', reason: 'SnapshotFailed' } as const;
  const { message } = await untilCondition(space(), 'bao', failed);
  expect(message).toMatch(/no member has been replaced.*key/i);
  await bao().until('has failed again', ({ backup }) => (backup?.consecutiveFailures ?? 0) > 1);
  expect(await uids()).toEqual(there);
});

test('UPG-1: once it can be made, the upgrade continues by itself, member by member, and clients hardly notice', async () => {
  const clients = new Clients(bao(), await bao().adminToken());
  await until('clients are served', () => clients.successes > 0);
  await space().apply(store().secret('s3'));
  await untilCondition(space(), 'bao', { type: 'Upgraded', status: 'True' });
  expect(clients.longestStandstill).toBeLessThan(10_000);
  const written = await clients.end();
  expect(Number(await bao().secret('pulse'))).toBeGreaterThanOrEqual(written);

  const { status } = await bao().until('reports it', ({ upgrade }) => upgrade?.phase === 'Complete');
  expect(status).toMatchObject({ version: after, members: '3/3', upgrade: { from: before, to: after } });
  const pods = await members();
  // Times of pods are in whole seconds.
  const first = Date.parse(pods[0]?.metadata.creationTimestamp ?? '') + 999;
  const snapshot = snapshotOf(status);
  expect(snapshot.kind).toBe('pre-upgrade');
  expect(first).toBeGreaterThan(Date.parse(snapshot.time));
});

/** The backup that the status names as that from before the upgrade. */
function snapshotOf({ backup, upgrade }: ClusterStatus = {}): BackupMade {
  const found = backup?.recent?.find(({ key }) => key === upgrade?.snapshot);
  if (found === undefined) throw new Error(`there is no backup ${upgrade?.snapshot ?? ''}`);
  return found;
}

test('UPG-1: that snapshot restores the earlier data', async () => {
  await bao().setSecret('greeting', 'after the upgrade');
  const { namespace, unsealKey: name } = bao().names;
  const key = await space().client.get(Secret, { namespace, name });
  await space().apply(desired(Secret, { metadata: { name: 'other-unseal-key' }, data: key?.data }));
  await using other = await ManagedCluster.start(space(), 'other', { version: before });
  const backup = backupSchema.parse({ jwtAuthRole: 'admin', target });
  const to = { names: other.names, spec: clusterSpecSchema.parse({ replicas: 1 }) };
  await space().apply(...restoreJob('restore', 'bao', to, backup));
  expect(await endOf(space(), 'restore')).toMatchObject({ succeeded: true });
  expect(await other.secret('greeting')).toBe('before the upgrade');
});

test('an older version is refused, and everything stays as it is', async () => {
  const there = await uids();
  await bao().change({ version: before });
  const refused = { type: 'Upgraded', status: 'False', reason: 'Downgrade' } as const;
  expect((await untilCondition(space(), 'bao', refused)).message).toContain(`Set ${after} or later`);
  await untilCondition(space(), 'bao', { type: 'Ready', status: 'True' });
  await bao().change({ version: after });
  await untilCondition(space(), 'bao', { type: 'Upgraded', status: 'True' });
  expect(await uids()).toEqual(there);
});

test('a version that cannot be pulled stops at the first member, and can be reverted', async () => {
  const there = await uids();
  await bao().change({ image: missingImage(laterVersion(1)) });
  const stuck = { type: 'Upgraded', status: 'False', reason: 'MemberStuck' } as const;
  expect((await untilCondition(space(), 'bao', stuck)).message).toContain(`set spec.version back to ${after}`);
  expect((await uids()).filter((uid) => there.includes(uid))).toHaveLength(2);
  await bao().setSecret('greeting', 'two members serve');
  await bao().change({ image: null });
  await untilCondition(space(), 'bao', { type: 'Upgraded', status: 'True' });
  await untilCondition(space(), 'bao', { type: 'Ready', status: 'True' });
  expect((await uids()).filter((uid) => there.includes(uid))).toHaveLength(2);
});
