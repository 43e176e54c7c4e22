import { afterAll, beforeAll, expect, test } from '@jest/globals';
import { EventRecorder } from '../../../src/kube/events.ts';
import { ConfigMap, KubeEvent } from '../../../src/kube/kinds.ts';
import { type KubeFixture, openKubeFixture } from './fixture.ts';

let shop: KubeFixture;
beforeAll(async () => void (shop = await openKubeFixture()));
afterAll(async () => shop[Symbol.asyncDispose]());

test('repeats are merged into one event, and a flood is rate-limited', async () => {
  const { client, log, logged, namespace, note } = shop;
  const object = await client.create(ConfigMap, note('eventful', ''));
  const events = new EventRecorder({ client, controller: 'test.org/workshop', instance: 'pod-0', log });
  for (let i = 0; i < 5; i += 1) {
    events.record(object, {
      type: 'Warning',
      reason: 'BackupFailed',
      action: 'Repair',
      note: 'ü'.repeat(2_000),
    });
  }
  for (let i = 0; i < 100; i += 1) {
    events.record(object, {
      type: 'Normal',
      reason: 'BackupSucceeded',
      action: 'Repair',
      note: `number ${i}`,
    });
  }
  await events.flush();
  const recorded = await client.list(KubeEvent, { namespace });
  expect(recorded.filter(({ reason }) => reason === 'BackupFailed')).toHaveLength(1);
  expect(recorded).toHaveLength(25);
  expect(recorded[0]?.regarding).toMatchObject({
    kind: 'ConfigMap',
    name: 'eventful',
    uid: object.metadata.uid,
  });
  expect(logged).toEqual([]);
});
