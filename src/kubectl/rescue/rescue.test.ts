import { describe, expect, test } from '@jest/globals';
import { type Failure, sentence } from '../../base/failure.ts';
import { isAlarming } from '../../base/words.ts';
import { PersistentVolume, PersistentVolumeClaim, Pod, Secret } from '../../kube/kinds.ts';
import { OpenBaoClusters } from '../../model/clusters.ts';
import { RESCUED, rescueRecordOf } from '../../model/old-volumes.ts';
import { OpenBaoRestores } from '../../model/restores.ts';
import { digestOf, RETIRED_PREFIX } from '../../seal-keys/keys.ts';
import { describeNewerBackup } from './behind.ts';
import type { RescueFlags } from './plan.ts';
import { untilRescued } from './rescue.ts';
import { type MemberState, raftFile, Scene } from './testing/scene.ts';

const EMPTY: MemberState = { role: 'empty', unreadyFor: 5 };
const DEAD: MemberState = { role: 'unreachable', unreadyFor: 600, container: { ready: true } };
const BOTH = { lost: ['bao-0', 'bao-2'] };
const fileAt = (term: number, index: number, voters = [0, 1, 2, 3, 4]): MemberState => ({
  index,
  file: raftFile(
    term,
    index,
    voters.map((ordinal) => `bao-${ordinal}`),
  ),
});
const crashedAt = (time: string) => ({
  lastState: { terminated: { exitCode: 1, startedAt: `2026-12-18T${time}Z` } },
});

/** The error of a rescue that must not write anything. */
async function refusal(scene: Scene, flags?: RescueFlags): Promise<string> {
  const text = await scene.rescue(flags).then(
    () => 'it did not refuse',
    (error: unknown) => sentence(error as Failure),
  );
  expect(scene.writes).toEqual([]);
  return text;
}

const recordedVolumes = (scene: Scene) =>
  rescueRecordOf([scene.get(PersistentVolumeClaim, 'data-bao-1') ?? []].flat())?.volumes;

const votesOf = (scene: Scene, pod: string) => scene.peers.get(pod)?.map((peer) => [peer.id, !peer.non_voter]);

test('it shows each member, copies the survivor, and restarts it as the only peer', async () => {
  const scene = new Scene([EMPTY, {}, EMPTY]);
  await scene.rescue();
  expect(scene.logged[0]).toMatch(/^bao-1 +100 +5 +node +has data$/m);
  expect(scene.writes).toEqual(['copy bao-1 before-rescue-100', 'patch data-bao-1', 'restart bao-1']);
  expect(scene.peers.get('bao-1')).toEqual([
    { id: 'bao-1', address: 'bao-1.bao-internal.team.svc:8201', non_voter: false },
  ]);
});

test.each([
  ['on a dead node after one minute', { ...DEAD, unreadyFor: 61 }],
  ['that runs no command after five minutes', { role: 'unreachable', unreadyFor: 301 }],
] as const)('it accepts a lost member %s', async (_which, state) => {
  const { lost } = await new Scene([EMPTY, {}, state]).rescue({ lost: ['bao-2'] });
  expect(lost.map(({ name }) => name)).toEqual(['bao-2']);
});

test('its plan names a disk that an interrupted run has detached', async () => {
  const scene = new Scene([EMPTY, {}, EMPTY]);
  const claimRef = { namespace: 'team', name: 'data-bao-2', uid: 'earlier' };
  scene.put(PersistentVolume, 'old', {
    spec: { claimRef, persistentVolumeReclaimPolicy: 'Retain' },
    status: { phase: 'Released' },
  });
  await scene.rescue({ lost: ['bao-2'] });
  expect(scene.logged[1]?.replaceAll('\n', ' ')).toMatch(
    /may have such writes, and are kept.* - old of bao-2: created/,
  );
});

test('it warns of a survivor whose claim is being deleted, also before a refusal', async () => {
  const scene = new Scene([EMPTY, {}, EMPTY]);
  const warnings = () => scene.logged.filter((line) => line.startsWith('warning'));
  for (const name of ['data-bao-0', 'data-bao-1']) {
    const { spec } = scene.get(PersistentVolumeClaim, name) ?? {};
    scene.put(PersistentVolumeClaim, name, { spec }, { deletionTimestamp: '2026-12-18T09:00:00Z' });
  }
  expect(await refusal(scene, { lost: ['typo'] })).toMatch(/is not a member/);
  expect(warnings()).toEqual([expect.stringMatching(/data-bao-1 is being deleted. Do not delete the pod/)]);
  await scene.rescue();
  expect(scene.writes).toContain('restart bao-1');
});

