import { once } from 'node:events';
import { setTimeout } from 'node:timers/promises';
import { expect, test } from '@jest/globals';
import { OpenBaoNode } from './node.ts';
import { DEFAULT_SNAPSHOT_LIMITS } from './snapshot.ts';
import { lastCaughtUp, openSnapshot, type SourcedSnapshot } from './snapshot-source.ts';
import type { ServerState } from './state.ts';
import { type CannedResponse, ReplayServer } from './testing/replay-server.ts';

const leaderAddress = 'https://bao-1:8200';
const leader = { isSelf: true, leaderAddress, appliedIndex: 100, clusterId: 'c-1' };

/** A standby that could give the snapshot, except for `changes`. */
const standby = (changes: Partial<ServerState> = {}): ServerState => ({
  address: 'https://bao-0:8200',
  role: 'standby',
  description: '',
  leaderAddress,
  clusterId: 'c-1',
  appliedIndex: 100,
  ...changes,
});

test.each<[string, Partial<ServerState>]>([
  ['lacks the last entry of the leader', { appliedIndex: 99 }],
  ['is of another cluster', { clusterId: 'c-2' }],
  ['reports no cluster, as a sealed one', { role: 'sealed', clusterId: undefined }],
  ['follows another leader', { leaderAddress: 'https://bao-2:8200' }],
  ['knows no leader, as during an election', { leaderAddress: '' }],
  ['has been elected meanwhile', { role: 'active' }],
  ['does not respond', { role: 'unknown' }],
])('a server gives no snapshot that %s', (_what, changes) => {
  expect(lastCaughtUp([standby(changes)], leader)).toBe(-1);
  expect(lastCaughtUp([standby(), standby(changes)], leader)).toBe(0);
});

test('of several standbys the last one gives it, which is the last to be elected', () => {
  expect(lastCaughtUp([standby(), standby({ appliedIndex: 105 }), standby()], leader)).toBe(2);
});

/** What a server of {@link Cluster} reports and does; a test may change it. */
interface Member {
  isLeader: boolean;
  appliedIndex: number;
  /** Its response to a request for a snapshot. */
  snapshot: CannedResponse;
  /** The number of requests for `sys/leader`. */
  questions: number;
}

const SNAPSHOT: CannedResponse = { headers: { 'content-type': 'application/gzip' }, body: 'a snapshot' };

/** Runs `use` with a leader and a standby that respond as OpenBao does, and with what reads a snapshot from them. */
async function withCluster(
  use: (members: { leader: Member; standby: Member }, open: () => Promise<SourcedSnapshot>) => Promise<void>,
  { stall = 60_000, sealType = 'static' } = {},
): Promise<void> {
  const members = {
    leader: { isLeader: true, appliedIndex: 100, snapshot: SNAPSHOT, questions: 0 },
    standby: { isLeader: false, appliedIndex: 100, snapshot: SNAPSHOT, questions: 0 },
  };
  const start = (member: Member) =>
    ReplayServer.start((_method, path) => {
      if (path === 'sys/storage/raft/snapshot') return member.snapshot;
      const { isLeader: is_self, appliedIndex: raft_applied_index } = member;
      const health = { initialized: true, standby: !is_self, version: '2.6.2', cluster_id: 'c-1' };
      const leadership = { ha_enabled: true, is_self, leader_address: leaderAddress, raft_applied_index };
      if (path === 'sys/health') return { body: health };
      member.questions += 1;
      return { body: leadership };
    });
  await using first = await start(members.leader);
  await using second = await start(members.standby);
  const cluster = { addresses: [first.address, second.address], timeout: 60_000 };
  const node = new OpenBaoNode(cluster, first.address);
  const limits = { ...DEFAULT_SNAPSHOT_LIMITS, healthSilence: 60_000, stall };
  const request = { cluster, leader: node, clusterId: 'c-1', sealType, token: 't', limits, standbys: true };
  const log = (line: unknown): never => {
    throw new Error(String(line));
  };
  await use(members, () => openSnapshot({ ...request, log }, AbortSignal.timeout(60_000)));
  node.close();
}

