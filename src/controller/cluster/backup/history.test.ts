import { expect, test } from '@jest/globals';
import { SMALLEST } from '../../../api/testing/examples.ts';
import type { BackupMade, BackupStatus } from '../../../health/history.ts';
import { CronJob, Job, Pod } from '../../../kube/kinds.ts';
import { OpenBaoClusters } from '../../../model/clusters.ts';
import { jobFromCronJob } from '../../../model/job-from-cron-job.ts';
import { labelsOf } from '../../../model/names.ts';
import { digestOf } from '../../../seal-keys/keys.ts';
import type { ClusterContext } from '../../model/context.ts';
import { endJob } from '../../testing/end-job.ts';
import { OperatorFixture } from '../../testing/operator-fixture.ts';
import { withBackups } from '../../testing/with-backups.ts';
import { unwantedReport } from './report.ts';

test('without spec.backup none is due, also when backups are wanted again', () => {
  const backup = {
    target: 's3://backups',
    nextRun: '2026-07-02T01:00:00Z',
    dueSince: '2026-07-01T01:00:00Z',
  };
  const ctx = { spec: {}, cluster: { status: { backup } } } as unknown as ClusterContext;
  const { status } = unwantedReport(ctx);
  expect(status).toEqual({ target: 's3://backups' });
});

/**
 * How the backups are of a cluster that has made none, and finds one that another OpenBaoCluster of its name has made.
 */
async function healthWith(backup: Pick<BackupMade, 'key' | 'sealKeyId'>): Promise<string | undefined> {
  const kube = new OperatorFixture();
  kube.putSealKey('bao');
  const found: BackupMade = { kind: 'scheduled', time: '2026-12-18T03:00:00Z', bytes: 1_000, ...backup };
  const status = { target: 's3://openbao-backups', count: 1, recent: [found] };
  kube.putCluster('bao', SMALLEST.spec, {
    initialized: true,
    clusterId: `0a1b2c3d-${'0'.repeat(4)}`,
    backup: status,
  });
  await kube.reconcile('bao');
  const { conditions } = kube.get(OpenBaoClusters, 'bao')?.status ?? {};
  return conditions?.find(({ type }) => type === 'BackupHealthy')?.reason;
}

const keyOf = (clusterId: string): string => `team/bao/20261218T030000.000Z-scheduled-${clusterId}.snap`;

test.each([
  ['has the data of the same OpenBao', '0a1b2c3d', 'key', 'Proven'],
  ['has the data of another OpenBao', '99999999', 'key', 'NoBackupYet'],
  ['needs a seal key that is gone', '0a1b2c3d', 'other', 'SealKeyMissing'],
])('a cluster that was applied again, and whose newest backup %s', async (_what, id, sealKey, reason) => {
  expect(await healthWith({ key: keyOf(id), sealKeyId: digestOf(Buffer.from(sealKey)) })).toBe(reason);
});

const statusOf = (kube: OperatorFixture): BackupStatus => kube.get(OpenBaoClusters, 'bao')?.status?.backup ?? {};

/** A backup as the executor reports it. */
const MADE = {
  key: keyOf('0a1b2c3d'),
  kind: 'scheduled',
  bytes: 1_000,
  sha256: 'ab',
  provenBy: 'crc32',
  started: '2026-12-18T09:30:00Z',
  finished: '2026-12-18T09:30:05Z',
};

test('a new target is listed, and the status shows its backups', async () => {
  const kube = await withBackups();
  expect(kube.get(Job, 'bao-inventory')).toBeDefined();
  endJob(kube, 'bao-inventory', { inventory: { count: 2, bytes: 7 }, recent: [MADE] });
  await kube.reconcile('bao');
  expect(statusOf(kube)).toMatchObject({ count: 2, bytes: 7, recent: [{ key: MADE.key }] });
  kube.delete(Job, 'bao-inventory');
  await kube.reconcile('bao');
  expect(kube.get(Job, 'bao-inventory')).toBeUndefined();
});

/** A run that the CronJob has made for this cluster. */
function putRun(kube: OperatorFixture, name: string): void {
  const owner = { apiVersion: 'v1', kind: 'OpenBaoCluster', name: 'bao', uid: 'cluster-bao' };
  const target = kube.get(Job, 'bao-inventory')?.metadata.annotations;
  const metadata = { name, labels: labelsOf('bao', 'backup'), annotations: target, ownerReferences: [owner] };
  kube.put(Job, { metadata, spec: { template: {} }, status: { startTime: '2026-12-18T09:00:00Z' } });
}

