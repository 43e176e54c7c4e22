import { expect, test } from '@jest/globals';
import { Job, Pod } from '../../../src/kube/kinds.ts';
import { OpenBaoRestores } from '../../../src/model/restores.ts';
import { shared } from '../../servers/shared.ts';
import { until } from '../../servers/until.ts';
import { endOf, podsOfJob } from '../harness/job.ts';
import { ManagedCluster, untilCondition } from '../harness/managed.ts';
import { TestNamespace } from '../harness/namespace.ts';
import { createRestore, restore, untilPhase } from '../harness/restored.ts';
import { StoreInCluster } from '../harness/stores/store.ts';
import { Terminal } from '../harness/terminal.ts';

const space = shared(() => TestNamespace.create('orders'));
const s3 = shared(() => StoreInCluster.open('s3'));
const terminal = shared(() => Terminal.open(space().name));
let backup: Awaited<ReturnType<StoreInCluster['backupFrom']>>;
const bao = shared(async () => {
  backup = await s3().backupFrom(space());
  const cluster = await ManagedCluster.start(space(), 'bao', { backup });
  // It is in every backup, and so outlives a restore, unlike the token that the operator would make.
  await space().kubectl('create', 'secret', 'generic', 'token', `--from-literal=token=${await cluster.adminToken()}`);
  return cluster;
});

async function backUp(job: string) {
  await space().kubectl('create', 'job', '--from=cronjob/bao-backup', job);
  return endOf(space(), job);
}

test('a backup that a variable on the CronJob has sent elsewhere is no success', async () => {
  await bao().setSecret('greeting', 'backed up');
  expect(await backUp('by-hand')).toMatchObject({ succeeded: true });
  await space().kubectl('set', 'env', 'cronjob/bao-backup', 'BACKUP_PATH_PREFIX=trial');
  await untilCondition(space(), 'bao', { type: 'BackupReady', status: 'False', reason: 'NotApplied' });
  await backUp('redirected');
  const { message } = await untilCondition(space(), 'bao', { type: 'BackupHealthy', status: 'False' });
  expect(message).toMatch(/went to .*trial.* instead of/);
  await space().kubectl('set', 'env', 'cronjob/bao-backup', 'BACKUP_PATH_PREFIX-');
  await untilCondition(space(), 'bao', { type: 'BackupReady', status: 'True' });

  const { output } = await terminal().type('kubectl openbao restore --yes');
  expect(output).toMatch(/nothing was restored.*latest\s+cannot\s+use/s);
  expect(await backUp('corrected')).toMatchObject({ succeeded: true });
  await untilCondition(space(), 'bao', { type: 'BackupHealthy', status: 'True' });
});

test('copies of a restore, of its Job and of its pod replace nothing', async () => {
  const spec = { cluster: 'bao', tokenSecretRef: { name: 'token' }, preRestoreSnapshot: false };
  expect(await restore(space(), 'first', spec)).toMatchObject({ phase: 'Completed' });
  await bao().setSecret('greeting', 'later');

  const { client, name: namespace } = space();
  const original = await client.get(OpenBaoRestores, { namespace, name: 'first' });
  const { spec: job } = { ...(await client.get(Job, { namespace, name: 'first-restore' })) };
  const [pod] = await podsOfJob(space(), 'first-restore');
  const copyOf = (object?: { metadata: { annotations?: unknown } }) => ({
    namespace,
    name: 'copy',
    annotations: object?.metadata.annotations,
  });
  await client.create(OpenBaoRestores, { metadata: copyOf(original), spec } as never);
  const template = { ...job?.template, metadata: { annotations: job?.template.metadata?.annotations } };
  await client.create(Job, { metadata: copyOf(), spec: { ...job, selector: undefined, template } } as never);
  await client.create(Pod, { metadata: copyOf(pod), spec: { ...pod?.spec, nodeName: undefined } } as never);

  expect((await untilPhase(space(), 'copy', 'Failed')).status?.message).toContain('is a copy');
  await space().until(Pod, 'copy', 'has failed', ({ status }) => status?.phase === 'Failed');
  expect(await space().kubectl('logs', 'pod/copy')).toContain('it is a copy');
  expect(await podsOfJob(space(), 'copy')).toMatchObject([{ status: { conditions: [{ reason: 'SchedulingGated' }] } }]);
  expect(await bao().secret('greeting')).toBe('later');
});

test('a restore that was given up ends with its cluster, and one that is applied before the next cluster runs', async () => {
  await bao().change({ paused: true });
  const { output } = await terminal().type('kubectl openbao restore --yes --wait', {
    replies: [[/Pending: /, '\x03']],
  });
  const [, name = ''] = /continues.*kubectl delete openbaorestore (\S+)/.exec(output) ?? [];
  expect((await terminal().type('kubectl openbao status')).output).toContain(`${name}: Pending`);

  await space().kubectl('delete', 'openbaocluster', 'bao', '--cascade=foreground');
  expect((await untilPhase(space(), name, 'Failed')).status?.message).toContain('has been deleted');
  await using next = await ManagedCluster.start(space(), 'bao', { backup });
  expect(await next.secret('greeting')).toBe('later');
  expect(await space().kubectl('get', 'jobs', '--output=name')).not.toContain(name);

  await space().kubectl('delete', 'openbaocluster', 'bao', '--cascade=foreground');
  await createRestore(space(), 'early', { cluster: 'bao', preRestoreSnapshot: false });
  await untilPhase(space(), 'early', 'Pending');
  await using last = await ManagedCluster.start(space(), 'bao', { backup });
  expect((await untilPhase(space(), 'early', 'Completed', 'Failed', 'Unknown')).status?.phase).toBe('Completed');
  expect(await until('the secret is read', () => last.secret('greeting'))).toBe('backed up');
});
