import { describe, expect, test } from '@jest/globals';
import { APP_IMAGES } from '../../../scripts/app-images.ts';
import type { ClusterStatus } from '../../../src/api/cluster/status.ts';
import type { TargetInput } from '../../../src/api/target.ts';
import { TARGET } from '../../../src/health/target.ts';
import { desired } from '../../../src/kube/apply.ts';
import { CronJob, Job, Secret } from '../../../src/kube/kinds.ts';
import type { KubeManifest } from '../../../src/kube/object.ts';
import { shared } from '../../servers/shared.ts';
import { endOf } from '../harness/job.ts';
import { applyCluster, chooseEmptyStart, ManagedCluster, type SpecInput, untilCondition } from '../harness/managed.ts';
import { TestNamespace } from '../harness/namespace.ts';
import { restore } from '../harness/restored.ts';
import { PROVIDERS, StoreInCluster } from '../harness/stores/store.ts';

type BackupStatus = NonNullable<ClusterStatus['backup']>;

const READY = { type: 'BackupReady', status: 'True' } as const;
const NOT_READY = { type: 'BackupReady', status: 'False' } as const;
const BACKUPS = 'app.kubernetes.io/component=backup';
const HEALTHY = { type: 'BackupHealthy', status: 'True' } as const;

const space = shared(() => TestNamespace.create('backups'));
const s3 = shared(() => StoreInCluster.open('s3'));
const prod = shared(async () => {
  const backup = await s3().backupFrom(space());
  return ManagedCluster.start(space(), 'prod', {
    backup: { ...backup, schedule: '* * * * *', retention: { maxCount: 2 } },
  });
});

/** Changes `spec.backup` of the cluster; null takes a field out. */
function change(backup: object): Promise<void> {
  return prod().change({ backup } as SpecInput);
}

/** Has backups go somewhere else. */
function moveTo(target: TargetInput, secret: string): Promise<void> {
  const nothing = { endpoint: null, usePathStyle: null, azure: null, gcs: null };
  return change({ target: { ...nothing, ...target, credentialsSecretRef: { name: secret } } });
}

/** Resolves with `status.backup` when it passes `check`. */
async function untilBackup(what: string, check: (status: BackupStatus) => boolean): Promise<BackupStatus> {
  const { status } = await prod().until(what, ({ backup }) => backup !== undefined && check(backup));
  return status?.backup as BackupStatus;
}

/** Makes a backup as documented, and returns the status once it contains that. */
async function backUp(job: string): Promise<BackupStatus> {
  await space().kubectl('create', 'job', '--from=cronjob/prod-backup', job);
  const { uid } = await endOf(space(), job);
  return untilBackup(`knows of the Job ${job}`, ({ countedJobs }) => countedJobs?.includes(uid) === true);
}

test('ARCH-2, AUTH-1: the schedule makes backups by itself', async () => {
  const status = await untilBackup('has one', ({ lastSuccess }) => lastSuccess?.kind === 'scheduled');
  const { lastSuccess, nextRun = '', target } = status;
  expect(target).toMatch(/^s3:/);
  expect(Date.parse(nextRun)).toBeGreaterThan(Date.parse(lastSuccess?.time ?? ''));
  await change({ schedule: null });
  await space().until(CronJob, 'prod-backup', 'begins no more', ({ spec }) => spec.suspend === true);
  // One that has begun just now would end beside those to come.
  for (const { metadata } of await space().client.list(Job, { namespace: space().name, labels: BACKUPS })) {
    const isCounted = ({ countedJobs }: BackupStatus) => countedJobs?.includes(metadata.uid) === true;
    await untilBackup(`knows of the Job ${metadata.name}`, isCounted);
  }
});

test('ARCH-3, OPS-1: a Job made by hand backs up, also without a schedule, and appears in the status', async () => {
  const status = await backUp('by-hand');
  expect(status).toMatchObject({ consecutiveFailures: 0, lastSuccess: { kind: 'manual' } });
  const shown = await space().kubectl('get', 'openbaocluster', 'prod', '--output=jsonpath={.status.backup}');
  expect(JSON.parse(shown)).toMatchObject({ lastSuccess: status.lastSuccess });
  expect(status.recent?.[0]).toEqual(status.lastSuccess);
  expect(status.count).toBe(status.recent?.length);
  expect(status).not.toHaveProperty('nextRun');
  await untilCondition(space(), 'prod', HEALTHY);
  const events = await space().kubectl('events', '--for=openbaocluster/prod');
  expect(events).toContain(`by-hand: created verified backup ${status.lastSuccess?.key}`);
});

