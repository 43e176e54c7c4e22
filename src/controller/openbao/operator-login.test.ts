import { createPublicKey } from 'node:crypto';
import { expect, test } from '@jest/globals';
import { jwtVerify } from 'jose';
import { recoveryKey } from '../../seal-keys/recovery-key.ts';
import {
  adoptingRequests,
  closingRequests,
  loginAudience,
  loginRequests,
  RECOVERY_MOUNT,
  recoveryRequests,
  recoveryToken,
} from './operator-login.ts';

const identityIn = (cluster: string) => ({
  account: 'operator-login',
  namespace: 'openbao-system',
  kubernetesCa: 'ca',
  audience: loginAudience({ namespace: 'team', cluster }),
});

test.each([
  ['set up', [...loginRequests(identityIn('bao')), ...closingRequests(identityIn('bao'))]],
  ['restored from another one', adoptingRequests(identityIn('bao'))],
])('in a cluster that is %s no role takes the token for another cluster', (_how, requests) => {
  const roles = requests.filter(({ path }) => path.startsWith('auth/openbao-operator/role/'));
  expect(roles.map(({ path, data }) => [path.split('/').at(-1), data?.audience])).toEqual([
    ['restore', 'openbao.org/team/bao'],
    ['operator', 'openbao.org/team/bao'],
  ]);
  expect(identityIn('copy').audience).not.toBe(identityIn('bao').audience);
});

test('the root token is revoked last, whatever version the spec names', () => {
  expect(closingRequests(identityIn('bao')).at(-1)?.path).toBe('auth/token/revoke-self');
});

const sealKey = Buffer.alloc(32, 7);

test('a token made from a seal key is good for the login that was made from it, for a minute', async () => {
  const now = new Date('2026-12-18T09:30:00Z');
  const key = recoveryKey(sealKey);
  const config = recoveryRequests(key).find(({ path }) => path === `auth/${RECOVERY_MOUNT}/config`);
  const { jwt_validation_pubkeys: keys, bound_issuer: issuer } = config?.data as {
    jwt_validation_pubkeys: [string];
    bound_issuer: string;
  };
  const verify = (seconds: number, publicKey = createPublicKey(keys[0])) =>
    jwtVerify(recoveryToken(key, now), publicKey, {
      issuer,
      audience: RECOVERY_MOUNT,
      currentDate: new Date(now.getTime() + seconds * 1_000),
    });
  await expect(verify(30)).resolves.toMatchObject({ protectedHeader: { alg: 'ES256' } });
  await expect(verify(90)).rejects.toThrow(/exp/);
  await expect(verify(30, createPublicKey(recoveryKey(Buffer.alloc(32, 8))))).rejects.toThrow(/signature/);
});

test('the derived key never changes: backups contain its public half', () => {
  expect(recoveryKey(sealKey).export({ format: 'jwk' })).toMatchObject({
    x: 'WWESxkcB08IFjeh8aQBCv2Qg4bDeLNB8L_Efg8Wk0Oc',
    y: 'KoreCbjCXrgdO9HBZ5GjSqgm46-UNdyLjMn9H-J515M',
  });
});
