import { expect } from '@jest/globals';
import { Job, KubeEvent, Pod, ServiceAccount } from '../../../src/kube/kinds.ts';
import type { Stored } from '../../../src/kube/object.ts';
import { isReady } from '../../../src/model/members.ts';
import type { Json } from '../json.ts';
import { isTerminating } from '../objects.ts';
import { type Scenarios, type Stage, verdictOn } from './stage.ts';
import { conditionsOf, hasEnded, jobOf, podSpec, stateOf } from './workloads.ts';

/** Runs a Job to its end, and returns it with its one pod. */
async function run(stage: Stage, spec: ReturnType<typeof podSpec>): Promise<[Stored<Job>, Stored<Pod>]> {
  await stage.client.create(Job, jobOf(stage, spec));
  const job = await stage.untilIs(Job, stage.ref, hasEnded);
  expect(await stage.client.list(Pod, stage.selection)).toHaveLength(1);
  return [job, await stage.untilPod(() => true)];
}

/** Jobs. */
export const JOBS: Scenarios = {
  async 'a Job completes, and its pod keeps the termination message'(stage) {
    const [job, pod] = await run(stage, podSpec({ exit: 0, message: 'a report' }));
    const { name, uid } = job.metadata;
    expect(conditionsOf(job)).toEqual(['SuccessCriteriaMet CompletionsReached', 'Complete CompletionsReached']);
    expect(job.status).toMatchObject({
      succeeded: 1,
      startTime: expect.any(String),
      completionTime: expect.any(String),
    });
    expect(job.status?.active).toBeUndefined();
    expect(pod.metadata).toMatchObject({
      name: expect.stringMatching(`^${name}-\\w{5}$`),
      labels: {
        'batch.kubernetes.io/controller-uid': uid,
        'batch.kubernetes.io/job-name': name,
        'job-name': name,
      },
      ownerReferences: [{ kind: 'Job', uid, controller: true }],
    });
    expect(pod.status?.phase).toBe('Succeeded');
    expect(stateOf(pod).terminated).toMatchObject({ exitCode: 0, reason: 'Completed', message: 'a report' });
    await stage.client.delete(Job, stage.ref);
    await stage.untilGone(Pod, pod.metadata);
  },

  async 'a Job fails with its pod, whose message falls back to the log'(stage) {
    const policy = { terminationMessagePolicy: 'FallbackToLogsOnError' };
    const [job, pod] = await run(stage, podSpec({ exit: 3 }, {}, policy));
    expect(conditionsOf(job)).toEqual(['FailureTarget BackoffLimitExceeded', 'Failed BackoffLimitExceeded']);
    expect([job.status?.failed, job.status?.completionTime, pod.status?.phase]).toEqual([1, undefined, 'Failed']);
    expect(stateOf(pod).terminated).toMatchObject({ exitCode: 3, reason: 'Error', message: 'a log' });
  },

  async 'a long termination message loses its beginning'(stage) {
    const message = `start${'x'.repeat(5_000)}end`;
    const [, pod] = await run(stage, podSpec({ exit: 0, message }));
    expect(stateOf(pod).terminated?.message).toBe(message.slice(-4_096));
  },

  async 'a suspended Job has no pod, and gets a new one each time that it is resumed'(stage) {
    const { client, ref } = stage;
    await client.create(Job, jobOf(stage, podSpec({ linger: 3 }), { suspend: true }));
    const suspended = await stage.untilIs(Job, ref, (job) => conditionsOf(job).length > 0);
    expect([conditionsOf(suspended), suspended.status?.startTime]).toEqual([['Suspended JobSuspended'], undefined]);
    expect(await client.list(Pod, stage.selection)).toEqual([]);
    const annotated = (text: string): Json => ({
      spec: { suspend: false, template: { metadata: { annotations: { text } } } },
    });
    await client.patch(Job, ref, annotated('before the start'));
    const first = await stage.untilPod(isReady);
    await client.patch(Job, ref, { spec: { suspend: true } });
    await stage.untilPod(isTerminating);
    const again = await stage.untilIs(Job, ref, (job) => conditionsOf(job).length > 0);
    expect(again.status?.startTime).toBeDefined();
    expect(await verdictOn(client.patch(Job, ref, annotated('after it')))).toBe('422 Invalid');
    await client.patch(Job, ref, { spec: { suspend: false } });
    await stage.untilPod(({ metadata }) => metadata.uid !== first.metadata.uid);
    // With a pod failure policy, two pods of a Job never run at once.
    const old = await client.get(Pod, first.metadata);
    expect(old?.status?.phase).not.toBe('Running');
    const resumed = await stage.untilIs(Job, ref, ({ status }) => status?.active === 1);
    expect(resumed.status?.conditions).toMatchObject([{ type: 'Suspended', status: 'False', reason: 'JobResumed' }]);
  },

  async 'a Job whose pod is deleted fails, but only when that pod has stopped'(stage) {
    await stage.client.create(Job, jobOf(stage, podSpec({ linger: 4 })));
    const { metadata } = await stage.untilPod(isReady);
    await stage.client.delete(Pod, metadata);
    const job = await stage.untilIs(Job, stage.ref, hasEnded);
    expect(conditionsOf(job)).toContain('Failed BackoffLimitExceeded');
    expect((await stage.client.get(Pod, metadata))?.status?.phase).not.toBe('Running');
    await stage.untilGone(Pod, metadata);
    expect(await stage.client.list(Pod, stage.selection)).toEqual([]);
  },

  async 'the deadline of a Job deletes its pod, and the Job fails when that has stopped'(stage) {
    const { client, ref } = stage;
    await client.create(Job, jobOf(stage, podSpec({ linger: 4 })));
    const { metadata } = await stage.untilPod(isReady);
    await client.patch(Job, ref, { spec: { activeDeadlineSeconds: 1 } });
    const job = await stage.untilIs(Job, ref, hasEnded);
    expect(conditionsOf(job)).toEqual(['FailureTarget DeadlineExceeded', 'Failed DeadlineExceeded']);
    expect((await client.get(Pod, metadata))?.status?.phase).not.toBe('Running');
    await stage.untilGone(Pod, metadata);
  },

  async 'a Job that has ended is deleted with its pod after its time to live'(stage) {
    const [, pod] = await run(stage, podSpec({ exit: 0 }));
    await stage.client.patch(Job, stage.ref, { spec: { ttlSecondsAfterFinished: 3_600 } });
    await stage.idle();
    await stage.client.patch(Job, stage.ref, { spec: { ttlSecondsAfterFinished: 4 } });
    await stage.untilGone(Job, stage.ref);
    expect(await stage.client.get(Pod, pod.metadata)).toBeUndefined();
  },

  async 'a Job waits for its ServiceAccount, and only an event says why'(stage) {
    const { client, ref, namespace } = stage;
    const job = await client.create(Job, jobOf(stage, podSpec({ exit: 0 }, { serviceAccountName: ref.name })));
    const fields = `regarding.kind=Job,regarding.name=${ref.name},reason=FailedCreate`;
    const event = await stage.until(async () => (await client.list(KubeEvent, { namespace, fields }))[0]);
    expect(event).toMatchObject({
      type: 'Warning',
      regarding: { uid: job.metadata.uid },
      note: expect.stringMatching(`^Error creating: pods .* is forbidden: .*serviceaccount "${ref.name}" not found`),
      deprecatedLastTimestamp: expect.any(String),
    });
    expect(await client.list(Pod, stage.selection)).toEqual([]);
    await client.create(ServiceAccount, { metadata: ref });
    expect((await stage.untilIs(Job, ref, hasEnded)).status?.succeeded).toBe(1);
  },
};
