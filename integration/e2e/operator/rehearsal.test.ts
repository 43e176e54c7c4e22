import { expect, test } from '@jest/globals';
import type { ClusterStatus } from '../../../src/api/cluster/status.ts';
import type { Condition } from '../../../src/api/condition.ts';
import type { JobOutcome } from '../../../src/health/job-outcome.ts';
import { desired } from '../../../src/kube/apply.ts';
import { CronJob, Secret } from '../../../src/kube/kinds.ts';
import { shared } from '../../servers/shared.ts';
import { until } from '../../servers/until.ts';
import { endOf, podsOfJob } from '../harness/job.ts';
import { ManagedCluster, type SpecInput, untilCondition } from '../harness/managed.ts';
import { TestNamespace } from '../harness/namespace.ts';
import { CONTROLLER, operatorSpace } from '../harness/release.ts';
import { markKeysSaved } from '../harness/seal-keys.ts';
import { StoreInCluster } from '../harness/stores/store.ts';

type BackupStatus = NonNullable<ClusterStatus['backup']>;

const space = shared(() => TestNamespace.create('rehearsal'));
const store = shared(() => StoreInCluster.open('s3'));
const bao = shared(async () => {
  const backup = await store().backupFrom(space());
  const rehearsal = { afterBackups: 2, secretPath: 'secret/greeting' };
  return ManagedCluster.start(space(), 'bao', {
    backup: { ...backup, retention: { maxCount: 2 }, rehearsal },
  });
});

/** Runs a Job of one of the CronJobs to its end, and waits until the status contains it. */
async function run(cronJob: 'backup' | 'rehearsal', name: string): Promise<BackupStatus> {
  await space().kubectl('create', 'job', `--from=cronjob/bao-${cronJob}`, name);
  return counted(await endOf(space(), name));
}

async function counted({ uid }: JobOutcome): Promise<BackupStatus> {
  const { status } = await bao().until('contains the run', ({ backup }) => backup?.countedJobs?.includes(uid) === true);
  return status?.backup ?? {};
}

/** Triggers a reconcile, instead of waiting for the next poll of the seal key. */
const reconcile = (): Promise<string> =>
  space().kubectl('annotate', '--overwrite', 'openbaocluster', 'bao', `looked=${Date.now()}`);

/** Keys of the newest backups. */
const keysIn = ({ recent = [] }: BackupStatus): string[] => recent.map(({ key }) => key);

const restorable = (wanted: Partial<Condition<'BackupRestorable'>>): Promise<Condition> =>
  untilCondition(space(), 'bao', { type: 'BackupRestorable', status: 'True', ...wanted });

test('REH-1, REH-3: a rehearsal on demand opens the latest backup, and reports how long that took', async () => {
  await restorable({ status: 'Unknown', reason: 'NotRehearsed' });
  await bao().setSecret('greeting', 'hello');
  const { lastSuccess } = await run('backup', 'first');
  const { rehearsal } = await run('rehearsal', 'on-demand');
  expect(rehearsal).toMatchObject({ backup: lastSuccess?.key, level: 4, sealKeyId: lastSuccess?.sealKeyId });
  expect(rehearsal?.recoverySeconds).toBeGreaterThan(0);
  expect(rehearsal?.dataAgeSeconds).toBeGreaterThan(0);
  await restorable({ reason: 'Opened' });
  // Events are recorded after the status.
  await until('the rehearsal has its event', async () => {
    expect(await space().kubectl('events', '--for=openbaocluster/bao')).toContain(`on-demand: ${rehearsal?.message}`);
    return true;
  });

  await using operator = await operatorSpace();
  await using telemetry = await operator.forward(CONTROLLER, 8080);
  const metrics = await (await fetch(`http://${telemetry.host}/metrics`)).text();
  const labels = `{namespace="${space().name}",name="bao"}`;
  expect(metrics).toContain(`openbao_cluster_rehearsal_level${labels} 4`);
  expect(metrics).toContain(`openbao_cluster_rehearsal_duration_seconds${labels} ${rehearsal?.recoverySeconds}`);
});

