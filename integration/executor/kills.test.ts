import { ListMultipartUploadsCommand } from '@aws-sdk/client-s3';
import { describe, expect, test } from '@jest/globals';
import { cutAfter, throttle } from '../faults/body-faults.ts';
import { FaultProxy, type SeenRequest } from '../faults/proxy.ts';
import { MinioServer } from '../servers/minio.ts';
import { OpenBaoServer } from '../servers/openbao.ts';
import { shared } from '../servers/shared.ts';
import { until } from '../servers/until.ts';
import { ExecutorHarness } from './harness.ts';

const openbao = shared(() => OpenBaoServer.start({ tls: true }));
const minio = shared(() => MinioServer.start());

const isPart = ({ method, query }: SeenRequest): boolean => method === 'PUT' && query.has('partNumber');
const isManifest = ({ method, path }: SeenRequest): boolean => method === 'PUT' && path.endsWith('.json');

/** A run that is stopped while `when` is on its way to the store, and what it left. */
async function stopped(harness: ExecutorHarness, when: (request: SeenRequest) => boolean, signal: NodeJS.Signals) {
  await using proxy = await FaultProxy.start(minio().address);
  proxy.inject({ when, request: throttle(1_000) });
  const running = await harness.start(['backup'], { target: { endpoint: proxy.address } });
  await until('the request is on its way', () => Promise.resolve(proxy.requests.some(when)));
  running.kill(signal);
  return await running.ended;
}

describe('a run that is stopped', () => {
  test('by SIGTERM while it uploads stops gracefully', async () => {
    const harness = await ExecutorHarness.on(openbao(), minio());
    expect(await stopped(harness, isPart, 'SIGTERM')).toMatchObject({
      exitCode: 3,
      report: { ok: false, failure: { code: 'interrupted' } },
    });
    expect(await harness.objects()).toEqual([]);
    // MinIO lists an upload for a moment after its end.
    await until('no upload is left', async () => {
      const { Uploads = [] } = await minio().client.send(new ListMultipartUploadsCommand({ Bucket: harness.bucket }));
      return Uploads.length === 0;
    });
  });

  test('by SIGKILL while it uploads leaves parts, which the next run removes below its own prefix only', async () => {
    const harness = await ExecutorHarness.on(openbao(), minio());
    expect(await stopped(harness, isPart, 'SIGKILL')).toMatchObject({ signal: 'SIGKILL' });
    expect(await harness.objects()).toEqual([]);
    const swept = (cluster: string) =>
      harness.run(['backup'], { env: { BACKUP_ABANDONED_AFTER: '0', BACKUP_CLUSTER: cluster } });
    expect((await swept('another')).report).toMatchObject({ ok: true, retention: { swept: 0 } });
    expect((await swept('tested')).report).toMatchObject({ ok: true, retention: { swept: 1 } });
  });

  test('by SIGKILL before its manifest leaves a snapshot, which the next run verifies and adopts', async () => {
    const harness = await ExecutorHarness.on(openbao(), minio());
    expect(await stopped(harness, isManifest, 'SIGKILL')).toMatchObject({ signal: 'SIGKILL' });
    const [orphan, ...others] = await harness.objects();
    expect(others).toEqual([]);
    expect((await harness.run(['verify', orphan?.key ?? ''])).exitCode).toBe(40);
    expect((await harness.run(['backup'])).report).toMatchObject({
      retention: { adopted: 1 },
      inventory: { count: 2 },
    });
    expect((await harness.run(['verify', orphan?.key ?? ''])).exitCode).toBe(0);
  });
});

describe('a deletion', () => {
  test('that breaks off half-way is reported, and aborted by a later run', async () => {
    const harness = await ExecutorHarness.on(openbao(), minio());
    const first = await harness.run(['backup']);
    const second = await harness.run(['backup']);
    expect([first.exitCode, second.exitCode]).toEqual([0, 0]);
    await using proxy = await FaultProxy.start(minio().address);
    proxy.inject({
      when: ({ method, path }) => method === 'DELETE' && path.endsWith('.json'),
      request: cutAfter(0),
      response: cutAfter(0),
    });
    const env = { BACKUP_RETENTION_MAX_COUNT: '2' };
    const broken = await harness.run(['backup'], { target: { endpoint: proxy.address }, env });
    expect(broken).toMatchObject({
      exitCode: 30,
      report: { failure: { code: 'retention-failed' }, backup: {} },
    });

    const next = await harness.run(['backup'], { env: { ...env, BACKUP_ABANDONED_AFTER: '0' } });
    expect(next).toMatchObject({ exitCode: 0, report: { inventory: { count: 2 } } });
    expect(await harness.objects()).toHaveLength(4);
  });
});
