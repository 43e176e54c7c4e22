import { randomBytes } from 'node:crypto';
import { mkdir, writeFile } from 'node:fs/promises';
import { dirname, join } from 'node:path';
import { ListObjectsV2Command, PutObjectCommand, S3Client } from '@aws-sdk/client-s3';
import { describe, expect, jest, test } from '@jest/globals';
import { borrow } from '../../src/base/borrow.ts';
import type { ObjectInfo, ObjectStore } from '../../src/stores/store.ts';
import { cutAfter } from '../faults/body-faults.ts';
import { FaultProxy } from '../faults/proxy.ts';
import { AzuriteServer } from '../servers/azurite.ts';
import { FakeGcsServer } from '../servers/fake-gcs.ts';
import { Folder } from '../servers/folder.ts';
import { LocalServer } from '../servers/local-server.ts';
import { MinioServer } from '../servers/minio.ts';
import { S3Server } from '../servers/s3-server.ts';
import { startSeaweedFs } from '../servers/seaweedfs.ts';
import { shared } from '../servers/shared.ts';
import type { StoreServer } from '../servers/store-server.ts';
import { content, keys, neverAborted, openFor, openWithFastRetries, upload, without } from './backups.ts';
import { PART_SIZE, type Subject, testContract, testListing } from './contract.ts';
import { newBucket, openInMemory } from './in-memory.ts';
import { signatureFor } from './sas.ts';
import { testListingAfterDeletions } from './seaweedfs-listing.ts';
import { testUploadsWithoutStartTime } from './seaweedfs-uploads.ts';
import { watched } from './watched.ts';

const MIB = 2 ** 20;

interface Kind extends Pick<Subject, 'listsUploads' | 'createsBuckets'> {
  readonly name: string;
  readonly start: () => Promise<StoreServer>;
  /** Credentials of the right form that the server does not know; without them it checks none. */
  readonly wrongCredentials?: Readonly<Record<string, string>>;
  /**
   * Lists `ns/cluster/` in pages of 10, and counts the requests. Without it, the server's own pages of 1,000 are
   * filled.
   */
  readonly inSmallPages?: (server: StoreServer, bucket: string) => Promise<Pages>;
}

interface Pages {
  readonly found: ObjectInfo[];
  readonly requests: number;
}

const S3 = { wrongCredentials: { secretAccessKey: 'of another user' }, listsUploads: true };
const GCS = { listsUploads: false, inSmallPages: listThroughProxy({ maxResults: '10' }, () => ({})) };
const AZURE = {
  wrongCredentials: { accountKey: randomBytes(64).toString('base64') },
  listsUploads: true,
  // Unlike the key, a SAS does not sign the query.
  inSmallPages: listThroughProxy({ maxresults: '10' }, (server) => ({
    sasToken: signatureFor(server, 'rl', 'co'),
  })),
};

const KINDS: readonly Kind[] = [
  { name: 's3 over http', start: () => MinioServer.start(), ...S3 },
  { name: 's3 over https', start: () => MinioServer.start({ tls: true }), ...S3 },
  { name: 'gcs over http', start: () => FakeGcsServer.start(), ...GCS },
  { name: 'gcs over https', start: () => FakeGcsServer.start({ tls: true }), ...GCS },
  { name: 'azure over http', start: () => AzuriteServer.start(), ...AZURE },
  { name: 'azure over https', start: () => AzuriteServer.start({ tls: true }), ...AZURE },
  { name: 'file', start: () => Folder.start(), listsUploads: true },
  {
    name: 'SeaweedFS over http',
    start: startSeaweedFs,
    ...S3,
    createsBuckets: true,
    inSmallPages: listWithMaxKeys,
  },
];

// It accepts writes only some seconds after its start, so it starts first and is tested last.
const seaweedFs = shared(startSeaweedFs);

