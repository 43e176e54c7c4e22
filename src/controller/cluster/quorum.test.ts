import { expect, test } from '@jest/globals';
import { specOf } from '../../api/cluster/resource.ts';
import { OpenBaoClusters } from '../../model/clusters.ts';
import type { Member } from '../../model/members.ts';
import { member } from '../testing/member.ts';
import { OperatorFixture } from '../testing/operator-fixture.ts';
import { clusterFindings } from './member-findings.ts';

const EMPTY = { ready: false, empty: true, idle: true, sealed: true };
const DOWN = { ready: false, idle: true, down: true };
const STARTING = { ready: false, settled: false, sealed: true };

function findingsOf(states: readonly Partial<Member>[], isSetUp = true) {
  const members = states.map((state, ordinal) => member(ordinal, state));
  const [ready, , stalled] = clusterFindings(members, specOf({ spec: { replicas: states.length } }), isSetUp);
  return { ready, stalled };
}

test('two empty members of three are a lost quorum, with the survivor and no advice to restart them', () => {
  const { ready, stalled } = findingsOf([EMPTY, {}, EMPTY]);
  const message =
    'the quorum is lost: bao-0 is empty, bao-2 is empty. bao-1 still has the data. ' +
    'Delete no volume that has data, and restore no ' +
    'backup. Recover from bao-1 with kubectl openbao rescue bao --namespace=team';
  expect(stalled).toMatchObject({ status: 'True', reason: 'QuorumLost', message });
  expect(ready?.message).toBe(`1 of 3 members are ready; ${message}`);
});

test('members that are down may still have their data, so they come first', () => {
  const { stalled } = findingsOf([{}, EMPTY, { ...DOWN, problem: 'no node' }]);
  expect(stalled?.message).toMatch(/bao-2 is down \(no node\)\..*Bring the other members back, or else/);
});

test.each<[string, Partial<Member>[], boolean?]>([
  ['the first start', [{}, EMPTY, EMPTY], false],
  ['a scale-up whose new members have not joined', [{ active: true }, EMPTY, EMPTY]],
  ['a restart of the only voter during a scale-up', [{ settled: false }, EMPTY, EMPTY]],
  ['a restart of most members', [{}, STARTING, STARTING]],
  ['an election with one empty member', [{}, {}, EMPTY]],
  ['an election with two of five members lost', [{}, {}, {}, EMPTY, DOWN]],
])('%s is no lost quorum', (_what, states, isSetUp = true) => {
  expect(findingsOf(states, isSetUp).stalled).toMatchObject({ status: 'False' });
});

test('an empty member is not called sealed', () => {
  expect(findingsOf([{ active: true }, {}, EMPTY]).ready?.message).toBe(
    '2 of 3 members are ready; bao-2: not initialized. ' +
      'An empty member gets its data from the leader: see kubectl logs bao-2 --namespace=team',
  );
});

test('of several survivors the one with the newest data is named, in place of any advice to delete a volume', async () => {
  const kube = new OperatorFixture();
  const notJoined = {
    type: 'MembersJoined',
    status: 'False',
    reason: 'NotJoined',
    message: 'delete its volume',
    lastTransitionTime: '',
  } as const;
  kube.putCluster('bao', { replicas: 5 }, { initialized: true, conditions: [notJoined] });
  kube.putSealKey('bao');
  const members = ['bao-0', 'bao-1', 'bao-2', 'bao-3', 'bao-4'];
  kube.openbao.serve(members);
  // It misses the last write.
  const { disk } = kube.openbao.server('bao-1');
  kube.openbao.stop('bao-1');
  kube.openbao.request('POST', 'cubbyhole/last');
  kube.openbao.stop('bao-0', 'bao-2', 'bao-4');
  kube.openbao.start('bao-1', {}, disk);
  for (const name of members) {
    const ready = ['bao-1', 'bao-3'].includes(name);
    kube.putVolume('bao', name);
    kube.putMember('bao', name, { ready, labels: { 'openbao-initialized': String(ready) } });
    kube.startServer(name);
  }
  await kube.reconcile('bao');
  const conditions = kube.get(OpenBaoClusters, 'bao')?.status?.conditions ?? [];
  const message = expect.stringContaining('bao-1 and bao-3 still have the data, and bao-3 has the newest');
  expect(conditions.find(({ type }) => type === 'Stalled')).toMatchObject({ reason: 'QuorumLost', message });
  expect(conditions.find(({ type }) => type === 'Ready')).toMatchObject({ status: 'False', message });
});

test.each([
  ['standby', 'QuorumLost'],
  ['active', 'Progressing'],
] as const)('a lone member that is labelled active and responds as %s gives %s', async (role, reason) => {
  const kube = new OperatorFixture();
  kube.putCluster('bao', { replicas: 3 }, { initialized: true });
  kube.putSealKey('bao');
  kube.openbao.serve(role === 'active' ? ['bao-1'] : ['bao-1', 'bao-0', 'bao-2']);
  kube.openbao.stop('bao-0', 'bao-2');
  for (const name of ['bao-0', 'bao-1', 'bao-2']) {
    const ready = name === 'bao-1';
    const labels = { 'openbao-initialized': String(ready), 'openbao-active': String(ready) };
    kube.putVolume('bao', name);
    kube.putMember('bao', name, { ready, labels });
    kube.startServer(name);
  }
  await kube.reconcile('bao');
  const conditions = kube.get(OpenBaoClusters, 'bao')?.status?.conditions ?? [];
  expect(conditions.find(({ type }) => type === 'Stalled')).toMatchObject({ reason });
});

test.each([
  ['sealed', [], 'Progressing', 'bao-0, bao-1, bao-2: sealed'],
  ['sealed', ['bao-1'], 'Progressing', 'bao-0, bao-2: sealed'],
  ['uninitialized', [], 'DataMissing', 'not initialized'],
] as const)(
  'members that are labelled uninitialized and respond as %s, beside %j, give %s',
  async (state, serving: readonly string[], reason, message) => {
    const kube = new OperatorFixture();
    kube.putCluster('bao', { replicas: 3 }, { initialized: true });
    kube.putSealKey('bao');
    kube.openbao.serve(['bao-0', 'bao-1', 'bao-2']);
    for (const name of ['bao-0', 'bao-1', 'bao-2']) {
      const ready = serving.includes(name);
      const labels = { 'openbao-initialized': String(ready), 'openbao-sealed': String(!ready) };
      kube.putVolume('bao', name);
      kube.putMember('bao', name, { ready, labels: { ...labels, 'openbao-active': 'false' } });
      kube.startServer(name);
      if (state === 'uninitialized') kube.openbao.start(name);
      else if (!ready) kube.openbao.seal(name);
    }
    await kube.reconcile('bao');
    const conditions = kube.get(OpenBaoClusters, 'bao')?.status?.conditions ?? [];
    expect(conditions.find(({ type }) => type === 'Stalled')).toMatchObject({ reason });
    expect(conditions.find(({ type }) => type === 'Ready')?.message).toContain(message);
  },
);
