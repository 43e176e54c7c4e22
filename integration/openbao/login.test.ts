import { text } from 'node:stream/consumers';
import { describe, expect, test } from '@jest/globals';
import { decodeJwt } from 'jose';
import { authority } from '../../src/base/testing/certificates.ts';
import { type Credentials, login, type Session, withLogin } from '../../src/openbao/login.ts';
import { OpenBaoNode } from '../../src/openbao/node.ts';
import { DEFAULT_SNAPSHOT_LIMITS, readSnapshot } from '../../src/openbao/snapshot.ts';
import { serveContainers } from '../servers/discovery.ts';
import { serviceAccount, tokenIssuer } from '../servers/identities.ts';
import { OpenBaoServer } from '../servers/openbao.ts';
import { BACKUP_ACCOUNT } from '../servers/openbao-config.ts';
import { shared } from '../servers/shared.ts';
import { until } from '../servers/until.ts';
import { accessTo, testTimeout } from './access.ts';

const server = shared(() => OpenBaoServer.start({ tls: true }));
const node = shared(() => {
  const [address = ''] = server().addresses;
  const made = new OpenBaoNode(accessTo(server()), address);
  const dispose = (): Promise<void> => {
    made.close();
    return Promise.resolve();
  };
  return Promise.resolve(Object.assign(made, { [Symbol.asyncDispose]: dispose }));
});
const jwtLogin = (jwt: string, role = 'backup', mount = 'jwt'): Credentials => ({
  kind: 'jwt',
  role,
  jwt,
  mount,
});

test('AUTH-1: the token of the ServiceAccount gives a session that may read a snapshot, until it is ended', async () => {
  const session = await login(node(), jwtLogin(await server().jwt()), testTimeout());
  const { chunks } = await readSnapshot(node(), session.token, DEFAULT_SNAPSHOT_LIMITS, testTimeout());
  let bytes = 0;
  for await (const chunk of chunks) bytes += chunk.length;
  expect(bytes).toBeGreaterThan(1_000);
  await session.end();
  await expect(login(node(), { kind: 'token', token: session.token }, testTimeout())).rejects.toMatchObject({
    code: 'login-refused',
  });
});

test.each([
  [
    'of another audience',
    async () => jwtLogin(await server().jwt({ aud: ['elsewhere'] })),
    /invalid audience/,
    /The token is for elsewhere/,
  ],
  [
    'that has expired',
    async () => jwtLogin(await server().jwt({ iat: 1_000, nbf: 1_000, exp: 2_000 })),
    /expired/,
    /clocks/,
  ],
  [
    'of another issuer',
    async () => jwtLogin(await server().jwt({ iss: 'https://elsewhere' })),
    /invalid issuer/,
    /another issuer/,
  ],
  [
    'of another ServiceAccount',
    async () => jwtLogin(await server().jwt({ 'kubernetes.io': { namespace: 'other' } })),
    /claim/,
    /another namespace or ServiceAccount/,
  ],
  [
    'for a role that does not exist',
    async () => jwtLogin(await server().jwt(), 'nobody'),
    /role "nobody" could not be found/,
    /Create the role "nobody"/,
  ],
  [
    'at a login that is not enabled',
    async () => jwtLogin(await server().jwt(), 'backup', 'missing'),
    /permission denied/,
    /auth\/missing\/login/,
  ],
])('a token %s is refused with the message of the server', async (_what, credentials, message, hint) => {
  await expect(login(node(), await credentials(), testTimeout())).rejects.toMatchObject({
    code: 'login-refused',
    message: expect.stringMatching(message),
    hint: expect.stringMatching(hint),
  });
});

