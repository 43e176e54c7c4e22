import { expect, test } from '@jest/globals';
import { ForwardProxy } from '../servers/forward-proxy.ts';
import { MinioServer } from '../servers/minio.ts';
import { OpenBaoServer } from '../servers/openbao.ts';
import { shared } from '../servers/shared.ts';
import { ExecutorHarness } from './harness.ts';

const openbao = shared(() => OpenBaoServer.start({ tls: true }));
const minio = shared(() => MinioServer.start({ tls: true }));

test('a backup passes the proxy on its way to the store, and never on its way from OpenBao', async () => {
  await using proxy = await ForwardProxy.start();
  const harness = await ExecutorHarness.on(openbao(), minio());
  const address = proxy.address();
  const env = { HTTPS_PROXY: address, HTTP_PROXY: address, BACKUP_PROXY: address, NODE_USE_ENV_PROXY: '1' };
  const run = await harness.run(['backup'], { env });
  expect(run).toMatchObject({ exitCode: 0, report: { ok: true } });
  expect([...proxy.destinations]).toEqual([new URL(minio().address).host]);
});
