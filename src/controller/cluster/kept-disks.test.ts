import { expect, test } from '@jest/globals';
import type { Disk } from '../../../simulation/openbao/disk.ts';
import { PersistentVolumeClaim, Pod, Secret, StatefulSet } from '../../kube/kinds.ts';
import { OpenBaoClusters } from '../../model/clusters.ts';
import { memberNames } from '../../model/names.ts';
import { RESCUED } from '../../model/old-volumes.ts';
import { dataOfKeys, RETIRED_PREFIX } from '../../seal-keys/key-file.ts';
import { digestOf } from '../../seal-keys/keys.ts';
import { RunningCluster, SEAL_KEY } from '../testing/running-cluster.ts';

const ref = (name: string) => ({ namespace: 'team', name });

/** The disks of a cluster that has a secret engine with this name. */
function disksOf(kube: RunningCluster, members: number, engine: string): Disk[] {
  const { openbao } = kube;
  const names = memberNames('bao', members);
  openbao.serve(names, { sealKey: SEAL_KEY });
  openbao.request('POST', `sys/mounts/${engine}`, { type: 'kv' });
  const disks = names.map((name) => openbao.server(name).disk);
  openbao.stop(...names);
  return disks;
}

/** A new cluster whose claims are made by hand for these disks, without labels. */
function startOn(kube: RunningCluster, replicas: number, disks: readonly (Disk | undefined)[], key = SEAL_KEY): void {
  for (const [ordinal, disk] of disks.entries()) {
    if (disk === undefined) continue;
    kube.disks.set(`bao-${ordinal}`, disk);
    kube.keepVolume(`bao-${ordinal}`);
  }
  kube.putCluster('bao', { replicas });
  kube.putSealKey('bao', key.toString());
  kube.operator.maintenanceSchedule.forget(kube.cluster.metadata);
}

/** Reconciles, and fails as soon as two clusters have a leader. */
async function live(kube: RunningCluster, times = 12): Promise<void> {
  for (let time = 0; time < times; time += 1) {
    await kube.run(1);
    expect(kube.openbao.fake.raft.servers.filter(({ isLeader }) => isLeader).length).toBeLessThan(2);
  }
}

const reason = ({ cluster }: RunningCluster, wanted: string) =>
  cluster.status?.conditions?.find(({ type }) => type === wanted)?.reason;
const engines = ({ openbao }: RunningCluster) => Object.keys(openbao.read('sys/mounts') ?? {});

test('three old folders behind volumes that look new start a cluster with their data', async () => {
  const kube = new RunningCluster();
  for (const [ordinal, disk] of disksOf(kube, 3, 'kept').entries()) kube.disks.set(`bao-${ordinal}`, disk);
  startOn(kube, 3, []);
  await live(kube);
  expect([reason(kube, 'Ready'), engines(kube)]).toEqual(['Serving', expect.arrayContaining(['kept/'])]);
});

test('RESCUE-6: lost members that get their old folders back are stopped, although they elect a leader', async () => {
  const kube = await new RunningCluster().start({ replicas: 3 });
  await kube.run(3);
  const { disks, openbao, api } = kube;
  const old = { ...disks.get('bao-1') };
  const annotations = { [RESCUED]: JSON.stringify({ volumes: [], newestClaim: '' }) };
  api.patch(PersistentVolumeClaim, ref('data-bao-0'), { metadata: { annotations } });
  // What a rescue leaves: the survivor leads alone, and Raft cannot tell that the old folders are behind.
  openbao.stepDownFor('bao-0');
  await kube.pass(15_000);
  openbao.fake.raft.changePeers(openbao.leader, (peers) => peers.filter(({ id }) => id === 'bao-0'));
  for (const member of ['bao-1', 'bao-2']) {
    replaceVolume(kube, member);
    disks.set(member, { ...old });
  }
  await kube.pass(60_000);
  expect(openbao.fake.raft.servers.filter(({ isLeader }) => isLeader)).toHaveLength(2);
  await kube.run(3);
  expect(kube.cluster.status?.oldVolumes).toMatchObject([{ member: 'bao-1' }, { member: 'bao-2' }]);
});

function replaceVolume(kube: RunningCluster, member: string): void {
  kube.disks.delete(member);
  kube.api.delete(PersistentVolumeClaim, ref(`data-${member}`));
  kube.api.delete(Pod, ref(member));
}

test.each([
  [1, 1],
  [3, 3],
  [5, 5],
  [3, 1],
  [5, 3],
  [1, 3],
])('%d kept disks start a cluster of %d with their data', async (kept, replicas) => {
  const kube = new RunningCluster();
  startOn(kube, replicas, disksOf(kube, kept, 'kept'));
  await live(kube);
  expect([reason(kube, 'Ready'), engines(kube)]).toEqual(['Serving', expect.arrayContaining(['kept/'])]);
  expect(kube.openbao.peers.map(({ node_id: id }) => id).sort()).toEqual(memberNames('bao', replicas));
  expect(kube.get(Secret, 'bao-bootstrap')).toBeUndefined();
});

test('two of three start by themselves if the first is one of them', async () => {
  const kube = new RunningCluster();
  const [first, , third] = disksOf(kube, 3, 'kept');
  startOn(kube, 3, [first, undefined, third]);
  await live(kube);
  expect([reason(kube, 'Ready'), engines(kube)]).toEqual(['Serving', expect.arrayContaining(['kept/'])]);
});