describe('the Kubernetes auth method', () => {
  /** The API server, which reviews tokens. */
  const kubernetes = shared(async () => {
    const api = await serveContainers((request, response) => {
      void text(request).then((body) => {
        const { spec } = JSON.parse(body) as { spec: { token: string; audiences: string[] } };
        const { sub, 'kubernetes.io': account } = decodeJwt<{
          'kubernetes.io': { serviceaccount: { uid: string } };
        }>(spec.token);
        const user = { username: sub, uid: account.serviceaccount.uid, groups: [] };
        response.setHeader('content-type', 'application/json');
        response.end(JSON.stringify({ status: { authenticated: true, user, audiences: spec.audiences } }));
      });
    });
    await server().write('sys/auth/kubernetes', { type: 'kubernetes' });
    await server().write('auth/kubernetes/config', {
      kubernetes_host: api.url,
      kubernetes_ca_cert: (await authority()).pem,
    });
    await server().write('auth/kubernetes/role/backup', {
      bound_service_account_names: [BACKUP_ACCOUNT.name],
      bound_service_account_namespaces: [BACKUP_ACCOUNT.namespace],
      audience: BACKUP_ACCOUNT.audience,
      token_policies: ['backup'],
    });
    return api;
  });
  const logIn = async (account: Partial<typeof BACKUP_ACCOUNT>, role = 'backup'): Promise<Session> => {
    kubernetes();
    const { namespace, name, audience } = { ...BACKUP_ACCOUNT, ...account };
    const jwt = await tokenIssuer().sign(serviceAccount(namespace, name, audience));
    return login(node(), jwtLogin(jwt, role, 'kubernetes'), testTimeout());
  };

  test('lets the ServiceAccount in', async () => {
    const { token } = await logIn({});
    expect(token).toMatch(/^s\./);
  });

  test.each<[string, object, string, RegExp]>([
    ['another audience', { audience: 'elsewhere' }, 'backup', /The token is for elsewhere/],
    ['another ServiceAccount', { name: 'default' }, 'backup', /bound_service_account_names/],
    ['another namespace', { namespace: 'other' }, 'backup', /bound_service_account_namespaces/],
    ['an unknown role', {}, 'nobody', /Create the role "nobody"/],
  ])('refuses %s with the fix', async (_what, account, role, hint) => {
    await expect(logIn(account, role)).rejects.toMatchObject({
      code: 'login-refused',
      hint: expect.stringMatching(hint),
    });
  });
});

test('an AppRole logs in until its secret ID is used up', async () => {
  await server().write('sys/auth/approle', { type: 'approle' });
  await server().write('auth/approle/role/backup', { token_policies: ['backup'], secret_id_num_uses: 1 });
  const { role_id: roleId } = (await server().read('auth/approle/role/backup/role-id')) as {
    role_id: string;
  };
  const made = await server().request('POST', 'auth/approle/role/backup/secret-id', {});
  const { data } = JSON.parse(made.body.toString()) as { data: { secret_id: string } };
  const credentials: Credentials = { kind: 'approle', roleId, secretId: data.secret_id };
  expect((await login(node(), credentials, testTimeout())).token).toMatch(/^s\./);
  await expect(login(node(), credentials, testTimeout())).rejects.toMatchObject({
    code: 'login-refused',
    hint: expect.stringMatching(/used up: create a new one/),
  });
});

