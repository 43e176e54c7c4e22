import { randomBytes } from 'node:crypto';
import { text } from 'node:stream/consumers';
import {
  GetObjectTaggingCommand,
  HeadObjectCommand,
  type HeadObjectCommandOutput,
  PutObjectCommand,
  S3Client,
} from '@aws-sdk/client-s3';
import { afterEach, describe, expect, jest, test } from '@jest/globals';
import type { TargetInput } from '../../src/api/target.ts';
import type { ObjectStore } from '../../src/stores/store.ts';
import type { SeenRequest } from '../faults/proxy.ts';
import { LocalServer } from '../servers/local-server.ts';
import { KMS_KEY, MinioServer } from '../servers/minio.ts';
import { shared } from '../servers/shared.ts';
import { anyKey, neverAborted, openFor, upload } from './backups.ts';
import { freshEnvironment } from './environment.ts';
import { watched } from './watched.ts';

/** The options of a target for S3. */

/** One part: S3 gets every snapshot as a multipart upload. */
const content = randomBytes(20_000);

freshEnvironment();
const server = shared(() => MinioServer.start());

/** Writes a snapshot and a manifest as a backup does, and returns their bucket. */
async function written(options: Partial<TargetInput>): Promise<string> {
  const target = server().target(await server().newBucket(), options);
  const store = await openFor(target, server().credentials);
  await upload(store, 'one.snap', content);
  await store.putNew('one.snap.json', Buffer.from('{}'), neverAborted);
  return target.bucket;
}

const found = (Bucket: string, Key: string): Promise<HeadObjectCommandOutput> =>
  server().client.send(new HeadObjectCommand({ Bucket, Key }));

test.each<[Partial<TargetInput>, object]>([
  [{ serverSideEncryption: 'AES256' }, { ServerSideEncryption: 'AES256' }],
  [
    { serverSideEncryption: 'aws:kms', kmsKey: KMS_KEY },
    { ServerSideEncryption: 'aws:kms', SSEKMSKeyId: expect.stringContaining(KMS_KEY) },
  ],
  [{ kmsKey: KMS_KEY }, { ServerSideEncryption: 'aws:kms' }],
])('snapshot and manifest are encrypted as requested: %j', async (options, encryption) => {
  const bucket = await written(options);
  expect(await found(bucket, 'one.snap')).toMatchObject(encryption);
  expect(await found(bucket, 'one.snap.json')).toMatchObject(encryption);
});

describe('a store that ignores the requested encryption', () => {
  /** Opens a store whose requests lose their encryption headers before they are signed. */
  async function ignoring(options: Partial<TargetInput>): Promise<ObjectStore> {
    const send = Reflect.get(S3Client.prototype, 'send') as (...args: unknown[]) => Promise<unknown>;
    const store = await openFor(server().target(await server().newBucket(), options), server().credentials);
    jest.spyOn(S3Client.prototype, 'send').mockImplementation(function (this: S3Client, ...args: unknown[]) {
      this.middlewareStack.remove('addTargetOptions');
      return send.apply(this, args);
    } as never);
    return store;
  }

  afterEach(() => {
    jest.restoreAllMocks();
  });

  test.each<[Partial<TargetInput>, string]>([
    [{ serverSideEncryption: 'AES256' }, 'target.serverSideEncryption'],
    [{ kmsKey: 'k1' }, 'target.kmsKey'],
  ])('fails the write and keeps only what was there: %j', async (options, field) => {
    const store = await ignoring(options);
    const Bucket = store.location.split(/[/ ]/)[2];
    await server().client.send(new PutObjectCommand({ Bucket, Key: 'old.json', Body: 'old' }));
    const refusal = { code: 'config', message: expect.stringMatching(`^${field}: .* reports no encryption`) };
    await expect(upload(store, 'one.snap', Buffer.from('data'))).rejects.toMatchObject(refusal);
    await expect(store.putNew('one.json', Buffer.from('{}'), neverAborted)).rejects.toMatchObject(refusal);
    await expect(store.putNew('old.json', Buffer.from('old'), neverAborted)).rejects.toMatchObject({
      code: 'object-exists',
    });
    expect(await Array.fromAsync(store.list('', neverAborted))).toMatchObject([{ key: 'old.json' }]);
  });
});

