import { describe, expect, test } from '@jest/globals';
import { AzuriteServer } from '../servers/azurite.ts';
import { FakeGcsServer } from '../servers/fake-gcs.ts';
import { Folder } from '../servers/folder.ts';
import { MinioServer } from '../servers/minio.ts';
import { OpenBaoServer } from '../servers/openbao.ts';
import { shared } from '../servers/shared.ts';
import { ExecutorHarness } from './harness.ts';

const openbao = shared(() => OpenBaoServer.start({ tls: true }));

describe.each([
  ['MinIO', () => MinioServer.start({ tls: true })],
  ['fake-gcs-server', () => FakeGcsServer.start()],
  ['Azurite', () => AzuriteServer.start({ tls: true })],
  ['a folder', () => Folder.start()],
])('a backup in %s', (_name, start) => {
  const store = shared<Awaited<ReturnType<typeof start>>>(start);

  test('RST-1: gives a fresh server the secrets of its day, and not those written later', async () => {
    const harness = await ExecutorHarness.on(openbao(), store());
    await openbao().setSecret('greeting', 'as it was');
    const backup = await harness.run(['backup']);
    expect(backup).toMatchObject({ exitCode: 0, report: { ok: true, inventory: { count: 1 } } });
    await openbao().setSecret('greeting', 'later');

    await using fresh = await OpenBaoServer.start({ tls: true, sealKey: openbao().sealKey });
    const restore = await harness.with(fresh).run(['restore', 'latest'], { token: await fresh.adminToken() });
    expect(restore).toMatchObject({ exitCode: 0, report: { ok: true } });
    expect(await fresh.secret('greeting')).toBe('as it was');
    expect(await openbao().secret('greeting')).toBe('later');
  });

  test('is an object and its manifest, which verify checks again', async () => {
    const harness = await ExecutorHarness.on(openbao(), store());
    const { report } = await harness.run(['backup']);
    const { key, bytes, sha256 } = report?.backup as { key: string; bytes: number; sha256: string };
    const objects = await harness.objects();
    expect(objects.map((object) => object.key)).toEqual([key, `${key}.json`]);
    expect(objects[0]?.bytes).toBe(bytes);
    const verify = await harness.run(['verify']);
    expect(verify.report).toMatchObject({ ok: true, verified: { key, bytes, sha256 } });
  });
});
