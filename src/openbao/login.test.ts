import { expect, test } from '@jest/globals';
import { TOKEN_NOT_REVIEWED } from '../api/report.ts';
import { asFailure, type Failure } from '../base/failure.ts';
import { login, withLogin } from './login.ts';
import { OpenBaoNode } from './node.ts';
import { SNAPSHOT_PATH } from './snapshot.ts';
import { type CannedResponse, ReplayServer } from './testing/replay-server.ts';

const DENIED = { status: 403, body: { errors: ['permission denied'] } };
const POLICY = `path "${SNAPSHOT_PATH}" { capabilities = ["read"] }`;

/** The failure of an AppRole that asks for a snapshot, at a server that denies all but its login and `allowed`. */
async function failureOf(auth: object, allowed: Readonly<Record<string, CannedResponse>> = {}): Promise<Failure> {
  const responses: Record<string, CannedResponse> = { 'auth/approle/login': { body: { auth } }, ...allowed };
  await using server = await ReplayServer.start((_method, path) => responses[path] ?? DENIED);
  const node = new OpenBaoNode({ timeout: 5_000 }, server.address);
  const signal = AbortSignal.timeout(60_000);
  const work = (token: string): Promise<unknown> => node.request('GET', SNAPSHOT_PATH, { token, signal });
  return await withLogin(node, { kind: 'approle', roleId: 'id' }, signal, work)
    .then(() => asFailure('no failure'), asFailure)
    .finally(() => node.close());
}

test('the policy is not blamed if the server refuses every request with the token of a login', async () => {
  const { code, message, hint } = await failureOf({ client_token: 's.new', num_uses: 0 });
  expect(code).toBe('server-forbidden');
  expect(message).toContain('refuses every request');
  expect(hint).toContain('token_bound_cidrs of the AppRole');
  expect(hint).not.toContain(POLICY);
});

test.each([
  ['accepts the token', { body: { data: {} } }],
  ['does not say whether it accepts the token', { status: 500, body: { errors: ['internal error'] } }],
])('the hint about the policy stays if the server %s', async (_what, response) => {
  const { hint } = await failureOf({ client_token: 's.new' }, { 'sys/internal/ui/mounts': response });
  expect(hint).toContain(POLICY);
  expect(hint).not.toContain('token_bound_cidrs');
});

test('a token that the refused request may have used up gets each possible cause', async () => {
  const { hint } = await failureOf({ client_token: 's.new', num_uses: 1 });
  for (const cause of [POLICY, 'token_bound_cidrs', 'token_num_uses']) expect(hint).toContain(cause);
});

test('a login that needs a second factor names the enforcement that demands it', async () => {
  const requirement = { mfa_request_id: 'r1', mfa_constraints: { everyone: { any: [{ type: 'totp' }] } } };
  expect(await failureOf({ client_token: '', mfa_requirement: requirement })).toMatchObject({
    code: 'login-refused',
    message: expect.stringContaining('requires MFA'),
    hint: expect.stringContaining('identity/mfa/login-enforcement/everyone'),
  });
});

test.each([
  ['exists', { status: 400, body: { errors: ['missing role'] } }, TOKEN_NOT_REVIEWED, 'system:auth-delegator'],
  ['is missing', DENIED, undefined, 'no JWT login at auth/kubernetes/login'],
])('"permission denied" at an auth method that %s names that cause', async (_what, toEmptyLogin, reason, hint) => {
  const responses = [DENIED, toEmptyLogin];
  await using server = await ReplayServer.start(() => responses.shift() ?? DENIED);
  const node = new OpenBaoNode({ timeout: 5_000 }, server.address);
  const credentials = { kind: 'jwt', mount: 'kubernetes', role: 'backup', jwt: 'a.b.c' } as const;
  const attempt = login(node, credentials, AbortSignal.timeout(60_000)).finally(() => node.close());
  await expect(attempt).rejects.toMatchObject({ code: 'login-refused', reason, hint: expect.stringContaining(hint) });
});
