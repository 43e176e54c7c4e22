import '../servers/loopback-names.ts';
import { randomBytes } from 'node:crypto';
import { text } from 'node:stream/consumers';
import { describe, expect, test } from '@jest/globals';
import type { Upload } from '../../src/stores/store.ts';
import { type BodyFault, stallAfter, throttle } from '../faults/body-faults.ts';
import type { SeenRequest } from '../faults/proxy.ts';
import { LocalServer } from '../servers/local-server.ts';
import { MinioServer } from '../servers/minio.ts';
import { shared } from '../servers/shared.ts';
import { until } from '../servers/until.ts';
import { anyKey, neverAborted, openFor, openWithFastRetries, upload } from './backups.ts';
import { freshEnvironment } from './environment.ts';
import { type Watched, watched } from './watched.ts';

/** What other stores than AWS and MinIO do: a proxy before a real MinIO responds as they would. */

/** One part: S3 gets every snapshot as a multipart upload. */
const content = randomBytes(20_000);

freshEnvironment();
const server = shared(() => MinioServer.start());

const isPut = ({ method }: SeenRequest): boolean => method === 'PUT';
const isCompletion = ({ method, query }: SeenRequest): boolean => method === 'POST' && query.has('uploadId');
const isHead = ({ method }: SeenRequest): boolean => method === 'HEAD';
const isListOfUploads = ({ method, query }: SeenRequest): boolean => method === 'GET' && query.has('uploads');
/** What the requests deleted: `object` or `upload`. */
const deletions = (requests: readonly SeenRequest[]): string[] =>
  requests
    .filter(({ method }) => method === 'DELETE')
    .map(({ query }) => (query.has('uploadId') ? 'upload' : 'object'));

describe('Ceph: an upload that is still there after its object was made', () => {
  test('is not aborted as stale, which would delete the data of the object', async () => {
    await using behind = await watched(server());
    const { proxy, target } = behind;
    const store = await openFor(target, server().credentials);
    await upload(store, 'ns/one.snap', content);
    const left = '<Key>ns/one.snap</Key><UploadId>left</UploadId><Initiated>2026-01-01T00:00:00Z</Initiated>';
    const list = `<ListMultipartUploadsResult><Upload>${left}</Upload></ListMultipartUploadsResult>`;
    proxy.inject({ when: isListOfUploads, respondWith: { status: 200, body: list } });
    expect(await store.abortStaleUploads('ns/', new Date(), neverAborted, anyKey)).toEqual({
      ended: [],
      finished: ['ns/one.snap'],
    });
    expect(deletions(proxy.requests)).toEqual([]);
  });

  test('is ended only after its object was removed, by a run that aborts', async () => {
    await using behind = await watched(server());
    const begun = await interruptedCompletion(behind);
    await expect(begun.abort()).resolves.toBeUndefined();
    expect(deletions(behind.proxy.requests)).toEqual(['object', 'upload']);
    const store = await openFor(behind.target, server().credentials);
    expect(await store.head('one.snap', neverAborted)).toBeUndefined();
  });

  test('stays with its object if the owner of the object is unknown', async () => {
    await using behind = await watched(server());
    const begun = await interruptedCompletion(behind);
    behind.proxy.inject({ when: isHead, respondWith: { status: 200, headers: { etag: '"odd"' } } });
    await expect(begun.abort()).resolves.toMatchObject({ code: 'object-exists' });
    expect(deletions(behind.proxy.requests)).toEqual([]);
  });

  /** An upload whose run was interrupted when the object was made, before the response came. */
  async function interruptedCompletion({ proxy, target }: Watched): Promise<Upload> {
    const controller = new AbortController();
    const store = await openFor(target, server().credentials);
    const begun = await store.begin('one.snap', controller.signal);
    await begun.write(content);
    proxy.inject({ when: isCompletion, response: stallAfter(0) });
    const committing = expect(begun.commit()).rejects.toThrow('interrupted by the test');
    await until('the object is made', () => store.head('one.snap', neverAborted));
    controller.abort(new Error('interrupted by the test'));
    await committing;
    return begun;
  }
});

test('an upload that is listed and gone keeps no other from being aborted', async () => {
  await using behind = await watched(server());
  const store = await openFor(behind.target, server().credentials);
  const left = await store.begin('ns/left.snap', neverAborted);
  const isAbort = ({ method }: SeenRequest): boolean => method === 'DELETE';
  const body = '<Error><Code>NoSuchUpload</Code></Error>';
  behind.proxy.inject({ when: isAbort, respondWith: { status: 404, body }, times: 1 });
  expect(await store.abortStaleUploads('ns/', new Date(Date.now() + 3_600_000), neverAborted, anyKey)).toMatchObject({
    ended: [],
  });
  await left.abort();
});

