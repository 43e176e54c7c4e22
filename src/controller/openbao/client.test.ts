import { describe, expect, test } from '@jest/globals';
import type { CannedResponse } from '../../openbao/testing/replay-server.ts';
import { recordings } from '../../openbao/testing/recordings.ts';
import { contextOf } from '../model/context.ts';
import type { OpenBao, Send } from '../model/openbao.ts';
import { OperatorFixture } from '../testing/operator-fixture.ts';
import { MemoryOpenBao } from '../testing/memory-openbao.ts';
import { OpenBaoClient } from './client.ts';
import { readPeers } from './raft.ts';

/** A cluster of three members that serve, led by the first. */
function serving(): { kube: OperatorFixture; openbao: OpenBao } {
  const kube = new OperatorFixture();
  const cluster = kube.putCluster('bao', { replicas: 3 });
  kube.putSealKey('bao');
  kube.openbao.serve('bao-0', 'bao-1', 'bao-2');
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
    kube.openbao.peers = kube.openbao.peers.map((peer) => ({ ...peer, leader: false }));
    await expect(openbao.withSession(nothing)).rejects.toMatchObject({ code: 'no-leader' });
    for (const member of ['bao-0', 'bao-1', 'bao-2']) kube.openbao.set(member, { state: 'sealed' });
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
  const asked = (roles: readonly string[], response?: CannedResponse) => {
    const { kube, openbao } = serving();
    kube.openbao.roles = roles;
    kube.openbao.intercept = ({ body }) => (body.role === 'operator' ? response : undefined);
    return openbao.knowsOperator();
  };

  test('is detected by its login, and by the role that it lacks', async () => {
    expect(await asked(['operator'])).toBe(true);
    expect(await asked(['restore'])).toBe(false);
    expect(await asked([])).toBe(false);
  });

  test('is not known where the login is there and refuses the operator', async () => {
    await expect(asked(['operator'], refusal(403, 'permission denied'))).rejects.toMatchObject({
      code: 'login-refused',
    });
  });
});

test('the token of a restore is known until the data is replaced, and ends when it is revoked', async () => {
  const { kube, openbao } = serving();
  const marker = await openbao.createRestoreToken();
  expect(marker).toEqual({ token: 's.token', mark: expect.any(String) });
  await openbao.revokeToken(marker.token);
  expect(kube.openbao.writes.at(-1)).toBe(LOGOUT);
});

test('after a restore the operator renews its login by the one derived from the seal key', async () => {
  const { kube, openbao } = serving();
  await expect(openbao.regainAccess()).rejects.toMatchObject({ code: 'login-refused' });
  expect(await openbao.knowsSealKey()).toBe(false);
  kube.openbao.hasRecoveryLogin = true;
  expect(await openbao.knowsSealKey()).toBe(true);
  const written: string[] = [];
  kube.openbao.intercept = ({ method, path }) => {
    if (method !== 'POST' || !path.startsWith('auth/openbao-operator/')) return undefined;
    written.push(path);
    return { status: 204, body: '' };
  };
  await openbao.regainAccess();
  expect(written).toEqual([
    'auth/openbao-operator/config',
    'auth/openbao-operator/role/restore',
    'auth/openbao-operator/role/operator',
  ]);
});

describe('replication', () => {
  test('members that are behind, sealed or away lack data', async () => {
    const { kube, openbao } = serving();
    expect(await openbao.findLagging(['bao-0', 'bao-1', 'bao-2'])).toEqual(new Map());
    kube.openbao.set('bao-1', { appliedIndex: 90 });
    kube.openbao.set('bao-2', { state: 'sealed' });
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
    const { kube, openbao } = serving();
    kube.openbao.roles = [];
    const lagging = await openbao.findLagging(['bao-1']);
    expect(await openbao.readReplication(lagging)).toMatchObject({ refusal: { code: 'login-refused' } });
  });
});

describe.each(recordings())('the OpenBao in memory, with responses of %s', (_version, recording) => {
  /** The same cluster with the responses of that version. */
  function recorded(): { memory: MemoryOpenBao; openbao: OpenBao } {
    const kube = new OperatorFixture();
    const { operator, cluster, names, spec, secrets, signal } = contextOf(
      kube.operator,
      kube.putCluster('bao', {}),
      new AbortController().signal,
    );
    const memory = new MemoryOpenBao(recording);
    memory.serve('bao-0', 'bao-1', 'bao-2');
    const addresses = ['bao-0', 'bao-1', 'bao-2'].map((member) => `https://${member}.x:8200`);
    const target = { cluster, names, spec, addresses, secrets, signal };
    return { memory, openbao: new OpenBaoClient(operator, target, memory.standIn) };
  }

  test('reports server states as recorded', async () => {
    const { memory, openbao } = recorded();
    const roles = async () => (await openbao.readStates()).map(({ role }) => role);
    expect(await roles()).toEqual(['active', 'standby', 'standby']);
    memory.set('bao-0', { state: 'uninitialized' });
    memory.set('bao-1', { state: 'sealed' });
    memory.set('bao-2', { state: 'silent' });
    expect(await roles()).toEqual(['uninitialized', 'sealed', 'unknown']);
  });

  test('gives servers of Raft in the form that was recorded, and refuses votes with the same message', async () => {
    const { memory, openbao } = recorded();
    const ask = (send: Send) => send('GET', 'sys/storage/raft/configuration');
    const response = (await openbao.withSession(ask)) as { data: { config: { servers: object[] } } };
    const { body } = recording.responses.active?.['GET sys/storage/raft/configuration'] ?? {};
    const there = (body as typeof response).data.config;
    expect(Object.keys(there)).toEqual(expect.arrayContaining(Object.keys(response.data.config)));
    expect(Object.keys(there.servers[0] ?? {})).toEqual(
      expect.arrayContaining(Object.keys(response.data.config.servers[0] ?? {})),
    );
    const promote = (send: Send) => send('POST', 'sys/storage/raft/promote', { server_id: 'bao-1' });
    const refused = recording.responses.active?.['POST sys/storage/raft/promote']?.body;
    await expect(openbao.withSession(promote)).rejects.toThrow('server is not a non-voter');
    expect(JSON.stringify(refused)).toContain('server is not a non-voter');
    memory.peers = memory.peers.map((peer) => ({ ...peer, voter: peer.leader }));
    await openbao.withSession(promote);
    expect((await openbao.withSession(readPeers)).filter(({ voter }) => voter)).toHaveLength(2);
  });
});
