import '../servers/loopback-names.ts';
import { randomBytes } from 'node:crypto';
import { GetObjectCommand, HeadObjectCommand, ListMultipartUploadsCommand } from '@aws-sdk/client-s3';
import { describe, expect, test } from '@jest/globals';
import { Authority, authority } from '../../src/base/testing/certificates.ts';
import { cutAfter, flipByte, stallAfter, throttle } from '../faults/body-faults.ts';
import type { FaultProxy } from '../faults/proxy.ts';
import { type SeenRequest } from '../faults/proxy.ts';
import { ForwardProxy } from '../servers/forward-proxy.ts';
import { LocalServer } from '../servers/local-server.ts';
import { MinioServer } from '../servers/minio.ts';
import { shared } from '../servers/shared.ts';
import { until } from '../servers/until.ts';
import { neverAborted, openFor, openWithFastRetries, upload, without } from './backups.ts';
import { freshEnvironment, temporaryFile } from './environment.ts';
import { TlsFront } from './tls-front.ts';
import { watched } from './watched.ts';

const MIB = 2 ** 20;
const content = randomBytes(12 * MIB + 5);
/** For tests in which the number of parts does not matter. */
const small = content.subarray(0, 20_000);

freshEnvironment();
const plain = shared(() => MinioServer.start({ webIdentity: true }));
const secure = shared(() => MinioServer.start({ tls: true }));

/** What the server has under this key, read without our own code; undefined when there is nothing. */
async function stored({ client }: MinioServer, Bucket: string, Key: string): Promise<Buffer | undefined> {
  try {
    const { Body } = await client.send(new GetObjectCommand({ Bucket, Key }));
    return Buffer.from((await Body?.transformToByteArray()) ?? []);
  } catch (error) {
    if ((error as Error).name === 'NoSuchKey') return undefined;
    throw error;
  }
}

/** The sizes of an object's parts, as the server stores them. */
async function partSizes({ client }: MinioServer, Bucket: string, Key: string): Promise<number[]> {
  const sizes: number[] = [];
  let parts = 1;
  for (let PartNumber = 1; PartNumber <= parts; PartNumber += 1) {
    const part = await client.send(new HeadObjectCommand({ Bucket, Key, PartNumber }));
    parts = part.PartsCount ?? 1;
    sizes.push(part.ContentLength ?? 0);
  }
  return sizes;
}

const isPart = ({ method, query }: SeenRequest): boolean => method === 'PUT' && query.has('partNumber');
const isCreation = ({ query }: SeenRequest): boolean => query.has('uploads');
const isCompletion = ({ method, query }: SeenRequest): boolean => method === 'POST' && query.has('uploadId');

/** What requests were signed with: key id, day, region and service. */
const scopes = ({ requests }: FaultProxy): string[] => [
  ...new Set(requests.map(({ headers }) => /Credential=([^,]+)/.exec(headers.authorization ?? '')?.[1] ?? '')),
];

