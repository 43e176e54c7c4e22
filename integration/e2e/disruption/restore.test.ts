import { expect, test } from '@jest/globals';
import type { RestoreStatus } from '../../../src/api/restore.ts';
import { Job, Pod } from '../../../src/kube/kinds.ts';
import { shared } from '../../servers/shared.ts';
import { endOf } from '../harness/job.ts';
import { ManagedCluster, untilCondition } from '../harness/managed.ts';
import { TestNamespace } from '../harness/namespace.ts';
import { killOperator, operatorSpace, RELEASE } from '../harness/release.ts';
import { createRestore, untilPhase } from '../harness/restored.ts';
import { StoreInCluster } from '../harness/stores/store.ts';

const space = shared(() => TestNamespace.create('restart-restore'));
const s3 = shared(() => StoreInCluster.open('s3'));

test('an operator that is killed in every phase of a restore ends it, and restores once', async () => {
  const backup = await s3().backupFrom(space());
  await using bao = await ManagedCluster.start(space(), 'bao', { backup });
  await bao.setSecret('greeting', 'backed up');
  await untilCondition(space(), 'bao', { type: 'BackupReady', status: 'True' });
  await space().kubectl('create', 'job', '--from=cronjob/bao-backup', 'first');
  expect(await endOf(space(), 'first')).toMatchObject({ succeeded: true });
  await bao.setSecret('greeting', 'later');

  await using operator = await operatorSpace();
  await createRestore(space(), 'once', { cluster: 'bao' });
  const phases: RestoreStatus['phase'][] = ['Preparing', 'Restoring', 'Settling', 'Completed'];
  for (const [index, phase] of phases.entries()) {
    const { status } = await untilPhase(space(), 'once', ...phases.slice(index), 'Failed', 'Unknown');
    expect(phases).toContain(status?.phase);
    if (status?.phase === phase) await killOperator();
  }
  expect(await bao.secret('greeting')).toBe('backed up');
  await bao.setSecret('greeting', 'since then');
  await operator.kubectl('rollout', 'status', `deployment/${RELEASE.name}`);
  // Once the cluster is reconciled again, so is the restore.
  await bao.change({ podAnnotations: { looked: 'again' } });
  await space().until(Pod, 'bao-0', 'is replaced', ({ metadata }) => metadata.annotations?.looked === 'again');
  await untilCondition(space(), 'bao', { type: 'Ready', status: 'True' });
  expect(await bao.secret('greeting')).toBe('since then');
  const jobs = await space().client.list(Job, { namespace: space().name });
  expect(jobs.filter(({ metadata }) => metadata.name === 'once-restore')).toHaveLength(1);
});
