import { expect, jest, test } from '@jest/globals';
import { ApiFixture } from '../../../../simulation/kubernetes/api-fixture.ts';
import type { OpenBaoCluster } from '../../../api/cluster/resource.ts';
import { Secret } from '../../../kube/kinds.ts';
import type { Stored } from '../../../kube/object.ts';
import { OpenBaoClusters } from '../../../model/clusters.ts';
import {
  decodeRequest,
  EMERGENCY_REQUEST,
  type EmergencyResponse,
  encodeResponse,
  encryptToken,
} from '../../../model/emergency-login.ts';
import type { Access } from '../../connection/access.ts';
import { adviceWithoutPassword } from './command.ts';
import { checkEmergencyLogin, requestEmergencyToken } from './emergency.ts';

const metadata = { namespace: 'team', name: 'bao', uid: 'uid', generation: 1 };
const cluster = { metadata, spec: {} } as Stored<OpenBaoCluster>;
const RESPONSE = 'bao-emergency-response';

/** The two objects that plugin and operator exchange. */
class Exchange extends ApiFixture {
  readonly access: Access = { client: this.client, namespace: this.namespace, flags: [], typed: [] };

  /** @param operator reacts to a request */
  constructor(operator: (request: string, exchange: Exchange) => void = () => undefined) {
    super();
    this.put(OpenBaoClusters, cluster);
    this.afterWrite = () => {
      const { request } = this.state;
      if (request !== undefined) operator(request, this);
    };
  }

  get state(): { readonly request: string | undefined; readonly response: object | undefined } {
    const request = this.get(OpenBaoClusters, 'bao')?.metadata.annotations?.[EMERGENCY_REQUEST];
    return { request, response: this.get(Secret, RESPONSE)?.data };
  }

  respond(stringData: Record<string, string>): Stored<Secret> {
    return this.put(Secret, { metadata: { name: RESPONSE }, stringData });
  }

  request(): Promise<string> {
    const progress = { log: () => undefined, signal: new AbortController().signal };
    return requestEmergencyToken(this.access, cluster, progress, { interval: 0, polls: 2 });
  }
}

function responding(response: (request: string) => EmergencyResponse): Exchange {
  return new Exchange((text, exchange) => exchange.respond(encodeResponse(text, response(text))));
}

test('names the user, decrypts the token, and leaves neither request nor response', async () => {
  const exchange = responding((text) => {
    const { user, publicKey } = decodeRequest(text) ?? ({} as never);
    return { encryptedToken: encryptToken(`token of ${user}`, publicKey) };
  });
  jest
    .spyOn(exchange.client, 'create')
    .mockResolvedValue({ status: { userInfo: { username: 'on call, "ops"' } } } as never);
  expect(await exchange.request()).toBe('token of on call, "ops"');
  expect(exchange.state).toEqual({});
});

test("fails with the operator's code, message and hint", async () => {
  const failure = { code: 'no-leader', message: 'no leader', hint: 'Wait.' } as const;
  await expect(responding(() => failure).request()).rejects.toMatchObject(failure);
});

test('takes no response to another request, and withdraws its own if the operator is down', async () => {
  const exchange = new Exchange();
  const { data: response } = exchange.respond(encodeResponse('earlier', { encryptedToken: 'AA==' }));
  await expect(exchange.request()).rejects.toThrow('has not responded');
  expect(exchange.state).toEqual({ response });
});

test('leaves the request of another user who came in between', async () => {
  const annotations = { [EMERGENCY_REQUEST]: 'other' };
  const exchange = new Exchange((_, { api }) => api.patch(OpenBaoClusters, metadata, { metadata: { annotations } }));
  await expect(exchange.request()).rejects.toThrow('was changed');
  expect(exchange.state).toEqual({ request: 'other' });
});

test('names the permissions for a user who may read Secrets, but not change the cluster', async () => {
  const exchange = new Exchange();
  exchange.forbid(OpenBaoClusters, 'patch');
  await expect(exchange.request()).rejects.toMatchObject({
    code: 'kubernetes-refused',
    hint: expect.stringContaining('patch of the OpenBaoCluster'),
  });
});

test("refuses up front if a user's Secret has the name of the response", async () => {
  const exchange = new Exchange();
  exchange.respond({ password: 'mine' });
  await expect(checkEmergencyLogin(exchange.access, cluster)).rejects.toThrow('does not belong to this cluster');
});

test.each([
  ['True', true],
  ['Unknown', true],
  ['False', false],
])('without a password, login points to --emergency if its condition is %s: %s', (status, isShown) => {
  const conditions = [{ type: 'EmergencyLoginReady', status }];
  const lines = adviceWithoutPassword({ typed: ['--namespace=team'] }, {
    ...cluster,
    status: { conditions },
  } as never);
  expect(lines[0]).toContain('bao login -method=userpass username=admin');
  expect(lines.join().includes('kubectl openbao login --emergency bao --namespace=team')).toBe(isShown);
});
