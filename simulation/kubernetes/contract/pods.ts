import { expect } from '@jest/globals';
import { Pod, Secret } from '../../../src/kube/kinds.ts';
import { isReady } from '../../../src/model/members.ts';
import { hasStopped } from '../objects.ts';
import { type Scenarios, type Stage, verdictOn } from './stage.ts';
import { podOf, podSpec, type Program, stateOf } from './workloads.ts';

/** The spec of a pod that mounts the scenario's Secret. */
const reading = ({ ref }: Stage, program: Program): ReturnType<typeof podSpec> =>
  podSpec(program, { volumes: [{ name: 'input', secret: { secretName: ref.name } }] });

/** The scheduler and the kubelet. */
export const PODS: Scenarios = {
  async 'a pod without its ServiceAccount is refused'(stage) {
    const pod = podOf(stage, podSpec({}, { serviceAccountName: 'missing' }));
    expect(await verdictOn(stage.client.create(Pod, pod))).toBe('403 Forbidden');
  },

  async 'a pod waits for a Secret that it mounts'(stage) {
    const { client, ref } = stage;
    expect((await client.create(Pod, podOf(stage, reading(stage, { exit: 0 })))).status?.phase).toBe('Pending');
    await stage.untilPod((pod) => stateOf(pod).waiting !== undefined);
    await stage.idle();
    const waiting = await stage.untilIs(Pod, ref);
    expect([waiting.status?.phase, stateOf(waiting).waiting?.reason]).toEqual(['Pending', 'ContainerCreating']);
    await client.create(Secret, { metadata: ref, stringData: { text: 'mounted' } });
    expect(stateOf(await stage.untilPod(hasStopped)).terminated?.message).toBe('mounted');
  },

  async 'a pod waits for its scheduling gate, and starts with the annotations of that moment'(stage) {
    const { client, ref } = stage;
    const env = [
      { name: 'exit', value: '0' },
      { name: 'message', valueFrom: { fieldRef: { fieldPath: "metadata.annotations['test/text']" } } },
    ];
    await client.create(Pod, podOf(stage, podSpec({}, { schedulingGates: [{ name: 'test/gate' }] }, { env })));
    await stage.idle();
    const { status } = await stage.untilIs(Pod, ref);
    expect(status).toMatchObject({
      phase: 'Pending',
      conditions: [{ status: 'False', reason: 'SchedulingGated' }],
    });
    await client.patch(Pod, ref, {
      metadata: { annotations: { 'test/text': 'given' } },
      spec: { schedulingGates: [] },
    });
    expect(stateOf(await stage.untilPod(hasStopped)).terminated?.message).toBe('given');
  },

  async 'a pod waits for the Secret of a variable, and says so'(stage) {
    const { client, ref } = stage;
    const env = [
      { name: 'exit', value: '0' },
      { name: 'message', valueFrom: { secretKeyRef: { name: ref.name, key: 'text' } } },
    ];
    await client.create(Pod, podOf(stage, podSpec({}, {}, { env })));
    const waiting = await stage.untilPod((pod) => stateOf(pod).waiting?.message !== undefined);
    expect(stateOf(waiting).waiting).toEqual({
      reason: 'CreateContainerConfigError',
      message: `secret "${ref.name}" not found`,
    });
    await client.create(Secret, { metadata: ref, stringData: { text: 'given' } });
    expect(stateOf(await stage.untilPod(hasStopped)).terminated?.message).toBe('given');
  },

  async 'a new pod gets the old content of an immutable Secret while another pod mounts it'(stage) {
    const { client, ref } = stage;
    await client.create(Secret, { metadata: ref, stringData: { text: 'old' }, immutable: true });
    await client.create(Pod, podOf(stage, reading(stage, {})));
    await stage.untilPod(isReady);
    await client.delete(Secret, ref);
    await client.create(Secret, { metadata: ref, stringData: { text: 'new' }, immutable: true });
    const second = stage.named('second');
    await client.create(Pod, { metadata: second, spec: reading(stage, { exit: 0 }) });
    expect(stateOf(await stage.untilIs(Pod, second, hasStopped)).terminated?.message).toBe('old');
  },

  async 'a deleted pod stays until its container has stopped, at most for its grace period'(stage) {
    const { client, ref } = stage;
    await client.create(Pod, podOf(stage, podSpec({ linger: 3_600 })));
    await stage.untilPod(isReady);
    await client.delete(Pod, ref);
    await stage.idle();
    const { metadata, status } = await stage.untilIs(Pod, ref);
    expect([metadata.deletionGracePeriodSeconds, status?.phase]).toEqual([30, 'Running']);
    await client.delete(Pod, ref, { gracePeriodSeconds: 25 });
    const sooner = (await stage.untilIs(Pod, ref)).metadata.deletionTimestamp ?? '';
    expect(Date.parse(metadata.deletionTimestamp ?? '') - Date.parse(sooner)).toBe(5_000);
    await client.delete(Pod, ref, { gracePeriodSeconds: 0 });
    expect(await client.get(Pod, ref)).toBeUndefined();
  },

  async 'a pod fails at its own deadline, and stays'(stage) {
    await stage.client.create(Pod, podOf(stage, podSpec({}, { activeDeadlineSeconds: 3 })));
    const { status, metadata } = await stage.untilPod(hasStopped);
    expect(status).toMatchObject({ phase: 'Failed', reason: 'DeadlineExceeded' });
    expect(metadata.deletionTimestamp).toBeUndefined();
  },

  async 'a container that fails is started again in the same pod'(stage) {
    const spec = podSpec({ exit: 3, message: 'broken' }, { restartPolicy: 'Always' });
    await stage.client.create(Pod, podOf(stage, spec));
    const pod = await stage.untilPod((one) => stateOf(one).waiting?.reason === 'CrashLoopBackOff');
    expect(pod.status).toMatchObject({
      phase: 'Running',
      containerStatuses: [{ ready: false, lastState: { terminated: { exitCode: 3, message: 'broken' } } }],
    });
    expect(pod.status?.containerStatuses?.[0]?.restartCount).toBeGreaterThan(0);
    await stage.client.delete(Pod, stage.ref);
  },
};
