import { expect, test } from '@jest/globals';
import { namesOf } from '../../model/names.ts';
import type { ServerState } from '../../openbao/state.ts';
import { contextOf } from '../model/context.ts';
import type { Peer } from '../model/openbao.ts';
import { OperatorFixture } from '../testing/operator-fixture.ts';
import {
  decidingPeers,
  joinedFinding,
  type RaftStep,
  readPeers,
  removePeers,
  splitFindings,
  stepToLead,
  stepToLeave,
} from './raft.ts';
import { askToStepDown } from './step-down.ts';

const names = namesOf({ metadata: { name: 'bao', namespace: 'team', uid: '', generation: 1 } });

interface ShrinkCase {
  readonly leader: number;
  /** The one that has no vote. */
  readonly silent?: number;
  /** The one that autopilot adds again. */
  readonly back?: string;
  /** The one that leads once a member has left. */
  readonly successor?: number;
}

/** Scales five members down to three, and returns the result. */
async function shrink({ leader, silent, back, successor = leader }: ShrinkCase) {
  const asked: string[] = [];
  let servers = [0, 1, 2, 3, 4].map((ordinal) => ({
    node_id: `bao-${ordinal}`,
    leader: ordinal === leader,
    voter: ordinal !== silent,
  }));
  const send = (method: string, path: string, body: object = {}): Promise<unknown> => {
    if (method !== 'GET') asked.push([path, ...(Object.values(body) as string[])].join(' '));
    if ('server_id' in body)
      servers = servers
        .filter(({ node_id: id }) => id !== body.server_id || id === back)
        .map((server) => ({ ...server, leader: server.node_id === `bao-${successor}` }));
    return Promise.resolve({ data: { config: { servers } } });
  };
  const kube = new OperatorFixture();
  const ctx = contextOf(kube.operator, kube.putCluster('bao', {}), new AbortController().signal);
  kube.putMember('bao', `bao-${leader}`, { ready: true });
  const stepDown = (member: string) => askToStepDown(ctx, send, member);
  return { waits: await removePeers(send, names, 3, { wait: () => Promise.resolve(), stepDown }), asked };
}

test('members that are too many leave the Raft cluster', async () => {
  const asked = ['bao-3', 'bao-4'].map((id) => `sys/storage/raft/remove-peer ${id}`);
  expect(await shrink({ leader: 0 })).toEqual({ waits: undefined, asked });
});

test('one that autopilot has added again is waited for', async () => {
  expect(await shrink({ leader: 0, back: 'bao-4' })).toMatchObject({
    waits: 'bao-4 to leave the Raft cluster',
  });
});

test('one that leads steps down when no other leaving member can succeed it', async () => {
  const waits = 'bao-4 to step down as leader';
  expect(await shrink({ leader: 4 })).toEqual({
    waits,
    asked: ['sys/storage/raft/remove-peer bao-3', 'sys/step-down'],
  });
});

test('one that stays and has taken over meanwhile does not step down', async () => {
  expect(await shrink({ leader: 4, successor: 1 })).toMatchObject({
    asked: ['sys/storage/raft/remove-peer bao-3'],
  });
});

test.each([0, 4])('no member leaves or steps down while one that stays has no vote; %i leads', async (leader) => {
  expect(await shrink({ leader, silent: 1 })).toEqual({ waits: 'bao-1 to become a voter', asked: [] });
});

test('a member that was taken out and came back is reported with the way to make it join', () => {
  const peers = [{ node_id: 'bao-0', leader: true, voter: true }];
  expect(joinedFinding(['bao-0'], peers)).toMatchObject({ status: 'True' });
  expect(joinedFinding(['other-0'], peers)).toMatchObject({ status: 'True' });
  expect(joinedFinding(['bao-0', 'bao-2'], peers)).toMatchObject({
    status: 'False',
    message: expect.stringMatching(/^bao-2: .*Keep its disk/),
  });
});

test('a peer is known though Go leaves out what is false', async () => {
  const servers = [{ node_id: 'bao-0', leader: true, voter: true }, { node_id: 'bao-1' }];
  const peers = await readPeers(() => Promise.resolve({ data: { config: { servers } } }));
  expect(peers[1]).toEqual({ node_id: 'bao-1', leader: false, voter: false });
});

