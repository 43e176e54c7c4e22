import { expect, test } from '@jest/globals';
import { outcomeOf } from '../../health/job-outcome.ts';
import type { Job } from '../../kube/kinds.ts';
import type { Stored } from '../../kube/object.ts';
import { labelsOf, namesOf } from '../../model/names.ts';
import { actOnBackups } from '../cluster/backup/act.ts';
import { cleanUpSteps } from '../cluster/backup/steps.ts';
import { endSidecars } from '../cluster/write-jobs.ts';
import { isReading, runsOf } from './backup-runs.ts';
import type { ClusterContext } from './context.ts';

const metadata = { namespace: 'team', creationTimestamp: '2026-01-02T03:00:00Z', resourceVersion: '1' };
/** The executor as a CronJob of the cluster `uid` runs it. */
const executorOf = (uid: string) => ({
  template: { spec: { containers: [{ name: 'backup', env: [{ name: 'BACKUP_ORIGIN', value: uid }] }] } },
});

/** A cluster with a backup whose pod was to be gone at 03:10, and runs on for Kubernetes. */
function runsAt(time: string, countedJobs: string[] = []) {
  const deleted: string[] = [];
  const labels = labelsOf('bao', 'backup');
  const job = { metadata: { ...metadata, name: 'nightly', uid: 'j', labels }, spec: executorOf('b') };
  const pod = {
    metadata: {
      ...metadata,
      name: 'nightly-x',
      uid: 'p',
      deletionTimestamp: '2026-01-02T03:10:00Z',
      labels: { ...labels, 'batch.kubernetes.io/controller-uid': 'j' },
    },
    spec: { nodeName: 'worker-3' },
    status: { phase: 'Running' },
  };
  const ctx = {
    names: namesOf({ metadata: { ...metadata, name: 'bao', uid: 'b', generation: 1 } }),
    cluster: { metadata: { uid: 'b' }, status: { backup: { countedJobs } } },
    operator: {
      now: () => new Date(time),
      jobs: { list: () => [job] },
      pods: { list: () => [pod] },
      client: { delete: (_kind: unknown, { name }: { name: string }) => deleted.push(name) },
    },
  } as unknown as ClusterContext;
  return { ctx, runs: runsOf(ctx, 'backup'), deleted };
}

test('a backup on a lost node blocks nothing for longer than a pod takes to terminate', () => {
  const readsAt = (time: string) => runsAt(time).runs.map((run) => isReading(run, new Date(time)));
  expect(readsAt('2026-01-02T03:10:59Z')).toEqual([true]);
  expect(readsAt('2026-01-02T03:11:01Z')).toEqual([false]);
  expect(runsAt('2026-01-02T03:11:01Z').runs[0]?.outcome).toMatchObject({
    succeeded: false,
    failure: { code: 'no-report', message: 'node worker-3 is not responding' },
  });
});

test('its Job is deleted once the status includes it, so that the CronJob continues', async () => {
  const deletedAt = async (time: string, counted: string[]): Promise<string[]> => {
    const { ctx, runs, deleted } = runsAt(time, counted);
    await actOnBackups(ctx, { backupSteps: cleanUpSteps(ctx, runs), rehearsalSteps: [], copySteps: [] });
    return deleted;
  };
  expect(await deletedAt('2026-01-02T03:10:30Z', ['j'])).toEqual([]);
  expect(await deletedAt('2026-01-02T03:12:00Z', [])).toEqual([]);
  expect(await deletedAt('2026-01-02T03:12:00Z', ['j'])).toEqual(['nightly']);
});

test('Jobs of an earlier cluster with this name are ignored, and manual ones count', () => {
  const labels = labelsOf('bao', 'backup');
  const cronJob = [{ kind: 'CronJob', name: 'bao-backup', uid: 'c', controller: true }];
  const owner = (uid: string) => [{ kind: 'OpenBaoCluster', name: 'bao', uid, controller: true }];
  const jobs = [
    ['by-hand', executorOf('b'), cronJob],
    // The new cluster has taken the CronJob over.
    ['by-hand-before', executorOf('earlier'), cronJob],
    ['bao-pre-upgrade', { template: {} }, owner('b')],
    ['bao-pre-upgrade-before', { template: {} }, owner('earlier')],
    ['undo-snapshot', executorOf('b'), [{ kind: 'OpenBaoRestore', name: 'undo', uid: 'r' }]],
    ['undo-snapshot-before', executorOf('earlier'), [{ kind: 'OpenBaoRestore', name: 'undo', uid: 'r' }]],
  ].map(([name, spec, ownerReferences]) => ({
    metadata: { ...metadata, name, uid: name, labels, ownerReferences },
    spec,
  }));
  const { ctx } = runsAt('2026-01-02T03:00:00Z');
  const operator = { ...ctx.operator, jobs: { list: () => jobs }, pods: { list: () => [] } };
  const runs = runsOf({ ...ctx, operator } as unknown as ClusterContext, 'backup');
  expect(runs.map(({ job }) => job.metadata.name)).toEqual(['by-hand', 'bao-pre-upgrade', 'undo-snapshot']);
});

const ENDED = { terminated: { exitCode: 0, message: '{"verified":{"key":"k"}}' } };

test.each<[string, object[], object, string[]]>([
  ['a sidecar still runs', [{ name: 'a-proxy', state: { running: {} } }], {}, ['patch j', 'delete p']],
  ['Kubernetes ends it', [], {}, []],
  ['it goes already', [{ name: 'a-proxy', state: {} }], { deletionTimestamp: '2026-01-02T03:10:00Z' }, []],
])('a pod whose backup has ended while %s', async (_what, sidecars, more, expected) => {
  const done: string[] = [];
  let job = { metadata: { ...metadata, name: 'nightly', uid: 'j' } };
  const pod = {
    metadata: { ...metadata, uid: 'p', labels: { 'batch.kubernetes.io/controller-uid': 'j' }, ...more },
    status: { phase: 'Running', containerStatuses: [...sidecars, { name: 'backup', state: ENDED }] },
  };
  const client = {
    patch: (_kind: unknown, _ref: unknown, change: typeof job) => {
      done.push(`patch ${change.metadata.uid}`);
      return { metadata: { ...job.metadata, ...change.metadata } };
    },
    delete: (_kind: unknown, _ref: unknown, { uid }: { uid: string }) => done.push(`delete ${uid}`),
  };
  const jobs = { learn: (object: typeof job) => void (job = object) };
  const ctx = { operator: { client, jobs } } as unknown as ClusterContext;
  await endSidecars(ctx, [{ job, pod }] as unknown as Parameters<typeof endSidecars>[1]);
  expect(done).toEqual(expected);
  // What came of it stays known when the pod is gone, and Kubernetes takes the Job for failed.
  const failed = { ...job, status: { conditions: [{ type: 'Failed', status: 'True' }] } };
  if (done.length > 0)
    expect(outcomeOf(failed as unknown as Stored<Job>, [], new Date())).toMatchObject({
      succeeded: true,
      report: { verified: { key: 'k' } },
    });
});
