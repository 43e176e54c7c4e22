import { generateKeyPairSync } from 'node:crypto';
import { describe, expect, test } from '@jest/globals';
import { Secret } from '../../kube/kinds.ts';
import { OpenBaoClusters } from '../../model/clusters.ts';
import {
  decryptToken,
  EMERGENCY_REQUEST,
  type EmergencyRequest,
  encodeRequest,
  KEY_BITS,
  responseIn,
} from '../../model/emergency-login.ts';
import { type ClusterContext, contextOf } from '../model/context.ts';
import { maintainRaft } from '../openbao/maintenance.ts';
import { giveAdminToken, rolesOf, type WithLogins, withLogins } from '../openbao/testing/with-logins.ts';
import { serveEmergencyLogin } from './emergency-login.ts';

const { publicKey, privateKey } = generateKeyPairSync('rsa', { modulusLength: KEY_BITS });
const RESPONSE = 'bao-emergency-response';
const POLICY = 'sys/policies/acl/openbao-operator-emergency';
const KMS = { unseal: { type: 'transit', config: { address: 'https://localhost' } } };

/** The context of the cluster after a change of it. */
function changed(
  { kube }: WithLogins,
  { status = {}, ...patch }: { readonly status?: object; readonly [field: string]: unknown },
): Promise<ClusterContext> {
  const ref = { namespace: 'team', name: 'bao' };
  kube.api.patchStatus(OpenBaoClusters, ref, status);
  return kube.client
    .patch(OpenBaoClusters, ref, patch)
    .then((cluster) => contextOf(kube.operator, cluster, new AbortController().signal));
}

/** Annotates the cluster as the plugin does. */
async function request(cluster: WithLogins, fields: Partial<EmergencyRequest> | string = {}) {
  const usual = { uid: 'cluster-bao', time: cluster.kube.operator.now(), publicKey, user: 'on call' };
  const text = typeof fields === 'string' ? fields : encodeRequest({ ...usual, ...fields });
  const ctx = await changed(cluster, {
    metadata: { annotations: { [EMERGENCY_REQUEST]: text } },
  });
  const response = () => responseIn(cluster.kube.get(Secret, RESPONSE), text);
  return { ctx, response };
}

async function logIn(cluster: WithLogins) {
  const { ctx, response } = await request(cluster, { user: `user ${cluster.kube.events.length}` });
  await serveEmergencyLogin(ctx);
  const found = response();
  return found && 'encryptedToken' in found ? decryptToken(found.encryptedToken, privateKey) : found;
}

const emergencyTokens = ({ kube }: WithLogins) => [...kube.openbao.tokens.values()].filter(({ body }) => body);

