import { expect, test } from '@jest/globals';
import { findCondition } from '../../api/condition.ts';
import { PersistentVolumeClaim, Pod, StatefulSet } from '../../kube/kinds.ts';
import { RunningCluster } from '../testing/running-cluster.ts';

/** OpenBao refuses a prefix unless it is allowed, which the operator does not know. */
const UNUSABLE = {
  configuration: { audit: [{ file: { other: { options: { file_path: 'stdout', prefix: 'bao' } } } }] },
};

const reasonOf = ({ cluster }: RunningCluster, type: 'Ready' | 'Stalled') =>
  findCondition(cluster.status?.conditions, type)?.reason;

/** Keeps empty members from joining, as a network that is closed to them would. */
function blockJoins({ world: { openbao } }: RunningCluster): void {
  const add = openbao.raft.add.bind(openbao.raft);
  openbao.raft.add = (server) => {
    if (server.disk.replica === undefined) Object.assign(server.settings, { joins: [] });
    add(server);
  };
}

async function loseVolume(kube: RunningCluster, name: string): Promise<void> {
  const { api, namespace } = kube;
  kube.disks.delete(name);
  api.delete(PersistentVolumeClaim, { namespace, name: `data-${name}` });
  api.delete(Pod, { namespace, name });
  await kube.pass(15_000);
}

test('no member is added while no leader serves, and all are once the spec is repaired', async () => {
  const kube = await new RunningCluster().start();
  kube.change(UNUSABLE);
  await kube.run(5);
  kube.change({ replicas: 3 });
  await kube.run(5);
  expect(kube.get(StatefulSet, 'bao')?.spec?.replicas).toBe(1);
  expect([reasonOf(kube, 'Ready'), reasonOf(kube, 'Stalled')]).toEqual(['NotServing', 'Progressing']);
  kube.change({ configuration: null });
  await kube.run(10);
  expect(kube.cluster.status).toMatchObject({ members: '3/3' });
});

test.each([0, 1])('members that a person has scaled down to %i come back without a leader', async (replicas) => {
  const kube = await new RunningCluster().start({ replicas: 3 });
  await kube.run(5);
  kube.api.patch(StatefulSet, { namespace: kube.namespace, name: 'bao' }, { spec: { replicas } });
  await kube.pass(60_000);
  await kube.run(10);
  expect(kube.cluster.status).toMatchObject({ members: '3/3' });
});

test('a member that has never joined is no lost voter, and does not keep a repair from the only voter', async () => {
  const kube = await new RunningCluster().start();
  blockJoins(kube);
  kube.change({ replicas: 3 });
  await kube.run(5);
  kube.change(UNUSABLE);
  await kube.run(1);
  await kube.restart(['bao-0']);
  await kube.run(5);
  expect([reasonOf(kube, 'Ready'), reasonOf(kube, 'Stalled')]).toEqual(['NotServing', 'Progressing']);
  kube.change({ configuration: null });
  await kube.run(6);
  expect(kube.openbao.leader.settings.id).toBe('bao-0');
});

test('a voter that has lost its volume still counts', async () => {
  const kube = await new RunningCluster().start({ replicas: 3 });
  blockJoins(kube);
  await loseVolume(kube, 'bao-2');
  await kube.run(5);
  await loseVolume(kube, 'bao-1');
  await kube.run(5);
  expect(reasonOf(kube, 'Stalled')).toBe('QuorumLost');
});

test('an empty member neither hides why the majority has no leader, nor keeps the repair from it', async () => {
  const kube = await new RunningCluster().start({ replicas: 3 });
  kube.change(UNUSABLE);
  await kube.run(1);
  await kube.restart();
  await loseVolume(kube, 'bao-0');
  await kube.run(5);
  expect(findCondition(kube.cluster.status?.conditions, 'Ready')?.message).toContain('Undo the last change');
  kube.change({ configuration: null });
  await kube.run(12);
  expect(reasonOf(kube, 'Ready')).toBe('Serving');
});