test('a run that fails is in the status with its cause within 10 s, and the next success clears it', async () => {
  const wrong = { ...s3().credentials, secretAccessKey: 'not-the-right-one' };
  await space().apply(desired(Secret, { metadata: { name: 's3' }, stringData: wrong }));
  const { lastFailure, lastSuccess } = await backUp('wrong-key');
  expect(lastFailure).toMatchObject({ job: 'wrong-key', code: 'store-login' });
  expect(lastSuccess?.kind).toBe('manual');
  const unwell = await untilCondition(space(), 'prod', { type: 'BackupHealthy', status: 'False' });
  expect(unwell.message).toContain(lastFailure?.message);
  expect(Date.parse(unwell.lastTransitionTime) - Date.parse(lastFailure?.time ?? '')).toBeLessThan(10_000);

  await space().apply(s3().secret('s3'));
  expect(await backUp('right-key')).toMatchObject({ consecutiveFailures: 0 });
  await untilCondition(space(), 'prod', HEALTHY);
});

test('AUTH-4, RET-1: a token from a Secret logs in as well, and of all backups two are kept', async () => {
  await change({ jwtAuthRole: null, tokenSecretRef: { name: 'token' } });
  const { message } = await untilCondition(space(), 'prod', { ...NOT_READY, reason: 'SecretNotUsable' });
  expect(message).toBe('spec.backup.tokenSecretRef: Secret token does not exist. Create it with token');
  const token = await prod().adminToken();
  await space().apply(desired(Secret, { metadata: { name: 'token' }, stringData: { token } }));
  await untilCondition(space(), 'prod', READY);
  const { count, recent, lastSuccess } = await backUp('with-token');
  expect({ count, newest: recent?.[0] }).toEqual({ count: 2, newest: lastSuccess });
  expect(lastSuccess?.kind).toBe('manual');
  await change({ jwtAuthRole: 'backup', tokenSecretRef: null });
});

test('a run that is created while members change waits until they are done', async () => {
  await prod().change({ podAnnotations: { changed: 'yes' } });
  await space().until(CronJob, 'prod-backup', 'suspends runs', ({ spec }) => spec.jobTemplate.spec?.suspend === true);
  const made = await space().kubectl('create', 'job', '--from=cronjob/prod-backup', 'early', '--output=json');
  expect(JSON.parse(made)).toMatchObject({ spec: { suspend: true } });
  expect(await endOf(space(), 'early')).toMatchObject({ succeeded: true });
});

test('a sidecar that keeps running does not block a run, which is verified and never reported as failed', async () => {
  const made = ['create', 'job', '--from=cronjob/prod-backup', 'with-sidecar', '--dry-run=client'];
  const job = JSON.parse(await space().kubectl(...made, '--output=json')) as KubeManifest<Job>;
  const sidecar = {
    name: 'a-proxy',
    image: APP_IMAGES['backup-executor'],
    command: ['/app/node', '--eval', 'process.on("SIGTERM", () => process.exit()); setInterval(() => {}, 1e3)'],
    securityContext: { allowPrivilegeEscalation: false, capabilities: { drop: ['ALL'] } },
  };
  const pod = job.spec?.template.spec;
  const template = {
    ...job.spec?.template,
    spec: { ...pod, containers: [sidecar, ...(pod?.containers ?? [])] },
  };
  await space().applyText(JSON.stringify({ ...job, spec: { ...job.spec, template } }));
  const { uid } = await endOf(space(), 'with-sidecar');
  await untilBackup('knows of it', ({ countedJobs }) => countedJobs?.includes(uid) === true);
  await space().kubectl('wait', '--for=condition=Complete', 'job/with-sidecar', '--timeout=60s');
  const events = await space().kubectl('events', '--for=openbaocluster/prod');
  expect(events.split('\n').filter((line) => line.includes('with-sidecar'))).toEqual([
    expect.stringContaining('created verified backup'),
  ]);
});

