import { randomUUID } from 'node:crypto';
import type { JWTPayload } from 'jose';
import { authority } from '../../src/base/testing/certificates.ts';
import { adoptingRequests, OPERATOR_MOUNT, OPERATOR_ROLE } from '../../src/controller/openbao/operator-login.ts';
import type { Responses } from '../../src/openbao/testing/recordings.ts';
import { snapshotOf } from '../openbao/access.ts';
import { serveContainers } from '../servers/discovery.ts';
import { serviceAccount, tokenIssuer } from '../servers/identities.ts';
import { OpenBaoServer, startAlone } from '../servers/openbao.ts';
import type { NodeState } from '../servers/openbao-client.ts';
import { until } from '../servers/until.ts';
import { ask } from './ask.ts';

/** Responses by situation, such as `standby`. */
type Situations = Record<string, Responses>;

/** Unauthenticated requests that every server responds to. */
const STATE = { 'GET sys/health': {}, 'GET sys/leader': {}, 'GET sys/seal-status': {} };
const SNAPSHOT = 'sys/storage/raft/snapshot';
const JWT_LOGIN = 'POST auth/jwt/login';
/** The identity that the operator logs in with. */
const OPERATOR = {
  account: 'operator',
  namespace: 'system',
  audience: 'openbao.org/team/bao',
};
const OPERATOR_LOGIN = `POST auth/${OPERATOR_MOUNT}/login`;

/** Puts real servers into each situation, and records their responses. */
export async function recordSituations(): Promise<Situations> {
  await using cluster = await OpenBaoServer.start({ nodes: 3 });
  await using other = await OpenBaoServer.start();
  const { active: logins, ...operatorRefusals } = await askForOperatorLogin(other);
  return {
    active: { ...(await askLeader(cluster)), ...logins },
    ...operatorRefusals,
    standby: await askStandby(cluster),
    ...(await askForRefusals(cluster)),
    ...(await askForRestores(other, await snapshotOf(cluster))),
    sealed: await askSealed(other),
    'without its leader': await askTheLast(cluster),
    uninitialized: await askAlone('uninitialized', { initialize: undefined }),
    'without Raft': await askAlone('active', { storage: { inmem: {} } }),
  };
}

async function askLeader(cluster: OpenBaoServer): Promise<Responses> {
  const token = await cluster.adminToken();
  const { address } = await cluster.leader();
  const { name = '' } = cluster.nodes.find((node) => node.address !== address) ?? {};
  const mark = randomUUID();
  const place = `cubbyhole/openbao-operator-restore/${mark}`;
  return ask(address, {
    ...STATE,
    [JWT_LOGIN]: { body: { role: 'backup', jwt: await cluster.jwt() } },
    'GET sys/internal/ui/mounts': { token },
    'POST sys/capabilities-self': { token, body: { paths: [SNAPSHOT] } },
    'GET sys/config/state/sanitized': { token },
    [`POST ${place}`]: { token, body: { mark } },
    [`GET ${place}`]: { token },
    'GET sys/storage/raft/configuration': { token },
    'POST sys/storage/raft/promote': { token, body: { server_id: name } },
    'GET sys/auth': { token },
    'GET auth/jwt/config': { token },
    'GET auth/jwt/role/backup': { token },
    'POST auth/token/revoke-self': { token: await cluster.login('backup', await cluster.jwt()) },
  });
}

async function askStandby(cluster: OpenBaoServer): Promise<Responses> {
  const token = await cluster.adminToken();
  const leader = await cluster.leader();
  const standby = cluster.nodes.find((node) => node !== leader);
  return ask(standby?.address ?? '', {
    ...STATE,
    [`GET ${SNAPSHOT}`]: { token },
    [`POST ${SNAPSHOT}`]: { token, body: 'no snapshot' },
  });
}