describe('RESCUE-1: it changes nothing', () => {
  test.each<[string, MemberState[], RescueFlags, RegExp]>([
    ['with a leader', [EMPTY, { role: 'leader' }, EMPTY], {}, /has a quorum, and bao-1 is its leader/],
    ['during an election or a partition', [{}, {}, EMPTY], {}, /bao-0, bao-1 can elect a leader/],
    ['with three of five', [{}, {}, {}, EMPTY, EMPTY], {}, /quorum is not lost/],
    ['for the only voter of a scale-up', [fileAt(5, 100, [0]), EMPTY, EMPTY], {}, /bao-0 can elect/],
    ['without a survivor', [EMPTY, EMPTY, DEAD], { lost: ['bao-2'] }, /no member is unsealed and has data/],
    [
      'while a member is slow',
      [EMPTY, {}, { role: 'silent', unreadyFor: 200 }],
      BOTH,
      /bao-2 runs, but does not respond: that may be/,
    ],
    [
      'while a member is too slow to run a command',
      [EMPTY, {}, { role: 'unreachable', unreadyFor: 299 }],
      BOTH,
      /bao-2 runs, but does not respond \(no route\): that may be/,
    ],
    [
      'while a member restarts',
      [EMPTY, {}, { role: 'sealed', unreadyFor: 20 }],
      BOTH,
      /bao-2 is sealed: that may be a restart/,
    ],
    [
      'while a peers.json keeps a member sealed',
      [EMPTY, {}, { role: 'sealed', unreadyFor: 90, hasPeersFile: true }],
      {},
      /bao-2 is sealed, and has a raft.peers.json: that data may come back/,
    ],
    [
      'with the remedy for a peers.json, before that of --lost',
      [DEAD, {}, { role: 'sealed', unreadyFor: 90, hasPeersFile: true }],
      {},
      /first remove .openbao.data.raft.peers.json from bao-2, and delete the pod\. .*--lost=/,
    ],
    [
      'after a single crash',
      [EMPTY, {}, { ...DEAD, unreadyFor: 20, container: crashedAt('08:00:00') }],
      BOTH,
      /may be a restart/,
    ],
    ['while only we cannot reach a member', [EMPTY, {}, { role: 'unreachable' }], BOTH, /network fault/],
    ['while volumes may come back', [DEAD, {}, DEAD], {}, /may come back.*--lost=bao-0,bao-2\./],
    ['if only one of two is named', [DEAD, {}, DEAD], { lost: ['bao-0'] }, /^bao-2 is down.*--lost=bao-0,bao-2\./],
    ['for a wrong name', [DEAD, {}, DEAD], { lost: ['bao-7'] }, /"bao-7" is not a member.*bao-0, bao-1, bao-2/],
    [
      'if the newer survivor is named as lost',
      [{}, { index: 120 }, EMPTY, EMPTY, EMPTY],
      { lost: ['bao-1'] },
      /bao-1 responds, and has data up to index 120/,
    ],
    [
      'on a survivor behind a sealed member',
      [EMPTY, {}, { ...DEAD, role: 'sealed', file: fileAt(5, 120).file }],
      BOTH,
      /ends at index 100, and bao-2 has index 120.*\n\nUnseal the member/,
    ],
    ['without room for the copy', [EMPTY, { freeBytes: 1.2e8 }, EMPTY], {}, /bao-1 needs 167.* has 120.*--skip-copy/],
    [
      'if the pod has another key than the Secret',
      [EMPTY, { keys: { key: 'other' } }, EMPTY],
      {},
      /bao-1 has other seal keys.*kubectl delete pod bao-1/,
    ],
  ])('%s', async (_when, members, flags, message) => {
    expect(await refusal(new Scene(members), flags)).toMatch(message);
  });

  test('on a survivor behind the latest backup, unless that is allowed', async () => {
    const status = {
      backup: { lastSuccess: { key: 'a.snap', time: '2026-12-18T03:00:00Z', raftIndex: 101 } },
    };
    const scene = new Scene([EMPTY, {}, EMPTY], { status });
    expect(await refusal(scene)).toMatch(/the backup a.snap, made .* has index 101.*rescue allowBehind/s);
    await scene.rescue({ allowBehind: true });
    expect(scene.logged.join('\n')).toMatch(/survivors\sare\sbehind/);
    expect(scene.peers.size).toBe(1);
  });

  test('without the seal key that the data needs', async () => {
    const scene = new Scene([EMPTY, {}, EMPTY]);
    scene.put(Secret, 'bao-unseal-key', { data: { key: 'b3RoZXI=' } });
    expect(await refusal(scene)).toMatch(/holds the key \w{8}, and the data needs \w{8}.*Restart no member/);
    scene.delete(Secret, 'bao-unseal-key');
    expect(await refusal(scene)).toMatch(/bao-unseal-key with the seal key is missing/);
  });

  test('while an empty member has a retained volume, unless it is named', async () => {
    const scene = new Scene([EMPTY, {}, EMPTY]);
    const claimRef = { namespace: 'team', name: 'data-bao-0', uid: 'earlier' };
    scene.put(PersistentVolume, 'old', { spec: { claimRef, persistentVolumeReclaimPolicy: 'Retain' } });
    expect(await refusal(scene)).toMatch(/bao-0 is empty, but its earlier volume old still exists.*--lost=bao-0\./);
    await scene.rescue({ lost: ['bao-0'] });
    expect(scene.writes).toEqual(['copy bao-1 before-rescue-100', 'patch data-bao-1', 'restart bao-1']);
  });

  test.each([
    [
      'that a roll-back has set aside',
      { status: { phase: 'Released' } },
      { annotations: { 'openbao.org/set-aside': 'true' } },
    ],
    ['of an earlier cluster', { status: { phase: 'Released', lastPhaseTransitionTime: '2000-01-01T00:00:00Z' } }, {}],
  ])('but not for a volume %s, which must not come back', async (_name, earlier, metadata) => {
    const scene = new Scene([EMPTY, {}, EMPTY]);
    const claimRef = { namespace: 'team', name: 'data-bao-0', uid: 'earlier' };
    scene.put(
      PersistentVolume,
      'old',
      { spec: { claimRef, persistentVolumeReclaimPolicy: 'Retain' }, ...earlier },
      metadata,
    );
    await scene.rescue();
    expect(scene.writes).toEqual(['copy bao-1 before-rescue-100', 'patch data-bao-1', 'restart bao-1']);
  });

  test('while a member beyond the replicas has a volume', async () => {
    const scene = new Scene([EMPTY, {}, EMPTY]);
    scene.putMember('bao-3', DEAD);
    scene.delete(Pod, 'bao-3');
    expect(await refusal(scene)).toMatch(/bao-3 is down \(it has no pod\).*--lost=bao-3/);
  });

  test('while a restore waits to replace the data', async () => {
    const scene = new Scene([EMPTY, {}, EMPTY]);
    scene.put(OpenBaoRestores, 'panic', { spec: { cluster: 'bao' }, status: { phase: 'Pending' } });
    expect(await refusal(scene)).toMatch(/kubectl delete openbaorestore panic/);
  });

  test('for external servers', async () => {
    const scene = new Scene([], { spec: { external: { addresses: ['https://localhost:8200'] } } });
    expect(await refusal(scene)).toMatch(/are external.*Servers without the operator/);
  });

  test('if the user does not agree', async () => {
    const scene = new Scene([DEAD, {}, DEAD]);
    scene.onQuestion = () => {
      throw new Error('no');
    };
    expect(await refusal(scene, BOTH)).toMatch(/^no/);
  });

  test.each<[string, (scene: Scene) => unknown, RegExp]>([
    ['a member returns', (scene) => scene.putMember('bao-0', {}), /can elect a leader/],
    ['the survivor gets new entries', (scene) => scene.putMember('bao-1', { index: 101 }), /have changed/],
    [
      'a lost member gets another claim',
      (scene) => scene.put(PersistentVolumeClaim, 'data-bao-0', { spec: { volumeName: 'other' } }),
      /have changed/,
    ],
    ['the seal key is deleted', (scene) => scene.delete(Secret, 'bao-unseal-key'), /is missing/],
    [
      'the cluster is replaced',
      (scene) => scene.put(OpenBaoClusters, 'bao', {}, { uid: 'new' }),
      /deleted or replaced/,
    ],
  ])(
    'if %s during the question, and deletes nothing if that happens during the copy',
    async (_what, change, message) => {
      const asking = new Scene([DEAD, {}, DEAD]);
      const copying = new Scene([DEAD, {}, DEAD]);
      asking.onQuestion = () => void change(asking);
      expect(await refusal(asking, BOTH)).toMatch(message);
      copying.onStep = () => void change(copying);
      await expect(copying.rescue(BOTH)).rejects.toThrow(message);
      expect(copying.writes).toEqual(['copy bao-1 before-rescue-100']);
    },
  );
});

