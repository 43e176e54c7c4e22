import { once } from 'node:events';
import { createServer } from 'node:http';
import type { AddressInfo } from 'node:net';
import { expect, test } from '@jest/globals';
import { splitOperands } from './command.ts';
import { logIn } from './token.ts';

test.each([
  [[], ['login'], undefined, []],
  [['bao'], ['login', 'bao'], 'bao', []],
  [['bao', 'status'], ['login', '--', 'bao', 'status'], undefined, ['bao', 'status']],
  [['bao', 'sh', '--', 'x'], ['login', 'bao', '--', 'sh', '--', 'x'], 'bao', ['sh', '--', 'x']],
])('the operands %j of %j are a cluster and a command', (operands, argv, name, command) => {
  expect(splitOperands(operands, argv)).toEqual({ name, command });
});

test('a command without -- is refused, since its first word could be a cluster', () => {
  expect(() => splitOperands(['bao', 'status'], ['login', 'bao', 'status'])).toThrow('login takes one cluster');
});

test.each([
  ['a new password until OpenBao has it', true, 2, ['token', 3]],
  ['a new password too rarely for a lockout', true, 9, ['login-refused', 3]],
  ['any other password once', false, 1, ['login-refused', 1]],
])('tries %s', async (_what, isNew, refusals, expected) => {
  let requests = 0;
  await using server = createServer((_request, response) => {
    const isRefused = (requests += 1) <= refusals;
    const body = isRefused ? { errors: ['invalid username or password'] } : { auth: { client_token: 'token' } };
    response.writeHead(isRefused ? 400 : 200).end(JSON.stringify(body));
  }).listen(0, '127.0.0.1');
  await once(server, 'listening');
  const address = `http://127.0.0.1:${(server.address() as AddressInfo).port}`;
  const endpoint = { address, ca: undefined, close: () => undefined };
  const password = { secret: 'bao-admin', value: 'password', isNew };
  const result = await logIn(endpoint, password, new AbortController().signal, [1, 1]).catch(
    (error: unknown) => (error as { readonly code: string }).code,
  );
  expect([result, requests]).toEqual(expected);
});

test('a response that asks for MFA is no login', async () => {
  await using server = createServer((_request, response) => {
    response.end(JSON.stringify({ auth: { client_token: '', mfa_requirement: { mfa_request_id: 'r1' } } }));
  }).listen(0, '127.0.0.1');
  await once(server, 'listening');
  const address = `http://127.0.0.1:${(server.address() as AddressInfo).port}`;
  const endpoint = { address, ca: undefined, close: () => undefined };
  const password = { secret: 'bao-admin', value: 'password', isNew: true };
  await expect(logIn(endpoint, password, new AbortController().signal)).rejects.toMatchObject({
    code: 'login-refused',
    message: 'OpenBao requires MFA of the user admin',
  });
});