describe('target', () => {
  test('S3-1: provider s3 and region us-east-1 are what is meant when neither is named', async () => {
    await using behind = await watched(plain());
    const target = without(behind.target, 'provider');
    await upload(await openFor(target, plain().credentials), 'prefix/ns/one.snap', small);
    expect(await stored(plain(), target.bucket, 'prefix/ns/one.snap')).toEqual(small);
    expect(scopes(behind.proxy)).toEqual([expect.stringMatching(/^test-root\/\d{8}\/us-east-1\/s3\/aws4_request$/)]);
  });

  test('S3-2: usePathStyle false puts the bucket into the host name, true into the path', async () => {
    await using behind = await watched(plain());
    const { target, proxy } = behind;
    const host = new URL(plain().virtualHostTarget('any').endpoint ?? '').hostname;
    const endpoint = proxy.address.replace('127.0.0.1', host);
    for (const usePathStyle of [false, true]) {
      const store = await openFor({ ...target, endpoint, usePathStyle }, plain().credentials);
      await upload(store, `${usePathStyle}.snap`, small);
      expect(await stored(plain(), target.bucket, `${usePathStyle}.snap`)).toEqual(small);
    }
    const urls = proxy.requests.map(({ headers, path }) => `${headers.host?.split(':')[0]}${path}`);
    expect([...new Set(urls)].sort()).toEqual(
      [`${target.bucket}.${host}/false.snap`, `${host}/${target.bucket}/true.snap`].sort(),
    );
  });

  test('TUNE-1: parts are stored in the size of partSize', async () => {
    const server = plain();
    const target = server.target(await server.newBucket(), { partSize: 6 * MIB });
    await upload(await openFor(target, server.credentials), 'one.snap', content);
    expect(await partSizes(server, target.bucket, 'one.snap')).toEqual([6 * MIB, 6 * MIB, 5]);
  });

  test.each([1, 2, 3])('TUNE-2: with concurrency %i as many parts are on their way', async (concurrency) => {
    await using behind = await watched(plain());
    // Long enough on their way to meet each other.
    behind.proxy.inject({ when: isPart, request: throttle(20 * MIB) });
    const store = await openFor({ ...behind.target, concurrency }, plain().credentials);
    await upload(store, 'one.snap', Buffer.concat([content, content]));
    const parts = behind.proxy.requests.filter(isPart);
    expect(parts).toHaveLength(5);
    expect(Math.max(...parts.map(({ atOnce }) => atOnce))).toBe(concurrency);
    expect(store.parallel.parts).toBe(concurrency);
  });
});

