import { describe, expect, test } from '@jest/globals';
import { recordings } from '../../openbao/testing/recordings.ts';
import type { CannedResponse } from '../../openbao/testing/replay-server.ts';
import { contextOf } from '../model/context.ts';
import type { OpenBao, SendToLeader } from '../model/openbao.ts';
import { OperatorFixture } from '../testing/operator-fixture.ts';
import type { Origin } from '../testing/origin.ts';
import { OPERATOR_ROLE, rolePath } from './operator-login.ts';
import { readPeers } from './raft.ts';

const MEMBERS = ['bao-0', 'bao-1', 'bao-2'];

/** A cluster of three members that serve, led by the first. */
function serving(origin?: Origin): { kube: OperatorFixture; openbao: OpenBao } {
  const kube = new OperatorFixture();
  const cluster = kube.putCluster('bao', { replicas: 3 });
  kube.putSealKey('bao');
  kube.openbao.serve(MEMBERS, origin);
  return { kube, openbao: contextOf(kube.operator, cluster, new AbortController().signal).openbao };
}

const LOGIN = 'POST auth/openbao-operator/login';
const LOGOUT = 'POST auth/token/revoke-self';
const nothing = (): Promise<void> => Promise.resolve();
const refusal = (status: number, ...errors: string[]): CannedResponse => ({ status, body: { errors } });

describe('a session', () => {
  test('logs in at the leader and out again, also after a failure', async () => {
    const { kube, openbao } = serving();
    const servers: string[] = [];
    kube.openbao.intercept = ({ server, path }) => {
      if (path.includes('login')) servers.push(server);
      return undefined;
    };
    await openbao.withSession(nothing);
    await expect(openbao.withSession(() => Promise.reject(new Error('no')))).rejects.toThrow('no');
    expect(servers).toEqual(['bao-0', 'bao-0']);
    expect(kube.openbao.writes).toEqual([`${LOGIN} operator`, LOGOUT, `${LOGIN} operator`, LOGOUT]);
  });

  test('does not begin while there is no leader', async () => {
    const { kube, openbao } = serving();
    kube.openbao.stepDownFor('bao-0');
    await expect(openbao.withSession(nothing)).rejects.toMatchObject({ code: 'no-leader' });
    kube.openbao.seal(...MEMBERS);
    await expect(openbao.withSession(nothing)).rejects.toMatchObject({ code: 'server-sealed' });
    expect(kube.openbao.writes).toEqual([]);
  });

  test.each<[string, CannedResponse | undefined, number]>([
    ['each time', undefined, 3],
    ['each time, though the server fails', refusal(500, 'internal error'), 3],
    ['once, where its policy does not allow that', refusal(403, 'permission denied'), 1],
  ])('revokes its token %s', async (_when, response, count) => {
    const { kube, openbao } = serving();
    kube.openbao.intercept = ({ path }) => (path.endsWith('revoke-self') ? response : undefined);
    for (let sessions = 0; sessions < 3; sessions += 1) await openbao.withSession(nothing);
    expect(kube.openbao.writes.filter((write) => write === LOGOUT)).toHaveLength(count);
  });
});

describe('whether OpenBao was set up for the operator', () => {
  const asked = (deleted?: string, response?: CannedResponse) => {
    const { kube, openbao } = serving();
    if (deleted !== undefined) kube.openbao.request('DELETE', deleted);
    kube.openbao.intercept = ({ body }) => (body.role === 'operator' ? response : undefined);
    return openbao.knowsOperator();
  };

  test('is detected by its login, and by the role that it lacks', async () => {
    expect(await asked()).toBe(true);
    expect(await asked(rolePath(OPERATOR_ROLE))).toBe(false);
    expect(await asked('sys/auth/openbao-operator')).toBe(false);
  });

  test('is not known where the login is there and refuses the operator', async () => {
    await expect(asked(undefined, refusal(403, 'permission denied'))).rejects.toMatchObject({
      code: 'login-refused',
    });
  });
});

test('the token of a restore is known until the data is replaced, and ends when it is revoked', async () => {
  const { kube, openbao } = serving();
  const marker = await openbao.createRestoreToken();
  const [token] = kube.openbao.tokens.keys();
  expect(marker).toEqual({ token, mark: expect.any(String) });
  await openbao.revokeToken(marker.token);
  expect(kube.openbao.writes.at(-1)).toBe(LOGOUT);
  expect(kube.openbao.tokens.size).toBe(0);
});

