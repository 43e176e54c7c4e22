import { describe, expect, test } from '@jest/globals';
import { keyringTerm, rootKeyIn } from '../../../simulation/openbao/seal.ts';
import { Secret } from '../../kube/kinds.ts';
import type { SendToLeader } from '../model/openbao.ts';
import type { OperatorFixture } from '../testing/operator-fixture.ts';
import { acceptsSealKey, giveAdminToken, rolesOf, withLogins } from './testing/with-logins.ts';

const rotate = async (send: SendToLeader): Promise<void> => {
  await send('POST', 'sys/rotate/root');
  await send('POST', 'sys/rotate/keyring');
};
const ROLES = 'auth/openbao-operator/role/';
const ALL = 'path "*" { capabilities = ["create", "read", "update", "delete", "list", "sudo"] }';

/** How often each key was rotated. */
function rotationsIn({ openbao }: OperatorFixture) {
  const entries = openbao.leader.replica?.entries ?? new Map();
  return { root: rootKeyIn(entries).generation - 1, keyring: keyringTerm(entries) - 1 };
}

describe('the rights for a rotation', () => {
  test('are in their own role of a new cluster, which reads no secret and writes no policy', async () => {
    const { kube, openbao } = withLogins();
    await expect(openbao.withSession(rotate)).rejects.toMatchObject({ code: 'server-forbidden' });
    await openbao.withRotationSession(rotate);
    expect(rotationsIn(kube)).toEqual({ root: 1, keyring: 1 });
    for (const [method, path] of [
      ['GET', 'secret/a'],
      ['POST', 'sys/policies/acl/a'],
    ] as const) {
      const attempt = openbao.withRotationSession((send) => send(method, path));
      await expect(attempt).rejects.toMatchObject({ code: 'server-forbidden' });
    }
    expect(kube.openbao.tokens.size).toBe(0);
  });

  test.each([
    ['the policy admin', 'admin', []],
    [
      'a policy of selfInit',
      'ops',
      [{ name: 'ops', operation: 'update', path: 'sys/policies/acl/ops', policy: { policy: ALL } }],
    ],
  ])('come to a cluster of an earlier release by %s, and nothing else does', async (_by, adminPolicy, requests) => {
    const { kube, openbao } = withLogins({ selfInit: { requests } }, { released: true, adminPolicy });
    await openbao.withRotationSession(rotate);
    expect(rotationsIn(kube).root).toBe(1);
    expect(rolesOf(kube.openbao)).toEqual(['operator', 'restore', 'rotation']);
    expect(kube.openbao.read(`${ROLES}rotation`)?.token_policies).toEqual(['openbao-operator-rotation']);
  });

  test('take the token of an administrator where no such policy is known', async () => {
    const { kube, openbao } = withLogins({}, { released: true, adminPolicy: 'unknown' });
    await expect(openbao.withRotationSession(rotate)).rejects.toMatchObject({
      code: 'server-forbidden',
      hint: expect.stringContaining(
        'kubectl create secret generic bao-admin-token --from-file=token=/dev/stdin --namespace=team',
      ),
    });
    expect(kube.openbao.read(`${ROLES}upgrade`)?.token_policies).toEqual([]);
    giveAdminToken(kube, 's.expired');
    await expect(openbao.withRotationSession(rotate)).rejects.toThrow(/^Secret bao-admin-token: /);
    giveAdminToken(kube, 's.admin');
    await openbao.withRotationSession(rotate);
    expect(rotationsIn(kube).root).toBe(1);
    expect(kube.get(Secret, 'bao-admin-token')).toBeUndefined();
  });

  test('are not held up by an expired token in that Secret', async () => {
    const { kube, openbao } = withLogins({}, { released: true, adminPolicy: 'admin' });
    giveAdminToken(kube, 's.expired');
    await openbao.withRotationSession(rotate);
    expect(rotationsIn(kube).root).toBe(1);
  });

  test('are adopted in the data of another cluster, by an older key in the Secret', async () => {
    const { kube, openbao } = withLogins({}, { source: 'other/bao' });
    const data = { key: btoa('new'), previous: btoa('key') };
    kube.put(Secret, { metadata: { name: 'bao-unseal-key' }, data });
    expect(await openbao.knowsSealKey()).toBe(false);
    await openbao.withRotationSession(rotate);
    expect(rotationsIn(kube).root).toBe(1);
  });
});

describe('renewing the recovery login', () => {
  /** A cluster in which a holder of the old key has written roles, and has tokens. */
  function leaked(origin = {}) {
    const cluster = withLogins({}, { adminPolicy: 'admin', ...origin });
    const { openbao } = cluster.kube;
    openbao.request('POST', `${ROLES}mine`, { token_policies: ['admin'] });
    openbao.request('POST', `${ROLES}restore`, { token_policies: ['admin'], token_period: 60 });
    openbao.request('POST', 'auth/openbao-operator/config', { kubernetes_host: 'https://localhost' });
    openbao.putToken('s.old', 'auth/openbao-operator-recovery/login');
    openbao.putToken('s.mine', 'auth/openbao-operator/login', 'admin');
    cluster.kube.put(Secret, {
      metadata: { name: 'bao-unseal-key' },
      data: { key: btoa('new'), old: btoa('key') },
    });
    return cluster;
  }

  test.each([
    [{}, ['emergency', 'operator', 'restore', 'rotation']],
    [{ released: true }, ['operator', 'restore', 'rotation']],
  ])('closes all that the old key gave, also if interrupted after any write: %j', async (origin, roles) => {
    for (let allowed = 0, isWhole = false; !isWhole; allowed += 1) {
      const { kube, openbao } = leaked(origin);
      kube.openbao.intercept = () =>
        kube.openbao.writes.length > allowed ? { status: 500, body: { errors: ['internal error'] } } : undefined;
      isWhole = await openbao.renewRecoveryLogin(Buffer.from('new')).then(
        () => true,
        () => false,
      );
      kube.openbao.intercept = () => undefined;
      if (!isWhole) await openbao.renewRecoveryLogin(Buffer.from('new'));
      expect([acceptsSealKey(kube, 'key'), acceptsSealKey(kube, 'new')]).toEqual([false, true]);
      expect(rolesOf(kube.openbao)).toEqual(roles);
      expect(kube.openbao.read(`${ROLES}restore`)).toMatchObject({
        token_policies: ['openbao-operator-restore'],
        token_period: 0,
      });
      expect(kube.openbao.read('auth/openbao-operator/config')).toMatchObject({
        kubernetes_host: 'https://kubernetes.default.svc',
        issuer: expect.stringContaining('canary'),
      });
      expect([...kube.openbao.tokens.keys()]).toEqual(['s.admin']);
    }
  });

  test('does not enable one that was disabled, and the operator goes on revoking its tokens', async () => {
    const { kube, openbao } = leaked();
    kube.openbao.request('DELETE', 'sys/auth/openbao-operator-recovery');
    await openbao.renewRecoveryLogin(Buffer.from('new'));
    expect(acceptsSealKey(kube, 'new')).toBe(false);
    await openbao.withSession(() => Promise.resolve());
    expect([...kube.openbao.tokens.values()].map(({ path }) => path)).not.toContain('auth/openbao-operator/login');
  });
});