test.each<Partial<TargetInput>>([{ serverSideEncryption: 'AES256' }, { kmsKey: KMS_KEY }])(
  's3:PutObject alone is enough to verify the encryption: %j',
  async (options) => {
    const target = server().target(await server().newBucket(), options);
    const store = await openFor(target, await server().temporaryCredentials('s3:PutObject'));
    await expect(upload(store, 'one.snap', Buffer.from('data'))).resolves.toMatchObject({ bytes: 4 });
    await expect(store.putNew('one.json', Buffer.from('{}'), neverAborted)).resolves.toBeUndefined();
  },
);

test('a bucket whose policy demands encryption gives a hint, and accepts backups with it', async () => {
  await using behind = await watched(server());
  const isNew = ({ method, query }: SeenRequest): boolean =>
    query.has('uploads') || (method === 'PUT' && !query.has('partNumber'));
  const lacks = (seen: SeenRequest): boolean =>
    isNew(seen) && seen.headers['x-amz-server-side-encryption'] !== 'AES256';
  const message =
    'User: arn:aws:iam::1:user/a is not authorized to perform: s3:PutObject on resource: "arn:aws:s3:::b/one.snap" ' +
    'with an explicit deny in a resource-based policy';
  const body = `<Error><Code>AccessDenied</Code><Message>${message}</Message></Error>`;
  behind.proxy.inject({ when: lacks, respondWith: { status: 403, body } });
  const refused = await openFor(behind.target, server().credentials);
  await expect(refused.begin('one.snap', neverAborted)).rejects.toMatchObject({
    message: expect.stringContaining('the bucket policy denies access (s3:PutObject)'),
    hint: expect.stringContaining('set target.serverSideEncryption'),
  });
  const store = await openFor({ ...behind.target, serverSideEncryption: 'AES256' }, server().credentials);
  await upload(store, 'one.snap', content);
  await store.putNew('one.snap.json', Buffer.from('{}'), neverAborted);
});

test('snapshots get the storage class, manifests stay in the default one', async () => {
  const bucket = await written({ storageClass: 'REDUCED_REDUNDANCY' });
  expect(await found(bucket, 'one.snap')).toMatchObject({ StorageClass: 'REDUCED_REDUNDANCY' });
  expect((await found(bucket, 'one.snap.json')).StorageClass).toBeUndefined();
});

test('snapshots and manifests are tagged', async () => {
  const Bucket = await written({ tags: { team: 'platform + security', path: 'a/b=c' } });
  for (const Key of ['one.snap', 'one.snap.json']) {
    const { TagSet = [] } = await server().client.send(new GetObjectTaggingCommand({ Bucket, Key }));
    expect(TagSet.map((tag) => `${tag.Key}: ${tag.Value}`).sort()).toEqual([
      'path: a/b=c',
      'team: platform + security',
    ]);
  }
});

test('requesterPays is sent with every request', async () => {
  await using behind = await watched(server());
  behind.proxy.inject({
    when: (seen) => !('x-amz-request-payer' in seen.headers),
    respondWith: { status: 403 },
  });
  const store = await openFor({ ...behind.target, requesterPays: true }, server().credentials);
  await upload(store, 'ns/one.snap', content);
  await store.putNew('ns/one.snap.json', Buffer.from('{}'), neverAborted);
  const abandoned = await store.begin('ns/two.snap', neverAborted);
  await expect(abandoned.abort()).resolves.toBeUndefined();
  await expect(Array.fromAsync((await store.read('ns/one.snap', neverAborted)).chunks)).resolves.toBeDefined();
  await expect(Array.fromAsync(store.list('ns/', neverAborted))).resolves.toHaveLength(2);
  await store.abortStaleUploads('ns/', new Date(), neverAborted, anyKey);
  await store.delete('ns/one.snap', neverAborted);
  expect(behind.proxy.requests.every(({ status }) => status !== 403)).toBe(true);
});

