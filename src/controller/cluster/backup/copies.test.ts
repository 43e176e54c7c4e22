import { randomUUID } from 'node:crypto';
import { expect, test } from '@jest/globals';
import { backupSchema } from '../../../api/cluster/backup.ts';
import { merge, SMALLEST } from '../../../api/testing/examples.ts';
import { limitsVariable } from '../../../api/testing/retention.ts';
import { TARGET, targetUrl } from '../../../health/target.ts';
import { CronJob, Job, Secret } from '../../../kube/kinds.ts';
import { OpenBaoClusters } from '../../../model/clusters.ts';
import { labelsOf } from '../../../model/names.ts';
import { endJob } from '../../testing/end-job.ts';
import { OperatorFixture } from '../../testing/operator-fixture.ts';

const JOB = 'bao-copy-offsite';
const OFFSITE = {
  name: 'offsite',
  target: { provider: 'gcs', bucket: 'far', credentialsSecretRef: { name: 'far' } },
};
const TIMES = { started: '2026-12-18T09:30:00Z', finished: '2026-12-18T09:30:05Z' };
const DOWN = { failure: { code: 'store-unreachable', exitCode: 20, message: 'no response' } };
const FIRST = backupSchema.parse((SMALLEST.spec as { readonly backup: object }).backup).target;

const copied = (key: string) => ({
  copy: { count: 1, bytes: 9, copied: 1, latest: { key, finished: TIMES.finished } },
});

/** A cluster that serves, and has copies. */
async function withCopies(copies: readonly object[] = [OFFSITE], more: object = {}) {
  const kube = new OperatorFixture();
  let now = kube.operator.now().getTime();
  Object.assign(kube.operator, { now: () => new Date(now) });
  // A Job that replaces another has its own UID.
  const { client } = kube.operator;
  const create = client.create.bind(client);
  client.create = (kind, object, signal) =>
    create(kind, { ...object, metadata: { ...object.metadata, uid: randomUUID() } }, signal);
  const reconcile = async (): Promise<void> => {
    for (let times = 0; times < 3; times += 1) await kube.reconcile('bao');
  };
  const change = (backup: object) =>
    kube.putCluster('bao', merge(SMALLEST.spec, { backup }), { initialized: true, ...status() });
  const status = () => kube.get(OpenBaoClusters, 'bao')?.status;
  kube.putSealKey('bao');
  kube.put(Secret, { metadata: { name: 'far' }, data: { 'credentials.json': 'e30=' } });
  change({ copies, ...more });
  for (const ordinal of [0, 1, 2]) kube.putVolume('bao', `bao-${ordinal}`);
  await kube.reconcile('bao');
  for (const ordinal of [0, 1, 2]) kube.putMember('bao', `bao-${ordinal}`, { ready: true });
  await reconcile();
  return {
    kube,
    change,
    reconcile,
    condition: (wanted = 'BackupCopied') => status()?.conditions?.find(({ type }) => type === wanted),
    copy: () => status()?.backup?.copies?.[0],
    uid: () => kube.get(Job, JOB)?.metadata.uid,
    wait: (minutes: number) => ((now += minutes * 60_000), reconcile()),
    end: (report: object) => (endJob(kube, JOB, report), reconcile()),
    backUp: (name: string, key = name) => {
      const ownerReferences = [{ apiVersion: 'v1', kind: 'OpenBaoCluster', name: 'bao', uid: 'cluster-bao' }];
      const annotations = { [TARGET]: targetUrl(FIRST) };
      const metadata = { name, labels: labelsOf('bao', 'backup'), annotations, ownerReferences };
      kube.put(Job, { metadata, spec: { template: {} } });
      const made = { key, kind: 'scheduled', bytes: 9, sha256: 'ab', provenBy: 'crc32', ...TIMES };
      endJob(kube, name, { backup: made });
      return reconcile();
    },
  };
}

test('each backup starts one Job for a copy, which gets both stores and no login to OpenBao', async () => {
  const retention = { keep: { monthly: 12 } };
  const { kube, condition, backUp, end, uid, copy } = await withCopies([{ ...OFFSITE, retention }], {
    retention: { maxCount: 2 },
  });
  expect([condition()?.reason, uid()]).toEqual(['NothingToCopy', undefined]);
  await backUp('one');
  expect(condition()).toMatchObject({ status: 'Unknown', reason: 'Copying' });
  const { metadata, spec } = kube.get(Job, JOB)?.spec?.template ?? {};
  expect(JSON.parse(metadata?.annotations?.['openbao.org/copy-to'] ?? '')).toMatchObject({
    provider: 'gcs',
    bucket: 'far',
    'operator-retention': limitsVariable(retention).BACKUP_OPERATOR_RETENTION,
    'credentials-dir': '/var/run/openbao/copy-credentials',
  });
  expect(JSON.stringify(spec)).not.toMatch(/BAO_|BACKUP_RETENTION|serviceAccountToken/);
  const first = uid();
  await backUp('two');
  expect(uid()).toBe(first);
  await end(copied('one'));
  expect(uid()).not.toBe(first);
  await end(copied('two'));
  expect(condition()).toMatchObject({ status: 'True', message: 'copy offsite: its latest backup is two' });
  expect(copy()?.dueSince).toBeUndefined();
});

