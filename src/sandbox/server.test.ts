import { once } from 'node:events';
import { Readable } from 'node:stream';
import { expect, test } from '@jest/globals';
import { Failure } from '../base/failure.ts';
import { ServerFailure } from '../openbao/refusal.ts';
import { blameData } from './explain.ts';
import { quoteLogOf, type Server, waitForLeases, waitUntilActive } from './server.ts';
import { ServerLog } from './server-log.ts';
import { isUnloadable } from './unloadable.ts';

const line = (error: string): string => `2026-12-18T03:00:00.000Z [ERROR] core: ${error}\n`;
const TWICE = 'cannot mount under existing mount';
/** A server logs the cause, and then that its setup has failed. */
const attempt = (cause = TWICE): string =>
  line(`failed to mount entry: error="${cause}"`) + line(`post-unseal setup failed: error="${cause}"`);

async function serverWith(logged: string, { standby = true, hasEnded = false } = {}): Promise<Server> {
  const log = new ServerLog();
  const output = Readable.from([logged]);
  log.read(output);
  await once(output, 'end');
  const health = { product: 'openbao', version: '2.4.0', sealed: false, standby, clusterId: 'id' };
  return {
    node: { address: 'http://localhost', health: () => Promise.resolve(health) },
    errors: () => log.errors,
    log,
    hasEnded: () => hasEnded,
  } as unknown as Server;
}

const wait = (server: Server, maker = 'OpenBao 2.6.2'): Promise<unknown> =>
  waitUntilActive(server, undefined, AbortSignal.timeout(2_000), { maker }).catch((error: unknown) => error);

test('stops waiting for a sandbox whose setup keeps failing, quotes each error once, and names both versions', async () => {
  const failure = await wait(await serverWith(attempt().repeat(3)));
  expect(failure).toMatchObject({
    code: 'rehearsal-failed',
    message:
      `the sandbox cannot load the data: core: failed to mount entry: error="${TWICE}"; core: ` +
      `post-unseal setup failed: error="${TWICE}"`,
    hint: expect.stringContaining('The sandbox ran OpenBao 2.4.0. Use OpenBao 2.6.2'),
  });
  expect(isUnloadable(failure)).toBe(true);
});

test('the data is named as the cause only if the sandbox ran the program that made the backup', async () => {
  expect(await wait(await serverWith(attempt().repeat(3)), 'OpenBao 2.4.0')).toMatchObject({
    hint: expect.stringMatching(/the data is the likely cause.*keep them running/),
  });
});

test('a setup that fails once, or on a slow machine, is waited out', async () => {
  for (const logged of [attempt(), attempt('leadership lost while committing log').repeat(5)])
    expect(await wait(await serverWith(logged, { standby: false }))).toBe('id');
});

test('the read-only setups with which OpenBao 2.7 starts say nothing about the data', async () => {
  const asStandby =
    line('failed to persist audit table: error="cannot write to readonly storage"') +
    line('read-only post-unseal setup failed: error="failed to setup audit table"');
  expect(await wait(await serverWith(asStandby.repeat(6), { standby: false }))).toBe('id');
  expect(isUnloadable(await wait(await serverWith(asStandby.repeat(6) + attempt().repeat(3))))).toBe(true);
});

test('data that cannot be loaded is blamed once, also if the log has nothing to quote', async () => {
  const server = await serverWith(attempt('not initialized').repeat(3));
  const health = await server.node.health(AbortSignal.timeout(2_000));
  await expect(
    blameData(server, { stage: 'loading', health, maker: undefined }, await wait(server)),
  ).rejects.toMatchObject({
    message: 'the sandbox cannot load the data: it logged no error',
  });
});

test('a request that fails quotes the log, and a sandbox that has ended is named as such', async () => {
  const refused = new ServerFailure('server-failed', 'http://localhost', 'internal error');
  await expect(quoteLogOf(await serverWith(line('no keyring')))(refused)).rejects.toMatchObject({
    code: 'server-failed',
    message: 'http://localhost: internal error; the sandbox logged: core: no keyring',
  });
  const ended = await serverWith('panic: out of range\n', { hasEnded: true });
  const broken = new ServerFailure('server-unreachable', 'http://localhost', 'connection reset');
  for (const error of [broken, Object.assign(new Error('write EPIPE'), { code: 'EPIPE' })]) {
    await expect(quoteLogOf(ended)(error)).rejects.toMatchObject({
      code: 'rehearsal-failed',
      message: 'the sandbox has ended: panic: out of range',
    });
  }
  const ofStore = new Failure('store-unreachable', 'the store is down');
  await expect(quoteLogOf(ended)(ofStore)).rejects.toBe(ofStore);
});

test.each([
  ['cipher: message authentication failed', 'the seal key has the ID k1, but does not decrypt this backup'],
  ['unknown key id for data', expect.stringMatching(/^the sandbox stayed sealed: .*unknown key id/)],
])('says whether the bytes of the seal key are wrong, if the log has "%s"', async (cause, message) => {
  const server = {
    node: { health: () => Promise.resolve(undefined) },
    errors: () =>
      `restore failed to get stored keys: error="invalid key: failed to decrypt keys from storage: ${cause}"`,
    hasEnded: () => false,
  } as unknown as Server;
  const waiting = waitUntilActive(server, undefined, AbortSignal.timeout(2_000), { rootKeyId: 'k1' });
  await expect(waiting).rejects.toMatchObject({ code: 'rehearsal-failed', message });
});

test.each([
  ['panic: nil pointer\n\ngoroutine 7 [running]:\nmain.go:1\n', true, 'panic: nil pointer'],
  [line('error restoring leases: error="no JSON"'), true, 'core: error restoring leases: error="no JSON"'],
  ['fatal error: runtime: out of memory\n\nruntime stack:\n', false, 'fatal error: runtime: out of memory'],
])('whether the log %j blames the data: %s', async (logged, cannotLoad, quoted) => {
  const { log, errors } = await serverWith(logged);
  expect([log.cannotLoad, errors()]).toEqual([cannotLoad, quoted]);
});

test('an active sandbox is waited for until it has loaded its leases', async () => {
  const begun = '2026-12-18T03:00:00.000Z [INFO]  core: post-unseal setup starting\n';
  const loaded = '2026-12-18T03:00:00.000Z [INFO]  expiration: lease restore complete\n';
  const waitFor = async (logged: string) => waitForLeases(await serverWith(logged), AbortSignal.timeout(50));
  await expect(waitFor(begun + loaded)).resolves.toBe(true);
  await expect(waitFor(begun + loaded + begun)).rejects.toThrow(/abort/);
  await expect(waitFor(begun + line('error restoring leases'))).rejects.toThrow('error restoring leases');
});
