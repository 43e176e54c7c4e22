import { buffer, text } from 'node:stream/consumers';
import { expect, test } from '@jest/globals';
import { manifestKey, objectKey } from '../../src/archive/keys.ts';
import { forEachConcurrently } from '../../src/base/concurrently.ts';
import { parseManifest } from '../../src/executor/repository/manifest-io.ts';
import { FaultProxy } from '../faults/proxy.ts';
import { MinioServer } from '../servers/minio.ts';
import { OpenBaoServer } from '../servers/openbao.ts';
import { shared } from '../servers/shared.ts';
import { neverAborted, openFor } from '../stores/backups.ts';
import { CLUSTER, ExecutorHarness } from './harness.ts';
import type { Run } from './program.ts';

const openbao = shared(() => OpenBaoServer.start());
const minio = shared(() => MinioServer.start());

/** Makes one backup, and stores it again for each of the hours before. */
async function fill(harness: ExecutorHarness, hours: number): Promise<void> {
  const { key = '' } = (await harness.run(['backup'])).report?.backup ?? {};
  await using store = await openFor(minio().target(harness.bucket), minio().credentials);
  const snapshot = await buffer((await store.read(key, neverAborted)).chunks);
  const manifest = parseManifest(await text((await store.read(manifestKey(key), neverAborted)).chunks));
  const location = { pathPrefix: '', namespace: 'default', cluster: CLUSTER, clusterId: manifest.cluster.id };
  await forEachConcurrently(Array(hours).keys(), async (hour) => {
    const time = new Date(manifest.started.getTime() - (hour + 1) * 3_600_000);
    const older = {
      ...manifest,
      key: objectKey({ ...location, time, kind: 'manual' }),
      started: time,
      finished: time,
    };
    await store.putNew(older.key, snapshot, neverAborted);
    await store.putNew(manifestKey(older.key), Buffer.from(JSON.stringify(older)), neverAborted);
  });
}

test.each([10, 60])('with %i backups, a run makes at most 30 requests, and 3 to announce a deletion', async (count) => {
  const harness = await ExecutorHarness.on(openbao(), minio());
  await fill(harness, count - 2);
  // This run reads all manifests, and writes the index.
  await harness.run(['backup']);
  await using proxy = await FaultProxy.start(minio().address);
  const run = async (args: readonly string[], token?: string): Promise<Run['report']> => {
    proxy.requests.length = 0;
    const { exitCode, report } = await harness.run(args, {
      target: { endpoint: proxy.address },
      ...(token && { token }),
    });
    expect(exitCode).toBe(0);
    const forMark = proxy.requests.filter(({ path }) => path.endsWith('.deleting')).length;
    expect(proxy.requests.length - forMark).toBeLessThanOrEqual(30);
    expect(forMark).toBe(args[0] === 'restore' ? 0 : 3);
    return report;
  };
  // The fourth run replaces the index.
  for (let runs = 0; runs < (count > 10 ? 4 : 1); runs += 1)
    expect((await run(['backup', `--max-count=${count}`]))?.inventory).toMatchObject({ count, deleted: 1 });
  expect((await run(['prune', `--max-count=${count - 1}`]))?.delete).toHaveLength(1);
  const keys = await harness.keys();
  expect((await run(['restore'], await openbao().adminToken()))?.restored?.key).toBe(
    keys.findLast((key) => key.endsWith('.snap')),
  );
  expect(keys.filter((key) => key.includes('manifest-index'))).toEqual([
    expect.stringMatching(count > 10 ? /02\.gz$/ : /01\.gz$/),
  ]);
});
