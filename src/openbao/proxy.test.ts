import { expect, test } from '@jest/globals';
import { Failure } from '../base/failure.ts';
import { login } from './login.ts';
import { OpenBaoNode } from './node.ts';
import { mayBeApplied, postSnapshot } from './restore.ts';
import { ReplayServer } from './testing/replay-server.ts';

const signal = AbortSignal.timeout(60_000);

/** Runs `work` with an active server behind a proxy that responds to one request itself. */
async function behindProxy<T>(request: string, status: number, work: (node: OpenBaoNode) => Promise<T>): Promise<T> {
  await using server = await ReplayServer.start((method, path) => {
    if (`${method} ${path}` === request) return { status, body: '<h1>Sorry</h1>' };
    return { body: { ha_enabled: true, is_self: true, raft_applied_index: 7 } };
  });
  const node = new OpenBaoNode({ timeout: 5_000 }, server.address);
  try {
    return await work(node);
  } finally {
    node.close();
  }
}

test('a login that a proxy could not pass on is not refused', async () => {
  const refused = behindProxy('POST auth/jwt/login', 502, (node) =>
    login(node, { kind: 'jwt', role: 'backup', jwt: 'a.b.c' }, signal),
  );
  await expect(refused).rejects.toMatchObject({ code: 'server-failed' });
});

test.each([
  [413, 'restore-refused', /raise its limits/],
  [504, 'server-failed', /the server may have applied the snapshot/],
])('a restore to which a proxy responds with %i is %s', async (status, code, hint) => {
  const chunks = (async function* () {
    yield await Promise.resolve(Buffer.from('a snapshot'));
  })();
  const posted = behindProxy('POST sys/storage/raft/snapshot', status, (node) =>
    postSnapshot(node, 's.token', { bytes: 10, chunks }, { force: false, signal }),
  );
  await expect(posted).rejects.toMatchObject({ code, hint: expect.stringMatching(hint) });
});

test('a restore that is interrupted before the response may have been applied', async () => {
  const stop = new AbortController();
  const chunks = (async function* () {
    yield await Promise.resolve(Buffer.from('a snapshot'));
  })();
  await using server = await ReplayServer.start((_method, path) => {
    if (path === 'sys/storage/raft/snapshot') stop.abort(new Failure('interrupted', 'stopped'));
    return { body: { ha_enabled: true, is_self: true, raft_applied_index: 7 } };
  });
  const node = new OpenBaoNode({ timeout: 5_000 }, server.address);
  const error = await postSnapshot(node, 's.token', { bytes: 10, chunks }, { force: false, signal: stop.signal })
    .catch((thrown: unknown) => thrown)
    .finally(() => node.close());
  expect(error).toMatchObject({ code: 'interrupted', message: 'stopped' });
  expect(mayBeApplied(error)).toBe(true);
});
