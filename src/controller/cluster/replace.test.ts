import { describe, expect, test } from '@jest/globals';
import semver from 'semver';
import { DEFAULT_OPENBAO_VERSION } from '../../api/cluster/spec.ts';
import { Failure } from '../../base/failure.ts';
import { PersistentVolumeClaim, Pod, StatefulSet } from '../../kube/kinds.ts';
import { OpenBaoClusters } from '../../model/clusters.ts';
import { memberNames, namesOf } from '../../model/names.ts';
import type { ServerState } from '../../openbao/state.ts';
import type { Peer } from '../model/openbao.ts';
import { member } from '../testing/member.ts';
import { OperatorFixture } from '../testing/operator-fixture.ts';
import { canLose, chooseMember, nextToReplace, whatToWaitFor } from './choose-member.ts';
import { deleteVolumes } from './volumes.ts';

const NOW = new Date(3_600_000);

describe('nextToReplace', () => {
  test('takes standbys first and the active member last', () => {
    const first = member(0, { active: true });
    const second = member(1);
    const third = member(2);
    expect(nextToReplace([first, second, third], 3, NOW)?.pod).toBe('bao-1');
    const renewed = [member(1, { current: true }), member(2, { current: true })];
    expect(nextToReplace([first, ...renewed], 3, NOW)?.pod).toBe('bao-0');
  });

  test('takes none while another member is away, leaving or not ready', () => {
    expect(nextToReplace([member(0), member(1)], 3, NOW)).toBeUndefined();
    expect(nextToReplace([member(0), member(1), member(2, { leaving: true })], 3, NOW)).toBeUndefined();
    expect(nextToReplace([member(0), member(1), member(2, { ready: false, current: true })], 3, NOW)).toBeUndefined();
  });

  test('replaces one that does not come up before any that works', () => {
    expect(nextToReplace([member(0), member(1), member(2, { ready: false })], 3, NOW)?.pod).toBe('bao-2');
    expect(
      nextToReplace([member(0), member(1, { ready: false }), member(2, { ready: false })], 3, NOW),
    ).toBeUndefined();
  });

  test('replaces at once those that have not served for long, however many they are', () => {
    const down = { ready: false, idle: true };
    expect(nextToReplace([member(0), member(1, down), member(2, down)], 3, NOW)?.pod).toBe('bao-1');
    const gone = member(1, { ...down, leaving: true });
    expect(nextToReplace([member(0), gone, member(2, down)], 3, NOW)?.pod).toBe('bao-2');
    const failing = member(0, { ready: false, current: true });
    const away = { ...down, since: new Date(NOW.getTime() - 100_000) };
    expect(nextToReplace([failing, member(1), member(2, away)], 3, NOW)).toBeUndefined();
    expect(nextToReplace([failing, member(1), member(2, down)], 3, NOW)?.pod).toBe('bao-2');
  });

  test('takes none when all are current', () => {
    const all = [0, 1, 2].map((ordinal) => member(ordinal, { current: true }));
    expect(nextToReplace(all, 3, NOW)).toBeUndefined();
  });
});

/** Three members of which the first leads, and what differs. */
const three = (...changes: readonly object[]) =>
  [0, 1, 2].map((ordinal) => member(ordinal, { active: ordinal === 0, ...changes[ordinal] }));
const votes = (...silent: readonly number[]): Peer[] =>
  [0, 1, 2].map((n) => ({ node_id: `bao-${n}`, leader: n === 0, voter: !silent.includes(n) }));
const NEW = { current: true };

/** The state of a member that does not respond. */
function unknown(ordinal: number, code?: string): [string, ServerState] {
  const cause = code && Object.assign(new Error(code), { code });
  const failure = new Failure('server-unreachable', 'no response', { cause });
  return [
    `bao-${ordinal}`,
    { address: `https://bao-${ordinal}`, role: 'unknown', description: 'no response', failure },
  ];
}

