import { expect, test } from '@jest/globals';
import type { Condition } from '../../../api/condition.ts';
import { merge, SMALLEST } from '../../../api/testing/examples.ts';
import type { RehearsalStatus } from '../../../health/rehearsals.ts';
import { CronJob, Job, Pod, Secret } from '../../../kube/kinds.ts';
import { OpenBaoClusters } from '../../../model/clusters.ts';
import { labelsOf } from '../../../model/names.ts';
import { digestOf } from '../../../seal-keys/keys.ts';
import { endJob } from '../../testing/end-job.ts';
import { OperatorFixture } from '../../testing/operator-fixture.ts';

const KEY = digestOf(Buffer.from('key'));
const MADE = {
  key: 'team/bao/one.snap',
  kind: 'scheduled',
  bytes: 1_000,
  sha256: 'ab',
  provenBy: 'crc32',
  started: '2026-12-18T09:30:00Z',
  finished: '2026-12-18T09:30:05Z',
  sealKeyId: KEY,
};
const OPENED = {
  rehearsal: {
    key: MADE.key,
    made: MADE.started,
    finished: '2026-12-18T09:45:00Z',
    level: 4,
    seconds: 9,
  },
};

/** A cluster that serves, with rehearsals; `notes` receives its events. */
async function withRehearsals(rehearsal: object, notes: string[] = []): Promise<OperatorFixture> {
  const kube = new OperatorFixture();
  const events = { record: (_object: unknown, { note }: { readonly note: string }) => notes.push(note) };
  Object.assign(kube.operator, { events });
  kube.putSealKey('bao');
  kube.putCluster('bao', merge(SMALLEST.spec, { backup: { rehearsal } }), { initialized: true });
  for (const ordinal of [0, 1, 2]) kube.putVolume('bao', `bao-${ordinal}`);
  await kube.reconcile('bao');
  for (const ordinal of [0, 1, 2]) kube.putMember('bao', `bao-${ordinal}`, { ready: true });
  await kube.reconcile('bao');
  return kube;
}

/** Puts a Job of the cluster there, as its CronJob makes it. */
function putJob(kube: OperatorFixture, name: string, component: 'backup' | 'rehearsal'): void {
  const owner = { apiVersion: 'v1', kind: 'OpenBaoCluster', name: 'bao', uid: 'cluster-bao' };
  const target = kube.get(Job, 'bao-inventory')?.metadata.annotations;
  const metadata = {
    name,
    labels: labelsOf('bao', component),
    annotations: target,
    ownerReferences: [owner],
  };
  kube.put(Job, { metadata, spec: { template: {} }, status: { startTime: '2026-12-18T09:00:00Z' } });
}

async function backUp(kube: OperatorFixture, name: string): Promise<void> {
  putJob(kube, name, 'backup');
  endJob(kube, name, { backup: { ...MADE, key: `team/bao/${name}.snap` } });
  await kube.reconcile('bao');
}

const restorable = (kube: OperatorFixture): Condition | undefined =>
  kube.get(OpenBaoClusters, 'bao')?.status?.conditions?.find(({ type }) => type === 'BackupRestorable');
const statusOf = (kube: OperatorFixture): RehearsalStatus =>
  kube.get(OpenBaoClusters, 'bao')?.status?.backup?.rehearsal ?? {};
const rehearsals = (kube: OperatorFixture): string[] =>
  kube.all().filter((name) => name.startsWith('Job team/bao-rehearsal'));

test('REH-3: a rehearsal turns the condition green, and counts once', async () => {
  const notes: string[] = [];
  const kube = await withRehearsals({}, notes);
  expect(restorable(kube)).toMatchObject({ status: 'Unknown', reason: 'NotRehearsed' });
  await backUp(kube, 'one');
  putJob(kube, 'by-hand', 'rehearsal');
  endJob(kube, 'by-hand', OPENED);
  for (let times = 0; times < 3; times += 1) await kube.reconcile('bao');
  const description = `${MADE.key} was restored into a sandbox in 9.0 s, and a known secret was read`;
  expect(restorable(kube)).toMatchObject({ status: 'True', reason: 'Opened', message: description });
  expect(statusOf(kube)).toMatchObject({ level: 4, recoverySeconds: 9, dataAgeSeconds: 900 });
  expect(notes.filter((note) => note.startsWith('by-hand'))).toEqual([`by-hand: ${description}`]);
});