test('MD5 is for stores that fail on the checksum of the whole object', async () => {
  await using behind = await watched(server());
  const body = '<Error><Code>SomethingOdd</Code></Error>';
  const hasChecksum = ({ headers }: SeenRequest): boolean => 'x-amz-checksum-algorithm' in headers;
  behind.proxy.inject({ when: hasChecksum, respondWith: { status: 400, body } });
  const failing = await openFor(behind.target, server().credentials);
  await expect(failing.begin('one.snap', neverAborted)).rejects.toMatchObject({ code: 'store-failed' });
  const store = await openFor({ ...behind.target, checksum: 'MD5' }, server().credentials);
  await expect(upload(store, 'one.snap', content)).resolves.toMatchObject({
    provenBy: expect.stringMatching(/^md5 of every part/),
  });
});

describe('assumeRole', () => {
  const assumeRole = { roleArn: 'arn:aws:iam::2:role/backups', externalId: 'of-the-customer' };

  /** A token service as AWS has it: it gives the role to `who` only, and only for the external ID. */
  async function tokenService(who: string): Promise<LocalServer> {
    const { accessKeyId, secretAccessKey, sessionToken } = await server().temporaryCredentials('s3:*');
    const given =
      `<AccessKeyId>${accessKeyId}</AccessKeyId><SecretAccessKey>${secretAccessKey}</SecretAccessKey>` +
      `<SessionToken>${sessionToken}</SessionToken><Expiration>2099-01-01T00:00:00Z</Expiration>`;
    const good =
      `<AssumeRoleResponse><AssumeRoleResult><Credentials>${given}</Credentials>` +
      '</AssumeRoleResult></AssumeRoleResponse>';
    const bad =
      '<ErrorResponse><Error><Code>AccessDenied</Code><Message>not authorized to perform: ' +
      'sts:AssumeRole</Message></Error></ErrorResponse>';
    return LocalServer.start((request, response) => {
      void text(request).then((body) => {
        const form = new URLSearchParams(body);
        const isGood =
          form.get('RoleArn') === assumeRole.roleArn &&
          form.get('ExternalId') === assumeRole.externalId &&
          request.headers.authorization?.includes(`Credential=${who}/`);
        response.writeHead(isGood ? 200 : 403, { 'content-type': 'text/xml' }).end(isGood ? good : bad);
      });
    });
  }

  test('takes a role with the keys of the Secret and the external ID', async () => {
    const { credentials } = server();
    await using sts = await tokenService(credentials['accessKeyId'] ?? '');
    process.env['AWS_ENDPOINT_URL_STS'] = sts.address;
    await using behind = await watched(server());
    const store = await openFor({ ...behind.target, assumeRole }, credentials);
    await upload(store, 'one.snap', content);
    expect(behind.proxy.requests.every(({ headers }) => 'x-amz-security-token' in headers)).toBe(true);
    const { roleArn } = assumeRole;
    const refused = await openFor({ ...behind.target, assumeRole: { roleArn } }, credentials);
    await expect(refused.begin('two.snap', neverAborted)).rejects.toMatchObject({
      code: 'store-login',
      hint: expect.stringContaining(`Allow sts:AssumeRole on ${roleArn}`),
    });
  });

  test('takes a role as the pod that EKS Pod Identity knows', async () => {
    await using sts = await tokenService('of-the-pod');
    await using agent = await LocalServer.start((_request, response) => {
      const keys = { AccessKeyId: 'of-the-pod', SecretAccessKey: 'any', Token: 'any' };
      response.end(JSON.stringify({ ...keys, Expiration: new Date(Date.now() + 3_600_000) }));
    });
    Object.assign(process.env, {
      AWS_ENDPOINT_URL_STS: sts.address,
      AWS_CONTAINER_CREDENTIALS_FULL_URI: agent.address,
      AWS_EC2_METADATA_DISABLED: 'true',
      AWS_CONFIG_FILE: '/dev/null',
      AWS_SHARED_CREDENTIALS_FILE: '/dev/null',
    });
    const store = await openFor(server().target(await server().newBucket(), { assumeRole }), {});
    await expect(upload(store, 'one.snap', content)).resolves.toMatchObject({ bytes: content.length });
  });
});