describe('a member that is to be replaced', () => {
  test('is replaced regardless of its own state', () => {
    const lagging = new Map([unknown(2)]);
    expect(chooseMember(three(NEW, NEW), { lagging, peers: votes(2) })).toMatchObject({
      member: { pod: 'bao-2' },
    });
  });

  test('goes before others that wait for it', () => {
    const lagging = new Map([unknown(2)]);
    expect(chooseMember(three(), { lagging, peers: votes() })).toMatchObject({ member: { pod: 'bao-2' } });
  });

  test.each(['bao-1', 'bao-2'])('stays while another one lacks data: %s', (pod) => {
    const lagging = new Map([unknown(1), unknown(2)]);
    const { member: next, wait } = chooseMember(three(), { lagging, peers: votes() });
    expect(next).toBeUndefined();
    expect(wait?.fix).toMatch(/kubectl delete pod bao-\d/);
    const old = three(NEW, NEW, NEW).map((one) => (one.pod === pod ? { ...one, current: false } : one));
    expect(chooseMember(old, { lagging, peers: votes() }).member).toBeUndefined();
  });

  test('stays while another one may not vote', () => {
    const { member: next, wait } = chooseMember(three({}, {}, NEW), { lagging: new Map(), peers: votes(2) });
    expect(next).toBeUndefined();
    expect(wait?.reason).toBe('bao-2 is not a voter yet');
  });

  test('stays until it has the vote that its leader is about to give it: a newer one may never get it', () => {
    const replication = { lagging: new Map<string, ServerState>(), peers: votes(1) };
    const { member: next, wait } = chooseMember(three(), replication);
    expect([next, wait?.reason]).toEqual([undefined, 'bao-1 is not a voter yet']);
    const halfWay = three({}, { version: '2.6.2', current: true });
    expect(chooseMember(halfWay, replication).wait?.fix).toContain('Set spec.version back to 2.4.0 until bao-1');
    // And that is how it goes back.
    const back = three(NEW, { version: '2.6.2' }, NEW);
    expect(chooseMember(back, replication).member?.pod).toBe('bao-1');
  });

  test('goes without its vote where the leader is none of these members', () => {
    const [leader, ...others] = votes(1);
    const elsewhere = [{ node_id: 'other-0', leader: true, voter: true }, { ...leader, leader: false }, ...others];
    const replication = { lagging: new Map<string, ServerState>(), peers: elsewhere as Peer[] };
    const old = three({ active: false, ...NEW }, {}, NEW);
    expect(chooseMember(old, replication).member?.pod).toBe('bao-1');
  });

  test('goes last if it leads, and steps down before that', () => {
    const replication = { lagging: new Map<string, ServerState>(), peers: votes() };
    expect(chooseMember(three({}, NEW), replication).member?.pod).toBe('bao-2');
    const { stepsDown, wait } = chooseMember(three({}, NEW, NEW), replication);
    expect(stepsDown).toBe('bao-0');
    // Without a fix, a leader that is elected again each time would be made to step down forever, unreported.
    expect(wait?.fix).not.toContain('kubectl delete');
    // Regardless of its labels: OpenBao may not be able to write them.
    expect(chooseMember(three({ active: false }, NEW, NEW), replication).stepsDown).toBe('bao-0');
  });
});

test.each(['CERT_HAS_EXPIRED', 'CERT_SIGNATURE_FAILURE', 'UNABLE_TO_VERIFY_LEAF_SIGNATURE'])(
  'members with an old certificate that is not valid (%s) get a new one, one by one',
  (code) => {
    const lagging = new Map([0, 1, 2].map((ordinal) => unknown(ordinal, code)));
    expect(chooseMember(three(), { lagging }).member?.pod).toBe('bao-1');
    // Where the new one is not valid either, that would help none of them.
    expect(chooseMember(three({}, NEW), { lagging }).member).toBeUndefined();
  },
);

test.each<[string, object, RegExp]>([
  ['its node is lost', { leaving: true, ready: false }, /bao-1 is still terminating.*bao-1 --force --namespace=team/],
  ['it does not come up', { ready: false, problem: 'ImagePullBackOff' }, /bao-1.*ImagePullBackOff.*undo the last/],
])('the status has the fix when a member is missing because %s', (_why, change, words) => {
  const { reason, fix = '' } = whatToWaitFor({ namespace: 'team', members: 'bao' }, three({}, change), 3);
  expect(`${reason} ${fix}`).toMatch(words);
});

test('the status names the member that has no pod', () => {
  const members = [member(0), member(2)];
  expect(whatToWaitFor({ namespace: 'team', members: 'bao' }, members, 3)).toMatchObject({
    reason: 'bao-1 has no pod',
    fix: expect.stringContaining('kubectl describe statefulset bao --namespace=team'),
  });
});

const LEAVING = { deletionTimestamp: '2026-12-18T09:59:00Z' };
const { signal } = new AbortController();

/** A cluster of one member that has served for an hour. */
async function single(volume: object): Promise<OperatorFixture> {
  const kube = new OperatorFixture();
  kube.putCluster('bao', { replicas: 1 }, { initialized: true });
  kube.putSealKey('bao');
  kube.putVolume('bao', 'bao-0', {}, volume);
  await kube.reconcile('bao');
  const labels = { 'openbao-active': 'true', 'controller-revision-hash': 'old' };
  kube.putMember('bao', 'bao-0', { ready: true, labels });
  const set = { namespace: 'team', name: 'bao' };
  kube.api.patchStatus(StatefulSet, set, { updateRevision: 'new' });
  return kube;
}