test('a run counts once, and its end is recorded in one event', async () => {
  const notes: string[] = [];
  const kube = await withBackups(notes);
  putRun(kube, 'one');
  endJob(kube, 'one', { backup: MADE, inventory: { count: 1, bytes: 1_000 }, recent: [MADE] });
  putRun(kube, 'two');
  endJob(kube, 'two', { failure: { code: 'store-login', exitCode: 21, message: 'refused' } });
  for (let times = 0; times < 3; times += 1) await kube.reconcile('bao');
  expect(statusOf(kube)).toMatchObject({ lastSuccess: { key: MADE.key }, consecutiveFailures: 1 });
  expect(notes.sort()).toEqual([`one: created verified backup ${MADE.key}`, 'two: refused (store-login)']);
});

test('of 200 lost engines, the status has those of the report, and the event as many as fit with the number of the others', async () => {
  const notes: string[] = [];
  const kube = await withBackups(notes);
  putRun(kube, 'wiped');
  const losses = Array.from({ length: 12 }, (_loss, index) => ({
    what: `a KV engine with 10 secrets and 25 older versions (UUID ${index})`,
    backup: 'kqzmtbxw',
  }));
  const held = { reason: 'EntriesLost', message: 'gone', key: MADE.key, losses, moreLosses: 188 };
  endJob(kube, 'wiped', { backup: MADE, held });
  await kube.reconcile('bao');
  expect(statusOf(kube).retentionHeld).toMatchObject({ losses, moreLosses: 188 });
  const note = notes.find((each) => each.includes('is held')) ?? '';
  const [, more] = /; and (\d+) more\nkubectl openbao compare kqzmtbxw \S+ bao --namespace=team$/.exec(note) ?? [];
  expect(Number(more) + note.split('UUID').length - 1).toBe(200);
  expect(note.length).toBeLessThan(1_020);
});

test('losses that keepLostFor covers are in the status until a run has none, and raise no alarm', async () => {
  const notes: string[] = [];
  const kube = await withBackups(notes);
  const keptLosses = { losses: [{ what: 'a KV engine', engine: 'eb33d05a', until: '2027-01-17T03:00:00Z' }] };
  for (const [job, kept] of [
    ['one', keptLosses],
    ['two', undefined],
  ] as const) {
    putRun(kube, job);
    endJob(kube, job, { backup: MADE, inventory: { count: 1, bytes: 1 }, keptLosses: kept });
    await kube.reconcile('bao');
    expect(statusOf(kube).keptLosses).toEqual(kept);
    expect(conditionOf(kube, 'RetentionHeld')).toMatchObject({ status: 'False' });
  }
  expect(notes.filter((note) => !note.includes('created verified backup'))).toEqual([]);
});

test('RET-3: a run that deleted no old backup is reported, and the next pods know what a person has accepted', async () => {
  const notes: string[] = [];
  const kube = await withBackups(notes);
  putRun(kube, 'wiped');
  const held = { reason: 'OtherCluster', message: 'is from another cluster', key: MADE.key };
  endJob(kube, 'wiped', { backup: MADE, held });
  await kube.reconcile('bao');
  const cluster = kube.get(OpenBaoClusters, 'bao');
  const condition = cluster?.status?.conditions?.find(({ type }) => type === 'RetentionHeld');
  expect(condition).toMatchObject({ status: 'True', reason: 'OtherCluster' });
  expect(notes).toContain('wiped: retention is held: is from another cluster');
  const annotations = { 'openbao.org/accepted-backup': MADE.key };
  kube.put(OpenBaoClusters, { ...cluster, metadata: { ...cluster?.metadata, annotations } } as never);
  await kube.reconcile('bao');
  const { template } = kube.get(CronJob, 'bao-backup')?.spec.jobTemplate.spec ?? {};
  const variable = { name: 'BACKUP_ACCEPTED', value: MADE.key };
  expect(template?.spec?.containers[0]?.env).toContainEqual(variable);
});

test.each([
  ['Kubernetes has not created its pod. See kubectl describe job slow --namespace=team', undefined],
  ['ImagePullBackOff: no such image', { reason: 'ImagePullBackOff', message: 'no such image' }],
])('a run that cannot start is reported: %s', async (why, waiting) => {
  const kube = await withBackups();
  putRun(kube, 'slow');
  const labels = { 'batch.kubernetes.io/controller-uid': kube.get(Job, 'slow')?.metadata.uid ?? '' };
  const status = { phase: 'Pending', containerStatuses: [{ name: 'backup', state: { waiting } }] };
  if (waiting !== undefined) kube.put(Pod, { metadata: { name: 'slow-pod', labels }, status });
  await kube.reconcile('bao');
  const { conditions } = kube.get(OpenBaoClusters, 'bao')?.status ?? {};
  expect(conditions?.find(({ type }) => type === 'BackupHealthy')).toMatchObject({
    status: 'False',
    reason: 'PodStuck',
    message: `Job slow has not started: ${why}`,
  });
});

