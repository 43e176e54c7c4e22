import { expect, test } from '@jest/globals';
import { ReplayServer } from '../../openbao/testing/replay-server.ts';
import { revokeEmergencyToken } from './login-emergency-session.ts';

const DENIED = { status: 403, body: { errors: ['permission denied'] } };

test.each([
  ['has expired', DENIED, /^The emergency token no longer works/],
  ['may still read', { body: { data: { ttl: 60 } } }, /^warning: cannot revoke the emergency token/],
])('a token that cannot revoke itself and %s is reported as such', async (_state, lookup, expected) => {
  await using server = await ReplayServer.start((method) => (method === 'GET' ? lookup : DENIED));
  const endpoint = { address: server.address, ca: undefined, close: () => undefined };
  expect(await revokeEmergencyToken(endpoint, 's.token')).toMatch(expected);
});