test('one of three asks for a rescue', async () => {
  const kube = new RunningCluster();
  startOn(kube, 3, disksOf(kube, 3, 'kept').slice(0, 1));
  await live(kube);
  expect(reason(kube, 'Stalled')).toBe('QuorumLost');
});

test.each([
  ['the kept data', [['bao-1', 'bao-0']], true],
  [
    'the new data',
    [
      ['bao-1', 'bao-1'],
      ['bao-2', 'bao-2'],
    ],
    false,
  ],
])(
  'without the first disk, the others never serve beside new data, and a person can choose %s',
  async (_what, rounds, hasKept) => {
    const kube = new RunningCluster();
    startOn(kube, 3, [undefined, ...disksOf(kube, 3, 'kept').slice(1)]);
    for (const [stopped, replaced = ''] of rounds) {
      await live(kube, 6);
      expect([reason(kube, 'Stalled'), reason(kube, 'Ready')]).toEqual(['OtherData', 'OtherData']);
      expect(kube.cluster.status?.oldVolumes).toMatchObject([{ member: stopped }]);
      replaceVolume(kube, replaced);
    }
    await live(kube);
    expect([reason(kube, 'Ready'), engines(kube).includes('kept/')]).toEqual(['Serving', hasKept]);
  },
);

test('the disk of another cluster is stopped, and keeps its data', async () => {
  const kube = new RunningCluster();
  const [stranger] = disksOf(kube, 3, 'stranger');
  const before = stranger?.replica;
  startOn(kube, 3, [stranger, ...disksOf(kube, 3, 'kept').slice(1)]);
  await live(kube);
  expect(kube.cluster.status?.oldVolumes).toMatchObject([{ member: 'bao-0' }]);
  expect([stranger?.replica === before, engines(kube)]).toEqual([true, expect.arrayContaining(['kept/'])]);
});

test('disks that the key does not open ask for the saved key, and start with it', async () => {
  const kube = new RunningCluster();
  startOn(kube, 3, disksOf(kube, 3, 'kept'), Buffer.from('2'.repeat(32)));
  await live(kube, 6);
  expect(kube.cluster.status?.unusableSecrets).toMatchObject([{ field: 'spec.unseal', exists: true }]);
  kube.api.delete(Secret, ref('bao-unseal-key'));
  kube.putSealKey('bao', SEAL_KEY.toString());
  await live(kube);
  expect([reason(kube, 'Ready'), engines(kube)]).toEqual(['Serving', expect.arrayContaining(['kept/'])]);
});

test('a disk with the ID of the cluster and another Raft log is not confirmed, and is stopped after a while', async () => {
  const kube = new RunningCluster();
  const [first, ...others] = disksOf(kube, 3, 'kept');
  const replica = first?.replica && { ...first.replica, log: 'of a cluster that started from a backup' };
  startOn(kube, 3, [{ replica }, ...others]);
  await live(kube);
  expect(reason(kube, 'Stalled')).toBe('Progressing');
  await live(kube, 14);
  expect([reason(kube, 'Stalled'), kube.cluster.status?.oldVolumes]).toMatchObject([
    'OtherData',
    [{ member: 'bao-0' }],
  ]);
});

test('a member that stays behind while its index moves is not stopped', async () => {
  const kube = new RunningCluster();
  let reads = 0;
  kube.openbao.override('bao-2', 'sys/leader', {
    get raft_applied_index() {
      return (reads++ % 7) + 1;
    },
  });
  startOn(kube, 3, disksOf(kube, 3, 'kept'));
  await live(kube, 26);
  expect(reads).toBeGreaterThan(0);
  expect(kube.cluster.status?.oldVolumes).toBeUndefined();
});

test('sealed members on one node get a loaded key from its copy, and then go back to the Secret', async () => {
  const kube = new RunningCluster();
  const mounted = () =>
    kube.get(Pod, 'bao-1')?.spec?.volumes?.find(({ name }) => name === 'unseal')?.secret?.secretName;
  const generated = Buffer.from('2'.repeat(32));
  startOn(kube, 3, [undefined, ...disksOf(kube, 3, 'kept').slice(1)], generated);
  await live(kube, 6);
  kube.api.delete(Secret, ref('bao-unseal-key'));
  const data = dataOfKeys({ key: SEAL_KEY, [RETIRED_PREFIX + digestOf(generated)]: generated });
  kube.put(Secret, { metadata: { name: 'bao-unseal-key' }, immutable: true, data });
  kube.put(Secret, { metadata: { name: 'bao-unseal-key-next' }, data });
  replaceVolume(kube, 'bao-0');
  await live(kube, 30);
  expect([reason(kube, 'Ready'), engines(kube)]).toEqual(['Serving', expect.arrayContaining(['kept/'])]);
  expect([mounted(), kube.get(Secret, 'bao-unseal-key-next')]).toEqual(['bao-unseal-key', undefined]);
});

test('a claim that is labelled for another cluster is named, with the labels that it needs', async () => {
  const kube = new RunningCluster();
  kube.putVolume('other', 'bao-0');
  kube.putCluster('bao', { replicas: 1 });
  await kube.reconcile('bao');
  const { message } =
    kube.get(OpenBaoClusters, 'bao')?.status?.conditions?.find(({ type }) => type === 'Stalled') ?? {};
  expect(message).toMatch(
    /kubectl label pvc data-bao-0 --overwrite app.kubernetes.io\/name=openbao .* --namespace=team\. /,
  );
  expect(kube.get(StatefulSet, 'bao')).toBeUndefined();
});
