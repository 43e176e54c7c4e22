import { expect, test } from '@jest/globals';
import type { SelfInitRequest } from '../../../src/api/cluster/self-init.ts';
import { PersistentVolumeClaim, Pod, ResourceQuota, StatefulSet } from '../../../src/kube/kinds.ts';
import { OpenBaoClusters } from '../../../src/model/clusters.ts';
import { shared } from '../../servers/shared.ts';
import { until } from '../../servers/until.ts';
import { CPU_SHARE } from '../harness/cpu-share.ts';
import { applyCluster, ManagedCluster, untilCondition } from '../harness/managed.ts';
import { TestNamespace } from '../harness/namespace.ts';
import { OpenBaoInCluster } from '../harness/openbao.ts';

const space = shared(() => TestNamespace.create('set-up'));
const SERVING = { type: 'Ready', status: 'True' } as const;

/** A login by name and password, and what makes it. */
const userpass: SelfInitRequest[] = [
  { name: 'login', operation: 'update', path: 'sys/auth/userpass', authMethod: { type: 'userpass' } },
  { name: 'user', operation: 'update', path: 'auth/userpass/users/ada', data: { password: 'lovelace' } },
];

test('a request that fails is named in a condition, and the set-up starts over once it is corrected', async () => {
  const [login, user] = userpass as [SelfInitRequest, SelfInitRequest];
  const wrong = { ...user, path: 'auth/nowhere/users/ada' };
  await applyCluster(space(), 'typo', { replicas: 1, selfInit: { requests: [login, wrong] } });
  const { message } = await untilCondition(space(), 'typo', {
    type: 'Stalled',
    status: 'True',
    reason: 'SetUpFailed',
  });
  expect(message).toMatch(/user.*unsupported path|unsupported path.*user/s);

  await applyCluster(space(), 'typo', { replicas: 1, selfInit: { requests: userpass } });
  await untilCondition(space(), 'typo', SERVING);
});

test('a quota that admits no member is named in the status, until the cluster fits into it', async () => {
  await using team = await TestNamespace.create('quota');
  const spec = { hard: { 'limits.cpu': '4' } };
  await team.client.create(ResourceQuota, { metadata: { namespace: team.name, name: 'team' }, spec });
  await applyCluster(team, 'bao', { replicas: 1 });
  await team.until(OpenBaoClusters, 'bao', 'names the quota', ({ status }) =>
    (status?.conditions ?? []).some(({ type, message }) => type === 'Ready' && message.includes('failed quota: team')),
  );
  await applyCluster(team, 'bao', { replicas: 1, resources: { ...CPU_SHARE, limits: { cpu: '1' } } });
  await untilCondition(team, 'bao', SERVING);
});

test('a set-up that is interrupted ends in a working cluster', async () => {
  const started = ManagedCluster.start(space(), 'shaken');
  const running = await space().until(
    Pod,
    'shaken-0',
    'runs',
    ({ status }) => status?.containerStatuses?.[0]?.state?.running !== undefined,
  );
  await space().client.delete(Pod, running.metadata, { gracePeriodSeconds: 0 });
  await using cluster = await started;
  await cluster.setSecret('greeting', 'hello');
  expect(await cluster.secret('greeting')).toBe('hello');
});

test('data that was there before the cluster is never thrown away', async () => {
  await using stranger = await OpenBaoInCluster.start(space(), { name: 'stranger' });
  await stranger.setSecret('greeting', 'from before');
  const claim = { namespace: space().name, name: 'data-stranger-0' };
  const before = await space().client.get(PersistentVolumeClaim, claim);
  await space().client.delete(StatefulSet, { ...claim, name: 'stranger' }, { dependents: 'Foreground' });
  await space().kubectl('wait', '--for=delete', 'pod/stranger-0', '--timeout=120s');

  // The operator takes over nothing that it has not made.
  await applyCluster(space(), 'stranger', { replicas: 1 });
  for (const [kind, name] of [
    ['Secret', 'stranger-tls'],
    ['Secret', 'stranger-bootstrap'],
    ['ConfigMap', 'stranger-config'],
  ] as const) {
    const expected = `${kind} ${name} already exists, and was not created by the operator`;
    await space().until(OpenBaoClusters, 'stranger', `reports that ${expected}`, ({ status }) =>
      (status?.conditions ?? []).some((one) => one.type === 'Stalled' && one.message.startsWith(expected)),
    );
    await space().kubectl('delete', kind, name);
    await space().kubectl('annotate', 'obc', 'stranger', `test=without-${name}`, '--overwrite');
  }
  const { message } = await untilCondition(space(), 'stranger', {
    type: 'Stalled',
    status: 'True',
    reason: 'ForeignData',
  });
  expect(message).toMatch(/data-stranger-0 is older/);
  const after = await space().client.get(PersistentVolumeClaim, claim);
  expect(after?.metadata).toMatchObject({ uid: before?.metadata.uid });
  expect(after?.metadata.deletionTimestamp).toBeUndefined();
  await using again = await ManagedCluster.attach(space(), 'stranger');
  expect(await again.secret('greeting')).toBe('from before');
});

test('an audit device of the configuration writes requests into the log of the members, and no secrets', async () => {
  const file = { stdout: { description: 'all', options: { file_path: 'stdout' } } };
  await using audited = await ManagedCluster.start(space(), 'audited', {
    configuration: { audit: [{ file }] },
  });
  await audited.setSecret('greeting', 'not for the log');
  const log = await until('the request is there', async () => {
    const lines = await space().kubectl('logs', 'audited-0');
    return lines.includes('"path":"secret/greeting"') && lines;
  });
  expect(log).not.toContain('not for the log');
});

test('ordinary edits: the first member logs as others do, and the class in use can be named', async () => {
  await using plain = await ManagedCluster.start(space(), 'plain', {});
  await plain.write('sys/mounts/later', { type: 'kv' });
  expect(await space().kubectl('logs', 'plain-0')).toMatch(/\[INFO\].*successful mount.*later/);
  const { metadata } = await space().until(Pod, 'plain-0', 'exists', () => true);

  await expect(plain.change({ storage: { storageClassName: 'other' } })).rejects.toThrow('status.storageClasses');
  for (const storageClassName of ['standard', null]) {
    await plain.change({ storage: { storageClassName } } as never);
    await untilCondition(space(), 'plain', { type: 'Reconciling', status: 'False' });
    await untilCondition(space(), 'plain', { type: 'Stalled', status: 'False' });
  }

  await plain.change({ configuration: { disable_mlock: false } });
  const { message } = await untilCondition(space(), 'plain', { type: 'Stalled', status: 'True' });
  expect(message).toContain('disable_mlock');
  expect((await space().until(Pod, 'plain-0', 'exists', () => true)).metadata.uid).toBe(metadata.uid);
});