/** Auth methods, their roles and configurations, and policies. */
function rightsIn({ kube }: WithLogins) {
  const entries = kube.openbao.leader.replica?.entries ?? [];
  return [...entries].filter(([key]) => /^(core\/auth|auth|sys\/policy)\//.test(key));
}

async function condition(cluster: WithLogins, patch: object = {}) {
  const ctx = await changed(cluster, { ...patch });
  cluster.kube.operator.maintenanceSchedule.forget(ctx.cluster.metadata);
  const { findings, requeueAfter } = await maintainRaft(ctx, { ready: ['bao-0'], shrinks: false });
  expect(requeueAfter).toBe(600_000);
  return findings.find(({ type }) => type === 'EmergencyLoginReady');
}

describe('an emergency login', () => {
  test.each([
    ['a new cluster without any administrator', {}, {}],
    ['a paused cluster with another seal', { ...KMS, paused: true }, {}],
    ['a cluster of an earlier release', {}, { released: true, adminPolicy: 'admin' }],
    ['the data of another cluster', {}, { source: 'other/bao' }],
  ])(
    'ACCESS-1: gives one token that cannot be renewed, and that only the requester can read: %s',
    async (_in, spec, origin) => {
      const cluster = withLogins(spec, origin);
      const { ctx, response } = await request(cluster);
      await serveEmergencyLogin(ctx);
      await serveEmergencyLogin(ctx);
      const token = decryptToken((response() as { encryptedToken: string }).encryptedToken, privateKey);
      expect([...cluster.kube.openbao.tokens.keys()].filter((one) => one !== 's.admin')).toEqual([token]);
      expect(cluster.kube.openbao.tokens.get(token)).toMatchObject({
        policies: ['openbao-operator-emergency'],
        body: { renewable: false, explicit_max_ttl: '30m' },
      });
      expect(cluster.kube.events).toMatchObject([{ type: 'Warning', reason: 'EmergencyLogin' }]);
      expect(JSON.stringify([response(), cluster.kube.events])).not.toContain(token);
    },
  );

  test.each([
    [true, 'goes to Kubernetes user "on call"'],
    [false, 'goes to an unverified user who claims to be "on call"'],
  ])('ACCESS-2: its event vouches for the user only if admission does: %s', async (verifiesUsers, note) => {
    const cluster = withLogins();
    Object.assign(cluster.kube.operator.settings, { verifiesUsers });
    await serveEmergencyLogin((await request(cluster)).ctx);
    expect(cluster.kube.events[0]?.note).toContain(note);
  });

  test('ACCESS-2: gives no token if the event cannot be written', async () => {
    const cluster = withLogins();
    Object.assign(cluster.kube.operator.events, { write: () => Promise.reject(new Error('quota')) });
    expect(await logIn(cluster)).toMatchObject({ message: expect.stringContaining('gives no token: quota') });
    expect(cluster.kube.openbao.tokens.size).toBe(0);
  });

  const weak = generateKeyPairSync('rsa', { modulusLength: 512 }).publicKey;
  test.each<[string, Partial<EmergencyRequest> | string]>([
    ['is from a copy of the manifest', { uid: 'other' }],
    ['was left by a closed terminal', { time: new Date('2026-12-18T09:54:00Z') }],
    ['is dated ahead', { time: new Date('2026-12-18T10:06:00Z') }],
    ['has a weak key', { publicKey: weak }],
    ['has no key', 'uid,2026-12-18T10:00:00Z,abc user'],
    ['is none', 'true'],
  ])('ignores a request that %s', async (_that, fields) => {
    const cluster = withLogins();
    await serveEmergencyLogin((await request(cluster, fields)).ctx);
    expect([cluster.kube.openbao.writes, cluster.kube.events]).toEqual([[], []]);
  });

  test('ignores a request that only the cache still has, and one for external servers', async () => {
    const cluster = withLogins();
    const { ctx } = await request(cluster);
    await serveEmergencyLogin({ ...ctx, spec: { ...ctx.spec, external: {} as never } });
    await changed(cluster, { metadata: { annotations: null } });
    await serveEmergencyLogin(ctx);
    expect(cluster.kube.openbao.writes).toEqual([]);
  });

  test('does not overwrite a Secret of the user', async () => {
    const cluster = withLogins();
    const own = cluster.kube.put(Secret, { metadata: { name: RESPONSE }, data: { a: 'Yg==' } });
    expect(await logIn(cluster)).toBeUndefined();
    expect([cluster.kube.get(Secret, RESPONSE), emergencyTokens(cluster)]).toEqual([own, []]);
  });

  test("reports that the operator's own login is gone", async () => {
    const cluster = withLogins();
    cluster.kube.openbao.request('DELETE', 'sys/auth/openbao-operator');
    expect(await logIn(cluster)).toMatchObject({
      code: 'login-refused',
      message: expect.stringContaining("needs the operator's own login"),
      hint: expect.stringContaining('"Locked out"'),
    });
  });

  test('reports what is missing where the operator cannot give itself the rights', async () => {
    const cluster = withLogins(KMS, { released: true, adminPolicy: 'admin' });
    expect(await logIn(cluster)).toMatchObject({ hint: expect.stringContaining('bao-admin-token') });
    expect(cluster.kube.events).toMatchObject([{ reason: 'EmergencyLoginRefused' }]);
  });
});

describe('the switch', () => {
  test.each([
    ['its own data', {}, {}],
    ['another seal', KMS, {}],
    ['restored data of another cluster', {}, { source: 'other/bao' }],
  ])(
    'ACCESS-3: removes the login from OpenBao, until an administrator gives a token: %s',
    async (_with, spec, origin) => {
      const cluster = withLogins(spec, { ...origin, adminPolicy: 'admin' });
      if ('source' in origin) await cluster.openbao.regainAccess();
      expect(await condition(cluster, { spec: { emergencyLogin: false } })).toMatchObject({
        reason: 'SwitchedOff',
      });
      expect(rolesOf(cluster.kube.openbao)).not.toContain('emergency');
      expect(cluster.kube.openbao.read(POLICY)?.policy).not.toContain('"*"');
      expect(await logIn(cluster)).toMatchObject({ message: expect.stringContaining('switched off') });

      const missing = await condition(cluster, { spec: { emergencyLogin: true } });
      expect(missing).toMatchObject({ status: 'False', reason: 'NotPrepared' });
      expect(await logIn(cluster)).toMatchObject({ code: 'server-forbidden' });
      expect(emergencyTokens(cluster)).toEqual([]);

      giveAdminToken(cluster.kube, 's.admin', '2026-12-18T10:00:00Z');
      const status = { conditions: [{ ...missing, lastTransitionTime: '2026-12-18T10:00:00.500Z' }] };
      expect(await condition(cluster, { status })).toMatchObject({ status: 'True' });
      expect(await logIn(cluster)).toMatch(/^s\./);
    },
  );

  test('is finished after an interruption between its writes', async () => {
    const cluster = withLogins({ ...KMS, emergencyLogin: false });
    const { openbao } = cluster.kube;
    openbao.intercept = ({ method }) => (method === 'DELETE' ? { status: 500, body: { errors: ['x'] } } : undefined);
    await expect(cluster.openbao.withSession((send) => cluster.openbao.maintainEmergencyLogin(send))).rejects.toThrow();
    openbao.intercept = () => undefined;
    expect(await condition(cluster)).toMatchObject({ reason: 'SwitchedOff' });
    expect(rolesOf(cluster.kube.openbao)).toEqual(['operator', 'restore']);
  });

  test('is not reported as done where the operator cannot remove the login', async () => {
    const cluster = withLogins({ ...KMS, emergencyLogin: false });
    cluster.kube.openbao.request('POST', 'auth/openbao-operator/role/emergency', { audience: 'other' });
    expect(await condition(cluster)).toMatchObject({ status: 'Unknown', reason: 'NotSwitchedOff' });
  });
});

describe('the condition', () => {
  test.each([
    [{}, 'Unknown'],
    [KMS, 'False'],
  ])(
    'ACCESS-4: an upgrade of the operator adds no rights, and uses no Secret that was there before: %j',
    async (spec, status) => {
      const cluster = withLogins(spec, { released: true, adminPolicy: 'admin' });
      giveAdminToken(cluster.kube, 's.admin');
      const before = rightsIn(cluster);
      const found = await condition(cluster);
      expect(found).toMatchObject({
        status,
        message: expect.stringContaining('bao token create -orphan -ttl=1h -field=token | kubectl create'),
      });
      await condition(cluster, {
        status: { conditions: [{ ...found, lastTransitionTime: '2026-12-18T10:00:00Z' }] },
      });
      expect(rightsIn(cluster)).toEqual(before);
      expect(cluster.kube.get(Secret, 'bao-admin-token')).toBeDefined();
    },
  );

  test('is not true after a change of the policy, which only the token of an administrator undoes', async () => {
    const cluster = withLogins({}, { adminPolicy: 'admin' });
    const policy = `path "*" { capabilities = ["read"] }\npath "auth/token/revoke-self" { capabilities = ["update"] }`;
    cluster.kube.openbao.request('POST', POLICY, { policy });
    const message = expect.stringContaining('the policy openbao-operator-emergency was changed');
    const changed = await condition(cluster);
    expect(changed).toMatchObject({ status: 'Unknown', reason: 'NotPrepared', message });
    expect(await logIn(cluster)).toMatchObject({ message, hint: expect.stringContaining('bao-admin-token') });
    expect(cluster.kube.openbao.read(POLICY)?.policy).toBe(policy);

    giveAdminToken(cluster.kube, 's.admin', '2026-12-18T10:00:01Z');
    const status = { conditions: [{ ...changed, lastTransitionTime: '2026-12-18T10:00:00Z' }] };
    expect(await condition(cluster, { status })).toMatchObject({ status: 'True' });
    expect(await logIn(cluster)).toMatch(/^s\./);
  });

  test('is true for data of another cluster once its role is adopted, and not without the policy', async () => {
    const cluster = withLogins({}, { source: 'other/bao' });
    await cluster.openbao.regainAccess();
    expect(await condition(cluster)).toMatchObject({ status: 'True' });
    expect(cluster.kube.openbao.read('auth/openbao-operator/role/emergency')?.audience).toBe('openbao.org/team/bao');
    cluster.kube.openbao.request('DELETE', POLICY);
    expect(await condition(cluster)).toMatchObject({ reason: 'NotPrepared' });
  });
});

test('a Secret that takes the name of the response while the token is made is not overwritten', async () => {
  const cluster = withLogins();
  const { kube } = cluster;
  const { ctx } = await request(cluster);
  kube.openbao.intercept = () => void kube.put(Secret, { metadata: { name: RESPONSE }, data: { mine: 'eA==' } });
  await serveEmergencyLogin(ctx);
  expect(kube.get(Secret, RESPONSE)?.data).toEqual({ mine: 'eA==' });
});
