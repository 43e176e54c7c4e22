import { describe, expect, test } from '@jest/globals';
import { Failure } from '../../src/base/failure.ts';
import { postSnapshot, readTimeoutsOf } from '../../src/openbao/restore.ts';
import { leaveMarker } from '../../src/openbao/restore-marker.ts';
import { waitUntilRestored } from '../../src/openbao/wait-until-restored.ts';
import { OpenBaoServer } from '../servers/openbao.ts';
import { shared } from '../servers/shared.ts';
import { accessTo, lead, snapshotOf, testTimeout } from './access.ts';

const origin = shared(() => OpenBaoServer.start());

/** Sends a snapshot in two pieces, as a stream from a store would come. */
async function post(
  target: OpenBaoServer,
  bytes: Buffer,
  force = false,
): Promise<Awaited<ReturnType<typeof postSnapshot>>> {
  using active = await lead(target);
  async function* chunks(): AsyncGenerator<Buffer> {
    yield bytes.subarray(0, 1_000);
    yield await Promise.resolve(bytes.subarray(1_000));
  }
  const snapshot = { bytes: bytes.length, chunks: chunks() };
  return await postSnapshot(active.leader, active.token, snapshot, { force, signal: testTimeout() });
}

describe('a snapshot', () => {
  test('is restored into a fresh cluster that has the same seal key, on every server', async () => {
    await origin().setSecret('greeting', 'from the origin');
    const snapshot = await snapshotOf(origin());
    await using fresh = await OpenBaoServer.start({ nodes: 3, sealKey: origin().sealKey });
    const posted = await post(fresh, snapshot);
    const lines: string[] = [];
    const settled = await waitUntilRestored(accessTo(fresh), posted, {
      signal: testTimeout(),
      progress: (line) => lines.push(line),
    });
    expect(settled).toMatchObject({ servers: 3, verified: true });
    expect(lines).toContainEqual(expect.stringMatching(/: is the leader/));
    expect(await fresh.secret('greeting')).toBe('from the origin');
  });

  test('restored into its own cluster takes back what was written since', async () => {
    await origin().setSecret('greeting', 'before');
    const snapshot = await snapshotOf(origin());
    await origin().setSecret('greeting', 'after');
    const posted = await post(origin(), snapshot);
    await expect(waitUntilRestored(accessTo(origin()), posted, { signal: testTimeout() })).resolves.toMatchObject({
      verified: true,
    });
    expect(await origin().secret('greeting')).toBe('before');
  });

  test('of another seal key is refused, and the target stays as it is', async () => {
    const snapshot = await snapshotOf(origin());
    await using other = await OpenBaoServer.start();
    await other.setSecret('greeting', 'mine');
    await expect(post(other, snapshot)).rejects.toMatchObject({
      code: 'restore-refused',
      message: expect.stringMatching(/could not verify hash file/),
      hint: expect.stringMatching(/another seal key/),
    });
    expect(await other.secret('greeting')).toBe('mine');
  });

  test('that breaks off on its way from the store leaves the target as it is', async () => {
    await origin().setSecret('greeting', 'kept');
    const snapshot = await snapshotOf(origin());
    using active = await lead(origin());
    async function* chunks(): AsyncGenerator<Buffer> {
      yield await Promise.resolve(snapshot.subarray(0, 3_000));
      throw new Failure('store-failed', 'the store went away');
    }
    const broken = { bytes: snapshot.length, chunks: chunks() };
    const options = { force: false, signal: testTimeout() };
    await expect(postSnapshot(active.leader, active.token, broken, options)).rejects.toMatchObject({
      code: 'store-failed',
    });
    expect(await origin().secret('greeting')).toBe('kept');
  });

  test('that a server took but never applied is not called restored', async () => {
    using active = await lead(origin());
    const marker = await leaveMarker(active.leader, active.token, testTimeout());
    expect(marker).toBeDefined();
    const waiting = waitUntilRestored(accessTo(origin()), { marker }, { timeout: 1_000, signal: testTimeout() });
    await expect(waiting).rejects.toMatchObject({
      code: 'restore-dropped',
      message: expect.stringMatching(/the cluster still has the data from before the restore/),
    });
  });

  test('that a server took just before it crashed may not be applied, and the error says so', async () => {
    await using crashing = await OpenBaoServer.start();
    const access = accessTo(crashing);
    const posted = await post(crashing, await snapshotOf(crashing));
    await crashing.nodes[0]?.kill();
    await expect(waitUntilRestored(access, posted, { timeout: 1_000, signal: testTimeout() })).rejects.toMatchObject({
      code: 'restore-unsettled',
      hint: expect.stringMatching(/If the leader has crashed, .*old data.*restore again/),
    });
  });
});

test('the time that a listener gives an upload is known beforehand', async () => {
  using active = await lead(origin());
  expect(await readTimeoutsOf(active.leader, active.token, testTimeout())).toEqual({
    shortestMs: 600_000,
    longestMs: 600_000,
  });
  const jwt = await origin().login('backup', await origin().jwt());
  expect(await readTimeoutsOf(active.leader, jwt, testTimeout())).toBeUndefined();
});
