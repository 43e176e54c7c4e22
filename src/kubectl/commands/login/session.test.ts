import { expect, test } from '@jest/globals';
import { ReplayServer } from '../../../openbao/testing/replay-server.ts';
import { revokeAdminToken, revokeEmergencyToken } from './session.ts';

const DENIED = { status: 403, body: { errors: ['permission denied'] } };

test.each([
  ['has expired', DENIED, /^The emergency token no longer works/],
  ['may still read', { body: { data: { ttl: 60 } } }, /^warning: cannot revoke the emergency token/],
])('a token that cannot revoke itself and %s is reported as such', async (_state, lookup, expected) => {
  await using server = await ReplayServer.start((method) => (method === 'GET' ? lookup : DENIED));
  const endpoint = { address: server.address, ca: undefined, close: () => undefined };
  expect(String(await revokeEmergencyToken(endpoint, 's.token'))).toMatch(expected);
});

test.each([
  ['all rights', [], ['revoke-orphan'], undefined],
  ['a narrowed policy', ['revoke-orphan'], ['revoke-orphan', 'revoke-self'], undefined],
  [
    'no right to revoke',
    ['revoke-orphan', 'revoke-self'],
    ['revoke-orphan', 'revoke-self', 'lookup-self'],
    expect.stringContaining('stays valid until it expires'),
  ],
])('the token of an administrator with %s', async (_rights, denied: string[], expected, warning) => {
  const asked: string[] = [];
  await using server = await ReplayServer.start((_method, path) => {
    const name = path.split('/').at(-1) ?? '';
    asked.push(name);
    return denied.includes(name) ? DENIED : { body: { data: {} } };
  });
  const endpoint = { address: server.address, ca: undefined, close: () => undefined };
  expect([(await revokeAdminToken(endpoint, 's.token'))?.toString(), asked]).toEqual([warning, expected]);
});