describe('Backblaze B2 and Cloudflare R2', () => {
  test.each([400, 501])('may refuse requests for checksums (%i)', async (status) => {
    await using behind = await watched(server());
    const wantsChecksum = ({ headers }: SeenRequest): boolean => 'x-amz-checksum-mode' in headers;
    behind.proxy.inject({ when: wantsChecksum, respondWith: { status } });
    const store = await openFor(behind.target, server().credentials);
    await store.putNew('one.json', Buffer.from('{}'), neverAborted);
    await expect(upload(store, 'one.snap', content)).resolves.toMatchObject({ bytes: content.length });
  });
});

describe('Ceph before 20 and SeaweedFS', () => {
  test('take a trial upload that s3:PutObject alone cannot abort', async () => {
    await using behind = await watched(server());
    const body = '<InitiateMultipartUploadResult><UploadId>trial</UploadId></InitiateMultipartUploadResult>';
    const isTrial = ({ headers }: SeenRequest): boolean => 'x-amz-checksum-algorithm' in headers;
    behind.proxy.inject({ when: isTrial, respondWith: { status: 200, body } });
    const store = await openFor(behind.target, await server().temporaryCredentials('s3:PutObject'));
    await expect(upload(store, 'one.snap', content)).resolves.toMatchObject({
      provenBy: expect.stringMatching(/^md5 of every part/),
    });
  });
});

describe('Ceph 16', () => {
  test('completes an upload with an empty ETag, which needs no download', async () => {
    await using behind = await watched(server());
    const emptyETag: BodyFault = {
      changesLength: true,
      async *apply(body) {
        yield Buffer.from((await text(body)).replace(/<ETag>.*<\/ETag>/, '<ETag></ETag>'));
      },
    };
    behind.proxy.inject({ when: isCompletion, response: emptyETag });
    const store = await openFor({ ...behind.target, checksum: 'MD5' }, server().credentials);
    expect((await upload(store, 'one.snap', Buffer.from('data'))).provenBy).toMatch(/^md5 of every part/);
    expect(behind.proxy.requests.filter(({ method }) => method === 'GET')).toEqual([]);
  });

  test('takes + in a tag literally, so a space is sent as %20', async () => {
    await using behind = await watched(server());
    const store = await openFor({ ...behind.target, tags: { team: 'a b+c' } }, server().credentials);
    await store.putNew('one.json', Buffer.from('{}'), neverAborted);
    expect(behind.proxy.requests.find(isPut)?.headers['x-amz-tagging']).toBe('team=a%20b%2Bc');
  });

  test('refuses an unknown storage class without naming it', async () => {
    await using behind = await watched(server());
    const body = '<Error><Code>InvalidArgument</Code></Error>';
    behind.proxy.inject({
      when: ({ headers }) => 'x-amz-storage-class' in headers,
      respondWith: { status: 400, body },
    });
    const store = await openFor({ ...behind.target, storageClass: 'COLD' }, server().credentials);
    await expect(store.begin('one.snap', neverAborted)).rejects.toMatchObject({
      code: 'config',
      message: expect.stringMatching(/^target.storageClass: .* COLD/),
    });
  });
});

describe('an incomplete list', () => {
  const page = (more: string): string =>
    `<ListBucketResult><IsTruncated>true</IsTruncated>${more}<Contents><Key>old</Key></Contents></ListBucketResult>`;

  test.each([
    ['is empty', ''],
    ['is another document', '<Status><Ok>true</Ok></Status>'],
    ['names no next page', page('')],
    ['names the same page again', page('<NextContinuationToken>same</NextContinuationToken>')],
  ])('of objects fails if it %s', async (_what, body) => {
    await using behind = await watched(server());
    behind.proxy.inject({ respondWith: { status: 200, body } });
    const store = await openFor(behind.target, server().credentials);
    await expect(Array.fromAsync(store.list('', neverAborted))).rejects.toMatchObject({
      code: 'store-failed',
    });
  });

  test('of uploads is not requested for ever', async () => {
    await using behind = await watched(server());
    const body = '<ListMultipartUploadsResult><IsTruncated>true</IsTruncated></ListMultipartUploadsResult>';
    behind.proxy.inject({ respondWith: { status: 200, body } });
    const store = await openFor(behind.target, server().credentials);
    await expect(store.abortStaleUploads('', new Date(), neverAborted, anyKey)).rejects.toMatchObject({
      code: 'store-failed',
    });
  });
});

