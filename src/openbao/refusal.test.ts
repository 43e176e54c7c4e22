import { expect, test } from '@jest/globals';
import { errorTextOf, hideSecretValue, isNotFound, isRefusedFor, type RefusalReason, refused } from './refusal.ts';

test.each([
  ['{"errors":["1 error occurred:\\n\\t* permission denied\\n\\n"]}', 'permission denied'],
  ['{"errors":["2 errors occurred:\\n\\t* one\\n\\t* two\\n\\n","three"]}', 'one; two; three'],
  ['{"errors":[]}', ''],
  ['null', ''],
  ['<html>\n<b>Bad</b> Gateway</html>', 'Bad Gateway'],
])('the error text of %s', (body, text) => expect(errorTextOf(body)).toBe(text));

const refusal = { server: 'https://bao', method: 'GET', path: 'sys/x', body: '' };

test('reports a redirect without following it', () => {
  expect(refused({ ...refusal, status: 307, location: 'https://other/v1/sys/x' })).toMatchObject({
    code: 'no-leader',
    message: 'https://bao: is not the leader and redirects to https://other/v1/sys/x',
  });
});

test('distinguishes a redirecting proxy from a standby', () => {
  const state = { ...refusal, path: 'sys/health', status: 301, location: 'https://bao/v1/x' };
  expect(refused(state)).toMatchObject({
    code: 'server-failed',
    message: 'https://bao: redirects to https://bao/v1/x',
  });
});

test.each([
  ['<h1>Forbidden</h1>', 403, /Check the address \(--address\)/],
  ['{"kind":"Status","code":403}', 403, /Check the address \(--address\)/],
  ['Client sent an HTTP request to an HTTPS server.\n', 400, /^Begin the address with https:/],
])('a refusal that is not from OpenBao does not blame the policy: %s', (body, status, hint) => {
  expect(refused({ ...refusal, status, body })).toMatchObject({
    code: 'server-failed',
    hint: expect.stringMatching(hint),
  });
});

test('each kind of refusal has its code', () => {
  const codeOf = (status: number, error: string): string =>
    refused({ ...refusal, status, body: JSON.stringify({ errors: [error] }) }).code;
  expect(codeOf(403, 'permission denied')).toBe('server-forbidden');
  expect(codeOf(503, 'Vault is sealed')).toBe('server-sealed');
  expect(codeOf(500, 'local node not active but active cluster node not found')).toBe('no-leader');
  expect(codeOf(400, 'something else')).toBe('server-failed');
});

test.each<[string, number, string[], boolean]>([
  ['GET', 404, [], true],
  ['GET', 404, ['no handler for route "auth/jwt/role/backup". route entry not found.'], true],
  ['POST', 404, ['no handler for route "auth/jwt/role/backup". route entry not found.'], false],
  ['LIST', 404, ['enterprise-only feature'], true],
  ['POST', 404, ['enterprise-only feature'], false],
  ['GET', 404, ['unsupported path'], false],
  ['GET', 400, [], false],
])('whether %s with the response %i %j finds nothing', (method, status, errors, expected) => {
  expect(isNotFound({ method, status, body: JSON.stringify({ errors }) })).toBe(expected);
});

test('a missing permission comes with the line that the policy lacks', () => {
  expect(refused({ ...refusal, status: 403 }).hint).toContain('path "sys/x" { capabilities = ["read"] }');
  expect(refused({ ...refusal, method: 'POST', status: 403 }).hint).toContain('["update"]');
});

const withError = (status: number, error: string) => ({
  ...refusal,
  status,
  body: JSON.stringify({ errors: [error] }),
});

test.each<[number, string, RefusalReason]>([
  [400, 'check-and-set parameter did not match the current version', 'check-and-set'],
  [400, 'Upgrading from non-versioned to versioned data.', 'engine-upgrading'],
  [400, 'invalid role name "backup"', 'no-such-role'],
  [400, 'invalid username or password', 'wrong-password'],
  [500, '1 error occurred:\n\t* server is already a non-voter', 'voter-change-requested'],
  [500, 'leadership lost while committing log', 'leadership-lost'],
  [500, 'internal error', 'internal-error'],
  [500, 'internal error: leadership lost', 'internal-error'],
])('%i %j keeps its status and its reason when it is wrapped', (status, error, reason) => {
  const wrapped = refused(withError(status, error)).with({ code: 'login-refused', message: 'other words' });
  expect(wrapped.httpStatus).toBe(status);
  expect(isRefusedFor(wrapped, reason)).toBe(true);
});

test('the 502 of a proxy is no internal error of OpenBao, whatever its text', () => {
  expect(refused({ ...withError(502, ''), body: 'internal error' }).reason).toBeUndefined();
});

test('the reason does not depend on the address or the path', () => {
  const named = { server: 'https://upgrade.example', path: 'kv/data/check-and-set' };
  expect(refused({ ...withError(500, 'disk full'), ...named }).reason).toBeUndefined();
});

test('a refusal that may quote a secret keeps only its status', () => {
  expect(() => hideSecretValue(refused(withError(400, 'hunter2')))).toThrow(
    expect.objectContaining({
      httpStatus: 400,
      message: expect.stringMatching(/^https:..bao: GET sys.x: 400 \(the reason is not/),
    }),
  );
});
