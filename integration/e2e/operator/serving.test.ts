import { expect, test } from '@jest/globals';
import { Pod } from '../../../src/kube/kinds.ts';
import { shared } from '../../servers/shared.ts';
import { until } from '../../servers/until.ts';
import { ManagedCluster, type SpecInput, type SpecPatch, untilCondition } from '../harness/managed.ts';
import { TestNamespace } from '../harness/namespace.ts';
import { Terminal } from '../harness/terminal.ts';

const space = shared(() => TestNamespace.create('serving'));
const terminal = shared(() => Terminal.open(space().name));

const audit = (name: string, options: object) => ({
  configuration: { audit: [{ file: { [name]: { options } } }] },
});
const FILE = { file_path: '/openbao/audit/audit.log' };
const IN_FILE = {
  ...audit('file', FILE),
  volumes: [{ name: 'audit', emptyDir: { medium: 'Memory', sizeLimit: '4Mi' } }],
  volumeMounts: [{ name: 'audit', mountPath: '/openbao/audit' }],
} satisfies SpecInput;
/** OpenBao refuses a prefix unless it is allowed, which the operator does not know. */
const UNUSABLE = audit('other', { file_path: 'stdout', prefix: 'bao' });

const one = shared(() => ManagedCluster.start(space(), 'one', IN_FILE));

async function podsOf(cluster: string): Promise<Record<string, string>> {
  const labels = `app.kubernetes.io/instance=${cluster}`;
  const pods = await space().client.list(Pod, { namespace: space().name, labels });
  return Object.fromEntries(pods.map(({ metadata }) => [metadata.name, metadata.uid]));
}

/** Resolves with the output of `status` once it asks for attention, and fails after so many seconds. */
function untilAttention(cluster: string, text: string, seconds = 120): Promise<string> {
  const status = async (): Promise<string> => {
    const { output } = await terminal().type(`kubectl openbao status ${cluster}`);
    expect(output).toContain('needs attention');
    expect(output.replace(/\s+/g, ' ')).toContain(text);
    return output;
  };
  return until(`status says "${text}"`, status, seconds * 1_000);
}

async function untilSettled(bao: ManagedCluster): Promise<void> {
  const { cluster } = bao.names;
  await untilCondition(space(), cluster, { type: 'Reconciling', status: 'False', reason: 'UpToDate' });
  await untilCondition(space(), cluster, { type: 'Ready', status: 'True' });
  await bao.until('knows its audit devices', ({ served }) => served?.auditDevices !== undefined);
}

async function expectRefusal(bao: ManagedCluster, change: SpecPatch, text: string): Promise<void> {
  const { cluster } = bao.names;
  await untilSettled(bao);
  await bao.setSecret('kept', text);
  const pods = await podsOf(cluster);
  await bao.change(change);
  await untilAttention(cluster, text);
  expect(await podsOf(cluster)).toEqual(pods);
  expect(await bao.secret('kept')).toBe(text);
  await bao.change(IN_FILE);
  await untilSettled(bao);
  expect(await podsOf(cluster)).toEqual(pods);
}

test('READY-2: a further option of an audit device is refused, and the member keeps serving', async () => {
  await expectRefusal(one(), audit('file', { ...FILE, hmac_accessor: 'false' }), 'Give the changed device a new name');
});

test("READY-1: a leader whose audit volume is full is not ready, and status has the server's error", async () => {
  const inMember = (script: string) => space().kubectl('exec', 'one-0', '--', 'sh', '-c', script);
  await inMember('head -c 8000000 /dev/zero >>/openbao/audit/audit.log; true');
  await untilAttention('one', 'the leader one-0 answers requests with 500');
  await inMember(': >/openbao/audit/audit.log');
  await untilCondition(space(), 'one', { type: 'Ready', status: 'True' });
  await one().setSecret('again', 'written');
});

test('READY-1: a member that cannot lead is not ready although its pod is, until the change is undone', async () => {
  await one().change(UNUSABLE);
  await untilAttention('one', 'Undo the last change of spec.configuration.audit', 180);
  await untilCondition(space(), 'one', { type: 'Ready', status: 'False', reason: 'NotServing' });
  // A member that cannot join must not pass for a lost voter.
  await one().change({ replicas: 3 });
  await one().until('has seen that', ({ members }) => members?.endsWith('/3') === true);
  expect(await untilAttention('one', 'Undo the last change of spec.configuration.audit')).not.toContain(
    'quorum is lost',
  );
  expect(Object.keys(await podsOf('one'))).toEqual(['one-0']);
  await one().change({ ...IN_FILE, replicas: 1 });
  await untilSettled(one());
  expect(await one().secret('again')).toBe('written');
});

test('READY-2, READY-3: of three members, the one that works is left alone', async () => {
  await using bao = await ManagedCluster.start(space(), 'three', { replicas: 3, ...IN_FILE });
  const toStdout = { ...audit('stdout', { file_path: 'stdout' }), volumes: null, volumeMounts: null };
  await expectRefusal(bao, toStdout, 'Put the volume back');

  const { leader = '' } = (await bao.until('has a leader', (status) => status.leader !== undefined)).status ?? {};
  const working = (await podsOf('three'))[leader];
  await bao.change(UNUSABLE);
  await untilCondition(space(), 'three', { type: 'Stalled', status: 'True', reason: 'HandOverFailed' });
  const output = await untilAttention('three', 'Undo the last change of spec.configuration.audit');
  expect(output).not.toContain('kubectl delete');
  await untilCondition(space(), 'three', { type: 'Ready', status: 'True' });
  expect(await bao.secret('kept')).toBe('Put the volume back');
  expect(output).toContain(`${leader} has stepped down 2 times`);

  await bao.change(IN_FILE);
  await untilSettled(bao);
  expect((await podsOf('three'))[leader]).toBe(working);
});