test('REH-2: the pod of that rehearsal had no token of Kubernetes, and no address of the cluster', async () => {
  const pods = await podsOfJob(space(), 'on-demand');
  expect(pods).toHaveLength(1);
  expect(JSON.stringify(pods[0]?.spec)).not.toMatch(/serviceAccountToken|"BAO_/);
});

test('REH-1, REH-5: the second backup after it starts one, and another waits for its end', async () => {
  const before = await run('backup', 'second');
  const { rehearsal: last, lastSuccess } = await run('backup', 'third');
  expect(before.rehearsal?.time).toBe(last?.time);
  const [own = ''] = (
    await space().kubectl('get', 'jobs', '--selector=app.kubernetes.io/component=rehearsal', '--output=name')
  )
    .split('\n')
    .filter((name) => name.includes('/bao-rehearsal-'));
  await space().kubectl('create', 'job', '--from=cronjob/bao-rehearsal', 'waits');
  const [first, second] = await Promise.all([endOf(space(), own.replace(/.*\//, '')), endOf(space(), 'waits')]);
  const { rehearsal } = await counted(first);
  expect(rehearsal?.backup).toBe(lastSuccess?.key);
  const [pod] = await podsOfJob(space(), 'waits');
  expect(Date.parse(pod?.status?.startTime ?? '')).toBeGreaterThanOrEqual(first.ended.getTime());
  expect(second.succeeded).toBe(true);
});

test('OLD-2, OLD-3: those rehearsals have verified the older backup too, and the status names the seal key of both', async () => {
  const status = await counted(await endOf(space(), 'waits'));
  expect(status.rehearsal?.older).toEqual({ backup: keysIn(status)[1], result: 'verified' });
  expect(status.sealKeys).toMatchObject([{ id: status.lastSuccess?.sealKeyId, count: 2 }]);
  await space().until(CronJob, 'bao-rehearsal', 'has the turn', ({ spec }) =>
    JSON.stringify(spec).includes('REHEARSAL_VERIFIED_LAST'),
  );
});

test('REH-4: the condition is not green while the seal key is lost', async () => {
  const { namespace, unsealKey: name } = bao().names;
  const key = await space().client.get(Secret, { namespace, name });
  await space().client.delete(Secret, { namespace, name });
  await reconcile();
  const { message } = await restorable({ status: 'False', reason: 'SealKeyMissing' });
  expect(message).toContain('but the cluster has none');
  await untilCondition(space(), 'bao', { type: 'BackupHealthy', status: 'False', reason: 'SealKeyMissing' });
  const { data, immutable, metadata } = key ?? { metadata: { labels: {} } };
  await space().apply(desired(Secret, { metadata: { name, labels: metadata.labels }, data, immutable }));
  await markKeysSaved(space().client, space().name);
  await reconcile();
  await restorable({ reason: 'Opened' });
});

test('REH-4: of a damaged latest backup and the one before it, both are named', async () => {
  const [latest = '', older] = keysIn(await run('backup', 'to-be-damaged'));
  const { spec } = await bao().until('is there', () => true);
  await store().damage((spec as SpecInput).backup?.target.bucket ?? '', latest);
  await space().kubectl('create', 'job', '--from=cronjob/bao-rehearsal', 'damaged');
  const { report, failure } = await endOf(space(), 'damaged');
  expect(report?.rehearsal).toMatchObject({ key: older, damaged: [latest] });
  const { message } = await restorable({ status: 'False', reason: 'BackupDamaged' });
  expect(message).toContain(failure?.message);
  await untilCondition(space(), 'bao', { type: 'BackupHealthy', status: 'False', reason: 'BackupDamaged' });
  await run('backup', 'whole');
  await run('rehearsal', 'of-the-whole');
  await restorable({ reason: 'Opened' });
});

test('a quota without room for a rehearsal is reported, and backups continue', async () => {
  const quota = { apiVersion: 'v1', kind: 'ResourceQuota', metadata: { name: 'small' } };
  await space().applyText(JSON.stringify({ ...quota, spec: { hard: { 'requests.memory': '300Mi' } } }));
  await space().kubectl('create', 'job', '--from=cronjob/bao-rehearsal', 'no-room');
  const { message } = await restorable({ status: 'False', reason: 'PodStuck' });
  expect(message).toMatch(/^Job no-room has not started: .*quota/);
  const { lastSuccess } = await run('backup', 'beside-it');
  expect(lastSuccess?.kind).toBe('manual');
  await space().kubectl('delete', 'job/no-room', 'resourcequota/small');
  await restorable({ reason: 'Opened' });
});

test('RET-3: of a cluster that was wiped and filled again, the good backups stay until that is accepted', async () => {
  // All else has some 50 entries.
  for (let index = 0; index < 100; index += 1) await bao().setSecret(`secret-${index}`, 'precious');
  const [good] = keysIn(await run('backup', 'good'));
  await bao().request('DELETE', 'sys/mounts/secret');
  await bao().request('POST', 'sys/mounts/secret', { type: 'kv', options: { version: '1' } });
  await run('backup', 'wiped');
  const held = await untilCondition(space(), 'bao', { type: 'RetentionHeld', status: 'True' });
  expect(held.reason).toBe('EntriesLost');
  const kept = keysIn(await run('backup', 'refilled'));
  expect(kept).toContain(good);

  // The message ends with the command.
  const { message } = await untilCondition(space(), 'bao', { type: 'RetentionHeld', status: 'True' });
  expect(message).toContain(`=${kept[0]}`);
  await space().kubectl(...message.replace(/^.*\nkubectl /s, '').split(' '));
  await untilCondition(space(), 'bao', { type: 'RetentionHeld', status: 'False' });
  await space().until(CronJob, 'bao-backup', 'has it', ({ spec }) => JSON.stringify(spec).includes('ACCEPTED'));
  expect(await run('backup', 'accepted')).toMatchObject({ count: 2 });
});

test('REH-8: a rehearsal uses a transit seal as the members do, under a ServiceAccount of its own', async () => {
  await bao().request('POST', 'sys/mounts/transit', { type: 'transit' });
  await bao().request('POST', 'transit/keys/seal');
  const token = await bao().adminToken();
  await space().apply(desired(Secret, { metadata: { name: 'transit' }, stringData: { VAULT_TOKEN: token } }));
  const address = `https://bao.${space().name}.svc:8200`;
  const config = { address, mount_path: 'transit/', key_name: 'seal', tls_skip_verify: 'true' };
  const unseal = { type: 'transit', config, credentialsSecretRef: { name: 'transit' } };
  const rehearsal = { serviceAccountTemplate: { metadata: {} } };
  const backup = { ...(await store().backupFrom(space())), rehearsal };
  await using sealed = await ManagedCluster.start(space(), 'sealed', { unseal, backup });
  for (const part of ['backup', 'rehearsal']) {
    await space().kubectl('create', 'job', `--from=cronjob/sealed-${part}`, `transit-${part}`);
    expect(await endOf(space(), `transit-${part}`)).toMatchObject({ succeeded: true });
  }
  const { status } = await sealed.until('was rehearsed', (now) => now.backup?.rehearsal?.level !== undefined);
  expect(status?.backup?.rehearsal?.level).toBe(4);
  const [pod] = await podsOfJob(space(), 'transit-rehearsal');
  expect(pod?.spec?.serviceAccountName).toBe('sealed-rehearsal-serviceaccount');
});