describe('identity', () => {
  test('S3-3: accessKeyId and secretAccessKey sign the requests', async () => {
    await using behind = await watched(plain());
    expect(Object.keys(plain().credentials)).toEqual(['accessKeyId', 'secretAccessKey']);
    await upload(await openFor(behind.target, plain().credentials), 'one.snap', small);
    expect(scopes(behind.proxy)).toEqual([expect.stringMatching(/^test-root\//)]);
  });

  test('S3-4: a sessionToken goes with temporary credentials', async () => {
    const server = plain();
    const target = server.target(await server.newBucket());
    const temporary = await server.temporaryCredentials('s3:*');
    await upload(await openFor(target, temporary), 'one.snap', small);
    expect(await stored(server, target.bucket, 'one.snap')).toEqual(small);
    const refused = await openFor(target, without(temporary, 'sessionToken'));
    await expect(refused.begin('two.snap', neverAborted)).rejects.toMatchObject({ code: 'store-login' });
  });

  test("S3-5: the Secret's region wins over the target's", async () => {
    await using behind = await watched(plain());
    const store = await openFor(
      { ...behind.target, region: 'eu-west-1' },
      { ...plain().credentials, region: 'eu-north-1' },
    );
    await store.head('any', neverAborted);
    expect(scopes(behind.proxy)).toEqual([expect.stringContaining('/eu-north-1/s3/')]);
  });

  test('S3-6: a private authority is trusted when caCert names it, and only then', async () => {
    const target = secure().target(await secure().newBucket());
    const keys = without(secure().credentials, 'caCert');
    const distrustful = await openFor(target, keys);
    await expect(distrustful.head('any', neverAborted)).rejects.toMatchObject({ code: 'store-unreachable' });
    const store = await openFor(target, { ...keys, caCert: (await authority()).pem });
    await upload(store, 'one.snap', small);
    expect(await stored(secure(), target.bucket, 'one.snap')).toEqual(small);
  });

  test('S3-7: roleArn is taken with the web identity of the pod, without a credentials Secret', async () => {
    await using behind = await watched(plain());
    process.env['AWS_WEB_IDENTITY_TOKEN_FILE'] = await temporaryFile('token', await plain().webIdentityToken());
    process.env['AWS_ENDPOINT_URL_STS'] = plain().address;
    const store = await openFor({ ...behind.target, roleArn: plain().roleArn }, {});
    await upload(store, 'one.snap', small);
    expect(await stored(plain(), behind.target.bucket, 'one.snap')).toEqual(small);
    expect(behind.proxy.requests.every(({ headers }) => 'x-amz-security-token' in headers)).toBe(true);
  });

  test('STS is reached through the proxy and with the CA of the store', async () => {
    const ca = await Authority.create('CA of STS');
    await using sts = await TlsFront.start(plain().address, ca);
    await using proxy = await ForwardProxy.start();
    process.env['AWS_WEB_IDENTITY_TOKEN_FILE'] = await temporaryFile('token', await plain().webIdentityToken());
    process.env['AWS_ENDPOINT_URL_STS'] = sts.address;
    const target = plain().target(await plain().newBucket(), { roleArn: plain().roleArn });
    await using store = await openFor({ ...target, proxy: proxy.address() }, { caCert: ca.pem });
    await expect(store.head('any', neverAborted)).resolves.toBeUndefined();
    expect([...proxy.destinations]).toEqual([sts, plain()].map(({ address }) => new URL(address).host));
    await using other = await openFor(target, {});
    await expect(other.head('any', neverAborted)).rejects.toThrow(/unknown authority|unable to get local issuer/);
  });

  test('head works with permission to list but not to read', async () => {
    const server = plain();
    const target = server.target(await server.newBucket());
    await upload(await openFor(target, server.credentials), 'one.snap.more', small);
    const store = await openFor(target, await server.temporaryCredentials('s3:ListBucket'));
    await expect(store.head('one.snap', neverAborted)).resolves.toBeUndefined();
    await expect(store.head('one.snap.more', neverAborted)).resolves.toMatchObject({ bytes: small.length });
  });

  test('permission to write is enough for a verified backup', async () => {
    const server = plain();
    const target = server.target(await server.newBucket());
    const store = await openFor(target, await server.temporaryCredentials('s3:PutObject'));
    await expect(upload(store, 'one.snap', content)).resolves.toMatchObject({
      provenBy: expect.stringContaining('crc32 of the whole object'),
    });
  });

  test('refuses a role together with keys, and keys that are incomplete', async () => {
    const target = plain().target('any');
    await expect(openFor({ ...target, roleArn: 'arn:any' }, plain().credentials)).rejects.toMatchObject({
      code: 'config',
      message: expect.stringMatching(/^target\.roleArn: /),
    });
    await expect(openFor(target, { accessKeyId: 'any' })).rejects.toMatchObject({
      code: 'config',
      message: 'credentials: secretAccessKey is missing',
    });
  });

  test('ends soon after an abort while credentials are being fetched', async () => {
    const controller = new AbortController();
    await using silent = await LocalServer.start(() => controller.abort(new Error('interrupted by the test')));
    process.env['AWS_WEB_IDENTITY_TOKEN_FILE'] = await temporaryFile('token', 'any');
    process.env['AWS_ENDPOINT_URL_STS'] = silent.address;
    const store = await openFor(plain().target('any', { roleArn: 'arn:any' }), {});
    await expect(store.begin('one.snap', controller.signal)).rejects.toThrow('interrupted by the test');
  });
});

describe('faults', () => {
  test('a part that breaks off, is damaged, refused or left without a response is sent again', async () => {
    await using behind = await watched(plain());
    const { proxy, target } = behind;
    proxy.inject({ when: isPart, request: cutAfter(3 * MIB), times: 1 });
    proxy.inject({ when: isPart, request: flipByte(1_000), times: 1 });
    proxy.inject({ when: isPart, respondWith: { status: 503 }, times: 1 });
    proxy.inject({ when: isPart, request: stallAfter(MIB), times: 1 });
    await upload(await openWithFastRetries(target, plain().credentials, 2_000), 'one.snap', content);
    expect(await stored(plain(), target.bucket, 'one.snap')).toEqual(content);
  });

  test('a lost response to the completion does not make a backup fail, nor a second one', async () => {
    await using behind = await watched(plain());
    behind.proxy.inject({ when: isCompletion, response: cutAfter(0), times: 1 });
    const store = await openWithFastRetries(behind.target, plain().credentials);
    await expect(upload(store, 'one.snap', content)).resolves.toMatchObject({ parts: 3 });
  });

  test('a lost response to a small object is settled by its content', async () => {
    await using behind = await watched(plain());
    const store = await openWithFastRetries(behind.target, plain().credentials);
    behind.proxy.inject({ when: ({ method }) => method === 'PUT', response: cutAfter(0), times: 1 });
    await store.putNew('one.json', Buffer.from('mine'), neverAborted);
    expect((await stored(plain(), behind.target.bucket, 'one.json'))?.toString()).toBe('mine');
  });

  test('an abort while a part is on its way leaves no parts behind', async () => {
    await using behind = await watched(plain());
    behind.proxy.inject({ when: isPart, request: stallAfter(MIB) });
    const store = await openFor(behind.target, plain().credentials);
    const controller = new AbortController();
    const begun = await store.begin('one.snap', controller.signal);
    await begun.write(content);
    const committing = begun.commit();
    void until('a part is on its way', () => behind.proxy.requests.some(isPart)).then(() =>
      controller.abort(new Error('interrupted by the test')),
    );
    await expect(committing).rejects.toThrow('interrupted by the test');
    await expect(begun.abort()).resolves.toBeUndefined();
    const all = new ListMultipartUploadsCommand({ Bucket: behind.target.bucket });
    // MinIO may show one for a moment that it has just removed.
    await until('no part is left', async () => (await plain().client.send(all)).Uploads === undefined);
  });

  test.each([
    ['http', plain],
    ['https', secure],
  ])('a slow network over %s is not taken for silence', async (_scheme, server) => {
    await using behind = await watched(server());
    behind.proxy.inject({ when: isPart, request: throttle(1.5 * MIB) });
    const target = { ...behind.target, partSize: 12 * MIB };
    // A part takes 8 s; a busy machine may pause for a second or two.
    const store = await openFor(target, server().credentials, 5_000);
    await upload(store, 'one.snap', content);
    expect(behind.proxy.requests.filter(isPart)).toHaveLength(2);
  });
});

describe('other stores than AWS', () => {
  const notImplemented = { status: 501, body: '<Error><Code>NotImplemented</Code></Error>' };

  test('without a checksum of the whole object the parts are verified by MD5', async () => {
    await using behind = await watched(plain());
    const knowsChecksum = ({ headers }: SeenRequest): boolean => 'x-amz-checksum-algorithm' in headers;
    behind.proxy.inject({ when: knowsChecksum, respondWith: notImplemented });
    const store = await openFor(behind.target, plain().credentials);
    await expect(upload(store, 'one.snap', content)).resolves.toMatchObject({
      provenBy: expect.stringMatching(/^md5 of every part/),
    });
    expect(behind.proxy.requests.filter(isCreation)).toHaveLength(2);
  });

  test('without conditional writes an object is still not replaced', async () => {
    await using behind = await watched(plain());
    behind.proxy.inject({ when: ({ headers }) => 'if-none-match' in headers, respondWith: notImplemented });
    const store = await openFor(behind.target, plain().credentials);
    await upload(store, 'one.snap', small);
    const second = upload(store, 'one.snap', Buffer.from('second'));
    await expect(second).rejects.toMatchObject({ code: 'object-exists' });
    expect(await stored(plain(), behind.target.bucket, 'one.snap')).toEqual(small);
  });
});

describe('messages', () => {
  test.each([
    ['AuthorizationHeaderMalformed', '<Region>eu-west-1</Region>', 'config', 'in region eu-west-1, not in us-east-1'],
    ['ExpiredToken', '', 'store-login', 'the temporary credentials have expired'],
    ['AccessDenied', '', 'store-forbidden', 'access denied (s3:ListBucket)'],
  ])('%s is explained', async (code, more, expected, message) => {
    await using behind = await watched(plain());
    const status = code === 'AccessDenied' ? 403 : 400;
    behind.proxy.inject({ respondWith: { status, body: `<Error><Code>${code}</Code>${more}</Error>` } });
    const store = await openFor(behind.target, plain().credentials);
    await expect(Array.fromAsync(store.list('', neverAborted))).rejects.toMatchObject({
      code: expected,
      message: expect.stringContaining(message),
    });
  });

  test('a web page is not taken for an empty bucket', async () => {
    await using console = await LocalServer.start((_request, response) => {
      response.setHeader('content-type', 'text/html').end('<html><title>Console</title></html>');
    });
    const store = await openFor(plain().target('any', { endpoint: console.address }), plain().credentials);
    await expect(Array.fromAsync(store.list('', neverAborted))).rejects.toMatchObject({
      code: 'store-failed',
      hint: expect.stringContaining('target.endpoint'),
    });
  });
});
