import { expect, test } from '@jest/globals';
import type { Job, Pod } from '../kube/kinds.ts';
import type { Stored } from '../kube/object.ts';
import { outcomeOf } from './job-outcome.ts';

const NOW = new Date('2026-01-02T03:10:00Z');

const metadata = { uid: 'u', resourceVersion: '1', creationTimestamp: '2026-01-02T03:00:00Z' };
const SUCCEEDED = { type: 'Complete', status: 'True', lastTransitionTime: '2026-01-02T03:00:09Z' };
const FAILED = { ...SUCCEEDED, type: 'Failed', reason: 'BackoffLimitExceeded' };

function job(condition: object): Stored<Job> {
  const status = { conditions: [condition] };
  return { apiVersion: 'batch/v1', kind: 'Job', metadata: { ...metadata, name: 'now' }, status } as never;
}

/** The pod of that Job, with a sidecar whose name comes first. */
function pod(phase: string, terminated?: object, status: object = {}): Stored<Pod> {
  const labels = { 'batch.kubernetes.io/controller-uid': 'u' };
  const containerStatuses = [
    { name: 'a-proxy', state: phase === 'Running' ? { running: {} } : { terminated: { exitCode: 143 } } },
    { name: 'backup', state: { terminated } },
  ];
  return {
    apiVersion: 'v1',
    kind: 'Pod',
    metadata: { ...metadata, name: `now-${phase}`, labels },
    status: { phase, containerStatuses, ...status },
  } as never;
}

test('a Job has no outcome before its pod is seen to have ended: the report would be lost', () => {
  expect(outcomeOf(job(SUCCEEDED), [pod('Running')], NOW)).toBeUndefined();
  const message = JSON.stringify({ verified: { key: 'k' } });
  expect(outcomeOf(job(SUCCEEDED), [pod('Succeeded', { exitCode: 0, message })], NOW)).toMatchObject({
    succeeded: true,
    report: { verified: { key: 'k' } },
    failure: undefined,
    ended: new Date('2026-01-02T03:00:09Z'),
  });
});

test.each([
  ['memory', pod('Failed', { exitCode: 137, reason: 'OOMKilled' }), /killed \(OOMKilled\).*memory/],
  [
    'its deadline',
    pod('Failed', undefined, { reason: 'DeadlineExceeded', message: 'too long' }),
    /exceeded its deadline/,
  ],
  ['its node', pod('Failed', undefined, { reason: 'Evicted', message: 'low on disk' }), /^low on disk$/],
  ['its program', pod('Failed', { exitCode: 1, message: 'a\nno such file\n' }), /code 1: no such file$/],
  ['a user who deleted it', undefined, /was deleted/],
])('a pod that was ended by %s without a report has a cause in words', (_by, ended, message) => {
  const outcome = outcomeOf(job(FAILED), ended === undefined ? [] : [ended], NOW);
  expect(outcome).toMatchObject({ succeeded: false, report: undefined, failure: { code: 'no-report' } });
  expect(outcome?.failure?.message).toMatch(message);
});

test('a rehearsal that was ended for its disk space names the limit to raise', () => {
  const message = 'Usage of EmptyDir volume "work" exceeds the limit "1Gi". ';
  const ended = pod('Failed', { exitCode: 137, reason: 'Error' }, { reason: 'Evicted', message });
  const labels = { ...ended.metadata.labels, 'app.kubernetes.io/component': 'rehearsal' };
  const outcome = outcomeOf(job(FAILED), [{ ...ended, metadata: { ...ended.metadata, labels } }], NOW);
  expect(outcome?.failure).toEqual({
    code: 'no-report',
    message: message.trim(),
    hint: 'Raise spec.backup.rehearsal.resources.limits.ephemeral-storage.',
  });
});

const FINISHED = '2026-01-02T03:00:07Z';
const VERIFIED = { exitCode: 0, finishedAt: FINISHED, message: JSON.stringify({ verified: { key: 'k' } }) };