test('it warns if it cannot look for earlier disks', async () => {
  const scene = new Scene([EMPTY, {}, EMPTY]);
  scene.forbidden = ['list PersistentVolume'];
  await scene.rescue();
  expect(scene.logged[1]).toMatch(/may\snot\slist\sPersistentVolumes/);
});

test('RESCUE-6: a claim that is not bound yet does not count as kept', async () => {
  const scene = new Scene([EMPTY, {}, EMPTY]);
  scene.put(PersistentVolumeClaim, 'data-bao-2', {}, { creationTimestamp: '2026-12-18T09:59:00Z' });
  await scene.rescue();
  const record = rescueRecordOf([scene.get(PersistentVolumeClaim, 'data-bao-1') ?? []].flat());
  expect(record?.newestClaim).toBe('2026-12-18T09:00:00Z');
});

test.each([
  [101, 'restore ahead.snap'],
  [100, ''],
])('for a backup with index %d it prints %j', async (raftIndex, command) => {
  const scene = new Scene([EMPTY, {}, EMPTY], {
    status: { backup: { lastSuccess: { key: 'ahead.snap', time: '2026-12-18T03:00:00Z', raftIndex } } },
  });
  const text = describeNewerBackup((await scene.rescue({ allowBehind: true })).comparison, scene.context().commands);
  expect(String(text).split('\n  ').at(-1)).toBe(command);
  expect(isAlarming(text)).toBe(command !== '');
});

