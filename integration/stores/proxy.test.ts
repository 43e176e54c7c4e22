import { describe, expect, test } from '@jest/globals';
import { randomBytes } from 'node:crypto';
import type { TargetInput } from '../../src/api/target.ts';
import type { Failure } from '../../src/base/failure.ts';
import { stallAfter } from '../faults/body-faults.ts';
import type { SeenRequest } from '../faults/proxy.ts';
import { AzuriteServer } from '../servers/azurite.ts';
import { FakeGcsServer } from '../servers/fake-gcs.ts';
import { ForwardProxy } from '../servers/forward-proxy.ts';
import { MinioServer } from '../servers/minio.ts';
import { shared } from '../servers/shared.ts';
import type { StoreServer } from '../servers/store-server.ts';
import { openFor, neverAborted, upload } from './backups.ts';
import { freshEnvironment } from './environment.ts';
import { watched } from './watched.ts';

const content = randomBytes(6 * 2 ** 20);

freshEnvironment();

/** The host and port of a store, as a proxy is asked for them. */
const placeOf = ({ endpoint = '' }: TargetInput): string => new URL(endpoint).host;

describe.each<[string, () => Promise<StoreServer>]>([
  ['MinIO over http', () => MinioServer.start()],
  ['MinIO over https', () => MinioServer.start({ tls: true })],
  ['Azurite over https', () => AzuriteServer.start({ tls: true })],
  ['fake-gcs-server over https', () => FakeGcsServer.start({ tls: true })],
])('%s', (_name, start) => {
  const server = shared(start);

  test.each(['target.proxy', 'HTTPS_PROXY and HTTP_PROXY'])(
    'is reached through the proxy of %s',
    async (by) => {
      await using proxy = await ForwardProxy.start();
      const target = server().target(await server().newBucket());
      if (by === 'target.proxy') target.proxy = proxy.address();
      else Object.assign(process.env, { HTTPS_PROXY: proxy.address(), HTTP_PROXY: proxy.address() });
      const store = await openFor(target, server().credentials);
      await upload(store, 'one.snap', content);
      await expect(store.head('one.snap', neverAborted)).resolves.toMatchObject({ bytes: content.length });
      expect([...proxy.destinations]).toEqual([placeOf(target)]);
    },
  );

  test('is reached directly when NO_PROXY names it', async () => {
    await using proxy = await ForwardProxy.start();
    process.env['NO_PROXY'] = '10.0.0.1, 127.0.0.0/8';
    const target = server().target(await server().newBucket(), { proxy: proxy.address() });
    const store = await openFor(target, server().credentials);
    await expect(store.head('one.snap', neverAborted)).resolves.toBeUndefined();
    expect(proxy.destinations.size).toBe(0);
  });
});

describe('a proxy that asks for a password', () => {
  const server = shared(() => MinioServer.start({ tls: true }));

  test('gets it from the credentials Secret, which wins over the target', async () => {
    await using proxy = await ForwardProxy.start('backup:p@ss');
    const target = server().target(await server().newBucket(), { proxy: proxy.address() });
    const credentials = { ...server().credentials, proxy: proxy.address('backup:p%40ss') };
    const store = await openFor(target, credentials);
    await expect(store.head('one.snap', neverAborted)).resolves.toBeUndefined();
    expect([...proxy.destinations]).toEqual([placeOf(target)]);
  });

  test('refuses a wrong one, which no message shows', async () => {
    await using proxy = await ForwardProxy.start('backup:right');
    const credentials = { ...server().credentials, proxy: proxy.address('backup:wrong-one') };
    const store = await openFor(server().target('any'), credentials);
    const refusal = await store.head('one.snap', neverAborted).then(
      () => undefined,
      (error: unknown) => error,
    );
    expect(refusal).toMatchObject({
      code: 'store-unreachable',
      message: expect.stringContaining(`the proxy ${proxy.address()} answers 407`),
      hint: expect.stringContaining('under the key proxy'),
    });
    const { message, hint, cause } = refusal as Failure;
    expect(`${message} ${hint} ${String(cause)}`).not.toContain('wrong-one');
  });

  test('that is no URL is refused without being shown', async () => {
    const credentials = { ...server().credentials, proxy: 'http://backup:se/cret@proxy:port' };
    await expect(openFor(server().target('any'), credentials)).rejects.toMatchObject({
      code: 'config',
      message: 'credentials: proxy: is not the URL of an HTTP proxy',
    });
  });
});

describe('behind a proxy', () => {
  const server = shared(() => MinioServer.start({ tls: true }));

  test('a store that falls silent is noticed as well, and the part sent again', async () => {
    await using proxy = await ForwardProxy.start();
    await using behind = await watched(server());
    const isPart = ({ query }: SeenRequest): boolean => query.has('partNumber');
    behind.proxy.inject({ when: isPart, request: stallAfter(2 ** 20), times: 1 });
    const target = { ...behind.target, proxy: proxy.address() };
    const store = await openFor(target, server().credentials, 2_000);
    await expect(upload(store, 'one.snap', content)).resolves.toMatchObject({ bytes: content.length });
    expect(behind.proxy.requests.filter(isPart)).toHaveLength(3);
  });
});