function testStore(subject: Subject): void {
  testContract(subject);

  test('KEY-3: reports no protection for a new bucket', async () => {
    await using store = await subject.fresh();
    const expected = { s3: 'nothing', gcs: 'nothing', azure: 'unknown', file: undefined }[store.provider];
    const protection = await store.protection?.(neverAborted);
    expect([protection?.kind, protection?.needs]).toEqual([expected, undefined]);
  });
}

describe.each(KINDS)('ObjectStore: $name', (kind) => {
  const { name, start, wrongCredentials, inSmallPages } = kind;
  const server = start === startSeaweedFs ? seaweedFs : shared(start);

  async function fresh(): Promise<ObjectStore> {
    const target = server().target(await server().newBucket(), { partSize: PART_SIZE });
    return openFor(target, server().credentials);
  }

  async function toMissingBucket(): Promise<ObjectStore> {
    return openFor(server().target(`${await server().newBucket()}-gone`), server().credentials);
  }

  testStore({ ...kind, fresh, toMissingBucket });

  if (wrongCredentials) {
    test('reports refused credentials', async () => {
      const target = server().target(await server().newBucket());
      const store = await openFor(target, { ...server().credentials, ...wrongCredentials });
      const refused = { code: 'store-login' };
      await expect(keys(store)).rejects.toMatchObject(refused);
      await expect(store.begin('one.snap', neverAborted)).rejects.toMatchObject(refused);
      await expect(store.putNew('one.json', Buffer.from('x'), neverAborted)).rejects.toMatchObject(refused);
    });
  }

  // Pages are the same over TLS.
  if (!name.endsWith('https')) {
    testListing(inSmallPages ? 10 : 1_000, async (written) => {
      const bucket = await server().newBucket();
      await all(written, await fastWriter(server(), bucket));
      const pages = await inSmallPages?.(server(), bucket);
      if (pages) expect(pages.requests).toBe(3);
      return pages?.found ?? (await listCluster(server().target(bucket), server().credentials));
    });
  }

  if (name.endsWith('https')) {
    test('reports a missing private CA, and how to provide it', async () => {
      const target = server().target(await server().newBucket());
      const store = await openFor(target, without(server().credentials, 'caCert'));
      await expect(keys(store)).rejects.toMatchObject({
        code: 'store-unreachable',
        message: expect.stringContaining('unknown authority'),
        hint: expect.stringContaining('caCert'),
      });
    });
  }

  if (name.endsWith('http')) {
    test('resumes a read where the connection broke', async () => {
      await using behind = await watched(server());
      const store = await openWithFastRetries(behind.target, server().credentials);
      const object = randomBytes(2.5 * MIB);
      await upload(store, 'one.snap', object);
      behind.proxy.inject({ when: ({ method }) => method === 'GET', response: cutAfter(MIB), times: 3 });
      expect(await content(store, 'one.snap')).toEqual(object);
      expect(behind.proxy.requests.filter(({ received }) => received === MIB).length).toBeGreaterThan(1);

      behind.proxy.inject({ when: ({ method }) => method === 'GET', response: cutAfter(MIB), times: 2 });
      const borrowed: Buffer[] = [];
      const { chunks } = await store.read('one.snap', AbortSignal.timeout(30_000));
      for await (const chunk of borrow(chunks)) borrowed.push(Buffer.from(chunk));
      expect(Buffer.concat(borrowed).equals(object)).toBe(true);
    });
  }
});

describe('ObjectStore: in memory', () => {
  testStore({
    fresh: () => Promise.resolve(openInMemory(newBucket())),
    toMissingBucket: () => Promise.resolve(openInMemory(Object.assign(newBucket(), { isMissing: true }))),
    listsUploads: true,
  });
  testListing(10, (written) => {
    const bucket = newBucket();
    for (const key of written) bucket.put(key, Buffer.from(key));
    return Array.fromAsync(openInMemory(bucket).list('ns/cluster/'));
  });
});

describe('SeaweedFS, which lists uploads without their start time', () => {
  testUploadsWithoutStartTime(seaweedFs);
});

