import { expect, test } from '@jest/globals';
import { labelsOf } from '../../../model/names.ts';
import { lostRehearsalPods } from '../../model/backup-runs.ts';
import type { ClusterContext } from '../../model/context.ts';
import { actOnBackups } from './act.ts';

test('only a rehearsal pod that is long overdue, and whose Job is gone, is deleted by force', async () => {
  const rehearsal = labelsOf('bao', 'rehearsal');
  const pod = (name: string, labels: object, deletionTimestamp?: string) => ({
    metadata: { name, uid: name, labels, deletionTimestamp },
    status: { phase: 'Running' },
  });
  const overdue = '2026-01-02T03:00:00Z';
  const pods = [
    pod('lost', rehearsal, overdue),
    pod('running', rehearsal),
    pod('terminating', rehearsal, '2026-01-02T03:09:50Z'),
    pod('not-counted-yet', { ...rehearsal, 'batch.kubernetes.io/controller-uid': 'job' }, overdue),
    pod('backup', labelsOf('bao', 'backup'), overdue),
    pod('other-cluster', labelsOf('other', 'rehearsal'), overdue),
  ];
  const deleted: object[] = [];
  const operator = {
    now: () => new Date('2026-01-02T03:10:00Z'),
    pods: { list: () => pods },
    jobs: { list: () => [{ metadata: { uid: 'job', labels: rehearsal } }] },
    client: { delete: (_kind: unknown, _ref: unknown, options: object) => deleted.push(options) },
  };
  const ctx = { operator, names: { cluster: 'bao' } } as unknown as ClusterContext;
  const rehearsalSteps = lostRehearsalPods(ctx).map((lost) => ({ action: 'forceDeletePod', pod: lost }) as const);
  await actOnBackups(ctx, { backupSteps: [], copySteps: [], rehearsalSteps });
  expect(deleted).toEqual([{ uid: 'lost', gracePeriodSeconds: 0 }]);
});