test('a standby gives the snapshot, and the leader is not blocked', () =>
  withCluster(async (_members, open) => {
    const { source, chunks, leaderBlockedMs, requireRecent } = await open();
    expect(source.role).toBe('standby');
    expect((await Array.fromAsync(chunks, String)).join('')).toBe('a snapshot');
    expect(leaderBlockedMs()).toBe(0);
    expect(() => requireRecent({ index: 100 })).not.toThrow();
    expect(() => requireRecent({ index: 99 })).toThrow('ends at Raft index 99, but the leader already had 100');
  }));

test('the leader gives it where a standby points to it', () =>
  withCluster(async ({ standby }, open) => {
    standby.snapshot = { status: 307, headers: { location: leaderAddress } };
    const { source, chunks, leaderBlockedMs } = await open();
    expect(source.role).toBe('leader');
    expect((await Array.fromAsync(chunks, String)).join('')).toBe('a snapshot');
    expect(leaderBlockedMs()).toBeGreaterThan(0);
  }));

test('the leader gives it where the seal is of Shamir, whose key standbys may not know since a rekey', () =>
  withCluster(
    async (_members, open) => {
      const { source, chunks } = await open();
      expect(source.role).toBe('leader');
      await Array.fromAsync(chunks, String);
    },
    { sealType: 'shamir' },
  ));

test('reading from a standby is aborted as soon as the leader is lost, since it may have been elected', () =>
  withCluster(async ({ leader, standby }, open) => {
    standby.snapshot = { ...SNAPSHOT, body: 'more than sockets hold'.repeat(2_000_000) };
    const { source, broken, chunks } = await open();
    expect(source.role).toBe('standby');
    const known = leader.questions;
    while (leader.questions === known) await setTimeout(10);
    leader.isLeader = false;
    await once(broken, 'abort');
    expect(broken.reason).toMatchObject({
      code: 'no-leader',
      message: expect.stringContaining('lost the leadership'),
    });
    await expect(Array.fromAsync(chunks, String)).rejects.toBe(broken.reason);
  }));

test('a standby that stops sending is a fault of that server, after which the leader is tried', () =>
  withCluster(
    async ({ standby }, open) => {
      standby.snapshot = { ...SNAPSHOT, headers: { ...SNAPSHOT.headers, 'content-length': '1000' } };
      const { chunks } = await open();
      await expect(Array.fromAsync(chunks, String)).rejects.toMatchObject({
        code: 'server-failed',
        message: expect.stringContaining('sent no data for'),
      });
    },
    { stall: 300 },
  ));

test('behind a proxy that forwards to any server, a snapshot is compared with what the leader had', async () => {
  let questions = 0;
  await using proxy = await ReplayServer.start((_method, path) => {
    if (path === 'sys/storage/raft/snapshot') return SNAPSHOT;
    const is_self = questions++ % 2 === 0;
    return { body: { ha_enabled: true, is_self, raft_applied_index: is_self ? 100 : 50 } };
  });
  const cluster = { addresses: [proxy.address], timeout: 60_000 };
  const node = new OpenBaoNode(cluster, proxy.address);
  const limits = { ...DEFAULT_SNAPSHOT_LIMITS, healthSilence: 60_000 };
  const request = { cluster, leader: node, clusterId: 'c-1', sealType: 'static', token: 't', limits };
  const snapshot = await openSnapshot(
    { ...request, standbys: true, log: () => undefined },
    AbortSignal.timeout(60_000),
  );
  await Array.fromAsync(snapshot.chunks, String);
  node.close();
  expect(() => snapshot.requireRecent({ index: 50 })).toThrow('ends at Raft index 50, but the leader already had 100');
});