describe('a second rescue', () => {
  function rescuedBefore(members: readonly MemberState[], volume: string): Scene {
    const scene = new Scene(members);
    const { annotations } = scene.get(PersistentVolumeClaim, 'data-bao-1')?.metadata ?? {};
    const record = JSON.stringify({ volumes: [volume], newestClaim: '2026-12-18T09:00:00Z' });
    scene.put(PersistentVolumeClaim, 'data-bao-1', {}, { annotations: { ...annotations, [RESCUED]: record } });
    return scene;
  }

  test('keeps the record of the first', async () => {
    const scene = rescuedBefore([EMPTY, {}, DEAD], 'first');
    await scene.rescue(BOTH);
    expect(recordedVolumes(scene)).toEqual(['disk-bao-2', 'first']);
  });

  test('does not advise bringing back a disk that the first has left behind', async () => {
    const scene = rescuedBefore([EMPTY, {}, EMPTY], 'first');
    const claimRef = { namespace: 'team', name: 'data-bao-0', uid: 'gone' };
    scene.put(PersistentVolume, 'first', { spec: { claimRef, persistentVolumeReclaimPolicy: 'Retain' } });
    await scene.rescue();
    expect(scene.logged[0]).not.toContain('first');
  });

  test('RESCUE-6: does not advise starting a stopped member with such a disk, and replaces it if named', async () => {
    const scene = rescuedBefore([EMPTY, {}, DEAD], 'disk-bao-2');
    expect(await refusal(scene)).toContain('bao-2: the volume may be from before an earlier rescue');
    await scene.rescue(BOTH);
    expect(scene.writes).toContain('delete data-bao-2');
  });

  test('RESCUE-6: does not continue from a disk that the first has left behind', async () => {
    const scene = rescuedBefore([EMPTY, {}, { index: 200 }, EMPTY, EMPTY], 'disk-bao-2');
    expect(await refusal(scene)).toContain('bao-2: the volume may be from before an earlier rescue');
  });
});