test('OLD-3: the status names the seal keys that the backups need, and counts those that the report had no room for', async () => {
  const kube = await withBackups();
  const sealKeys = [{ id: 'old', count: 2, until: MADE.finished }];
  endJob(kube, 'bao-inventory', {
    inventory: { count: 3, bytes: 7, sealKeys, sealKeyCount: 2 },
    recent: [MADE],
  });
  await kube.reconcile('bao');
  expect(statusOf(kube)).toMatchObject({ sealKeys, moreSealKeys: 1 });
});

test('a stored resource with an age in months keeps its backups going without any limit, and says why', async () => {
  const kube = await withBackups([], { schedule: '0 3 * * *', retention: { maxCount: 2, maxAge: '6m' } });
  await kube.reconcile('bao');
  const { spec } = kube.get(CronJob, 'bao-backup') ?? {};
  expect(spec).toMatchObject({ schedule: '0 3 * * *', suspend: false });
  expect(JSON.stringify(spec)).not.toContain('BACKUP_RETENTION');
  expect(kube.get(OpenBaoClusters, 'bao')?.status?.conditions).toContainEqual(
    expect.objectContaining({
      type: 'RetentionHeld',
      status: 'True',
      reason: 'AgeNotValid',
      message: expect.stringMatching(/^spec.backup.retention.maxAge: "6m" .*180d/),
    }),
  );
});

const conditionOf = (kube: OperatorFixture, wanted: string): object | undefined =>
  kube.get(OpenBaoClusters, 'bao')?.status?.conditions?.find(({ type }) => type === wanted);

test('a stored resource with a line break in its prefix reports it, even if a run succeeds', async () => {
  const kube = await withBackups([], { target: { pathPrefix: 'prod\n' } });
  putRun(kube, 'one');
  endJob(kube, 'one', { backup: MADE });
  await kube.reconcile('bao');
  const message = expect.stringContaining('spec.backup.target.pathPrefix: "prod<U+000A>" has a line break');
  expect(conditionOf(kube, 'BackupReady')).toMatchObject({ reason: 'TargetNotUsable', message });
  expect(conditionOf(kube, 'BackupHealthy')).toMatchObject({ status: 'False', message });
});

test.each([
  ['BACKUP_PATH_PREFIX', 'trial', `trial/${MADE.key}`, 'NotApplied'],
  ['BACKUP_AZURE_CONTAINER', 'other', MADE.key, 'NotApplied'],
  ['BACKUP_CONFIG', '/with/a/prefix.yaml', `trial/${MADE.key}`, 'NotAsked'],
  ['BACKUP_CLUSTER', 'other', MADE.key.replace('/bao/', '/other/'), 'NotAsked'],
])('a backup that %s on the CronJob has sent elsewhere does not count', async (name, value, key, ready) => {
  const kube = await withBackups();
  const text = JSON.stringify(kube.get(CronJob, 'bao-backup')).replace(`"name":"${name}"`, '"name":"REPLACED"');
  const cronJob = kube.put(
    CronJob,
    JSON.parse(text.replace('"env":[', `"env":[${JSON.stringify({ name, value })},`)) as never,
  );
  kube.put(Job, jobFromCronJob(cronJob, 'one', { isManual: false }));
  endJob(kube, 'one', { backup: { ...MADE, key }, inventory: { count: 1, bytes: 1_000 } });
  await kube.reconcile('bao');
  expect(statusOf(kube)).toMatchObject({ lastFailure: { code: 'backup-unusable' }, consecutiveFailures: 1 });
  expect(statusOf(kube).lastSuccess ?? statusOf(kube).count).toBeUndefined();
  expect(conditionOf(kube, 'BackupHealthy')).toMatchObject({ status: 'False', reason: 'LastRunFailed' });
  expect(conditionOf(kube, 'BackupReady')).toMatchObject({ reason: ready });
});

test('an ambiguous age reaches the CronJob with one warning', async () => {
  const notes: string[] = [];
  const retention = { maxAge: '60m' };
  const kube = await withBackups(notes, { retention });
  expect(JSON.stringify(kube.get(CronJob, 'bao-backup'))).toContain(String.raw`{\"maxAge\":\"60m\"}`);
  expect(notes.filter((note) => note.includes('maxAge: "60m" counts as minutes'))).toHaveLength(1);
});
