import { describe, expect, test } from '@jest/globals';
import { CronJob, Job, PersistentVolumeClaim, Pod } from '../../../kube/kinds.ts';
import { OpenBaoClusters } from '../../../model/clusters.ts';
import { RESCUED } from '../../../model/old-volumes.ts';
import { failure } from '../init/testing/waiting.ts';
import { type Disks, RebuiltCluster } from './testing/rebuilt-cluster.ts';

const INIT = { initFrom: {} };
const WITH_AND_WITHOUT = [INIT, {}];
const ALL = ['kv-backed-up/', 'kv-last/'];

/** A cluster with a backup, a write after it, and copies of its disks from before both. */
async function backedUp(replicas = 1): Promise<[RebuiltCluster, Disks]> {
  const kube = await new RebuiltCluster().start({ replicas });
  await kube.run(2);
  const old = kube.copies;
  kube.write('backed-up');
  await kube.backUp();
  kube.write('last');
  return [kube, old];
}

/** A single member that a blue/green upgrade has replaced. */
async function upgraded({ preUpgradeSnapshot = false, backsUp = true, suspend = false } = {}): Promise<RebuiltCluster> {
  const upgrade = { strategy: 'BlueGreen', preUpgradeSnapshot };
  const kube = await new RebuiltCluster().start({ version: '2.6.2', upgrade });
  await kube.backUp();
  kube.change({ version: '2.6.3', backup: { suspend } });
  await kube.live(25);
  expect(kube.members).toEqual(['bao-green-0']);
  kube.write('backed-up');
  if (backsUp) await kube.backUp();
  kube.write('last');
  return kube;
}

const only = (disks: Disks, ...members: readonly string[]): Disks =>
  Object.fromEntries(Object.entries(disks).filter(([member]) => members.includes(member)));

/** Runs a printed `kubectl annotate`. */
function annotate(kube: RebuiltCluster, command = ''): void {
  const [, name = '', value] = /^kubectl annotate .* (\S+)=(\S+)$/.exec(command) ?? [];
  kube.api.patch(OpenBaoClusters, kube.cluster.metadata, { metadata: { annotations: { [name]: value } } });
}

function expectServing(kube: RebuiltCluster, written: readonly string[]): void {
  expect([kube.condition('Ready')?.reason, kube.hasServed, kube.written]).toEqual(['Serving', true, written]);
}

function expectHeld(kube: RebuiltCluster): void {
  const reasons = (['Stalled', 'Ready'] as const).map((type) => kube.condition(type)?.reason);
  expect([...reasons, kube.hasServed]).toEqual(['BackupAhead', 'BackupAhead', false]);
  expect(kube.get(CronJob, 'bao-backup')?.spec.jobTemplate.spec?.suspend).toBe(true);
  expect(JSON.stringify([kube.cluster.status, kube.advice])).not.toContain('restore no backup');
}

describe('INIT-8: kept disks are compared with the latest backup before they serve', () => {
  test.each(WITH_AND_WITHOUT)('a disk that is behind waits for a person, with %j', async (spec) => {
    const [kube, old] = await backedUp();
    const key = kube.cluster.status?.backup?.lastSuccess?.key;
    await kube.rebuild(old, spec);
    await kube.live(10);
    expectHeld(kube);
    const [withBackup, withDisks] = kube.advice.attention;
    expect(withBackup?.says).toContain(`a backup is ahead of the disks: ${key} was made by bao-0`);
    expect(withBackup?.commands).toEqual([
      expect.stringMatching(/&& kubectl patch pv .*Retain.* && kubectl delete pvc/),
    ]);
    annotate(kube, withDisks?.commands[0]?.replace(/=\S+$/, '=another.snap'));
    await kube.live(2);
    expectHeld(kube);
    annotate(kube, withDisks?.commands[0]);
    await kube.live(2);
    expectServing(kube, []);
  });

  test('one disk that lags raises no alarm beside two that do not', async () => {
    const [kube, old] = await backedUp(3);
    await kube.rebuild({ ...kube.copies, ...only(old, 'bao-0') }, INIT);
    await kube.live(16);
    expectServing(kube, ALL);
    expect(kube.cluster.status?.diskCheck?.result).toBe('Passed');
  });

  test('three disks that are behind elect a leader, which no client reaches, and none is removed', async () => {
    const [kube, old] = await backedUp(3);
    await kube.rebuild(old, { replicas: 1 });
    await kube.live(16);
    expectHeld(kube);
    expect(kube.openbao.peers).toHaveLength(3);
  });

  test('a copy of a disk that replaces all volumes of a running cluster is compared too', async () => {
    const [kube, old] = await backedUp();
    kube.api.delete(PersistentVolumeClaim, { namespace: 'team', name: 'data-bao-0' });
    kube.disks.set('bao-0', { ...old['bao-0'] });
    kube.api.delete(Pod, { namespace: 'team', name: 'bao-0' });
    await kube.live(10);
    expect(kube.condition('Stalled')?.reason).toBe('BackupAhead');
  });

  test('the disk that an upgrade has retired runs alone, and a rescue ends the wait', async () => {
    const kube = await upgraded();
    await kube.rebuild(only(kube.copies, 'bao-0'));
    await kube.live(30);
    expectHeld(kube);
    expect(kube.members).toEqual(['bao-0']);
    expect(kube.advice.attention.slice(0, 2)).toMatchObject([
      {
        says: expect.stringMatching(/made by bao-green-0 .* other disks if they are freed/),
      },
      { commands: ['kubectl openbao rescue bao --allow-behind'] },
    ]);
    const annotations = { [RESCUED]: JSON.stringify({ volumes: [], newestClaim: '9999' }) };
    kube.api.patch(PersistentVolumeClaim, { namespace: 'team', name: 'data-bao-0' }, { metadata: { annotations } });
    await kube.live(1);
    expect(kube.cluster.status?.diskCheck?.result).toBe('Accepted');
  });

  test('a bucket whose latest backup is deleted is searched only once', async () => {
    const [kube] = await backedUp();
    await kube.rebuild(kube.copies);
    kube.changeReport = (report) => ('verified' in report ? failure('object-missing') : report);
    await kube.live(6);
    expectServing(kube, ALL);
    expect(kube.cluster.status?.diskCheck).toMatchObject({
      result: 'NotCompared',
      cause: 'it is object-missing',
    });
    kube.api.delete(Job, { namespace: 'team', name: 'bao-find' });
    await kube.live(2);
    expect(kube.get(Job, 'bao-find')).toBeUndefined();
  });

  test('a cluster that a person has started empty waits for no bucket, and compares nothing', async () => {
    const [kube] = await backedUp();
    kube.world.bucketNamed('backups').isDown = true;
    await kube.rebuild({});
    annotate(kube, `kubectl annotate bao openbao.org/init-from-${kube.cluster.metadata.uid}=none`);
    await kube.live(3);
    expectServing(kube, []);
    expect([kube.cluster.status?.diskCheck, kube.get(Job, 'bao-find')]).toEqual([undefined, undefined]);
  });
});

