import { GetObjectCommand, PutObjectCommand, S3Client } from '@aws-sdk/client-s3';
import { describe, expect, test } from '@jest/globals';
import { AzuriteServer } from './azurite.ts';
import { FakeGcsServer } from './fake-gcs.ts';
import { send } from './http.ts';
import { MinioServer } from './minio.ts';
import { OpenBaoServer } from './openbao.ts';
import { shared } from './shared.ts';
import type { StoreServer } from './store-server.ts';
import { until } from './until.ts';

describe('OpenBao, one node', () => {
  const openbao = shared(() => OpenBaoServer.start({ tls: true }));

  test('is trusted with its authority, and not without', async () => {
    const url = `${openbao().addresses[0]}/v1/sys/health`;
    expect((await send(url, { ca: openbao().ca })).status).toBe(200);
    await expect(send(url)).rejects.toThrow(/certificate/);
  });

  test('lets the backup role read the snapshot and nothing else', async () => {
    const token = await openbao().login('backup', await openbao().jwt());
    const ask = async (path: string): Promise<number> => {
      const headers = { 'x-vault-token': token };
      return (await send(`${openbao().addresses[0]}/v1/${path}`, { headers, ca: openbao().ca })).status;
    };
    expect(await ask('sys/storage/raft/snapshot')).toBe(200);
    expect(await ask('secret/any')).toBe(403);
    await expect(openbao().login('backup', await openbao().jwt({ aud: 'other' }))).rejects.toThrow(/audience/);
  });

  test('can be restored into a fresh server with the same key, and only there', async () => {
    await openbao().setSecret('kept', 'before');
    const { body: snapshot } = await openbao().request('GET', 'sys/storage/raft/snapshot');
    await openbao().setSecret('kept', 'after');

    await using stranger = await OpenBaoServer.start();
    const refusal = await stranger.request('POST', 'sys/storage/raft/snapshot', snapshot);
    expect(refusal.body.toString()).toContain('different autoseal key');

    await using fresh = await OpenBaoServer.start({ sealKey: openbao().sealKey });
    expect((await fresh.request('POST', 'sys/storage/raft/snapshot', snapshot)).status).toBe(204);
    await until('the secret is there', async () => (await fresh.secret('kept')) === 'before');
  });
});

test('an OpenBao of three nodes has three votes, and outlives its leader', async () => {
  await using openbao = await OpenBaoServer.start({ nodes: 3, tls: true });
  expect((await openbao.voters()).sort()).toEqual(['node-0', 'node-1', 'node-2']);
  await openbao.setSecret('kept', 'yes');
  const leader = await openbao.leader();
  await leader.stop();
  expect(await leader.state()).toBe('down');
  expect((await openbao.leader()).name).not.toBe(leader.name);
  expect(await openbao.secret('kept')).toBe('yes');
});

describe.each<[string, (options: { tls: boolean }) => Promise<StoreServer>]>([
  ['MinIO', (options) => MinioServer.start(options)],
  ['fake-gcs-server', (options) => FakeGcsServer.start(options)],
  ['Azurite', (options) => AzuriteServer.start(options)],
])('%s', (_, start) => {
  test.each([false, true])('makes buckets, with TLS: %s', async (tls) => {
    await using server = await start({ tls });
    const bucket = await server.newBucket();
    expect(server.target(bucket)).toMatchObject({ bucket, endpoint: server.address });
    const ca = server.credentials['caCert'];
    expect(ca !== undefined).toBe(tls);
    // An anonymous request may be refused, but the TLS connection is trusted.
    expect((await send(server.address, { ca })).status).toBeGreaterThanOrEqual(200);
    if (tls) await expect(send(server.address)).rejects.toThrow(/certificate/);
  });
});

test('temporary credentials of MinIO allow what they name and nothing else', async () => {
  await using minio = await MinioServer.start();
  const {
    accessKeyId = '',
    secretAccessKey = '',
    sessionToken = '',
  } = await minio.temporaryCredentials('s3:PutObject');
  const writer = new S3Client({
    endpoint: minio.address,
    region: 'us-east-1',
    forcePathStyle: true,
    credentials: { accessKeyId, secretAccessKey, sessionToken },
  });
  const object = { Bucket: await minio.newBucket(), Key: 'key' };
  await writer.send(new PutObjectCommand({ ...object, Body: 'body' }));
  await expect(writer.send(new GetObjectCommand(object))).rejects.toThrow('Access Denied');
  writer.destroy();
});
