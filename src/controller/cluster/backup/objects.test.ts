import { expect, test } from '@jest/globals';
import { backupSchema } from '../../../api/cluster/backup.ts';
import { executorIn } from '../../../health/job-failure.ts';
import { executorJob } from '../../manifests/executor-pod.ts';
import { aContext } from '../../restore/testing/restores.ts';
import { executorInput } from './objects.ts';

test.each([
  [{}, 400e6, '1h', 61],
  [{}, 10e9, '160m', 161],
  [{ timeout: '1h' }, 10e9, '1h', 61],
])('with %j, after a backup of %d bytes, a run gets %s and its pod %d minutes', (fields, bytes, budget, minutes) => {
  const ctx = aContext({});
  const lastSuccess = { key: 'a.snap', kind: 'manual', bytes, time: '2026-01-01T03:00:00Z' };
  const cluster = { ...ctx.cluster, status: { backup: { lastSuccess } } };
  const backup = backupSchema.parse({ jwtAuthRole: 'backup', target: { bucket: 'backups' }, ...fields });

  const spec = executorJob(executorInput({ ...ctx, cluster }, backup), 'backup');

  expect(executorIn({ spec })?.env).toContainEqual({ name: 'BACKUP_TIME_BUDGET', value: budget });
  expect(spec.template.spec?.activeDeadlineSeconds).toBe(60 * minutes);
});
