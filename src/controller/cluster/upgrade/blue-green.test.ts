import { describe, expect, test } from '@jest/globals';
import semver from 'semver';
import { clusterSpecSchema, DEFAULT_OPENBAO_VERSION } from '../../../api/cluster/spec.ts';
import { PersistentVolumeClaim, Pod, StatefulSet } from '../../../kube/kinds.ts';
import { OpenBaoClusters } from '../../../model/clusters.ts';
import { memberNames, namesOf } from '../../../model/names.ts';
import type { ClusterContext } from '../../model/context.ts';
import { afterEachWrite, OperatorFixture } from '../../testing/operator-fixture.ts';
import { planSecondSet } from './second-set.ts';

const metadata = { name: 'bao', namespace: 'team', uid: '', generation: 1 };

test.each([
  ['come as many as are wanted', undefined, 1],
  ['stay as many as came, whatever is wanted since', { spec: { replicas: 3 } }, 3],
])('new members %s', (_what, other, replicas) => {
  const ctx = {
    cluster: { metadata },
    names: namesOf({ metadata }),
    sets: { other },
    spec: clusterSpecSchema.parse({ replicas: 1 }),
    operator: { pods: { list: () => [] }, now: () => new Date() },
  } as unknown as ClusterContext;
  const set = planSecondSet(ctx, { bringsNewSet: true, wanted: 'openbao:2.4.1' });
  expect(set?.current).toMatchObject({ replicas });
});

const NEXT = semver.inc(DEFAULT_OPENBAO_VERSION, 'patch') ?? '';
const OLD = memberNames('bao', 3);
const NEW = memberNames('bao-green', 3);

/** Puts members there that are ready, with volumes. */
function putMembers(kube: OperatorFixture, members: readonly string[], version: string): void {
  for (const member of members) {
    const labels = { 'openbao-active': String(member === 'bao-0'), 'openbao-version': version };
    kube.putVolume('bao', member);
    kube.putMember('bao', member, { ready: true, labels });
  }
}

/** A cluster of three members, and three new ones beside them that have joined. */
async function upgrading(blueGreen: object = {}): Promise<OperatorFixture> {
  const kube = new OperatorFixture();
  kube.putSealKey('bao');
  const upgrade = { strategy: 'BlueGreen', preUpgradeSnapshot: false, blueGreen };
  kube.putCluster('bao', { replicas: 3, upgrade }, { initialized: true });
  await kube.reconcile('bao');
  putMembers(kube, OLD, DEFAULT_OPENBAO_VERSION);
  kube.openbao.serve(OLD);
  await kube.reconcile('bao');
  kube.putCluster('bao', { replicas: 3, version: NEXT, upgrade }, { initialized: true });
  await kube.reconcile('bao');
  putMembers(kube, NEW, NEXT);
  kube.openbao.join(NEW);
  return kube;
}

const turnOf = (kube: OperatorFixture, set: string) =>
  Number(kube.get(StatefulSet, set)?.metadata.annotations?.['openbao.org/turn']);
const upgraded = (kube: OperatorFixture) =>
  kube.get(OpenBaoClusters, 'bao')?.status?.conditions?.find(({ type }) => type === 'Upgraded');

/** Reconciles until new members lead, but for the write that has them serve. */
async function takingOver(): Promise<OperatorFixture> {
  const kube = await upgrading();
  while (!kube.openbao.peers.some(({ node_id: id, leader }) => leader && NEW.includes(id))) await kube.reconcile('bao');
  return kube;
}

