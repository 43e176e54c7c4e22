import { expect, test } from '@jest/globals';
import type { Credentials } from '../../../openbao/login.ts';
import { recordings, replay } from '../../../openbao/testing/recordings.ts';
import { isTokenValid } from './token.ts';

const RECORDINGS = recordings();
const TOKEN: Credentials = { kind: 'token', token: 's.token' };

test.each<[string, string[], Credentials, boolean | undefined]>([
  ['a known token is valid', ['active'], TOKEN, true],
  ['an unknown token is not', ['active', 'unknown token'], TOKEN, false],
  ['a sealed server shows nothing', ['sealed'], TOKEN, undefined],
  ['an AppRole is not tried', ['active'], { kind: 'approle', roleId: 'role', secretId: 'once' }, undefined],
  ['the login of an agent is not tried', ['active'], { kind: 'token', token: '' }, undefined],
])('after a restore, %s', async (_what, situations, given, expected) => {
  expect(RECORDINGS).not.toEqual([]);
  for (const [, recording] of RECORDINGS) {
    await using server = await replay(recording, ...situations);
    const cluster = { addresses: [server.address], timeout: 5_000 };
    const { signal } = new AbortController();
    expect(await isTokenValid({ cluster, credentials: () => given, signal })).toBe(expected);
  }
});
