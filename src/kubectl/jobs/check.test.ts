import { expect, test } from '@jest/globals';
import { forOwnVersion } from '../../api/same-version.ts';
import type { CronJob } from '../../kube/kinds.ts';
import type { Stored } from '../../kube/object.ts';
import { checkJob, reportInLog } from './check.ts';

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

test('the Job of a check has the settings of backups, does not count as one, and ends by itself', () => {
  const { metadata, spec } = checkJob(cronJob, 'bao');
  expect(metadata).toMatchObject({
    namespace: 'prod',
    name: expect.stringMatching(/^bao-doctor-\d{10}$/),
    labels: { 'app.kubernetes.io/component': 'by-hand' },
    ownerReferences: [{ kind: 'CronJob', uid: 'cron-1' }],
  });
  expect(spec).toMatchObject({ suspend: false, ttlSecondsAfterFinished: 300, activeDeadlineSeconds: 300 });
  // Network policies select its pod by the label of backups.
  expect(spec?.template.metadata?.labels).toEqual(BACKUP);
  expect(spec?.template.spec?.containers).toMatchObject([
    { args: ['serve'] },
    { args: forOwnVersion(['check', '--output=json']), env: [{ value: 'b' }] },
  ]);
});

test('the report is found wherever the lines of stderr are in the log', () => {
  const report = { policy: '{\n}', inventory: { count: 0, bytes: 0 }, recent: [] };
  const lines = JSON.stringify(report, undefined, 2).split('\n');
  for (let at = 0; at <= lines.length; at++) {
    const log = lines.toSpliced(at, 0, 'error (internal): x', '    at run (file:1)', 'Compare it.');
    expect(reportInLog(log.join('\n'))).toEqual(report);
  }
  expect(reportInLog('Error from server (Forbidden)')).toBeUndefined();
});