/** The leader's responses to invalid tokens and logins. */
async function askForRefusals(cluster: OpenBaoServer): Promise<Situations> {
  const { address } = await cluster.leader();
  const logIn = async (claims: JWTPayload, role = 'backup'): Promise<Responses> =>
    ask(address, { [JWT_LOGIN]: { body: { role, jwt: await cluster.jwt(claims) } } });
  const token = await tokenWithoutRights(cluster);
  const unknown = { token: 's.unknown' };
  return {
    'token without rights': await ask(address, {
      [`GET ${SNAPSHOT}`]: { token },
      [`POST ${SNAPSHOT}`]: { token, body: 'no snapshot' },
      'POST sys/capabilities-self': { token, body: { paths: [SNAPSHOT] } },
      'GET sys/config/state/sanitized': { token },
    }),
    'unknown token': await ask(address, {
      'GET sys/internal/ui/mounts': unknown,
      [`GET cubbyhole/openbao-operator-restore/${randomUUID()}`]: unknown,
    }),
    'token of another audience': await logIn({ aud: ['elsewhere'] }),
    'expired token': await logIn({ iat: 1_000, nbf: 1_000, exp: 2_000 }),
    'token of another issuer': await logIn({ iss: 'https://elsewhere' }),
    'token of another ServiceAccount': await logIn({ 'kubernetes.io': { namespace: 'other' } }),
    'unknown role': {
      ...(await logIn({}, 'nobody')),
      ...(await ask(address, { 'GET auth/jwt/role/nobody': { token: await cluster.adminToken() } })),
    },
    'missing login': await ask(address, {
      'POST auth/missing/login': { body: { role: 'backup', jwt: await cluster.jwt() } },
      'GET auth/missing/role/backup': { token: await cluster.adminToken() },
    }),
  };
}

async function tokenWithoutRights(server: OpenBaoServer): Promise<string> {
  const { body } = await server.request('POST', 'auth/token/create', { policies: ['default'] });
  return (JSON.parse(body.toString()) as { auth: { client_token: string } }).auth.client_token;
}

/** The operator's own login, which makes a TokenReview at the Kubernetes API. */
async function askForOperatorLogin(server: OpenBaoServer): Promise<Situations> {
  const { account, namespace, audience } = OPERATOR;
  const username = `system:serviceaccount:${namespace}:${account}`;
  const claims = serviceAccount(namespace, account, audience);
  const { serviceaccount } = claims['kubernetes.io'] as { serviceaccount: { uid: string } };
  const user = { username, uid: serviceaccount.uid, groups: ['system:serviceaccounts'] };
  await using kubernetes = await serveContainers((_request, response) => {
    response.setHeader('content-type', 'application/json');
    response.end(JSON.stringify({ status: { authenticated: true, user, audiences: [audience] } }));
  });
  await server.write(`sys/auth/${OPERATOR_MOUNT}`, { type: 'kubernetes' });
  const identity = { ...OPERATOR, kubernetesCa: (await authority()).pem };
  for (const { path, data } of adoptingRequests(identity)) {
    await server.write(path, {
      ...data,
      ...(path.endsWith('/config') && { kubernetes_host: kubernetes.url }),
    });
  }

  const [address = ''] = server.addresses;
  const jwt = await tokenIssuer().sign(claims);
  const token = await server.adminToken();
  return {
    active: await ask(address, {
      [OPERATOR_LOGIN]: { body: { role: OPERATOR_ROLE, jwt } },
      [`GET auth/${OPERATOR_MOUNT}/config`]: { token },
    }),
    'unknown operator role': await ask(address, { [OPERATOR_LOGIN]: { body: { role: 'nobody', jwt } } }),
  };
}

/** A server's responses to invalid snapshots. */
async function askForRestores(server: OpenBaoServer, foreign: Buffer): Promise<Situations> {
  const [address = ''] = server.addresses;
  const token = await server.adminToken();
  const post = (body: Buffer): Promise<Responses> => ask(address, { [`POST ${SNAPSHOT}`]: { token, body } });
  return {
    'snapshot of another seal key': await post(foreign),
    'damaged snapshot': await post(foreign.subarray(0, foreign.length / 2)),
  };
}

async function askSealed(server: OpenBaoServer): Promise<Responses> {
  const [address = ''] = server.addresses;
  await server.seal();
  return ask(address, { ...STATE, [JWT_LOGIN]: { body: { role: 'backup', jwt: await server.jwt() } } });
}

/** A standby that has lost all its peers. It may keep reporting its old leader for a long time. */
async function askTheLast(cluster: OpenBaoServer): Promise<Responses> {
  const leader = await cluster.leader();
  const [last, ...others] = cluster.nodes.filter((node) => node !== leader);
  const body = { role: 'backup', jwt: await cluster.jwt() };
  for (const node of others) await node.kill();
  await leader.stop();
  return until('the last server refuses logins', async () => {
    const responses = await ask(last?.address ?? '', { ...STATE, [JWT_LOGIN]: { body } });
    return responses[JWT_LOGIN]?.status === 200 ? undefined : responses;
  });
}

async function askAlone(state: NodeState, config: Readonly<Record<string, unknown>>): Promise<Responses> {
  await using node = await startAlone({ config });
  await until(`a server is ${state}`, async () => (await node.state()) === state);
  return await ask(node.address, STATE);
}