describe('lost members with a volume', () => {
  test.each<[string, MemberState]>([
    ['is on a dead node', DEAD],
    ['crashes', { role: 'silent', unreadyFor: 20, container: crashedAt('09:59:50') }],
    ['has hung for long', { role: 'silent', unreadyFor: 600 }],
    ['stays sealed', { role: 'sealed', unreadyFor: 90 }],
  ])(
    'RESCUE-2: one that %s loses claim and pod after its disk is retained, and before the restart',
    async (_how, state) => {
      const scene = new Scene([EMPTY, {}, state]);
      await scene.rescue(BOTH);
      expect(scene.writes.slice(1)).toEqual([
        'patch disk-bao-2',
        'delete data-bao-2',
        'delete bao-2',
        'patch data-bao-1',
        'restart bao-1',
      ]);
      expect(scene.get(PersistentVolume, 'disk-bao-2')?.spec?.persistentVolumeReclaimPolicy).toBe('Retain');
    },
  );

  test.each(['list', 'patch'])('nothing is deleted without the right to %s PersistentVolumes', async (verb) => {
    const scene = new Scene([DEAD, {}, DEAD]);
    scene.forbidden = [`${verb} PersistentVolume`];
    await expect(scene.rescue(BOTH)).rejects.toMatchObject({ code: 'kubernetes-refused' });
    expect(scene.writes.filter((write) => !write.startsWith('copy'))).toEqual([]);
  });

  test('nothing is deleted if a disk does not stay retained', async () => {
    const scene = new Scene([DEAD, {}, DEAD]);
    // As an admission policy that undoes the change.
    const { client } = scene.kube;
    const patch = client.patch.bind(client);
    client.patch = (kind, ref, fields) => patch(kind, ref, ref.name === 'disk-bao-2' ? {} : fields);
    await expect(scene.rescue(BOTH)).rejects.toThrow('disk-bao-2 of bao-2 does not accept the policy Retain');
    expect(scene.writes.at(-1)).toBe('patch disk-bao-2');
  });

  test('the survivor does not restart while an old claim remains', async () => {
    const scene = new Scene([EMPTY, {}, DEAD]);
    scene.onStep = (step) => step.startsWith('delete') && scene.put(PersistentVolumeClaim, 'data-bao-2', {});
    await expect(scene.rescue(BOTH)).rejects.toThrow('data-bao-2 is still being deleted');
    expect(scene.peers.size).toBe(0);
  });

  test.each([0, 1, 2, 3, 4, 5, 6, 7, 8])(
    'RESCUE-3: a rescue that is interrupted after %i writes is finished by a rerun',
    async (writes) => {
      const scene = new Scene([DEAD, {}, DEAD]);
      scene.writesLeft = writes;
      await expect(scene.rescue(BOTH)).rejects.toThrow('closed');
      expect(scene.peers.size).toBe(0);
      scene.writesLeft = Infinity;
      await scene.rescue(BOTH);
      expect(votesOf(scene, 'bao-1')).toEqual([['bao-1', true]]);
      expect(recordedVolumes(scene)).toEqual(['disk-bao-0', 'disk-bao-2']);
      for (const name of BOTH.lost) {
        const objects = [scene.get(Pod, name), scene.get(PersistentVolumeClaim, `data-${name}`)];
        expect(objects.map((object) => object?.metadata.uid)).toEqual([`new-${name}`, `new-data-${name}`]);
        expect(scene.get(PersistentVolume, `disk-${name}`)?.spec?.persistentVolumeReclaimPolicy).toBe('Retain');
      }
    },
  );
});

describe('several survivors', () => {
  test('two of five both vote, and a higher term counts more than a longer log', async () => {
    const scene = new Scene([EMPTY, fileAt(4, 110), EMPTY, fileAt(5, 100), EMPTY]);
    await scene.rescue();
    expect(votesOf(scene, 'bao-1')).toEqual([
      ['bao-3', true],
      ['bao-1', true],
    ]);
    expect(scene.peers.get('bao-3')).toEqual(scene.peers.get('bao-1'));
  });

  test('a rerun continues if only the older one was restarted', async () => {
    const scene = new Scene([EMPTY, fileAt(5, 90, [1, 3]), EMPTY, fileAt(5, 100), EMPTY]);
    await scene.rescue();
    expect([...scene.peers.keys()]).toEqual(['bao-3', 'bao-1']);
  });

  test('non-voters make no quorum, and get a vote only for newer data', async () => {
    const at = (index: number) => fileAt(5, index, [0, 1, 2]);
    const scene = new Scene([EMPTY, at(100), EMPTY, at(100), at(101)]);
    await scene.rescue();
    expect(votesOf(scene, 'bao-1')).toEqual([
      ['bao-4', true],
      ['bao-1', true],
      ['bao-3', false],
    ]);
  });

  test('the incoming members of an upgrade follow the active survivor', async () => {
    const scene = new Scene([EMPTY, {}, EMPTY]);
    scene.putSet('bao-green', [{}, EMPTY], 0);
    await scene.rescue();
    expect(votesOf(scene, 'bao-green-0')).toEqual([
      ['bao-1', true],
      ['bao-green-0', false],
    ]);
  });

  test('members of the second set alone are refused, since no empty member would find them', async () => {
    const scene = new Scene([EMPTY, EMPTY, EMPTY]);
    scene.putSet('bao-green', [{}], 0);
    expect(await refusal(scene)).toMatch(/only the second set of an upgrade has survived \(bao-green-0\)/);
  });
});

