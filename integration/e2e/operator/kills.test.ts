import { beforeAll, describe, expect, test } from '@jest/globals';
import { VERSIONS } from '../../../emulators/versions.ts';
import { Pod } from '../../../src/kube/kinds.ts';
import { Clients } from '../../openbao/clients.ts';
import { shared } from '../../servers/shared.ts';
import { until } from '../../servers/until.ts';
import { endOf } from '../harness/job.ts';
import { untilCondition } from '../harness/managed.ts';
import { TestNamespace } from '../harness/namespace.ts';
import { killProgram } from '../harness/node.ts';
import { SlowBackups } from '../harness/slow-backups.ts';

const SERVERS = 'app.kubernetes.io/instance=three,app.kubernetes.io/component=server';

const space = shared(() => TestNamespace.create('kills'));

describe('while a backup is uploaded', () => {
  const backups = shared(() => SlowBackups.of(space(), 'single', 1));
  beforeAll(() => backups().fill());

  test('its program is killed: the bucket stays as it was, the status names the cause, and the next run succeeds', async () => {
    expect(await backups().make('first')).toMatchObject({ succeeded: true });
    await killProgram(await backups().begin('killed'));
    expect(await endOf(space(), 'killed')).toMatchObject({ succeeded: false, report: undefined });
    const message = expect.stringContaining('the program was killed');
    expect(await backups().agreed()).toMatchObject({
      count: 1,
      consecutiveFailures: 1,
      lastFailure: { job: 'killed', code: 'no-report', message },
    });
    expect(await backups().make('after-kill')).toMatchObject({ succeeded: true });
    expect(await backups().agreed()).toMatchObject({ count: 2, consecutiveFailures: 0 });
  });

  test('its pod is deleted: the same', async () => {
    const pod = await backups().begin('deleted');
    await space().client.delete(Pod, pod.metadata);
    expect(await endOf(space(), 'deleted')).toMatchObject({ succeeded: false });
    const { lastFailure, count } = await backups().agreed();
    expect(count).toBe(2);
    expect(lastFailure).toMatchObject({ job: 'deleted' });
    expect(await backups().make('after-deletion')).toMatchObject({ succeeded: true });
    expect(await backups().agreed()).toMatchObject({ count: 2, consecutiveFailures: 0 });
  });
});

describe('while a leader sends its snapshot', () => {
  const backups = shared(() => SlowBackups.of(space(), 'three', 3, VERSIONS.previousOpenbao));
  beforeAll(() => backups().fill());

  test('its pod is deleted: clients wait for seconds only, and the next run succeeds', async () => {
    const { cluster } = backups();
    const { status } = await cluster.until('has a leader', ({ leader }) => leader !== undefined);
    const leader = { namespace: space().name, name: status?.leader ?? '' };
    const old = await space().client.get(Pod, leader);
    await using clients = new Clients(cluster, await cluster.adminToken());
    await until('clients are served', () => clients.successes > 0);
    await backups().begin('leaderless');
    await space().client.delete(Pod, leader);

    await endOf(space(), 'leaderless');
    const isNew = ({ metadata }: { metadata: { uid: string } }) => metadata.uid !== old?.metadata.uid;
    await space().until(Pod, leader.name, 'is another one', isNew);
    await space().untilReady(leader.name);
    // The backup lets go after 3 s, and then a new leader is elected.
    expect(clients.longestStandstill).toBeLessThan(20_000);
    await cluster.until('has three members again', ({ members }) => members === '3/3');
    expect(await backups().make('after-leader')).toMatchObject({ succeeded: true });
    expect(await backups().agreed()).toMatchObject({ consecutiveFailures: 0 });
  });

  test('an upgrade begins: it waits until the backup is made, and clients hardly notice', async () => {
    const { cluster } = backups();
    await using clients = new Clients(cluster, await cluster.adminToken());
    await until('clients are served', () => clients.successes > 0);
    await backups().begin('before-upgrade');
    await cluster.change({ version: VERSIONS.nextOpenbao });
    const { succeeded, ended } = await endOf(space(), 'before-upgrade');
    expect(succeeded).toBe(true);
    await untilCondition(space(), 'three', { type: 'Upgraded', status: 'True' });
    expect(clients.longestStandstill).toBeLessThan(10_000);
    const members = await space().client.list(Pod, { namespace: space().name, labels: SERVERS });
    const times = members.map(({ metadata }) => Date.parse(metadata.creationTimestamp));
    expect(Math.min(...times)).toBeGreaterThanOrEqual(ended.getTime());
  });
});
