import { expect, test } from '@jest/globals';
import { Failure } from '../base/failure.ts';
import { findLeader } from './leader.ts';
import { noLeader } from './no-leader.ts';
import type { ServerState } from './state.ts';
import { ReplayServer } from './testing/replay-server.ts';
import { BAD_CERTIFICATE } from './tls.ts';

const sealed: ServerState = { address: 'https://a', role: 'sealed', description: 'is sealed' };
const away: ServerState = {
  address: 'https://b',
  role: 'unknown',
  description: 'connection refused',
  failure: new Failure('server-unreachable', 'https://b: connection refused', { hint: 'Check the port.' }),
};
const standby = (leaderAddress: string): ServerState => ({
  address: 'https://c',
  role: 'standby',
  description: 'is a standby',
  leaderAddress,
});

test('every address has a line of its own', () => {
  expect(noLeader(['https://a', 'https://b'], [sealed, away]).message).toBe(
    'none of these addresses is the leader\n  https://a: is sealed\n  https://b: connection refused',
  );
});

test('an error that all addresses have is shown once', () => {
  expect(noLeader(['https://a', 'https://b'], [{ ...away, address: 'https://a' }, away]).message).toBe(
    'https://a, https://b: connection refused',
  );
});

test('a reason is kept only if all servers fail for it', () => {
  const failure = new Failure('server-unreachable', 'https://b: expired', { reason: BAD_CERTIFICATE });
  expect(noLeader(['https://b'], [{ ...away, failure }]).reason).toBe(BAD_CERTIFICATE);
  expect(noLeader(['https://b'], [{ ...away, failure }, away]).reason).toBeUndefined();
});

test('the nearest to an active server gives the code', () => {
  expect(noLeader(['https://b'], [away])).toMatchObject({
    code: 'server-unreachable',
    hint: 'Check the port.',
  });
  expect(noLeader(['https://a', 'https://b'], [away, sealed]).code).toBe('server-sealed');
  expect(noLeader(['https://a', 'https://c'], [sealed, standby('')]).code).toBe('no-leader');
});

test('the active server that a standby knows is named only when it was not given', () => {
  expect(noLeader(['https://c'], [standby('https://d:8200')]).hint).toContain('https://d:8200');
  expect(noLeader(['https://c', 'https://d:8200/'], [standby('https://d:8200'), away]).hint).toContain('election');
});

test.each([302, 403, 500, 503])('a tenant does not get to read a response %d of another service', async (status) => {
  const response = {
    status,
    headers: { location: 'http://inner-words' },
    body: { errors: ['inner-words is sealed'] },
  };
  await using server = await ReplayServer.start(() => response);
  const cluster = { addresses: [server.address], timeout: 5_000 };
  const search = { timeout: 0, signal: AbortSignal.timeout(10_000) };
  await expect(findLeader(cluster, search)).rejects.toThrow('inner-words');
  await expect(findLeader({ ...cluster, namespace: 'team' }, search)).rejects.toMatchObject({
    message: `${server.address}: its response is not from OpenBao`,
  });
});

test.each([
  ['two clusters', 'other', 'http://second', true],
  ['two clones', 'first', 'http://second', true],
  ['one server under two names', 'first', 'http://first', false],
])('the leaders of %s', async (_name, clusterId, address, isRefused) => {
  const start = (id: string, leader: string) =>
    ReplayServer.start((_method, path) => ({
      body:
        path === 'sys/leader'
          ? { ha_enabled: true, is_self: true, leader_address: leader, raft_applied_index: 1 }
          : { initialized: true, version: '2.6.2', cluster_id: id },
    }));
  await using first = await start('first', 'http://first');
  await using second = await start(clusterId, address);
  const cluster = { addresses: [first.address, second.address], timeout: 5_000 };
  const outcome = await findLeader(cluster, {
    timeout: 0,
    mustBeOnly: true,
    signal: AbortSignal.timeout(10_000),
  }).then(
    (leader) => {
      leader.close();
      return leader.address;
    },
    (error: unknown) => String(error),
  );
  expect(outcome).toContain(isRefused ? 'belong to more than one cluster' : first.address);
  expect(outcome.includes('more than one')).toBe(isRefused);
});