test('after a blue/green upgrade it uses the green names, also if the database is unreadable', async () => {
  const scene = new Scene([], { spec: { replicas: 3 } });
  scene.putSet('bao-green', [EMPTY, { file: undefined }, EMPTY], 2);
  await scene.rescue();
  expect(scene.peers.get('bao-green-1')?.[0]?.address).toBe('bao-green-1.bao-internal.team.svc:8201');
});

test.each<[string, MemberState, RescueFlags, number]>([
  ['the copy of an earlier run needs no more room', { freeBytes: 1e8, copies: ['before-rescue-100'] }, {}, 3],
  ['--skip-copy needs no room', { freeBytes: 0 }, { skipCopy: true }, 2],
])('%s', async (_what, survivor, flags, writes) => {
  const scene = new Scene([EMPTY, survivor, EMPTY]);
  await scene.rescue(flags);
  expect(scene.writes).toHaveLength(writes);
});

test.each<[MemberState, string]>([
  [{ role: 'leader' }, 'has a quorum'],
  [DEAD, 'may come back'],
])('RESCUE-4: a stale peers.json is disabled even if it refuses (%#)', async (other, message) => {
  const scene = new Scene([other, { hasPeersFile: true }, EMPTY]);
  await expect(scene.rescue()).rejects.toThrow(message);
  expect(scene.writes).toEqual(['disable peers.json of bao-1']);
});

test('a retired key that no member is configured with need not be mounted', async () => {
  const scene = new Scene([EMPTY, {}, EMPTY]);
  const data = { ...scene.get(Secret, 'bao-unseal-key')?.data, [RETIRED_PREFIX + digestOf('old')]: 'b2xk' };
  scene.put(Secret, 'bao-unseal-key', { data });
  await scene.rescue();
  expect(scene.peers.size).toBe(1);
});

test('it reports success only with a leader, ready pods and a Ready cluster', async () => {
  const scene = new Scene([EMPTY, {}, EMPTY], {
    status: { conditions: [{ type: 'Ready', status: 'True' }] },
  });
  const plan = await scene.rescue();
  const wait = () => untilRescued(scene.context(), scene.cluster, plan);
  await expect(wait()).rejects.toMatchObject({ code: 'no-leader' });
  scene.putMember('bao-1', { role: 'leader' });
  await expect(wait()).rejects.toThrow('is not Ready');
  scene.onStep = () => scene.putSet('bao', [{}, { role: 'leader' }, {}]);
  expect(await wait()).toBe('bao-1');
  scene.put(OpenBaoClusters, 'bao', {});
  await expect(wait()).rejects.toThrow('is not Ready');
});

test('a lost member gets a new audit volume too, and its log is kept', async () => {
  const scene = new Scene([DEAD, {}, DEAD]);
  for (const name of ['audit-bao-0', 'audit-bao-1']) {
    scene.put(PersistentVolumeClaim, name, { spec: { volumeName: `disk-${name}` } });
    scene.put(PersistentVolume, `disk-${name}`, { spec: { persistentVolumeReclaimPolicy: 'Delete' } });
  }
  await scene.rescue(BOTH);
  expect(scene.logged[1]?.replaceAll(/\s+/g, ' ')).toContain('keep its log as PersistentVolume disk-audit-bao-0');
  expect(scene.writes.filter((write) => write.includes('audit'))).toEqual([
    'patch disk-audit-bao-0',
    'delete audit-bao-0',
  ]);
  expect(scene.get(PersistentVolume, 'disk-audit-bao-0')?.spec?.persistentVolumeReclaimPolicy).toBe('Retain');
});