describe('INIT-9: a rebuilt cluster has the member names of its latest backup', () => {
  test.each([[['bao-green-0']], [['bao-0', 'bao-green-0']]])('and takes its disk among %j', async (kept) => {
    const kube = await upgraded();
    await kube.rebuild(only(kube.copies, ...kept), INIT);
    await kube.live(8);
    expectServing(kube, ALL);
    expect([kube.members, kube.condition('Initialized')?.reason]).toEqual([['bao-green-0'], 'HadData']);
  });

  test('and restores it without disks', async () => {
    const kube = await upgraded();
    await kube.rebuild({}, INIT);
    await kube.live(35);
    expectServing(kube, ['kv-backed-up/']);
    expect([kube.members, kube.cluster.status?.diskCheck]).toEqual([['bao-green-0'], undefined]);
  });

  test('unless an upgrade has followed the pre-upgrade backup', async () => {
    const kube = await upgraded({ preUpgradeSnapshot: true, backsUp: false, suspend: true });
    await kube.rebuild(kube.copies, INIT);
    await kube.live(8);
    expectServing(kube, ALL);
  });

  test('and asks the disks of the other names before it restores, if an upgrade may have followed', async () => {
    const kube = await upgraded({ backsUp: false, suspend: true });
    await kube.rebuild(only(kube.copies, 'bao-green-0'), INIT);
    await kube.live(20);
    expectHeld(kube);
    expect([kube.members, kube.written]).toEqual([['bao-green-0'], ALL]);
  });

  test('INIT-12: which follows an upgrade by itself, so that the new disks need no decision', async () => {
    const kube = await upgraded({ backsUp: false });
    await kube.rebuild(only(kube.copies, 'bao-green-0'), INIT);
    await kube.live(20);
    expectServing(kube, ALL);
  });
});

describe('INIT-10: while the bucket is down', () => {
  test.each(WITH_AND_WITHOUT)('disks with a quorum serve, and are compared later, with %j', async (spec) => {
    const [kube] = await backedUp(3);
    const bucket = kube.world.bucketNamed('backups');
    bucket.isDown = true;
    await kube.rebuild(kube.copies, spec);
    await kube.live(40);
    expectServing(kube, ALL);
    expect(kube.advice.hints).toContainEqual(
      expect.objectContaining({ says: expect.stringContaining('were not compared with the latest backup') }),
    );
    bucket.isDown = false;
    await kube.run(14);
    expect(kube.cluster.status?.diskCheck?.result).toBe('Passed');
  });

  test('a disk that turns out to be behind is reported, and keeps serving', async () => {
    const [kube, old] = await backedUp();
    const bucket = kube.world.bucketNamed('backups');
    bucket.isDown = true;
    await kube.rebuild(old);
    await kube.live(22);
    bucket.isDown = false;
    for (const name of ['a', 'b', 'c']) kube.write(name);
    await kube.run(14);
    expect((['Stalled', 'Ready'] as const).map((type) => kube.condition(type)?.reason)).toEqual([
      'BackupAhead',
      'Serving',
    ]);
    expect(kube.advice.attention[0]?.commands).toEqual([
      expect.stringContaining('kubectl openbao restore bao --backup='),
    ]);
  });

  test('a disk without a quorum is not called newer than the backups', async () => {
    const [kube] = await backedUp(3);
    kube.world.bucketNamed('backups').isDown = true;
    await kube.rebuild(only(kube.copies, 'bao-0'));
    await kube.run(12);
    const { reason, message } = kube.condition('Stalled') ?? {};
    expect([reason, message]).toEqual(['QuorumLost', expect.stringContaining('were not compared')]);
    expect(message).not.toContain('restore no backup');
  });

  test('the disks of both sets of names are asked', async () => {
    const kube = await upgraded();
    kube.world.bucketNamed('backups').isDown = true;
    await kube.rebuild(only(kube.copies, 'bao-green-0'), INIT);
    await kube.live(40);
    expectServing(kube, ALL);
  });
});
