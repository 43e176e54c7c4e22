import { afterEach, beforeEach, expect, jest, test } from '@jest/globals';
import { merge } from '../../api/testing/examples.ts';
import { Secret } from '../../kube/kinds.ts';
import { OperatorFixture } from '../testing/operator-fixture.ts';
import {
  ofApplied,
  ofClaim,
  ofCluster,
  ofJob,
  ofOwnRestore,
  ofPod,
  ofRestoredCluster,
  ofStatefulSet,
} from './relevant.ts';
import { sealKeyChanges } from './seal-key-changes.ts';
import { batched } from './sources.ts';

beforeEach(() => void jest.useFakeTimers());
afterEach(() => void jest.useRealTimers());

test('changes in quick succession start one reconcile, and later ones another', () => {
  let change: (key: string) => void = () => undefined;
  const feed = (add: typeof change) => {
    change = add;
    return () => undefined;
  };
  const keys: string[] = [];
  const stop = batched([{ synced: Promise.resolve(), feed }]).feed((key) => keys.push(key));
  for (const key of ['a', 'b', 'a', 'a', 'a']) {
    change(key);
    jest.advanceTimersByTime(100);
  }
  jest.advanceTimersByTime(1_000);
  expect(keys).toEqual(['a', 'b', 'a']);
  change('a');
  stop();
  expect(jest.getTimerCount()).toBe(0);
});

test('a seal key that is deleted or put back is noticed within a minute, at one request per cluster that has one', async () => {
  const kube = new OperatorFixture();
  kube.putSealKey('bao');
  kube.putCluster('bao', {}, { initialized: true });
  kube.putCluster('new', {});
  kube.putCluster('transit', { unseal: { type: 'transit' } }, { initialized: true });
  kube.putCluster('external', { tls: undefined, external: { addresses: ['https://bao:8200'] } }, { initialized: true });
  const get = jest.spyOn(kube.operator.client, 'get');
  const keys: string[] = [];
  const stop = sealKeyChanges(kube.operator).feed((key) => keys.push(key));
  const nextMinute = async (): Promise<string[]> => {
    await jest.advanceTimersByTimeAsync(60_000);
    return keys.splice(0);
  };
  expect(await nextMinute()).toEqual(['team/bao']);
  expect(await nextMinute()).toEqual([]);
  kube.delete(Secret, 'bao-unseal-key');
  expect(await nextMinute()).toEqual(['team/bao']);
  get.mockRejectedValueOnce(new Error('unreachable'));
  expect(await nextMinute()).toEqual([]);
  kube.putSealKey('bao');
  expect(await nextMinute()).toEqual(['team/bao']);
  stop();
  expect(await nextMinute()).toEqual([]);
  expect(get).toHaveBeenCalledTimes(5);
});

test('a missing seal key starts a reconcile at each poll, until the status has it', async () => {
  const kube = new OperatorFixture();
  const unusableSecrets = [{ field: 'spec.unseal', name: 'known-unseal-key', exists: false }];
  kube.putCluster('known', {}, { initialized: true, unusableSecrets });
  kube.putCluster('green', {}, { initialized: true });
  const keys: string[] = [];
  const stop = sealKeyChanges(kube.operator).feed((key) => keys.push(key));
  await jest.advanceTimersByTimeAsync(120_000);
  stop();
  expect(keys.toSorted()).toEqual(['team/green', 'team/green', 'team/known']);
});

const condition = (type: string, status = 'True', message = '') => ({
  conditions: [{ type, status, message }],
});
const container = (state: object) => ({ containerStatuses: [{ name: 'backup', state }] });

test.each<[string, (object: never) => object, object, boolean]>([
  ['the message of a cluster', ofCluster, { members: '2/3', ...condition('Ready', 'False', 'new') }, false],
  ['the condition of a cluster', ofCluster, condition('Ready'), true],
  ['the history of backups', ofCluster, { backup: { countedJobs: ['a'] } }, true],
  ['the message of a restore', ofOwnRestore, { message: 'new' }, false],
  ['the phase of a restore', ofOwnRestore, { phase: 'Restoring' }, true],
  ['a backup of a restored cluster', ofRestoredCluster, { backup: { count: 1 } }, false],
  ['the readiness of a restored cluster', ofRestoredCluster, condition('Ready'), true],
  ['the status of a CronJob', ofApplied, { lastScheduleTime: 'now' }, false],
  ['the ready replicas of a StatefulSet', ofStatefulSet, { readyReplicas: 2 }, false],
  ['the revision of a StatefulSet', ofStatefulSet, { updateRevision: 'b' }, true],
  ['the capacity of a claim', ofClaim, { capacity: { storage: '20Gi' } }, true],
  ['the counters of a Job', ofJob, { active: 1, ready: 1 }, false],
  ['the end of a Job', ofJob, condition('Failed'), true],
  ['the address of a pod', ofPod, { podIP: '10.0.0.1' }, false],
  ['a container that is created', ofPod, container({ waiting: { reason: 'ContainerCreating' } }), false],
  ['an image that cannot be pulled', ofPod, container({ waiting: { reason: 'ErrImagePull' } }), true],
  ['a pod that has no node', ofPod, condition('PodScheduled', 'False', 'no room'), true],
  ['the end of a container', ofPod, container({ terminated: { exitCode: 0 } }), true],
  ['the readiness of a pod', ofPod, condition('Ready'), true],
])('whether %s starts a reconcile', (_what, relevant, status, starts) => {
  const before = { metadata: { uid: 'a', resourceVersion: '1' }, status: condition('Ready', 'False') };
  const after = merge(before, { metadata: { resourceVersion: '2' }, status });
  const [old, now] = [before, after].map((object) => JSON.stringify(relevant(object as never)));
  expect(old !== now).toBe(starts);
});

test('the deletion of a claim starts a reconcile, although its pod still holds it', () => {
  const claim = (deletionTimestamp?: string) => ofClaim({ metadata: { uid: 'a', deletionTimestamp } } as never);
  expect(claim('2026-12-18T10:00:00Z')).not.toEqual(claim());
});