test('COPY-4: a dead second store changes no other condition, is retried with a backoff, and catches up', async () => {
  const { condition, backUp, end, wait, uid } = await withCopies();
  await backUp('one');
  const others = () => ['Ready', 'BackupReady', 'BackupHealthy', 'Stalled', 'Upgraded'].map((type) => condition(type));
  const before = others();
  for (const minutes of [1, 2]) {
    const failed = uid();
    await end(DOWN);
    await wait(minutes - 0.5);
    expect(uid()).toBe(failed);
    await wait(1);
    expect(uid()).not.toBe(failed);
    expect(condition()).toMatchObject({ status: 'False', reason: 'CopyFailed' });
  }
  expect(others()).toEqual(before);
  await end(copied('one'));
  expect(condition()).toMatchObject({ status: 'True' });
});

test('a copy is behind when a run takes too long, and reports a backup that it has skipped', async () => {
  const { condition, backUp, end, wait, copy } = await withCopies();
  await backUp('one');
  await end(copied('one'));
  await backUp('two');
  expect(condition()).toMatchObject({ status: 'True' });
  await wait(71);
  expect(condition()).toMatchObject({ status: 'False', reason: 'CopyBehind' });
  const failure = { code: 'snapshot-unproven', exitCode: 17, message: 'two could not be copied' };
  await end({ failure, copy: { ...copied('one').copy, skipped: ['two'] } });
  expect(copy()).toMatchObject({ reason: 'BackupSkipped', skipped: ['two'], latest: { key: 'one' } });
});

test.each([
  ['the first store', [{ name: 'offsite', target: FIRST }], 'SameLocation', 'spec.backup.target'],
  ['another copy', [{ ...OFFSITE, name: 'first' }, OFFSITE], 'SameLocation', 'the copy first'],
  [
    'a missing Secret',
    [merge(OFFSITE, { target: { credentialsSecretRef: { name: 'no' } } })],
    'CopyBlocked',
    'Secret no',
  ],
])('a copy with the target of %s does not run', async (_what, copies, reason, message) => {
  const { condition, backUp, uid } = await withCopies(copies);
  await backUp('one');
  expect(uid()).toBeUndefined();
  expect(condition()).toMatchObject({ status: 'False', reason, message: expect.stringContaining(message) });
});

test('two copies with one name are refused', () => {
  expect(() => backupSchema.parse({ target: FIRST, copies: [OFFSITE, OFFSITE] })).toThrow('same name');
});

test('a copy that is removed loses its Job and its status', async () => {
  const { condition, backUp, change, reconcile, uid, copy } = await withCopies();
  await backUp('one');
  change({});
  await reconcile();
  expect([uid(), copy(), condition()?.reason]).toEqual([undefined, undefined, 'NotWanted']);
});

test('a rehearsal from a copy reads only that, and waits until it has the backup', async () => {
  const { kube, backUp, end } = await withCopies([OFFSITE], {
    rehearsal: { copy: 'offsite', afterBackups: 1 },
  });
  const { env } = kube.get(CronJob, 'bao-rehearsal')?.spec.jobTemplate.spec?.template.spec?.containers[0] ?? {};
  expect(env).toContainEqual({ name: 'BACKUP_BUCKET', value: 'far' });
  const rehearsals = () => kube.all().filter((name) => name.startsWith('Job team/bao-rehearsal'));
  await backUp('one');
  expect(rehearsals()).toEqual([]);
  await end(copied('one'));
  expect(rehearsals()).toHaveLength(1);
});

test('a copy is behind if the first store has lost a backup before it was copied', async () => {
  const { condition, backUp, end, wait, copy } = await withCopies();
  const keyOf = (hour: string) => `team/bao/20261218T${hour}0000.000Z-scheduled-38298fa9.snap`;
  await backUp('one', keyOf('01'));
  await end(copied(`far/${keyOf('01')}`));
  await backUp('two', keyOf('02'));
  await end(copied(`far/${keyOf('01')}`));
  expect(copy()?.copiedUpTo).toBe(keyOf('01'));
  await wait(71);
  expect(condition()).toMatchObject({ status: 'False', reason: 'CopyBehind' });
  await backUp('three', keyOf('03'));
  await end(copied(`far/${keyOf('03')}`));
  expect(condition()).toMatchObject({ status: 'True' });
});

test('the hold of a copy lists its losses, with the commands that compare in that copy and accept', async () => {
  const bao = await withCopies();
  await bao.backUp('one');
  const losses = [{ what: 'a transit engine', engine: '0badc0de', backup: 'kqzmtbxw' }];
  await bao.end({ ...copied('one'), held: { reason: 'EntriesLost', message: 'gone', key: 'one', losses } });
  expect(bao.copy()?.retentionHeld?.losses).toEqual(losses);
  expect(bao.condition()?.message.split('\n').slice(2)).toEqual([
    expect.stringMatching(/^- a transit engine.*kqzmtbxw/),
    'kubectl openbao compare kqzmtbxw one bao --copy=offsite --namespace=team',
    'kubectl annotate --overwrite openbaocluster bao openbao.org/accepted-backup=one --namespace=team',
  ]);
});
