import { expect, test } from '@jest/globals';
import type { OpenBaoCluster } from '../../api/cluster/resource.ts';
import { KubeFailure } from '../../kube/failure.ts';
import { Secret } from '../../kube/kinds.ts';
import type { Stored } from '../../kube/object.ts';
import {
  decodeRequest,
  EMERGENCY_REQUEST,
  encodeResponse,
  encryptToken,
  type EmergencyResponse,
} from '../../model/emergency-login.ts';
import type { Access } from '../connection/access.ts';
import { checkEmergencyLogin, requestEmergencyToken } from './login-emergency.ts';
import { withoutPassword } from './login.ts';

const metadata = { namespace: 'team', name: 'bao', uid: 'uid', generation: 1 };
const cluster = { metadata, spec: {} } as Stored<OpenBaoCluster>;

/** The two objects that plugin and operator exchange. */
interface Exchange {
  request?: string | undefined;
  response?: Record<string, string> | undefined;
}

/** An API server at which `operator` reacts to a request. */
function accessTo(exchange: Exchange, operator: (request: string) => void): Access {
  const secret = () => {
    const data = Object.entries(exchange.response ?? {}).map(([key, text]) => [key, btoa(text)] as const);
    return (
      exchange.response && { metadata: { name: 'bao-emergency-response' }, data: Object.fromEntries(data) }
    );
  };
  const annotated = () => ({
    metadata: { ...metadata, annotations: { [EMERGENCY_REQUEST]: exchange.request } },
  });
  const client = {
    create: () => Promise.resolve({ status: { userInfo: { username: 'on call, "ops"' } } }),
    get: (kind: unknown) => Promise.resolve(kind === Secret ? secret() : annotated()),
    delete: () => Promise.resolve((exchange.response = undefined)),
    patch: async (_kind: unknown, _ref: unknown, patch: ReturnType<typeof annotated>) => {
      exchange.request = patch.metadata.annotations[EMERGENCY_REQUEST] ?? undefined;
      await Promise.resolve();
      if (exchange.request !== undefined) operator(exchange.request);
    },
  };
  return { client, typed: [] } as unknown as Access;
}

function request(access: Access): Promise<string> {
  const progress = { log: () => undefined, signal: new AbortController().signal };
  return requestEmergencyToken(access, cluster, progress, { interval: 0, polls: 2 });
}

function responding(exchange: Exchange, response: (request: string) => EmergencyResponse): Access {
  return accessTo(exchange, (text) => (exchange.response = encodeResponse(text, response(text))));
}

test('names the user, decrypts the token, and leaves neither request nor response', async () => {
  const exchange: Exchange = {};
  const access = responding(exchange, (text) => {
    const { user, publicKey } = decodeRequest(text) ?? ({} as never);
    return { encryptedToken: encryptToken(`token of ${user}`, publicKey) };
  });
  expect(await request(access)).toBe('token of on call, "ops"');
  expect(exchange).toEqual({});
});

test("fails with the operator's code, message and hint", async () => {
  const failure = { code: 'no-leader', message: 'no leader', hint: 'Wait.' } as const;
  await expect(request(responding({}, () => failure))).rejects.toMatchObject(failure);
});

test('takes no response to another request, and withdraws its own if the operator is down', async () => {
  const response = encodeResponse('earlier', { encryptedToken: 'AA==' });
  const exchange: Exchange = { response };
  await expect(request(accessTo(exchange, () => undefined))).rejects.toThrow('has not responded');
  expect(exchange).toEqual({ response });
});

test('leaves the request of another user who came in between', async () => {
  const exchange: Exchange = {};
  await expect(request(accessTo(exchange, () => (exchange.request = 'other')))).rejects.toThrow(
    'was changed',
  );
  expect(exchange).toEqual({ request: 'other' });
});

test('names the permissions for a user who may read Secrets, but not change the cluster', async () => {
  const access = accessTo({}, () => {
    throw KubeFailure.refused('patch', { code: 403, reason: 'Forbidden' });
  });
  await expect(request(access)).rejects.toMatchObject({
    code: 'kubernetes-refused',
    hint: expect.stringContaining('patch of the OpenBaoCluster'),
  });
});

test("refuses up front if a user's Secret has the name of the response", async () => {
  const access = accessTo({ response: { password: 'mine' } }, () => undefined);
  await expect(checkEmergencyLogin(access, cluster)).rejects.toThrow('does not belong to this cluster');
});

test.each([
  ['True', true],
  ['Unknown', true],
  ['False', false],
])('without a password, login points to --emergency if its condition is %s: %s', (status, isShown) => {
  const conditions = [{ type: 'EmergencyLoginReady', status }];
  const lines = withoutPassword({ typed: ['--namespace=team'] }, {
    ...cluster,
    status: { conditions },
  } as never);
  expect(lines[0]).toContain('bao login -method=userpass username=admin');
  expect(lines.join().includes('kubectl openbao login bao --emergency --namespace=team')).toBe(isShown);
});
