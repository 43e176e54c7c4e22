import { ListObjectsV2Command, PutObjectCommand, S3Client } from '@aws-sdk/client-s3';
import { describe, expect, jest, test } from '@jest/globals';
import { borrow } from '../../src/base/borrow.ts';
import { randomBytes } from 'node:crypto';
import { mkdir, writeFile } from 'node:fs/promises';
import { dirname, join } from 'node:path';
import { buffer } from 'node:stream/consumers';
import type { TargetInput } from '../../src/api/target.ts';
import type { ObjectInfo, ObjectStore, Upload } from '../../src/stores/store.ts';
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
import { until } from '../servers/until.ts';
import { anyKey, openFor, openWithFastRetries, neverAborted, upload, without } from './backups.ts';
import { signatureFor } from './sas.ts';
import { testUploadsWithoutStartTime } from './seaweedfs-uploads.ts';
import { watched } from './watched.ts';

const MIB = 2 ** 20;
/** Two full parts and a bit. */
const CONTENT = randomBytes(10 * MIB + 12_345);
/** Just enough for one part to be sent before the commit. */
const ONE_PART = CONTENT.subarray(0, 5 * MIB + 1);
const SMALL = CONTENT.subarray(0, 12_345);

interface Kind {
  readonly name: string;
  readonly start: () => Promise<StoreServer>;
  /** Credentials of the right form that the server does not know; without them it checks none. */
  readonly wrongCredentials?: Readonly<Record<string, string>>;
  /** Whether abandoned uploads can be seen and ended. */
  readonly listsUploads: boolean;
  /** Whether an administrator's write creates a bucket that is missing. */
  readonly createsBuckets?: boolean;
  /** Lists `ns/cluster/` in pages of 10, and counts the requests. Without it, the server's own pages of 1,000 are filled. */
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

describe.each(KINDS)('ObjectStore: $name', (kind) => {
  const { name, start, wrongCredentials, listsUploads, createsBuckets, inSmallPages } = kind;
  const server = start === startSeaweedFs ? seaweedFs : shared(start);

  /** A store with a bucket of its own. */
  async function fresh(overrides: Partial<TargetInput> = {}): Promise<ObjectStore> {
    const target = server().target(await server().newBucket(), { partSize: 5 * MIB, ...overrides });
    return openFor(target, server().credentials);
  }

  async function toMissingBucket(): Promise<ObjectStore> {
    return openFor(server().target(`${await server().newBucket()}-gone`), server().credentials);
  }

  test('KEY-3: reports no protection for a new bucket', async () => {
    await using store = await fresh();
    const expected = { s3: 'nothing', gcs: 'nothing', azure: 'unknown', file: undefined }[store.provider];
    const protection = await store.protection?.(neverAborted);
    expect([protection?.kind, protection?.needs]).toEqual([expected, undefined]);
  });

  test('shows an object only after its commit, and gives back what was written', async () => {
    const store = await fresh();
    const begun = await store.begin('ns/one.snap', neverAborted);
    await begun.write(CONTENT);
    expect(await keys(store)).toEqual([]);
    expect(await store.head('ns/one.snap', neverAborted)).toBeUndefined();

    const stored = await begun.commit();
    expect(stored).toMatchObject({ key: 'ns/one.snap', bytes: CONTENT.length, parts: 3 });
    expect(stored.provenBy).not.toBe('');
    expect(await store.head('ns/one.snap', neverAborted)).toMatchObject({ bytes: CONTENT.length });
    expect(await content(store, 'ns/one.snap')).toEqual(CONTENT);
  });

  test('lets a read end after its beginning, and gives the whole object to the next one', async () => {
    const store = await fresh();
    await upload(store, 'one.snap', ONE_PART);
    const run = new AbortController();
    for await (const chunk of (await store.read('one.snap', run.signal)).chunks) {
      expect(chunk.equals(ONE_PART.subarray(0, chunk.length))).toBe(true);
      break;
    }
    run.abort();
    expect((await content(store, 'one.snap')).equals(ONE_PART)).toBe(true);
  });

  test('leaves nothing of an aborted upload', async () => {
    const store = await fresh();
    const begun = await store.begin('ns/one.snap', neverAborted);
    await begun.write(ONE_PART);
    await expect(begun.abort()).resolves.toBeUndefined();
    expect(await keys(store)).toEqual([]);
  });

  test('ends a write soon after its signal is aborted, with the reason, and can clean up after it', async () => {
    const store = await fresh();
    const controller = new AbortController();
    const begun = await store.begin('ns/one.snap', controller.signal);
    const writing = fill(begun);
    const reason = new Error('interrupted by the test');
    setImmediate(() => controller.abort(reason));
    await expect(writing).rejects.toBe(reason);
    await expect(begun.abort()).resolves.toBeUndefined();
    expect(await keys(store)).toEqual([]);
  });

  test('never replaces an object', async () => {
    const store = await fresh();
    await upload(store, 'one.snap', SMALL);
    await store.putNew('one.json', Buffer.from('first'), neverAborted);
    const taken = { code: 'object-exists' };
    await expect(upload(store, 'one.snap', Buffer.from('second'))).rejects.toMatchObject(taken);
    await expect(store.putNew('one.snap', Buffer.from('second'), neverAborted)).rejects.toMatchObject(taken);
    await expect(store.putNew('one.json', Buffer.from('second'), neverAborted)).rejects.toMatchObject(taken);
    expect(await content(store, 'one.snap')).toEqual(SMALL);
    expect((await content(store, 'one.json')).toString()).toBe('first');
  });

  test('lets one of two writers win a race for a key, and keeps what that one wrote', async () => {
    const store = await fresh();
    const race = ['one', 'two'].map(async (text) => {
      const begun = await store.begin('raced.snap', neverAborted);
      await begun.write(Buffer.from(text));
      return { begun, text };
    });
    const results = await Promise.allSettled(
      (await Promise.all(race)).map(async ({ begun, text }) => {
        try {
          await begun.commit();
          return text;
        } catch (error) {
          await begun.abort();
          throw error;
        }
      }),
    );
    const won = results.filter((result) => result.status === 'fulfilled').map(({ value }) => value);
    const lost = results.filter((result) => result.status === 'rejected');
    expect(lost).toEqual([
      { status: 'rejected', reason: expect.objectContaining({ code: 'object-exists' }) as unknown },
    ]);
    expect([(await content(store, 'raced.snap')).toString()]).toEqual(won);
  });

  test('takes keys with unusual characters as they are', async () => {
    const store = await fresh();
    const names = ['a b', 'a+b', 'a%20b', 'a&b=c', 'ü/é/日本', "it's", '(1)', 'x;y', 'a~b', 'q?x#y'].sort();
    for (const name of names) await store.putNew(name, Buffer.from(name), neverAborted);
    expect((await keys(store)).sort()).toEqual(names);
    for (const name of names) expect((await content(store, name)).toString()).toBe(name);
    await upload(store, 'großes Objekt + 1%.snap', ONE_PART);
    expect(await store.head('großes Objekt + 1%.snap', neverAborted)).toMatchObject({
      bytes: ONE_PART.length,
    });
  });

  test('deletes one object and no other, and does not mind one that is gone', async () => {
    const store = await fresh();
    for (const key of ['a', 'a.json', 'b']) await store.putNew(key, Buffer.from(key), neverAborted);
    await store.delete('a', neverAborted);
    await store.delete('a', neverAborted);
    await store.delete('never/was/there', neverAborted);
    expect(await keys(store)).toEqual(['a.json', 'b']);
  });

  test('lists nothing in an empty bucket and below an unused prefix', async () => {
    const store = await fresh();
    expect(await keys(store)).toEqual([]);
    expect(await keys(store, 'unused/prefix/')).toEqual([]);
  });

  test('aborts old uploads below the prefix, and leaves young ones and those of others', async () => {
    const store = await fresh();
    const left = await store.begin('ours/left.snap', neverAborted);
    const others = await store.begin('others/busy.snap', neverAborted);
    for (const begun of [left, others]) await begun.write(ONE_PART);
    const [past, future] = [-1, 1].map((hours) => new Date(Date.now() + hours * 3_600_000)) as [Date, Date];
    expect(await store.abortStaleUploads('ours/', past, neverAborted, anyKey)).toEqual({
      ended: [],
      finished: [],
    });
    // Azure knows of an upload, and SeaweedFS of its age, only when its first part has arrived.
    const aborted = async (): Promise<readonly string[] | false> => {
      const { ended } = await store.abortStaleUploads('ours/', future, neverAborted, (key) =>
        key.endsWith('.snap'),
      );
      return (!listsUploads || ended.length > 0) && ended;
    };
    const foreign = await store.begin('ours/foreign.tar', neverAborted);
    await foreign.write(ONE_PART);
    expect(await until('the upload is aborted', aborted)).toEqual(listsUploads ? ['ours/left.snap'] : []);
    await others.commit();
    expect(await content(store, 'others/busy.snap')).toEqual(ONE_PART);
    await left.abort();
    await foreign.commit();
    expect(await content(store, 'ours/foreign.tar')).toEqual(ONE_PART);
    await store.delete('ours/foreign.tar', neverAborted);
    expect(await keys(store)).toEqual(['others/busy.snap']);
  });

  test('reports a missing object or bucket', async () => {
    const store = await fresh();
    await expect(content(store, 'none.snap')).rejects.toMatchObject({ code: 'object-missing' });
    const nowhere = await toMissingBucket();
    await expect(keys(nowhere)).rejects.toMatchObject({ code: 'bucket-missing' });
  });

  if (createsBuckets) {
    test('keeps what is written to a missing bucket, which the server creates', async () => {
      const store = await toMissingBucket();
      await upload(store, 'one.snap', SMALL);
      expect((await content(store, 'one.snap')).equals(SMALL)).toBe(true);
    });
  } else {
    test('refuses to write to a missing bucket', async () => {
      const nowhere = await toMissingBucket();
      const missing = { code: 'bucket-missing' };
      await expect(nowhere.begin('one.snap', neverAborted)).rejects.toMatchObject(missing);
      await expect(nowhere.putNew('one.json', Buffer.from('x'), neverAborted)).rejects.toMatchObject(missing);
    });
  }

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
    test('lists three pages of objects in order, and none from beside the prefix', async () => {
      const bucket = await server().newBucket();
      const length = 2 * (inSmallPages ? 10 : 1_000) + 1;
      const wanted = Array.from({ length }, (_, i) => `ns/cluster/${String(i).padStart(5, '0')}.json`);
      const foreign = ['a', 'ns/cluste', 'ns/cluster-2/1.json', 'ns/cluster.json', 'ns/clusters/1.json', 'z'];
      const before = Date.now();
      await all([...foreign, ...wanted].reverse(), await fastWriter(server(), bucket));
      const pages = await inSmallPages?.(server(), bucket);
      if (pages) expect(pages.requests).toBe(3);
      const found = pages?.found ?? (await listCluster(server().target(bucket), server().credentials));
      expect(found.map(({ key }) => key)).toEqual(wanted);
      expect(found.every(({ key, bytes }) => bytes === key.length)).toBe(true);
      // The store's clock is this machine's here; some report full seconds only.
      expect(found.every(({ modified }) => modified.getTime() >= before - 2_000)).toBe(true);
    }, 600_000);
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
      const object = CONTENT.subarray(0, 2.5 * MIB);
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

describe('SeaweedFS, which lists uploads without their start time', () => {
  testUploadsWithoutStartTime(seaweedFs);
});

test('reports a refused connection, for every store that has an address', async () => {
  const gone = await LocalServer.start(() => undefined);
  await gone[Symbol.asyncDispose]();
  const endpoint = gone.address;
  const stores = [
    openWithFastRetries(
      { provider: 's3', bucket: 'any', endpoint },
      { accessKeyId: 'a', secretAccessKey: 'b' },
    ),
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

async function keys(store: ObjectStore, prefix = ''): Promise<string[]> {
  const found: ObjectInfo[] = await Array.fromAsync(store.list(prefix, neverAborted));
  return found.map(({ key }) => key);
}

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

async function content(store: ObjectStore, key: string): Promise<Buffer> {
  const { bytes, chunks } = await store.read(key, neverAborted);
  const read = await buffer(chunks);
  expect(read).toHaveLength(bytes);
  return read;
}

/** Writes until it is aborted. */
async function fill(begun: Upload): Promise<never> {
  for (;;) await begun.write(CONTENT);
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