describe('SeaweedFS with versions', () => {
  testListingAfterDeletions(async (change) => {
    const bucket = await seaweedFs().newProtectedBucket('versions');
    await change(await openFor(seaweedFs().target(bucket), seaweedFs().credentials));
    return (await listWithMaxKeys(seaweedFs(), bucket)).found;
  });
});

describe('a bucket in memory that lists as SeaweedFS with versions', () => {
  testListingAfterDeletions(async (change) => {
    const store = openInMemory(Object.assign(newBucket({ isVersioned: true }), { listingEndsAfter: 12 }));
    await change(store);
    return Array.fromAsync(store.list('ns/cluster/'));
  });
});

test('reports a refused connection, for every store that has an address', async () => {
  const gone = await LocalServer.start(() => undefined);
  await gone[Symbol.asyncDispose]();
  const endpoint = gone.address;
  const stores = [
    openWithFastRetries({ provider: 's3', bucket: 'any', endpoint }, { accessKeyId: 'a', secretAccessKey: 'b' }),
    openWithFastRetries({ provider: 'gcs', bucket: 'any', endpoint }, {}),
    openWithFastRetries(
      { provider: 'azure', bucket: 'any', endpoint, azure: { storageAccount: 'a' } },
      AZURE.wrongCredentials,
    ),
  ];
  await all(await Promise.all(stores), async (store) => {
    await expect(keys(store)).rejects.toMatchObject({
      code: 'store-unreachable',
      message: expect.stringContaining('connection refused'),
    });
  });
});

/** Writes objects that contain their own key, with the least work that the server allows. */
async function fastWriter(server: StoreServer, bucket: string): Promise<(key: string) => Promise<void>> {
  if (server instanceof S3Server) {
    return async (Key) => {
      await server.client.send(new PutObjectCommand({ Bucket: bucket, Key, Body: Key }));
    };
  }
  if (server instanceof Folder) {
    return async (key) => {
      await mkdir(dirname(join(bucket, key)), { recursive: true });
      await writeFile(join(bucket, key), key);
    };
  }
  const store = await openFor(server.target(bucket), server.credentials);
  return (key) => store.putNew(key, Buffer.from(key), neverAborted);
}

async function listCluster(...access: Parameters<typeof openFor>): Promise<ObjectInfo[]> {
  await using store = await openFor(...access);
  return await Array.fromAsync(store.list('ns/cluster/', neverAborted));
}

/** A proxy adds the page size to the query. */
function listThroughProxy(
  query: Record<string, string>,
  credentials: (server: StoreServer) => Record<string, string>,
): NonNullable<Kind['inSmallPages']> {
  return async (server, bucket) => {
    await using proxy = await FaultProxy.start(server.address);
    proxy.inject({ query });
    const found = await listCluster(server.target(bucket, { endpoint: proxy.address }), credentials(server));
    return { found, requests: proxy.requests.length };
  };
}

/** S3 signs the query, so the page size is added before that. */
async function listWithMaxKeys(server: StoreServer, bucket: string): Promise<Pages> {
  const send = Reflect.get(S3Client.prototype, 'send') as (...args: unknown[]) => Promise<unknown>;
  function withMaxKeys(this: S3Client, { input }: ListObjectsV2Command, options: unknown): Promise<unknown> {
    return send.call(this, new ListObjectsV2Command({ ...input, MaxKeys: 10 }), options);
  }
  using spy = jest.spyOn(S3Client.prototype, 'send').mockImplementation(withMaxKeys as never);
  const found = await listCluster(server.target(bucket), server.credentials);
  return { found, requests: spy.mock.calls.length };
}

/** Does `work` with each item, sixteen at a time. */
async function all<T>(items: readonly T[], work: (item: T) => Promise<void>): Promise<void> {
  const rest = items.values();
  await Promise.all(
    Array.from({ length: 16 }, async () => {
      for (const item of rest) await work(item);
    }),
  );
}
