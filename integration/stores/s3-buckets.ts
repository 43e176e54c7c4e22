import { PutObjectCommand } from '@aws-sdk/client-s3';
import type { Right } from '../../simulation/store/memory-store.ts';
import type { ObjectStore } from '../../src/stores/store.ts';
import { FaultProxy } from '../faults/proxy.ts';
import type { MinioServer } from '../servers/minio.ts';
import { openWithFastRetries } from './backups.ts';
import { PART_SIZE } from './contract.ts';
import { newBucket, openInMemory } from './in-memory.ts';

/** A new S3 bucket, real or in memory, and what can go wrong with it. */
export interface TestBucket extends AsyncDisposable {
  /** A new client. The default is all rights. */
  open(rights?: readonly Right[]): Promise<ObjectStore>;
  /** From now on, connections are refused. */
  stop(): Promise<void>;
  /** From now on, there is no room for another byte. */
  fill(): Promise<void>;
  /** From now on, it responds to requests for this missing key as AWS does to a client that may not list. */
  hideMissing(key: string): void;
}

/** Makes a bucket: a plain one, one with versions, or one with a lock of 30 days. */
export type NewTestBucket = (protection?: 'versions' | 'lock') => Promise<TestBucket>;

const ACTIONS: Readonly<Record<Right, readonly string[]>> = {
  list: [
    's3:ListBucket',
    's3:ListBucketVersions',
    's3:ListBucketMultipartUploads',
    's3:GetBucketVersioning',
    's3:GetBucketObjectLockConfiguration',
  ],
  read: ['s3:GetObject', 's3:GetObjectVersion'],
  write: ['s3:PutObject', 's3:AbortMultipartUpload', 's3:ListMultipartUploadParts'],
  delete: ['s3:DeleteObject'],
};

/** Buckets of a real MinIO, each behind its own proxy. */
export function bucketsOf(server: () => MinioServer): NewTestBucket {
  return async (protection) => {
    const minio = server();
    const name = await (protection ? minio.newProtectedBucket(protection) : minio.newBucket());
    const resources = new AsyncDisposableStack();
    const proxy = resources.use(await FaultProxy.start(minio.address));
    const target = minio.target(name, { endpoint: proxy.address, partSize: PART_SIZE });
    return {
      open: async (rights) => {
        const actions = rights?.flatMap((right) => ACTIONS[right]);
        const credentials = actions ? await minio.temporaryCredentials(...actions) : minio.credentials;
        return openWithFastRetries(target, credentials);
      },
      stop: () => resources.disposeAsync(),
      fill: () => setQuota(minio, name, 1),
      hideMissing: (key) =>
        proxy.inject({
          when: ({ path }) => path === `/${name}/${key}`,
          respondWith: { status: 403, body: '<Error><Code>AccessDenied</Code></Error>' },
        }),
      [Symbol.asyncDispose]: () => resources.disposeAsync(),
    };
  };
}

/** Buckets of the simulation, set to behave as MinIO where that differs from AWS. */
export const bucketsInMemory: NewTestBucket = (protection) => {
  const bucket = newBucket(protection === 'lock' ? { lockDays: 30 } : { isVersioned: protection !== undefined });
  bucket.showsMissingKeys = true;
  return Promise.resolve({
    open: (rights) => Promise.resolve(openInMemory(bucket, rights && { rights })),
    stop: () => Promise.resolve(void (bucket.isDown = true)),
    fill: () => Promise.resolve(void (bucket.isFull = true)),
    hideMissing: () => void (bucket.showsMissingKeys = false),
    [Symbol.asyncDispose]: () => Promise.resolve(),
  });
};

/**
 * Sets the quota of a bucket. MinIO's admin API takes S3's signature, so the SDK sends the request as if it wrote an
 * object.
 */
async function setQuota({ client }: MinioServer, bucket: string, bytes: number): Promise<void> {
  const Body = JSON.stringify({ quota: bytes, size: bytes, quotatype: 'hard' });
  const command = new PutObjectCommand({ Bucket: 'minio', Key: 'admin/v3/set-bucket-quota', Body });
  command.middlewareStack.add(
    (next) => (args) => {
      Object.assign(args.request as object, { query: { bucket } });
      return next(args);
    },
    { step: 'build' },
  );
  await client.send(command);
}
