import { beforeEach, expect, test } from '@jest/globals';
import { authority } from '../../src/base/testing/certificates.ts';
import { initializeStanza } from '../../src/controller/manifests/configuration.ts';
import type { SendToLeader } from '../../src/controller/model/openbao.ts';
import { backupRequests, createLogins } from '../../src/controller/openbao/admin-token.ts';
import { checkBackupLogin } from '../../src/controller/openbao/backup-login.ts';
import { isReadablePolicy } from '../../src/controller/openbao/operator-login.ts';
import { findGaps } from '../../src/controller/openbao/own-objects.ts';
import { type PolicyReader, readPolicy } from '../../src/controller/openbao/policies.ts';
import { OWN_AUTH_PATH, SNAPSHOT_POLICY_PATH } from '../../src/model/backup-login.ts';
import { login } from '../../src/openbao/login.ts';
import { serviceAccount, TokenIssuer, tokenIssuer } from '../servers/identities.ts';
import { OpenBaoServer } from '../servers/openbao.ts';
import { jsonOf } from '../servers/openbao-client.ts';
import { BACKUP_ACCOUNT, selfInit, testTrust } from '../servers/openbao-config.ts';
import { shared } from '../servers/shared.ts';
import { lead, testTimeout } from './access.ts';

const server = shared(() => OpenBaoServer.start());
const active = shared(async () => {
  const resources = new AsyncDisposableStack();
  const { leader, token } = resources.use(await lead(server()));
  return Object.assign(resources, { leader, token });
});

const { namespace, name: account, audience } = BACKUP_ACCOUNT;
const BACKUPS = { role: 'backup', authPath: undefined, namespace, account, audience };
const KUBERNETES = { issuer: testTrust().issuer, keys: testTrust().keys };
const SPEC = { unseal: { type: 'static', acceptKeyInSecret: false }, emergencyLogin: true };

const sendWith =
  (token: () => string): SendToLeader =>
  (method, path, body) =>
    active().leader.request(method, path, { token: token(), ...(body && { body }) });
const admin = sendWith(() => active().token);

let operatorToken = '';
/** With the operator's policy alone. Its own login would need the API server of Kubernetes. */
const operator = sendWith(() => operatorToken);
const read: PolicyReader = async (name) => (isReadablePolicy(name) ? readPolicy(operator, name) : 'unreadable');

async function repair(replacesBackupLogin = false): Promise<void> {
  const identity = { account: 'operator', namespace, audience: 'a', kubernetesCa: (await authority()).pem };
  const plan = { operator: identity, sealKey: Buffer.alloc(32, 1), spec: SPEC, issuer: KUBERNETES };
  await createLogins(admin, { ...plan, backups: BACKUPS, replacesBackupLogin });
}

/** The operator's verdict, and whether a backup can really read a snapshot there. */
async function check(): Promise<[mount: string, reason: string, works: boolean]> {
  const { mount, finding } = await checkBackupLogin(operator, BACKUPS, KUBERNETES, read);
  const jwt = await tokenIssuer().sign(serviceAccount(namespace, account, audience));
  const session = await login(active().leader, { kind: 'jwt', mount, role: 'backup', jwt }, testTimeout()).catch(
    () => undefined,
  );
  const headers = { 'x-vault-token': session?.token ?? 'none' };
  const { status } = await server().sendToLeader(SNAPSHOT_POLICY_PATH, { headers });
  return [mount, finding.reason, status === 200];
}

beforeEach(async () => {
  await repair();
  const made = await admin('POST', 'auth/token/create', {
    policies: ['openbao-operator'],
    no_default_policy: true,
  });
  operatorToken = (made as { auth: { client_token: string } }).auth.client_token;
});

test("a repair leaves the contract's login in use, and the operator sees when its policy is gone", async () => {
  expect(await check()).toEqual(['jwt', 'RoleFits', true]);
  await admin('DELETE', 'sys/policies/acl/backup');
  expect(await check()).toEqual(['jwt', 'PolicyMissing', false]);
  await admin('POST', 'sys/policies/acl/backup', {
    policy: 'path "sys/+/raft/*" { capabilities = ["read"] }',
  });
  expect(await check()).toEqual(['jwt', 'RoleFits', true]);
});

test('AUTH-6: an auth/jwt that CI has taken over is reported, and the repair leaves it to CI', async () => {
  const ci = {
    bound_issuer: 'https://ci.example.com',
    jwt_validation_pubkeys: [new TokenIssuer().publicKey],
  };
  await admin('POST', 'auth/jwt/config', ci);
  const before = await server().read('auth/jwt/config');
  expect(await check()).toEqual(['jwt', 'IssuerMismatch', false]);
  await repair(true);
  expect(await check()).toEqual([OWN_AUTH_PATH, 'RoleFits', true]);
  expect(await server().read('auth/jwt/config')).toEqual(before);
  const mounts = Object.entries((await server().read('sys/auth')) as Record<string, { description: string }>);
  const own = mounts.filter(([path]) => path.startsWith('openbao-operator'));
  expect(own.map(([, { description }]) => description)).toEqual(Array(3).fill(expect.stringContaining('operator')));
});

test('AUTH-6: a role that was narrowed is written anew', async () => {
  await repair(true);
  const narrowed = { role_type: 'jwt', bound_claims: { team: 'other' }, token_bound_cidrs: ['192.0.2.0/24'] };
  await admin('POST', `auth/${OWN_AUTH_PATH}/role/backup`, narrowed);
  expect(await check()).toEqual([OWN_AUTH_PATH, 'RoleFits', false]);
  await repair(true);
  expect(await check()).toEqual([OWN_AUTH_PATH, 'RoleFits', true]);
});

test('AUTH-6: purged policies and roles are found, and all come back', async () => {
  await repair(true);
  await admin('DELETE', 'sys/policies/acl/openbao-operator-restore');
  await admin('DELETE', 'auth/openbao-operator-recovery/role/recovery');
  expect((await findGaps(operator, read, SPEC)).missing).toEqual([
    'the policy openbao-operator-restore',
    'the role auth/openbao-operator-recovery/role/recovery',
  ]);
  for (const name of ['', '-recovery', '-rotation', '-emergency', '-backup'])
    await admin('DELETE', `sys/policies/acl/openbao-operator${name}`);
  await admin('DELETE', 'sys/auth/openbao-operator-recovery');
  await expect(findGaps(operator, read, SPEC)).rejects.toMatchObject({ code: 'server-forbidden' });
  await repair();
  expect(await findGaps(operator, read, SPEC)).toEqual({ missing: [], isComplete: true });
  expect(await check()).toEqual([OWN_AUTH_PATH, 'RoleFits', true]);
});

test('a server initializes itself with the default login of backups', async () => {
  const defaults = backupRequests({ backups: BACKUPS, issuer: KUBERNETES });
  await using fresh = await OpenBaoServer.start({
    config: { ...initializeStanza({ defaults, tests: selfInit(testTrust()) }) },
  });
  const body = {
    role: 'backup',
    jwt: await tokenIssuer().sign(serviceAccount(namespace, account, audience)),
  };
  const response = await fresh.sendToLeader(`auth/${OWN_AUTH_PATH}/login`, { method: 'POST', body });
  expect(jsonOf(response, 'login')).toMatchObject({
    auth: { policies: ['default', 'openbao-operator-backup'] },
  });
});