const stalled = (kube: OperatorFixture) =>
  kube.get(OpenBaoClusters, 'bao')?.status?.conditions?.find(({ type }) => type === 'Stalled');

test('a single member is replaced for a change while its volume is there to stay', async () => {
  const kube = await single({});
  await kube.reconcile('bao');
  expect(kube.get(Pod, 'bao-0')).toBeUndefined();
});

test.each(['ready', 'not ready'])(
  'a single member that is %s keeps a pod that its volume would go with',
  async (how) => {
    const kube = await single(LEAVING);
    if (how === 'not ready') kube.putMember('bao', 'bao-0', { ready: false });
    await kube.reconcile('bao');
    expect(kube.get(Pod, 'bao-0')).toBeDefined();
    expect(stalled(kube)).toMatchObject({ status: 'True', reason: 'LastCopy' });
    expect(stalled(kube)?.message).toMatch(/data-bao-0 is being deleted.*back up now.*spec.replicas to 3/i);
  },
);

describe('a member whose volume goes with it', () => {
  const NAMES = ['bao-0', 'bao-1', 'bao-2'];
  const peers = (count: number, silent?: string): Peer[] =>
    NAMES.slice(0, count).map((id, n) => ({ node_id: id, leader: n === 0, voter: id !== silent }));
  const failure = new Failure('server-unreachable', 'no response');
  const lacking = (...members: string[]) =>
    new Map<string, ServerState>(
      members.map((one) => [one, { address: one, role: 'unknown', description: '', failure }]),
    );

  test('may be deleted when the others have the data and the quorum', () => {
    expect(canLose('bao-1', NAMES, { lagging: lacking('bao-1'), peers: peers(3) })).toBe(true);
  });

  test('may be deleted when it is uninitialized and not a peer', () => {
    const empty: ServerState = { address: 'bao-2', role: 'uninitialized', description: 'is not initialized' };
    const lagging = new Map([['bao-2', empty]]);
    expect(canLose('bao-2', NAMES, { lagging, peers: peers(2) })).toBe(true);
    expect(canLose('bao-2', NAMES, { lagging })).toBe(false);
  });

  test.each<[string, Parameters<typeof canLose>[2]]>([
    ['another one lacks data', { lagging: lacking('bao-2'), peers: peers(3) }],
    ['another one has no vote, and the rest would be no majority', { lagging: lacking(), peers: peers(2, 'bao-0') }],
    ['there is only one other', { lagging: lacking(), peers: peers(2) }],
    ['it belongs to another Raft cluster', { lagging: lacking(), peers: peers(1) }],
    ['the members of the cluster are not known', { lagging: lacking() }],
  ])('stays when %s', (_when, replication) => {
    expect(canLose('bao-1', NAMES, replication)).toBe(false);
  });
});

test('volumes of members that left the cluster stay while those of the others are being deleted', async () => {
  const kube = new OperatorFixture();
  const cluster = kube.putCluster('bao', {});
  const go = ['bao-1', 'bao-2'];
  const stay = ['bao-0'];
  for (const member of go) kube.putVolume('bao', member);
  const drop = () => deleteVolumes({ operator: kube.operator, signal }, namesOf(cluster), { go, stay });
  const there = () => go.filter((member) => kube.get(PersistentVolumeClaim, `data-${member}`) !== undefined);
  kube.putVolume('bao', 'bao-0', {}, LEAVING);
  expect(await drop()).toMatch(/the volumes of bao-0 are missing or being deleted/);
  expect(there()).toEqual(go);
  kube.delete(PersistentVolumeClaim, 'data-bao-0');
  kube.putVolume('bao', 'bao-0');
  expect(await drop()).toBeUndefined();
  expect(there()).toEqual([]);
});

