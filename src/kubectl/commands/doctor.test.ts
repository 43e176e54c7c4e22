import { expect, test } from '@jest/globals';
import type { CronJob } from '../../kube/kinds.ts';
import type { Stored } from '../../kube/object.ts';
import { adviceOnBucket, checkJob, findingsIn } from './doctor.ts';

const BACKUP = { 'app.kubernetes.io/component': 'backup' };
const cronJob = {
  apiVersion: 'batch/v1',
  kind: 'CronJob',
  metadata: { name: 'bao-backup', namespace: 'prod', uid: 'cron-1' },
  spec: {
    schedule: '0 3 * * *',
    jobTemplate: {
      metadata: { labels: BACKUP },
      spec: {
        suspend: true,
        template: {
          metadata: { labels: BACKUP },
          spec: {
            containers: [
              { name: 'proxy', args: ['serve'] },
              { name: 'backup', args: ['backup'], env: [{ name: 'BACKUP_BUCKET', value: 'b' }] },
            ],
          },
        },
      },
    },
  },
} as unknown as Stored<CronJob>;

test('the Job of a check has the settings of backups, is none of them, and ends by itself', () => {
  const { metadata, spec } = checkJob(cronJob, 'bao', false);
  expect(metadata).toMatchObject({
    namespace: 'prod',
    name: expect.stringMatching(/^bao-doctor-\d{10}$/),
    labels: { 'app.kubernetes.io/component': 'by-hand' },
    ownerReferences: [{ kind: 'CronJob', uid: 'cron-1' }],
  });
  expect(spec).toMatchObject({ suspend: false, ttlSecondsAfterFinished: 300, activeDeadlineSeconds: 300 });
  // Policies of the network know its pod by the label that backups have.
  expect(spec?.template.metadata?.labels).toEqual(BACKUP);
  expect(spec?.template.spec?.containers).toMatchObject([
    { args: ['serve'] },
    { args: ['check'], env: [{ value: 'b' }] },
  ]);
});

test('an error is told once, with the findings, or alone where there are none', () => {
  const error = 'error (store-login): s3://b: wrong key\nCompare it.\n';
  const findings = 'ok      OpenBao: login: works\nFAILED  store: write: s3://b: wrong key';
  expect(findingsIn(`${error}${findings}\n`)).toBe(findings);
  expect(findingsIn(error)).toBe(error.trimEnd());
});

test('the latest backup of the status has to be in the bucket, if that may be listed', () => {
  const cluster = { metadata: { name: 'bao' }, status: { backup: { count: 3, lastSuccess: { key: 'b' } } } };
  const listing = (...keys: string[]) => ({
    inventory: { count: keys.length, bytes: 0, newest: keys[0] },
    recent: keys.map((key) => ({ key })),
  });
  const adviceFor = (report: object) => adviceOnBucket({ typed: [] }, cluster as never, report as never);
  for (const report of [listing(), listing('a')])
    expect(adviceFor(report)).toMatchObject([{ commands: ['kubectl openbao backup bao --wait'] }]);
  for (const report of [listing('b', 'a'), listing('c'), {}]) expect(adviceFor(report)).toEqual([]);
});
