import { expect, test } from '@jest/globals';
import { PersistentVolumeClaim, Pod, Secret, StatefulSet } from '../../../src/kube/kinds.ts';
import { shared } from '../../servers/shared.ts';
import { ManagedCluster, untilCondition } from '../harness/managed.ts';
import { TestNamespace } from '../harness/namespace.ts';

const space = shared(() => TestNamespace.create('last-copy'));
const bao = shared(() => ManagedCluster.start(space(), 'bao', { replicas: 1 }));

const refTo = (name: string) => ({ namespace: space().name, name });
const replaceKey = async (key: string) => {
  await space().client.delete(Secret, refTo('bao-unseal-key'));
  await space().client.create(Secret, { metadata: refTo('bao-unseal-key'), data: { key } });
};
const podUid = async () => (await space().client.get(Pod, refTo('bao-0')))?.metadata.uid;

test('another seal key in the Secret reaches no member, and the right one is noticed by itself', async () => {
  await bao().setSecret('greeting', 'hello');
  await untilCondition(space(), 'bao', { type: 'CertificatesValid', status: 'True' });
  await untilCondition(space(), 'bao', { type: 'Reconciling', status: 'False' });
  const right = await space().client.get(Secret, refTo('bao-unseal-key'));
  const uid = await podUid();
  await replaceKey(Buffer.alloc(32, 7).toString('base64'));
  await bao().change({ podAnnotations: { test: 'key' } });
  const { message } = await untilCondition(space(), 'bao', { type: 'Stalled', status: 'True' });
  expect(message).toMatch(/holds the seal key .* and the data needs/);
  expect(await podUid()).toBe(uid);
  await replaceKey(right?.data?.key ?? '');
  // The change that had waited restarts the member now.
  await space().until(Pod, 'bao-0', 'is replaced', ({ metadata }) => metadata.annotations?.test === 'key');
  await space().untilReady('bao-0');
  expect(await bao().secret('greeting')).toBe('hello');
});

test('a seal key that was written again is recognized by OpenBao, although no volume names it', async () => {
  const { client } = space();
  const key = await client.get(Secret, refTo('bao-unseal-key'));
  await bao().change({ paused: true });
  await untilCondition(space(), 'bao', { type: 'Reconciling', status: 'False', reason: 'Paused' });
  const forgotten = { metadata: { annotations: { 'openbao.org/sealed-by': null } } };
  await client.patch(PersistentVolumeClaim, refTo('data-bao-0'), forgotten);
  await replaceKey(key?.data?.key ?? '');
  // The configuration does not help either: the member has started with another one.
  const template = { metadata: { annotations: { 'openbao.org/restart-on': 'another' } } };
  await client.patch(StatefulSet, refTo('bao'), { spec: { template } });
  await bao().change({ paused: false, podAnnotations: { test: 'known' } });
  await space().until(Pod, 'bao-0', 'is replaced', ({ metadata }) => metadata.annotations?.test === 'known');
  await space().untilReady('bao-0');
  expect(await bao().secret('greeting')).toBe('hello');
});

test('a single member stays while its volume is being deleted, and gets a new one when others have the data', async () => {
  await untilCondition(space(), 'bao', { type: 'Ready', status: 'True' });
  await untilCondition(space(), 'bao', { type: 'Reconciling', status: 'False' });
  const uid = await podUid();
  const claim = refTo('data-bao-0');
  await space().client.delete(PersistentVolumeClaim, claim);
  await bao().change({ podAnnotations: { test: 'volume' } });
  await untilCondition(space(), 'bao', { type: 'Stalled', status: 'True', reason: 'LastCopy' });
  expect(await podUid()).toBe(uid);
  expect(await bao().secret('greeting')).toBe('hello');

  await bao().change({ replicas: 3 });
  const isNew = ({ metadata }: { metadata: { deletionTimestamp?: string | undefined } }) =>
    metadata.deletionTimestamp === undefined;
  await space().until(PersistentVolumeClaim, claim.name, 'is a new one', isNew);
  await untilCondition(space(), 'bao', { type: 'Ready', status: 'True' });
  await using three = await ManagedCluster.attach(space(), 'bao', 3);
  expect(await three.secret('greeting')).toBe('hello');
});
