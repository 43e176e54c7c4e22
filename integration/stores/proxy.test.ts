import { randomBytes } from 'node:crypto';
import http from 'node:http';
import https from 'node:https';
import tls from 'node:tls';
import { describe, expect, test } from '@jest/globals';
import type { TargetInput } from '../../src/api/target.ts';
import type { Failure } from '../../src/base/failure.ts';
import { Authority } from '../../src/base/testing/certificates.ts';
import type { ObjectStore } from '../../src/stores/store.ts';
import { stallAfter } from '../faults/body-faults.ts';
import type { SeenRequest } from '../faults/proxy.ts';
import { AzuriteServer } from '../servers/azurite.ts';
import { FakeGcsServer } from '../servers/fake-gcs.ts';
import { ForwardProxy } from '../servers/forward-proxy.ts';
import { MinioServer } from '../servers/minio.ts';
import { shared } from '../servers/shared.ts';
import type { StoreServer } from '../servers/store-server.ts';
import { neverAborted, openFor, openWithFastRetries, upload, without } from './backups.ts';
import { freshEnvironment } from './environment.ts';
import { TlsFront } from './tls-front.ts';
import { watched } from './watched.ts';

const content = randomBytes(5 * 2 ** 20 + 1);

freshEnvironment();
const secureMinio = shared(() => MinioServer.start({ tls: true }));
const minio = shared(() => MinioServer.start());
const azurite = shared(() => AzuriteServer.start({ tls: true }));
const gcs = shared(() => FakeGcsServer.start({ tls: true }));

/** The host and port of a store, as a proxy sees them. */
const hostOf = ({ endpoint = '' }: TargetInput): string => new URL(endpoint).host;

describe.each<[string, () => StoreServer]>([
  ['MinIO over http', minio],
  ['MinIO over https', secureMinio],
  ['Azurite over https', azurite],
  ['fake-gcs-server over https', gcs],
])('%s', (_name, server) => {
  test.each(['target.proxy', 'HTTPS_PROXY and HTTP_PROXY'])('is reached through the proxy of %s', async (by) => {
    await using proxy = await ForwardProxy.start();
    const target = server().target(await server().newBucket());
    if (by === 'target.proxy') target.proxy = proxy.address();
    else Object.assign(process.env, { HTTPS_PROXY: proxy.address(), HTTP_PROXY: proxy.address() });
    const store = await openFor(target, server().credentials);
    await upload(store, 'one.snap', content);
    await expect(store.head('one.snap', neverAborted)).resolves.toMatchObject({ bytes: content.length });
    expect([...proxy.destinations]).toEqual([hostOf(target)]);
  });

  test('is reached directly when NO_PROXY names it', async () => {
    await using proxy = await ForwardProxy.start();
    process.env['NO_PROXY'] = '10.0.0.1, 127.0.0.0/8';
    const target = server().target(await server().newBucket(), { proxy: proxy.address() });
    const store = await openFor(target, server().credentials);
    await expect(store.head('one.snap', neverAborted)).resolves.toBeUndefined();
    expect(proxy.destinations.size).toBe(0);
  });
});

describe.each<[string, () => StoreServer]>([
  ['MinIO', secureMinio],
  ['Azurite', azurite],
  ['fake-gcs-server', gcs],
])('three stores of %s in one process', (_name, server) => {
  const processState = (): unknown[] => [
    { ...process.env },
    http.globalAgent,
    https.globalAgent,
    tls.getCACertificates('default'),
  ];
  const untrusted = { code: 'store-unreachable', message: expect.stringContaining('unknown authority') };
  const list = (store: ObjectStore): Promise<unknown> => Array.fromAsync(store.list('', neverAborted));

  test('each use their own proxy and CA, and leave the process as it is', async () => {
    const before = processState();
    const otherCa = await Authority.create('Other CA');
    await using front = await TlsFront.start(server().address, otherCa, server().credentials['caCert']);
    await using firstProxy = await ForwardProxy.start();
    await using secondProxy = await ForwardProxy.start();
    const first = server().target(await server().newBucket(), { proxy: firstProxy.address() });
    const second = server().target(await server().newBucket(), {
      endpoint: front.address,
      proxy: secondProxy.address(),
    });
    const withOtherCa = { ...server().credentials, caCert: otherCa.pem };
    await using one = await openFor(first, server().credentials);
    await using two = await openFor(second, withOtherCa);
    await Promise.all([one, two].map((store) => upload(store, 'one.snap', Buffer.from('data'))));
    expect([...firstProxy.destinations]).toEqual([hostOf(first)]);
    expect([...secondProxy.destinations]).toEqual([hostOf(second)]);

    await expect(list(await openFor(first, withOtherCa))).rejects.toMatchObject(untrusted);
    await expect(list(await openFor(second, server().credentials))).rejects.toMatchObject(untrusted);

    for (const proxy of [firstProxy, secondProxy]) proxy.destinations.clear();
    for (const target of [first, second]) {
      await using plain = await openFor(without(target, 'proxy'), without(server().credentials, 'caCert'));
      await expect(list(plain)).rejects.toMatchObject(untrusted);
    }
    expect([...firstProxy.destinations, ...secondProxy.destinations]).toEqual([]);
    expect(processState()).toEqual(before);
  });
});

test.each([
  ['http', minio],
  ['https', secureMinio],
])('an HTTPS proxy before a store over %s is verified with the caCert of the store', async (_scheme, server) => {
  const proxyCa = await Authority.create('CA of the proxy');
  await using proxy = await ForwardProxy.start();
  await using front = await TlsFront.start(proxy.address(), proxyCa);
  const { credentials } = server();
  const target = server().target(await server().newBucket(), { proxy: front.address });
  await using distrustful = await openFor(target, credentials);
  await expect(distrustful.head('any', neverAborted)).rejects.toThrow('unknown authority');
  await using store = await openFor(target, {
    ...credentials,
    caCert: `${credentials['caCert'] ?? ''}\n${proxyCa.pem}`,
  });
  await expect(store.head('any', neverAborted)).resolves.toBeUndefined();
  expect([...proxy.destinations]).toEqual([hostOf(target)]);
});

describe('a proxy that requires a password', () => {
  const server = secureMinio;

  test('gets it from the credentials Secret, which wins over the target', async () => {
    await using proxy = await ForwardProxy.start('backup:p@ss');
    const target = server().target(await server().newBucket(), { proxy: proxy.address() });
    const credentials = { ...server().credentials, proxy: proxy.address('backup:p%40ss') };
    const store = await openFor(target, credentials);
    await expect(store.head('one.snap', neverAborted)).resolves.toBeUndefined();
    expect([...proxy.destinations]).toEqual([hostOf(target)]);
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
      message: expect.stringContaining(`the proxy ${proxy.address()} responds with 407`),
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
  const server = secureMinio;

  test('a store that falls silent is noticed as well, and the part sent again', async () => {
    await using proxy = await ForwardProxy.start();
    await using behind = await watched(server());
    const isPart = ({ query }: SeenRequest): boolean => query.has('partNumber');
    behind.proxy.inject({ when: isPart, request: stallAfter(2 ** 20), times: 1 });
    const target = { ...behind.target, proxy: proxy.address() };
    const store = await openWithFastRetries(target, server().credentials, 2_000);
    await expect(upload(store, 'one.snap', content)).resolves.toMatchObject({ bytes: content.length });
    expect(behind.proxy.requests.filter(isPart)).toHaveLength(3);
  });
});
