import { expect, test } from '@jest/globals';
import { oncePerLeader, type ServerState } from './state.ts';
import { ReplayServer } from './testing/replay-server.ts';
import { waitUntilRestored, whatIsMissing } from './wait-until-restored.ts';

const server = (role: ServerState['role'], more: Partial<ServerState> = {}): ServerState => ({
  address: 'https://bao',
  role,
  description: '',
  clusterId: 'one',
  ...more,
});

test.each<[string, ServerState[], RegExp | undefined]>([
  ['one active server alone', [server('active')], undefined],
  ['an active one and its standbys', [server('standby'), server('active'), server('standby')], undefined],
  ['a sealed one', [server('active'), server('sealed')], /1 of 2 servers are not back/],
  ['a silent one', [server('active'), server('unknown')], /1 of 2 servers are not back/],
  ['standbys alone', [server('standby'), server('standby')], /there is no leader/],
  ['two active ones', [server('active'), server('active')], /more than one/],
  ['two clusters', [server('active'), server('standby', { clusterId: 'two' })], /different clusters/],
])('%s', (_what, states, missing) => {
  const problem = whatIsMissing(states);
  if (missing) expect(problem).toMatch(missing);
  else expect(problem).toBeUndefined();
});

test('two names of one leader are one server, and a deposed leader is another', () => {
  const leader = (raftAddress: string) => server('active', { raftAddress, leaderAddress: 'https://balancer' });
  expect(whatIsMissing(oncePerLeader([leader('a:8201'), server('standby'), leader('a:8201')]))).toBeUndefined();
  expect(whatIsMissing(oncePerLeader([leader('a:8201'), leader('b:8201')]))).toMatch(/more than one/);
});

test.each([
  ['vault', { version: '2.0.1', enterprise: false }],
  ['bao', { version: '2.6.2' }],
])('a sealed server is unsealed with its own program: %s', async (program, health) => {
  const body = { initialized: true, sealed: true, type: 'shamir', ...health };
  await using sealed = await ReplayServer.start(() => ({ body }));
  const cluster = { addresses: [sealed.address], timeout: 5_000 };
  const waiting = waitUntilRestored(
    cluster,
    { marker: undefined },
    { timeout: 0, signal: AbortSignal.timeout(60_000) },
  );
  await expect(waiting).rejects.toThrow(`: ${program} operator unseal -address=${sealed.address}`);
});

test.each([
  ['no leader', 1, /No server has become the leader/],
  ['a server that is stuck', 2, /restart it if it is stuck.*may have kept its old data/],
])('a cluster that does not come back gets the next step for %s', async (_what, count, hint) => {
  const body = {
    initialized: true,
    sealed: false,
    version: '2.6.2',
    cluster_id: 'one',
    raft_applied_index: 7,
    ha_enabled: true,
    is_self: false,
  };
  await using replay = await ReplayServer.start(() => ({ body }));
  await using broken = await ReplayServer.start(() => ({ status: 500, body: {} }));
  const cluster = { addresses: [replay.address, broken.address].slice(0, count), timeout: 5_000 };
  const options = { timeout: 0, signal: AbortSignal.timeout(60_000) };
  await expect(waitUntilRestored(cluster, { marker: undefined }, options)).rejects.toMatchObject({
    code: 'restore-unsettled',
    hint: expect.stringMatching(hint),
  });
});

test('the cluster ID is that of the restored data, also if the request for the marker waits out the restore', async () => {
  let clusterId = 'empty';
  await using replay = await ReplayServer.start((_method, path) => {
    if (path.startsWith('sys/')) {
      const leader = { ha_enabled: true, is_self: true, raft_applied_index: 7 };
      return { body: { initialized: true, sealed: false, version: '2.7.3', cluster_id: clusterId, ...leader } };
    }
    clusterId = 'restored';
    return { status: 403, body: { errors: ['permission denied'] } };
  });
  const cluster = { addresses: [replay.address], timeout: 5_000 };
  const marker = { token: 's.token', mark: 'mark' };
  expect(await waitUntilRestored(cluster, { marker }, { signal: AbortSignal.timeout(60_000) })).toMatchObject({
    clusterId: 'restored',
    verified: true,
  });
});