test('what is missing is reported before the first run: a Secret, a key in it, a bucket', async () => {
  await using gcs = await StoreInCluster.open('gcs');
  await moveTo(gcs.target('no-such-bucket'), 'absent');
  const absent = await untilCondition(space(), 'prod', { ...NOT_READY, reason: 'SecretNotUsable' });
  expect(absent.message).toBe(
    'spec.backup.target.credentialsSecretRef: Secret absent does not exist. Create it with credentials.json',
  );
  await space().apply(desired(Secret, { metadata: { name: 'absent' }, stringData: { 'key.json': '{}' } }));
  await space().until(Secret, 'absent', 'is there', () => true);
  await prod().until(
    'names the missing key',
    ({ conditions }) =>
      conditions?.some(({ message }) => message.includes('lacks the key credentials.json (it has key.json)')) === true,
  );
  await space().apply(gcs.secret('absent'));
  const { message } = await untilCondition(space(), 'prod', { ...NOT_READY, reason: 'TargetNotUsable' });
  expect(message).toMatch(/^spec\.backup\.target: .*no-such-bucket/);
});

test.each([
  ['none of the next one with its name', 'Delete', 'Unknown', 'Those in the bucket (1) are from an earlier cluster'],
  ['its own when it is applied again with its volumes', 'Retain', 'True', 'latest verified backup'],
] as const)('backups of a cluster that was deleted are %s', async (_whose, deletionPolicy, status, expected) => {
  const name = `again-${deletionPolicy.toLowerCase()}`;
  const spec = { deletionPolicy, backup: await s3().backupFrom(space()) };
  await using first = await ManagedCluster.start(space(), name, spec);
  await space().kubectl('create', 'job', `--from=cronjob/${name}-backup`, `of-${name}`);
  await untilCondition(space(), name, HEALTHY);
  await space().kubectl('delete', 'openbaocluster', first.names.cluster, '--cascade=foreground');
  await applyCluster(space(), name, spec);
  if (deletionPolicy === 'Delete') await chooseEmptyStart(space(), name);
  await first.until('has listed the bucket', ({ backup }) => backup?.count === 1);
  const { message } = await untilCondition(space(), name, { type: 'BackupHealthy', status });
  expect(message).toContain(expected);
});

describe('with the seal key of the cluster', () => {
  const other = shared(async () => {
    const { namespace, unsealKey: name } = prod().names;
    const key = await space().client.get(Secret, { namespace, name });
    await space().apply(desired(Secret, { metadata: { name: 'other-unseal-key' }, data: key?.data }));
    return ManagedCluster.start(space(), 'other');
  });

  describe.each(PROVIDERS)('and a bucket at %s', (provider) => {
    const store = shared(() => StoreInCluster.open(provider));

    test('KIT-2, RST-1: the one backup that is to be kept is restored into another cluster, and the secret of that day is there', async () => {
      const bucket = await store().newBucket();
      const target = store().target(bucket);
      await space().apply(store().secret(provider));
      await change({ retention: { maxCount: 1 } });
      await moveTo(target, provider);
      await space().until(
        CronJob,
        'prod-backup',
        'goes there',
        ({ spec }) => spec.jobTemplate.metadata?.annotations?.[TARGET]?.includes(target.bucket) === true,
      );
      await backUp(`first-to-${provider}`);
      await prod().setSecret('greeting', `as it was for ${provider}`);
      const { lastSuccess } = await backUp(`to-${provider}`);
      const key = lastSuccess?.key ?? '';
      expect((await store().objects(bucket)).map((object) => object.key)).toEqual([key, `${key}.json`]);
      await untilCondition(space(), 'prod', READY);
      await prod().setSecret('greeting', 'later');

      const source = {
        cluster: 'prod',
        target: { ...target, provider, credentialsSecretRef: { name: provider } },
      };
      // Without a store of its own, only an empty cluster is restored unasked.
      const wanted = { cluster: 'other', source, preRestoreSnapshot: provider === PROVIDERS[0] };
      const status = await restore(space(), `from-${provider}`, wanted);
      expect(status).toMatchObject({ phase: 'Completed', key });
      expect(await other().secret('greeting')).toBe(`as it was for ${provider}`);
    });
  });
});