describe('an endpoint whose host name begins with the bucket', () => {
  const refusal = { code: 'config', hint: expect.stringContaining('Remove the bucket from target.endpoint') };
  const below = ({ target }: Watched, domain: string): typeof target => ({
    ...target,
    endpoint: target.endpoint?.replace('127.0.0.1', `${target.bucket}.${domain}`),
  });

  test('gets no write if it is the host name of the bucket', async () => {
    await using behind = await watched(server());
    const store = await openFor(below(behind, 'minio.test'), server().credentials);
    await expect(store.begin('one.snap', neverAborted)).rejects.toMatchObject(refusal);
    await expect(store.putNew('one.json', Buffer.from('{}'), neverAborted)).rejects.toMatchObject(refusal);
    expect(behind.proxy.requests.filter(({ method }) => method !== 'GET')).toEqual([]);
  });

  test('gets no snapshot from credentials that may not list', async () => {
    await using behind = await watched(server());
    const store = await openFor(below(behind, 'minio.test'), await server().temporaryCredentials('s3:PutObject'));
    await expect(store.begin('one.snap', neverAborted)).rejects.toMatchObject(refusal);
    expect(behind.proxy.requests.filter(isPut)).toEqual([]);
  });

  test.each(['s3:*', 's3:PutObject'])('works with %s if the store only has a similar name', async (action) => {
    await using behind = await watched(server());
    const store = await openFor(below(behind, 'other.test'), await server().temporaryCredentials(action));
    await expect(upload(store, 'one.snap', Buffer.from('data'))).resolves.toMatchObject({ bytes: 4 });
  });
});

test("a slow network is no timeout while the kernel's buffer drains", async () => {
  await using behind = await watched(server());
  // The kernel accepts most of the part at once, and needs more than twice the timeout to deliver it.
  behind.proxy.inject({ when: isPut, request: throttle(450_000) });
  const store = await openFor(behind.target, server().credentials, 3_000);
  await upload(store, 'one.snap', randomBytes(3 * 2 ** 20));
  expect(behind.proxy.requests.filter(isPut)).toHaveLength(1);
});

test('Google Cloud Storage calls its empty responses to uploads web pages', async () => {
  await using behind = await watched(server());
  const headers = { 'content-type': 'text/html; charset=UTF-8', etag: '"any"' };
  behind.proxy.inject({ when: isPut, respondWith: { status: 200, headers } });
  const store = await openFor(behind.target, server().credentials);
  await expect(store.putNew('one.json', Buffer.from('{}'), neverAborted)).resolves.toBeUndefined();
});

test('the 409 of AWS during another write of the key is retried', async () => {
  await using behind = await watched(server());
  const body = '<Error><Code>ConditionalRequestConflict</Code></Error>';
  behind.proxy.inject({ when: isPut, respondWith: { status: 409, body }, times: 1 });
  const store = await openWithFastRetries(behind.target, server().credentials);
  await store.putNew('one.json', Buffer.from('{}'), neverAborted);
  await expect(store.head('one.json', neverAborted)).resolves.toMatchObject({ bytes: 2 });
});

test('the agent of EKS Pod Identity, which starts after the first pods of a node, is waited for', async () => {
  let requests = 0;
  await using agent = await LocalServer.start((_request, response) => {
    // The SDK itself tries four times in a row.
    if ((requests += 1) <= 6) response.writeHead(503).end();
    else response.end(JSON.stringify({ ...keys, Expiration: new Date(Date.now() + 3_600_000) }));
  });
  const { accessKeyId: AccessKeyId, secretAccessKey: SecretAccessKey } = server().credentials;
  const keys = { AccessKeyId, SecretAccessKey, Token: '' };
  Object.assign(process.env, {
    AWS_CONTAINER_CREDENTIALS_FULL_URI: agent.address,
    AWS_EC2_METADATA_DISABLED: 'true',
    AWS_CONFIG_FILE: '/dev/null',
    AWS_SHARED_CREDENTIALS_FILE: '/dev/null',
  });
  const store = await openWithFastRetries(server().target(await server().newBucket()), {});
  await store.putNew('one.json', Buffer.from('{}'), neverAborted);
  expect(requests).toBe(7);
});