describe('an AppRole with the right secret', () => {
  /** Enables an auth method with one role, which needs no secret ID. */
  async function appRoleAt(mount: string, role: object): Promise<Credentials> {
    await server().write(`sys/auth/${mount}`, { type: 'approle' });
    const path = `auth/${mount}/role/backup`;
    await server().write(path, { bind_secret_id: false, secret_id_bound_cidrs: ['0.0.0.0/0', '::/0'], ...role });
    const { role_id: roleId } = (await server().read(`${path}/role-id`)) as { role_id: string };
    return { kind: 'approle', mount, roleId };
  }
  const backUp = (credentials: Credentials): Promise<unknown> =>
    withLogin(node(), credentials, testTimeout(), (token) =>
      readSnapshot(node(), token, DEFAULT_SNAPSHOT_LIMITS, testTimeout()),
    );

  test.each([
    ['bound', { token_policies: ['backup'], token_bound_cidrs: ['192.0.2.0/24'] }, /^Check token_bound_cidrs/],
    ['powerless', { token_no_default_policy: true }, /^The token's policy needs: .*$/],
    ['single-use', { token_num_uses: 1 }, /policy needs: .*\n.*token_num_uses and token_bound_cidrs/],
  ])('and a %s token gets the hint that fits', async (mount, role, hint) => {
    await expect(backUp(await appRoleAt(mount, role))).rejects.toMatchObject({
      code: 'server-forbidden',
      hint: expect.stringMatching(hint),
    });
  });

  test('is told which enforcement demands MFA of it', async () => {
    const credentials = await appRoleAt('guarded', { token_policies: ['backup'] });
    const made = await server().request('POST', 'identity/mfa/method/totp', { issuer: 'test' });
    const { data } = JSON.parse(made.body.toString()) as { data: { method_id: string } };
    const { accessor } = (await server().read('sys/auth/guarded')) as { accessor: string };
    const enforcement = 'identity/mfa/login-enforcement/machines';
    await server().write(enforcement, { mfa_method_ids: [data.method_id], auth_method_accessors: [accessor] });
    await expect(backUp(credentials)).rejects.toMatchObject({
      code: 'login-refused',
      message: expect.stringContaining('requires MFA'),
      hint: expect.stringContaining(enforcement),
    });
  });
});

test('a token of an OpenBao namespace is refused with the reason', async () => {
  await server().write('sys/namespaces/team', {});
  const made = await server().request('POST', 'team/auth/token/create', { policies: ['default'] });
  const { auth } = JSON.parse(made.body.toString()) as { auth: { client_token: string } };
  const credentials: Credentials = { kind: 'token', token: auth.client_token };
  await expect(login(node(), credentials, testTimeout())).rejects.toMatchObject({
    code: 'login-refused',
    hint: expect.stringMatching(/only in the root namespace/),
  });
});

test('AUTH-4: a static token is used as it is and outlives the run', async () => {
  const token = await server().adminToken();
  const session = await login(node(), { kind: 'token', token }, testTimeout());
  expect(session.token).toBe(token);
  await session.end();
  await expect(login(node(), { kind: 'token', token }, testTimeout())).resolves.toBeDefined();
});

describe('a token that is used again and again', () => {
  /** Makes one, with a function for how many seconds it has left. */
  async function make(options: object): Promise<{ readonly token: string; readonly left: () => Promise<number> }> {
    const response = await server().request('POST', 'auth/token/create', options);
    const { auth } = JSON.parse(response.body.toString()) as { auth: { client_token: string } };
    const token = auth.client_token;
    const left = async (): Promise<number> => {
      const found = await server().request('POST', 'auth/token/lookup', { token });
      return (JSON.parse(found.body.toString()) as { data: { ttl: number } }).data.ttl;
    };
    return { token, left };
  }

  test('lives on when it is periodic, since each login renews it', async () => {
    const { token, left } = await make({ policies: ['backup'], no_parent: true, period: '1h' });
    await until('the token has aged', async () => (await left()) < 3_599);
    expect(await left()).toBeLessThan(3_599);
    const { warning } = await login(node(), { kind: 'token', token }, testTimeout());
    expect(await left()).toBeGreaterThanOrEqual(3_599);
    expect(warning).toBeUndefined();
  });

  test.each([
    ['succeeds', () => Promise.resolve()],
    ['fails', () => Promise.reject(new Error('the store is down'))],
  ])('is renewed after a backup that %s', async (_what, work) => {
    const { token } = await make({ policies: ['backup'], no_parent: true, period: '1h' });
    await Promise.allSettled([withLogin(node(), { kind: 'token', token }, testTimeout(), work)]);
    const found = await server().request('POST', 'auth/token/lookup', { token });
    expect(JSON.parse(found.body.toString())).toHaveProperty('data.last_renewal_time');
  });

  test.each([
    ['cannot be renewed', { policies: ['backup'], renewable: false, ttl: '1h' }, /expires at 20.* cannot be renewed/],
    ['may not renew itself', { policies: ['backup'], no_default_policy: true, period: '1h' }, /may not renew/],
    ['is near its end', { policies: ['backup'], explicit_max_ttl: '2h' }, /expires at 20/],
  ])('is used as it is when it %s, with a warning', async (_what, options, warning) => {
    const { token } = await make(options);
    const session = await login(node(), { kind: 'token', token }, testTimeout());
    expect(session.warning).toMatch(warning);
    const { chunks } = await readSnapshot(node(), session.token, DEFAULT_SNAPSHOT_LIMITS, testTimeout());
    let bytes = 0;
    for await (const chunk of chunks) bytes += chunk.length;
    expect(bytes).toBeGreaterThan(1_000);
  });

  test.each([
    [{ ttl: '48h', explicit_max_ttl: '48h' }, undefined],
    [{ period: '48h' }, true],
  ])('has its end reported: %j', async (options, periodic) => {
    const { token } = await make({ policies: ['backup'], ...options });
    const { tokenEnd } = await withLogin(node(), { kind: 'token', token }, testTimeout(), () => Promise.resolve());
    expect((Date.parse(tokenEnd?.time ?? '') - Date.now()) / 3_600_000).toBeCloseTo(48, 1);
    expect(tokenEnd?.periodic).toBe(periodic);
  });
});

test('a token that may not read a snapshot gets a hint about its policy', async () => {
  const made = await server().request('POST', 'auth/token/create', { policies: ['default'] });
  const { auth } = JSON.parse(made.body.toString()) as { auth: { client_token: string } };
  const session = await login(node(), { kind: 'token', token: auth.client_token }, testTimeout());
  await expect(readSnapshot(node(), session.token, DEFAULT_SNAPSHOT_LIMITS, testTimeout())).rejects.toMatchObject({
    code: 'server-forbidden',
    hint: expect.stringContaining('path "sys/storage/raft/snapshot" { capabilities = ["read"] }'),
  });
});