test('REH-1: every second backup starts a rehearsal, which is the only one', async () => {
  const kube = await withRehearsals({ afterBackups: 2 });
  await backUp(kube, 'one');
  expect(rehearsals(kube)).toEqual([]);
  await backUp(kube, 'two');
  const [started = ''] = rehearsals(kube);
  const [, name = ''] = started.split('/');
  expect(kube.get(Job, name)?.metadata.ownerReferences).toMatchObject([
    { kind: 'CronJob', name: 'bao-rehearsal', blockOwnerDeletion: false },
  ]);
  await backUp(kube, 'three');
  expect(rehearsals(kube)).toEqual([started]);
  endJob(kube, name, OPENED);
  await kube.reconcile('bao');
  await kube.reconcile('bao');
  expect(rehearsals(kube)).toEqual([started]);
  expect(statusOf(kube).backupsSince).toBe(0);
});

test('a paused cluster starts no rehearsal', async () => {
  const rehearsal = { afterBackups: 1, schedule: '0 5 * * 0' };
  const kube = await withRehearsals(rehearsal);
  expect(kube.get(CronJob, 'bao-rehearsal')?.spec.suspend).toBe(false);
  const { spec, status } = kube.get(OpenBaoClusters, 'bao') ?? {};
  kube.putCluster('bao', merge(spec, { paused: true }) as object, status);
  await backUp(kube, 'one');
  expect(kube.get(CronJob, 'bao-rehearsal')?.spec.suspend).toBe(true);
  expect(rehearsals(kube)).toEqual([]);
});

test('REH-5: a rehearsal yields to a backup that has no room beside it, and continues afterwards', async () => {
  const kube = await withRehearsals({});
  putJob(kube, 'rehearsal', 'rehearsal');
  putJob(kube, 'backup', 'backup');
  await kube.reconcile('bao');
  expect(kube.get(Job, 'rehearsal')?.spec?.suspend).toBe(true);
  endJob(kube, 'backup', { backup: MADE });
  await kube.reconcile('bao');
  expect(kube.get(Job, 'rehearsal')?.spec?.suspend).toBe(false);
});

const suspended = (kube: OperatorFixture, ...names: string[]) =>
  names.filter((name) => kube.get(Job, name)?.spec?.suspend === true);

/** Puts a running pod there that opens a backup. */
function putSandbox(kube: OperatorFixture, job: string): void {
  const uid = kube.get(Job, job)?.metadata.uid ?? job;
  const labels = { ...labelsOf('bao', 'rehearsal'), 'batch.kubernetes.io/controller-uid': uid };
  kube.put(Pod, {
    metadata: { name: `${job}-pod`, labels },
    spec: { nodeName: 'node' },
    status: { phase: 'Running' },
  });
}

test('REH-5: rehearsals take turns, and their pods require no affinity for that', async () => {
  const kube = await withRehearsals({});
  expect(kube.get(CronJob, 'bao-rehearsal')?.spec.jobTemplate.spec?.template.spec).not.toHaveProperty('affinity');
  const all = ['a', 'b', 'c'];
  for (const name of all) putJob(kube, name, 'rehearsal');
  await kube.reconcile('bao');
  expect(suspended(kube, ...all)).toEqual(['b', 'c']);
  endJob(kube, 'a', OPENED);
  await kube.reconcile('bao');
  await kube.reconcile('bao');
  expect(suspended(kube, ...all)).toEqual(['c']);
});