test.each([
  ['still runs', {}, pod('Running', VERIFIED)],
  ['ran until the deadline of the pod', FAILED, pod('Failed', VERIFIED, { reason: 'DeadlineExceeded' })],
  ['failed on termination', FAILED, pod('Failed', VERIFIED)],
])('a backup has succeeded when its program has ended, though a sidecar %s', (_what, condition, there) => {
  expect(outcomeOf(job(condition), [there], NOW)).toMatchObject({
    succeeded: true,
    report: { verified: { key: 'k' } },
    failure: undefined,
    ended: new Date(FINISHED),
  });
});

test('a run that a drained node has ended has no outcome: its Job begins another pod', () => {
  const conditions = [{ type: 'DisruptionTarget', status: 'True' }];
  const interrupted = { exitCode: 16, finishedAt: FINISHED, message: '{"failure":{"code":"interrupted"}}' };
  expect(outcomeOf(job({}), [pod('Failed', interrupted, { conditions })], NOW)).toBeUndefined();
  expect(outcomeOf(job({}), [pod('Failed', interrupted)], NOW)).toMatchObject({ succeeded: false });
});

const INTERRUPTED = {
  exitCode: 3,
  message: JSON.stringify({ failure: { code: 'interrupted', exitCode: 3, message: 'stopped by SIGTERM' } }),
};

test('an eviction is the cause, although the program has reported SIGTERM', () => {
  const message = 'Pod ephemeral local storage usage exceeds the total limit of containers 1Gi.';
  expect(outcomeOf(job(FAILED), [pod('Failed', INTERRUPTED, { reason: 'Evicted', message })], NOW)?.failure).toEqual({
    code: 'interrupted',
    message,
    hint: 'Raise spec.backup.resources.limits.ephemeral-storage.',
  });
});

test('a run that yields has no outcome, while its Job is suspended and after it is resumed', () => {
  const ended = pod('Failed', INTERRUPTED);
  const deleted = { ...ended, metadata: { ...ended.metadata, deletionTimestamp: FINISHED } };
  const resumed = job({ type: 'Suspended', status: 'False' });
  expect(outcomeOf({ ...job({}), spec: { suspend: true } } as never, [deleted], NOW)).toBeUndefined();
  expect(outcomeOf(resumed, [deleted], NOW)).toBeUndefined();
  expect(outcomeOf(resumed, [ended], NOW)).toMatchObject({ succeeded: false });
});

test('a failed init container is quoted, and a native sidecar is not blamed', () => {
  const terminated = {
    exitCode: 128,
    reason: 'StartError',
    message: 'exec: "sh": executable file not found',
  };
  const initContainerStatuses = [
    { name: 'mesh', state: { terminated: { exitCode: 143 } } },
    { name: 'openbao', state: { terminated } },
  ];
  const spec = { containers: [], initContainers: [{ name: 'mesh', restartPolicy: 'Always' }] };
  const failed = { ...pod('Failed', undefined, { initContainerStatuses }), spec };
  expect(outcomeOf(job(FAILED), [failed], NOW)?.failure).toMatchObject({
    message: expect.stringMatching(/^init container openbao failed: .*"sh": executable file not found$/),
    hint: expect.stringContaining('spec.backup.rehearsal.image'),
  });
});

test.each([
  ['before its Job was resumed has no outcome', '2026-01-02T03:00:07Z', undefined],
  ['after that has failed', '2026-01-02T02:59:00Z', false],
])('a run whose pod was deleted %s', (_when, startTime, succeeded) => {
  const ended = pod('Failed', INTERRUPTED);
  const deletion = { deletionTimestamp: '2026-01-02T03:00:30Z', deletionGracePeriodSeconds: 30 };
  const resumed = {
    ...job({}),
    status: { startTime, conditions: [{ type: 'Suspended' as const, status: 'False' }] },
  };
  const outcome = outcomeOf(resumed, [{ ...ended, metadata: { ...ended.metadata, ...deletion } }], NOW);
  expect(outcome?.succeeded).toBe(succeeded);
});

test('a report that the kubelet has truncated is named as such, and not quoted', () => {
  const message = INTERRUPTED.message.slice(20);
  expect(outcomeOf(job(FAILED), [pod('Failed', { exitCode: 3, message })], NOW)?.failure).toEqual({
    code: 'no-report',
    message: 'the program exited with code 3, and the kubelet truncated its report. See the log of the pod',
  });
});