const [OLD, NEW] = ['bao', 'bao-green'].map((set) => [0, 1, 2].map((ordinal) => `${set}-${ordinal}`)) as [
  string[],
  string[],
];

/** Three old members with votes, led by the first of them, and three new ones without. */
const start = (): Peer[] =>
  [...OLD, ...NEW].map((id) => ({ node_id: id, leader: id === OLD[0], voter: OLD.includes(id) }));

/** What a Raft cluster is after a step. The last one that may vote is the next leader. */
function after(peers: readonly Peer[], { action, ids }: RaftStep): Peer[] {
  if (action === 'remove-peer') return peers.filter(({ node_id: id }) => !ids.includes(id));
  if (action !== 'step-down') {
    const voter = action === 'promote';
    return peers.map((peer) => (ids.includes(peer.node_id) ? { ...peer, voter } : peer));
  }
  const next = peers.findLast(({ voter, leader }) => voter && !leader);
  return peers.map((peer) => ({ ...peer, leader: peer === next }));
}

/** Takes steps until there is none, and returns them with the final state. */
function walk(peers: Peer[], next: (peers: Peer[]) => RaftStep | undefined): { steps: string[]; end: Peer[] } {
  const steps: string[] = [];
  let end = peers;
  for (let step = next(end); step !== undefined && steps.length < 10; step = next(end)) {
    steps.push([step.action, ...step.ids].join(' '));
    // A leader has to be among those that may vote, and never goes.
    end = after(end, step);
    expect(end.filter(({ leader, voter }) => leader && voter)).toHaveLength(1);
  }
  return { steps, end };
}

test('new members lead after one election, and the old ones leave then', () => {
  const taken = walk(start(), (peers) => stepToLead(NEW, peers));
  expect(taken.steps).toEqual(['promote bao-green-0 bao-green-1 bao-green-2', 'demote bao-1 bao-2', 'step-down']);
  const left = walk(taken.end, (peers) => stepToLeave(OLD, NEW, peers));
  expect(left.steps).toEqual(['remove-peer bao-0 bao-1 bao-2']);
  expect(left.end.map(({ node_id: id, voter }) => [id, voter])).toEqual(NEW.map((id) => [id, true]));
});

test('old members that only follow do not affect whether new ones may lead: they may be down', () => {
  expect(decidingPeers(NEW, start()).map(({ node_id: id }) => id)).toEqual(['bao-0', ...NEW]);
});

test.each([
  ['before the first of them has a vote', 0],
  ['when they have votes', 1],
  ['when old ones have none any more', 2],
])('new members can be taken out again %s', (_when, count) => {
  let peers = start();
  for (let done = 0; done < count; done += 1) peers = after(peers, stepToLead(NEW, peers) as RaftStep);
  const { end } = walk(peers, (now) => stepToLeave(NEW, OLD, now));
  expect(end.map(({ node_id: id, voter }) => [id, voter])).toEqual(OLD.map((id) => [id, true]));
});

test('a member that leads is never removed', () => {
  const peers = start().map((peer) => ({ ...peer, voter: true, leader: peer.node_id === NEW[0] }));
  const { steps, end } = walk(peers, (now) => stepToLeave(NEW, OLD, now));
  expect(steps.at(-1)).toMatch(/^remove-peer/);
  expect(end.map(({ node_id: id }) => id)).toEqual(OLD);
});

const state = (pod: string, role: ServerState['role'], clusterId: string): ServerState => ({
  address: `https://${pod}.bao-internal.team.svc:8200`,
  role,
  description: '',
  clusterId,
});

test('members that lead clusters of their own are named, with the fix', () => {
  const states = [state('bao-0', 'active', 'a'), state('bao-1', 'active', 'b'), state('bao-2', 'standby', 'a')];
  const message = expect.stringMatching(
    /^bao-0 and bao-1 are leaders of .*Retain.* && kubectl delete pvc\/data-bao-1 pod\/bao-1 --namespace=team$/,
  );
  expect(splitFindings('team', states)).toEqual([
    { type: 'Stalled', status: 'True', reason: 'SeveralClusters', message },
    { type: 'Ready', status: 'False', reason: 'SeveralClusters', message },
  ]);
});

test('two that lead the same cluster are at a hand-over', () => {
  expect(splitFindings('team', [state('bao-0', 'active', 'a'), state('bao-1', 'active', 'a')])).toEqual([]);
});
