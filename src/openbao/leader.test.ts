import { expect, test } from '@jest/globals';
import { Failure } from '../base/failure.ts';
import { findLeader, noLeader } from './leader.ts';
import type { ServerState } from './state.ts';
import { ReplayServer } from './testing/replay-server.ts';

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
  expect(noLeader(['https://c', 'https://d:8200/'], [standby('https://d:8200'), away]).hint).toContain(
    'election',
  );
});

test.each([302, 403, 500, 503])(
  'a tenant does not get to read a response %d of another service',
  async (status) => {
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
  },
);
