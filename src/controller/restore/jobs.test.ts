import { expect, test } from '@jest/globals';
import { forOwnVersion } from '../../api/same-version.ts';
import type { Job } from '../../kube/kinds.ts';
import type { KubeManifest } from '../../kube/object.ts';
import { loginOf, restoreBackupJob, restoreJob, verifyBackupJob } from './jobs.ts';
import { aContext, BACKUP } from './testing/restores.ts';

const containerOf = ({ spec }: KubeManifest<Job>) => spec?.template.spec?.containers[0];
const variables = (job: KubeManifest<Job>): string[] => (containerOf(job)?.env ?? []).map(({ name }) => name);

test('the Job that replaces the data waits to be released, and its pod is never retried', () => {
  const ctx = aContext({});
  const { spec } = restoreJob(ctx, 'a.snap', loginOf(ctx));
  expect(spec).toMatchObject({
    suspend: true,
    backoffLimit: 0,
    template: { spec: { restartPolicy: 'Never' } },
  });
  expect(spec?.podFailurePolicy).toBeUndefined();
});

test('after a forced restore nothing waits long for members that stay sealed until they restart', () => {
  const argsWith = (force: boolean) => {
    const ctx = aContext({ wanted: { force } });
    return containerOf(restoreJob(ctx, 'a.snap', loginOf(ctx)))?.args;
  };
  expect(argsWith(true)).toEqual(forOwnVersion(['restore', 'a.snap', '--force', '--wait=20s']));
  expect(argsWith(false)).toEqual(forOwnVersion(['restore', 'a.snap']));
});

test('the backup of the current data deletes no other backup: one of them is to be restored', () => {
  const job = restoreBackupJob(aContext({}), 'snapshot', BACKUP, { name: 'token' });
  expect(containerOf(job)?.args).toEqual(['backup', '--kind=pre-restore']);
  expect(variables(job).filter((name) => name.includes('RETENTION'))).toEqual([]);
});

test('a backup is looked for where another cluster had its own', () => {
  const source = { cluster: 'old', before: '2026-12-18T09:30:00Z', target: { bucket: 'elsewhere' } };
  const job = verifyBackupJob(aContext({ wanted: { source }, spec: {} }));
  expect(containerOf(job)?.args).toEqual([
    ...['verify', 'latest', '--before=2026-12-18T09:30:00Z', '--namespace=team', '--cluster=old'],
  ]);
  expect(containerOf(job)?.env).toContainEqual({ name: 'BACKUP_BUCKET', value: 'elsewhere' });
  expect(() => verifyBackupJob(aContext({ spec: {} }))).toThrow('spec.source.target is missing');
});

test('KEY-1: both Jobs that read the backup get source.asOf as a flag', () => {
  const ctx = aContext({ wanted: { source: { asOf: '2026-12-18T09:30:00Z' } } });
  const flag = '--as-of=2026-12-18T09:30:00Z';
  expect(containerOf(verifyBackupJob(ctx))?.args).toContain(flag);
  expect(containerOf(restoreJob(ctx, 'a.snap', loginOf(ctx)))?.args).toContain(flag);
  expect(containerOf(restoreBackupJob(ctx, 'snapshot', BACKUP))?.args).not.toContain(flag);
});

test('a restore from a copy finds a key of the first store there, and backs up the current data there', () => {
  const key = 'team/bao/20261218T030000.000Z-scheduled-56153d23.snap';
  const copies = [{ name: 'offsite', target: { bucket: 'far', pathPrefix: 'p' } }];
  const from = (copy: string) =>
    aContext({ wanted: { source: { copy, key } }, spec: { backup: { ...BACKUP, copies } } });
  const ctx = from('offsite');
  expect(containerOf(verifyBackupJob(ctx))?.args).toContain(`p/${key}`);
  for (const job of [
    verifyBackupJob(ctx),
    restoreBackupJob(ctx, 'snapshot', BACKUP),
    restoreJob(ctx, key, loginOf(ctx)),
  ])
    expect(containerOf(job)?.env).toContainEqual({ name: 'BACKUP_BUCKET', value: 'far' });
  expect(() => verifyBackupJob(from('other'))).toThrow('spec.source.copy: spec.backup.copies has no copy named other');
});

test('a foreign key becomes neither a flag nor the value of a variable', () => {
  const key = '-$(BACKUP_BUCKET) old.snap';
  const ctx = aContext({ wanted: { source: { key } } });
  for (const job of [verifyBackupJob(ctx), restoreJob(ctx, key, loginOf(ctx))])
    expect(containerOf(job)?.args?.find((arg) => arg.includes('old.snap'))).toBe('/-$$(BACKUP_BUCKET) old.snap');
});

test('without a pre-restore backup too, the Job gets the store, folder and origin of the cluster for its record', () => {
  const ctx = aContext({ wanted: { source: { key: 'a.snap' }, preRestoreSnapshot: false } });
  expect(containerOf(restoreJob(ctx, 'a.snap', loginOf(ctx)))?.env).toEqual(
    expect.arrayContaining([
      { name: 'BACKUP_BUCKET', value: BACKUP.target.bucket },
      { name: 'BACKUP_NAMESPACE', value: 'team' },
      { name: 'BACKUP_CLUSTER', value: ctx.names.cluster },
      { name: 'BACKUP_ORIGIN', value: ctx.cluster.metadata.uid },
    ]),
  );
});

test('the Job of a large backup gets more time', () => {
  const minutesFor = (bytes: number) => {
    const ctx = aContext({ status: { bytes } });
    return (restoreJob(ctx, 'a.snap', loginOf(ctx)).spec?.template.spec?.activeDeadlineSeconds ?? 0) / 60;
  };
  expect([400e6, 10e9].map(minutesFor)).toEqual([61, 161]);
});