describe('a rolling upgrade', () => {
  const MEMBERS = memberNames('bao', 3);
  const NEXT = semver.inc(DEFAULT_OPENBAO_VERSION, 'patch') ?? '';
  const set = { namespace: 'team', name: 'bao' };

  /** Updates a member in Kubernetes and in OpenBao. */
  function putMember(kube: OperatorFixture, name: string, [revision, version]: readonly [string, string]): void {
    const labels = { 'openbao-version': version, 'controller-revision-hash': revision };
    kube.putMember('bao', name, { ready: true, labels });
    labelLeader(kube, name);
  }

  function labelLeader(kube: OperatorFixture, name: string): void {
    const pod = kube.get(Pod, name);
    const isLeader = kube.openbao.peers.some(({ node_id: id, leader }) => leader && id === name);
    const labels = { ...pod?.metadata.labels, 'openbao-active': String(isLeader) };
    kube.put(Pod, { ...pod, metadata: { ...pod?.metadata, name, labels } });
  }

  /** Three members that run the version of before, while the StatefulSet has the next one. */
  async function upgrading(): Promise<OperatorFixture> {
    const kube = new OperatorFixture();
    const spec = { replicas: 3, upgrade: { preUpgradeSnapshot: false } };
    kube.putSealKey('bao');
    kube.putCluster('bao', spec, { initialized: true });
    await kube.reconcile('bao');
    kube.openbao.serve(MEMBERS);
    for (const name of MEMBERS) {
      kube.putVolume('bao', name);
      putMember(kube, name, ['old', DEFAULT_OPENBAO_VERSION]);
    }
    kube.putCluster('bao', { ...spec, version: NEXT }, { initialized: true, version: DEFAULT_OPENBAO_VERSION });
    await kube.reconcile('bao');
    kube.api.patchStatus(StatefulSet, set, { updateRevision: 'new' });
    return kube;
  }

  const missing = (kube: OperatorFixture) => MEMBERS.filter((name) => kube.get(Pod, name) === undefined);
  const upgraded = (kube: OperatorFixture) =>
    kube.get(OpenBaoClusters, 'bao')?.status?.conditions?.find(({ type }) => type === 'Upgraded');

  test('replaces one member at a time, and the leader last, after it has stepped down', async () => {
    const kube = await upgrading();
    const replaced: string[] = [];
    for (let times = 0; times < 10 && upgraded(kube)?.status !== 'True'; times += 1) {
      await kube.reconcile('bao');
      const gone = missing(kube);
      expect(gone.length).toBeLessThan(2);
      replaced.push(...gone);
      for (const name of gone) putMember(kube, name, ['new', NEXT]);
      for (const name of MEMBERS) labelLeader(kube, name);
    }
    expect(replaced).toEqual(['bao-1', 'bao-2', 'bao-0']);
    expect(kube.openbao.writes.filter((write) => write.endsWith('step-down'))).toHaveLength(1);
    expect(upgraded(kube)).toMatchObject({ status: 'True', message: `all members run ${NEXT}` });
  });

  // OpenBao responds to a step-down before it is done, so the next reconcile may see the leader change.
  test('does not ask a successor to step down that has taken over since the leader was read', async () => {
    const kube = await upgrading();
    const { openbao } = kube;
    for (const name of ['bao-1', 'bao-2']) putMember(kube, name, ['new', NEXT]);
    let wasRead = false;
    openbao.intercept = ({ path }) => {
      wasRead ||= path === 'sys/storage/raft/configuration';
      if (wasRead && path === 'auth/token/revoke-self' && openbao.leader.settings.id === 'bao-0')
        openbao.stepDownFor('bao-1');
      return undefined;
    };
    await kube.reconcile('bao');
    expect(upgraded(kube)?.message).toContain('bao-0 has to step down');
    expect(openbao.writes).not.toContain('PUT sys/step-down');
    expect(openbao.leader.settings.id).toBe('bao-1');
    await kube.reconcile('bao');
    expect(missing(kube)).toEqual(['bao-0']);
  });

  test.each<[string, (kube: OperatorFixture) => void, string]>([
    ['is behind', ({ openbao }) => openbao.lag('bao-2'), 'is catching up'],
    ['is sealed', ({ openbao }) => openbao.seal('bao-2'), 'is sealed'],
    ['has no vote', ({ openbao }) => openbao.setVote('bao-2', false), 'bao-2 is not a voter yet'],
  ])('replaces no other member while one %s', async (_what, change, description) => {
    const kube = await upgrading();
    putMember(kube, 'bao-2', ['new', NEXT]);
    change(kube);
    await kube.reconcile('bao');
    expect(missing(kube)).toEqual([]);
    expect(upgraded(kube)).toMatchObject({
      reason: 'Replacing',
      message: expect.stringContaining(description),
    });
  });

  test('replaces members one at a time where a sidecar has failed in all of them, and OpenBao serves', async () => {
    const kube = await upgrading();
    for (const name of MEMBERS) {
      const pod = kube.get(Pod, name);
      const containerStatuses = [
        { name: 'openbao', ready: true, state: { running: { startedAt: '2026-12-18T09:00:00Z' } } },
        { name: 'ship', ready: false, state: { waiting: { reason: 'CrashLoopBackOff' } } },
      ];
      const conditions = [{ type: 'Ready', status: 'False', lastTransitionTime: '2026-12-18T09:00:00Z' }];
      kube.put(Pod, { ...pod, status: { conditions, containerStatuses } } as never);
    }
    const replaced: string[] = [];
    for (let times = 0; times < 10; times += 1) {
      await kube.reconcile('bao');
      const gone = missing(kube);
      expect(gone.length).toBeLessThan(2);
      replaced.push(...gone);
      for (const name of gone) putMember(kube, name, ['new', NEXT]);
    }
    expect(replaced.toSorted()).toEqual(MEMBERS);
  });
});
