import { describe, expect, test } from '@jest/globals';
import { findLeader } from './leader.ts';
import { type Credentials, login } from './login.ts';
import { OpenBaoNode } from './node.ts';
import { readLagging } from './replication.ts';
import { postSnapshot, readTimeoutsOf } from './restore.ts';
import { leaveMarker, readMarker } from './restore-marker.ts';
import { STANDBY } from './role.ts';
import { DEFAULT_SNAPSHOT_LIMITS, readSnapshot } from './snapshot.ts';
import { readState } from './state.ts';
import { ID, recordings, replay } from './testing/recordings.ts';

const signal = AbortSignal.timeout(300_000);
const jwt: Credentials = { kind: 'jwt', role: 'backup', jwt: 'a.b.c' };

describe.each(recordings())('OpenBao %s', (version, recording) => {
  /** Runs `work` with a server in this situation. */
  async function at<T>(situations: string[], work: (node: OpenBaoNode) => Promise<T>): Promise<T> {
    await using server = await replay(recording, ...situations);
    const node = new OpenBaoNode({ timeout: 5_000 }, server.address);
    try {
      return await work(node);
    } finally {
      node.close();
    }
  }

  test.each<[string, object]>([
    ['active', { role: 'active', leaderAddress: expect.stringMatching(/^http:\/\/node-\d:8200$/) }],
    ['standby', { role: 'standby', leaderAddress: expect.stringMatching(/^http:\/\/node-\d:8200$/) }],
    ['without its leader', { role: 'standby' }],
    ['sealed', { role: 'sealed' }],
    ['uninitialized', { role: 'uninitialized' }],
    ['without Raft', { role: 'unknown', description: 'uses inmem storage, and only Raft storage has snapshots' }],
  ])('a server that is %s is known as that', async (situation, state) => {
    expect(await at([situation], (node) => readState(node, signal))).toMatchObject(state);
    const seal = { type: 'static', version, sealed: /^(sealed|uninit)/.test(situation) };
    expect(await at([situation], (node) => node.sealStatus(signal))).toMatchObject(seal);
  });

  test('the leader is found among its standbys, and none of them is behind', async () => {
    await using standby = await replay(recording, 'standby');
    await using active = await replay(recording, 'active');
    const cluster = { addresses: [standby.address, active.address], timeout: 5_000 };
    const leader = await findLeader(cluster, { signal });
    leader.close();
    expect(leader.address).toBe(active.address);
    expect(await readLagging(cluster, signal)).toEqual([]);
  });

  test('a login gives a session, and a given token is good', async () => {
    for (const credentials of [jwt, { kind: 'token', token: 's.token' } as const]) {
      const session = await at(['active'], (node) => login(node, credentials, signal));
      expect(session.token).toBe('s.token');
    }
  });

  test.each<[string, Credentials, RegExp]>([
    ['unknown token', { kind: 'token', token: 's.unknown' }, /create a new one/],
    ['token of another audience', jwt, /bound_audiences/],
    ['expired token', jwt, /clocks/],
    ['token of another issuer', jwt, /another issuer/],
    ['token of another ServiceAccount', jwt, /another namespace or ServiceAccount/],
    ['unknown role', jwt, /Create the role/],
    ['missing login', { ...jwt, mount: 'missing' }, /enable it/],
  ])('a login is refused with a hint: %s', async (situation, credentials, hint) => {
    const refused = at(['active', situation], (node) => login(node, credentials, signal));
    await expect(refused).rejects.toMatchObject({ code: 'login-refused', hint: expect.stringMatching(hint) });
  });

  test.each([
    ['sealed', 'server-sealed'],
    ['without its leader', 'no-leader'],
  ])('a login that no leader decides is not refused: %s', async (situation, code) => {
    await expect(at([situation], (node) => login(node, jwt, signal))).rejects.toMatchObject({ code });
  });

  test('distinguishes a missing path from a forbidden one', async () => {
    const read = (node: OpenBaoNode): Promise<unknown> => node.request('GET', 'auth/missing/role/backup', { signal });
    expect(await at(['missing login'], read)).toBeUndefined();
    const snapshot = at(['active', 'token without rights'], (node) =>
      readSnapshot(node, 's.token', DEFAULT_SNAPSHOT_LIMITS, signal),
    );
    await expect(snapshot).rejects.toMatchObject({
      code: 'server-forbidden',
      hint: expect.stringContaining('path "sys/storage/raft/snapshot" { capabilities = ["read"] }'),
    });
  });

  test('a standby sends a snapshot while its leader leads, or points to that', async () => {
    await using active = await replay(recording, 'active');
    const leader = new OpenBaoNode({ timeout: 5_000 }, active.address);
    const options = { ...DEFAULT_SNAPSHOT_LIMITS, standby: { role: STANDBY, leader } };
    const sent = at(['standby'], async (server) => {
      const { chunks } = await readSnapshot(server, 's.token', options, signal);
      return (await Array.fromAsync(chunks, String)).join('');
    });
    // Up to 2.4 a standby serves no reads.
    if (/^2\.[0-4]\./.test(version)) await expect(sent).rejects.toMatchObject({ code: 'no-leader' });
    else expect(await sent).toBe('a snapshot');
  });

  test('a mark is there until the data is replaced', async () => {
    const marker = { token: 's.token', mark: ID };
    expect(await at(['active'], (node) => leaveMarker(node, 's.token', signal))).toBeDefined();
    expect(await at(['active'], (node) => readMarker(marker, node, signal))).toBe('there');
    expect(await at(['active', 'unknown token'], (node) => readMarker(marker, node, signal))).toBe('gone');
  });

  test('the time that a listener gives an upload is read where the token may', async () => {
    const read = (node: OpenBaoNode): Promise<unknown> =>
      readTimeoutsOf(node, 's.token', signal).then((found) => found?.shortestMs);
    expect(await at(['active'], read)).toBe(600_000);
    expect(await at(['active', 'token without rights'], read)).toBeUndefined();
  });

  test.each([
    ['snapshot of another seal key', 'static', 'restore-refused', /another seal key/],
    ['snapshot of another seal key', 'shamir', 'restore-refused', /Shamir seal.* set force: true/],
    ['damaged snapshot', 'shamir', 'restore-refused', undefined],
    ['token without rights', 'static', 'server-forbidden', /capabilities = \["update"\]/],
  ])('a restore is refused: %s, seal %s', async (situation, sealType, code, hint) => {
    const bytes = Buffer.from('a snapshot');
    const chunks = (async function* () {
      yield await Promise.resolve(bytes);
    })();
    const posted = at(['active', situation], (node) =>
      postSnapshot(node, 's.token', { bytes: bytes.length, chunks }, { force: false, sealType, signal }),
    );
    await expect(posted).rejects.toMatchObject({
      code,
      ...(hint && { hint: expect.stringMatching(hint) }),
    });
  });
});