describe('new members', () => {
  test('get their votes, then the lead, and the old ones are removed', async () => {
    const kube = await takingOver();
    const steps = kube.openbao.writes.filter((write) => /raft|step-down/.test(write));
    expect(steps).toEqual([
      ...NEW.map((member) => `POST sys/storage/raft/promote ${member}`),
      ...['bao-1', 'bao-2'].map((member) => `POST sys/storage/raft/demote ${member}`),
      'PUT sys/step-down',
    ]);
    expect(turnOf(kube, 'bao-green')).toBeLessThan(turnOf(kube, 'bao'));
    await kube.reconcile('bao');
    expect(turnOf(kube, 'bao-green')).toBeGreaterThan(turnOf(kube, 'bao'));
    await kube.reconcile('bao');
    expect(kube.openbao.peers.map(({ node_id: id }) => id)).toEqual(NEW);
    await kube.reconcile('bao');
    expect(kube.get(StatefulSet, 'bao')?.spec?.replicas).toBe(0);
    for (const member of OLD) kube.delete(Pod, member);
    await kube.reconcile('bao');
    expect(kube.get(StatefulSet, 'bao')).toBeUndefined();
    expect(upgraded(kube)).toMatchObject({ status: 'True' });
  });

  test('serve only with volumes that are marked as initialized, wherever a reconcile is interrupted', async () => {
    const scenes = await afterEachWrite(takingOver, (kube) => ({
      serve: turnOf(kube, 'bao-green') > turnOf(kube, 'bao'),
      marked: NEW.filter(
        (member) => kube.get(PersistentVolumeClaim, `data-${member}`)?.metadata.labels?.['openbao.org/set-up'],
      ).length,
    }));
    expect(scenes.at(-1)).toEqual({ serve: true, marked: 3 });
    expect(scenes.filter(({ serve, marked }) => serve && marked < 3)).toEqual([]);
  });

  test('keep the old volumes until their members have left the Raft cluster, wherever a reconcile is interrupted', async () => {
    const serving = async (): Promise<OperatorFixture> => {
      const kube = await takingOver();
      await kube.reconcile('bao');
      return kube;
    };
    const scenes = await afterEachWrite(serving, (kube) => ({
      peers: kube.openbao.peers.length,
      volumes: OLD.filter((member) => kube.get(PersistentVolumeClaim, `data-${member}`)).length,
    }));
    expect(scenes.filter(({ volumes }) => volumes < 3)).toEqual([]);
    expect(scenes.at(-1)).toEqual({ peers: 3, volumes: 3 });
  });

  test.each<[string, object, (kube: OperatorFixture) => void, object]>([
    ['are promoted', { autoPromote: false }, () => undefined, { reason: 'AwaitingPromotion' }],
    [
      'have all the data',
      {},
      ({ openbao }) => openbao.lag('bao-green-1'),
      { reason: 'Joining', message: expect.stringContaining('is catching up') },
    ],
    [
      'have joined',
      {},
      ({ openbao }) => void openbao.request('POST', 'sys/storage/raft/remove-peer', { server_id: 'bao-green-2' }),
      { reason: 'RolledBack', message: expect.stringContaining('2 of 3 new members have joined') },
    ],
    [
      'are ready',
      {},
      (kube) => kube.putMember('bao', 'bao-green-0', { ready: false }),
      { reason: 'RolledBack', message: expect.stringContaining('2 of 3 new members are ready') },
    ],
  ])('have no votes before they %s, even if OpenBao gave one', async (_what, blueGreen, change, reported) => {
    for (const voters of [[], ['bao-green-1']]) {
      const kube = await upgrading(blueGreen);
      for (const id of voters) kube.openbao.request('POST', 'sys/storage/raft/promote', { server_id: id });
      change(kube);
      await kube.reconcile('bao');
      expect(upgraded(kube)).toMatchObject({ status: 'False', ...reported });
      expect(kube.openbao.peers.filter(({ voter }) => voter).map(({ node_id: id }) => id)).toEqual(OLD);
    }
  });

  test('take over in any case once the operator has begun with it', async () => {
    const kube = await upgrading();
    await kube.reconcile('bao');
    kube.putMember('bao', 'bao-green-2', { ready: false });
    await kube.reconcile('bao');
    await kube.reconcile('bao');
    expect(kube.openbao.writes).toContain('PUT sys/step-down');
  });
});