test('after a restore the operator renews its login by the one derived from the seal key', async () => {
  const { kube, openbao } = serving({ sealKey: null });
  await expect(openbao.regainAccess()).rejects.toMatchObject({ code: 'login-refused' });
  expect(await openbao.knowsSealKey()).toBe(false);
  kube.openbao.serve(MEMBERS, { source: 'other/bao' });
  expect(await openbao.knowsSealKey()).toBe(true);
  await openbao.regainAccess();
  const written = kube.openbao.writes.flatMap((write) => /^POST (auth\/openbao-operator\/.*)/.exec(write)?.[1] ?? []);
  expect(written).toEqual([
    'auth/openbao-operator/config',
    'auth/openbao-operator/role/restore',
    'auth/openbao-operator/role/operator',
  ]);
  expect(await openbao.knowsOperator()).toBe(true);
});

describe('replication', () => {
  test('members that are behind, sealed or away lack data', async () => {
    const { kube, openbao } = serving();
    expect(await openbao.findLagging(['bao-0', 'bao-1', 'bao-2'])).toEqual(new Map());
    kube.openbao.lag('bao-1');
    kube.openbao.seal('bao-2');
    const lagging = await openbao.findLagging(['bao-0', 'bao-1', 'bao-2']);
    expect([...lagging].map(([member, { role }]) => [member, role])).toEqual([
      ['bao-1', 'standby'],
      ['bao-2', 'sealed'],
    ]);
  });

  test('the leader vouches for an unreachable member, and reports the voters', async () => {
    const { kube, openbao } = serving();
    kube.openbao.intercept = ({ server }) => (server === 'bao-1' ? refusal(502, 'a proxy') : undefined);
    const lagging = await openbao.findLagging(['bao-1', 'bao-2']);
    expect([...lagging.keys()]).toEqual(['bao-1']);
    const replication = await openbao.readReplication(lagging);
    expect(replication).toEqual({ lagging: new Map(), peers: kube.openbao.peers });
  });

  test('without a login, only the states of the members count', async () => {
    const { openbao } = serving({ foreign: true });
    const lagging = await openbao.findLagging(['bao-1']);
    expect(await openbao.readReplication(lagging)).toMatchObject({ refusal: { code: 'login-refused' } });
  });
});

describe.each(recordings())('with the responses of OpenBao %s', (_version, recording) => {
  test('server states are reported as recorded', async () => {
    const { kube, openbao } = serving();
    const rolesIn = async (...situations: string[]) => {
      kube.openbao.intercept = ({ server, method, path }) =>
        recording.responses[situations[MEMBERS.indexOf(server)] ?? '']?.[`${method} ${path}`] ?? refusal(404);
      return (await openbao.readStates()).map(({ role }) => role);
    };
    expect(await rolesIn('active', 'standby', 'standby')).toEqual(['active', 'standby', 'standby']);
    kube.openbao.stop('bao-2');
    expect(await rolesIn('uninitialized', 'sealed')).toEqual(['uninitialized', 'sealed', 'unknown']);
  });

  test('the fake gives servers of Raft in the same form, and refuses votes with the same message', async () => {
    const { kube, openbao } = serving();
    const ask = (send: SendToLeader) => send('GET', 'sys/storage/raft/configuration');
    const response = (await openbao.withSession(ask)) as { data: { config: { servers: object[] } } };
    const { body } = recording.responses.active?.['GET sys/storage/raft/configuration'] ?? {};
    const there = (body as typeof response).data.config;
    expect(Object.keys(there)).toEqual(expect.arrayContaining(Object.keys(response.data.config)));
    expect(Object.keys(there.servers[0] ?? {})).toEqual(
      expect.arrayContaining(Object.keys(response.data.config.servers[0] ?? {})),
    );
    const promote = (send: SendToLeader) => send('POST', 'sys/storage/raft/promote', { server_id: 'bao-1' });
    const refused = recording.responses.active?.['POST sys/storage/raft/promote']?.body;
    await expect(openbao.withSession(promote)).rejects.toThrow('server is not a non-voter');
    expect(JSON.stringify(refused)).toContain('server is not a non-voter');
    for (const member of ['bao-1', 'bao-2']) kube.openbao.setVote(member, false);
    await openbao.withSession(promote);
    expect((await openbao.withSession(readPeers)).filter(({ voter }) => voter)).toHaveLength(2);
  });
});