test('REH-5: a rehearsal waits for recover without an alarm, and one that runs is not stopped for it', async () => {
  const kube = await withRehearsals({});
  for (const name of ['a', 'b']) putJob(kube, name, 'rehearsal');
  for (const name of ['b', 'recover']) putSandbox(kube, name);
  await kube.reconcile('bao');
  expect(suspended(kube, 'a', 'b')).toEqual(['a']);
  kube.delete(Pod, 'b-pod');
  endJob(kube, 'b', OPENED);
  await kube.reconcile('bao');
  expect(suspended(kube, 'a')).toEqual(['a']);
  expect(restorable(kube)).not.toMatchObject({ reason: 'PodStuck' });
  kube.delete(Pod, 'recover-pod');
  await kube.reconcile('bao');
  expect(suspended(kube, 'a')).toEqual([]);
});

test('a rehearsal that has no room is reported, unless it only waits for another', async () => {
  const kube = await withRehearsals({});
  putJob(kube, 'second', 'rehearsal');
  // No watched object changes when Kubernetes creates no pod.
  expect(await kube.reconcile('bao')).toBeLessThanOrEqual(15_000);
  expect(restorable(kube)).toMatchObject({ status: 'False', reason: 'PodStuck' });
  putJob(kube, 'first', 'rehearsal');
  const labels = { 'batch.kubernetes.io/controller-uid': kube.get(Job, 'first')?.metadata.uid ?? '' };
  kube.put(Pod, { metadata: { name: 'first-pod', labels }, status: { phase: 'Running' } });
  await kube.reconcile('bao');
  expect(restorable(kube)).toMatchObject({ reason: 'NotRehearsed' });
});

test('REH-4: a cluster whose seal key is lost is not green any more', async () => {
  const kube = await withRehearsals({});
  await backUp(kube, 'one');
  putJob(kube, 'by-hand', 'rehearsal');
  endJob(kube, 'by-hand', OPENED);
  await kube.reconcile('bao');
  kube.delete(Secret, 'bao-unseal-key');
  await kube.reconcile('bao');
  expect(restorable(kube)).toMatchObject({ status: 'False', reason: 'SealKeyMissing' });
});

test('without spec.backup the condition is NotWanted, if it existed', async () => {
  const kube = await withRehearsals({});
  const { status } = kube.get(OpenBaoClusters, 'bao') ?? {};
  kube.putCluster('bao', {}, status);
  await kube.reconcile('bao');
  expect(restorable(kube)).toMatchObject({ status: 'Unknown', reason: 'NotWanted' });
});

test('OLD-2: a damaged older backup reaches the status, and the next rehearsal goes on from it', async () => {
  const kube = await withRehearsals({});
  await backUp(kube, 'one');
  const rehearse = async (name: string, result: string, more: object = {}): Promise<void> => {
    putJob(kube, name, 'rehearsal');
    endJob(kube, name, {
      ...more,
      rehearsal: { ...OPENED.rehearsal, older: { key: `team/bao/${name}.snap`, result } },
    });
    for (let times = 0; times < 2; times += 1) await kube.reconcile('bao');
  };
  await rehearse('rotten', 'damaged', {
    failure: { code: 'snapshot-unproven', exitCode: 17, message: 'is cut off' },
  });
  expect(restorable(kube)).toMatchObject({ status: 'False', reason: 'OlderBackupDamaged' });
  expect(statusOf(kube)).toMatchObject({
    level: 4,
    older: { backup: 'team/bao/rotten.snap', result: 'damaged' },
  });
  expect(JSON.stringify(kube.get(CronJob, 'bao-rehearsal'))).toContain(
    '{"name":"REHEARSAL_VERIFIED_LAST","value":"rotten.snap"}',
  );

  await rehearse('whole', 'verified');
  expect(restorable(kube)).toMatchObject({ status: 'True', reason: 'Opened' });
  const { damaged, unusable, lastSuccess } = kube.get(OpenBaoClusters, 'bao')?.status?.backup ?? {};
  expect([damaged, unusable, lastSuccess?.key]).toEqual([['team/bao/rotten.snap'], undefined, MADE.key]);

  putJob(kube, 'repaired', 'rehearsal');
  endJob(kube, 'repaired', { rehearsal: { ...OPENED.rehearsal, repaired: ['team/bao/rotten.snap'] } });
  await kube.reconcile('bao');
  expect(kube.get(OpenBaoClusters, 'bao')?.status?.backup?.damaged).toBeUndefined();
});
