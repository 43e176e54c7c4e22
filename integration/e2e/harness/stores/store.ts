import { gzipSync } from 'node:zlib';
import {
  DeleteBucketCommand,
  ListMultipartUploadsCommand,
  ListPartsCommand,
  type MultipartUpload,
} from '@aws-sdk/client-s3';
import type { TargetInput } from '../../../../src/api/target.ts';
import { type Desired, desired } from '../../../../src/kube/apply.ts';
import { Secret } from '../../../../src/kube/kinds.ts';
import type { ObjectInfo, ObjectStore } from '../../../../src/stores/store.ts';
import { AzuriteServer } from '../../../servers/azurite.ts';
import { FakeGcsServer } from '../../../servers/fake-gcs.ts';
import { MinioServer } from '../../../servers/minio.ts';
import type { Reach, StoreServer } from '../../../servers/store-server.ts';
import { neverAborted, openFor } from '../../../stores/backups.ts';
import { NamespaceAccess } from '../access.ts';
import type { SpecInput } from '../managed.ts';
import { bucketService, PORTS, SERVICES } from './manifests.ts';
import { sharedStores } from './start.ts';

/** The stores in the cluster, by what `spec.backup.target.provider` calls them: for `describe.each`. */
export const PROVIDERS = ['s3', 'gcs', 'azure'] as const;
/** One of {@link PROVIDERS}. */
export type StoreProvider = (typeof PROVIDERS)[number];

/**
 * A store that runs in the cluster: pods reach it by {@link target}, and this process looks into it. All suites share
 * it, each with buckets of its own. It speaks https, and S3 finds a bucket by its host name, as AWS does.
 */
export class StoreInCluster implements StoreServer {
  readonly name: string;
  readonly address: string;
  readonly credentials: Readonly<Record<string, string>>;
  readonly #provider: StoreProvider;
  readonly #space: NamespaceAccess;
  /** The same store as this process reaches it. */
  readonly #local: StoreServer;

  private constructor(provider: StoreProvider, space: NamespaceAccess, local: StoreServer) {
    // The bucket comes before the name of the namespace.
    const host = provider === 's3' ? space.name : `${SERVICES[provider]}.${space.name}`;
    this.name = local.name;
    this.address = `https://${host}.svc`;
    this.credentials = local.credentials;
    this.#provider = provider;
    this.#space = space;
    this.#local = local;
  }

  /** Resolves when the store is ready. */
  static async open(provider: StoreProvider): Promise<StoreInCluster> {
    const { namespace, ca, azureAccountKey } = sharedStores();
    const space = await NamespaceAccess.to(namespace);
    const service = SERVICES[provider];
    await space.untilReady(service);
    const forward = await space.forward(service, PORTS[provider]);
    const reach: Reach = { address: `https://${forward.host}`, ca, resource: forward };
    const local = {
      s3: () => new MinioServer(reach),
      gcs: () => new FakeGcsServer(reach),
      azure: () => new AzuriteServer(reach, azureAccountKey),
    }[provider]();
    return new StoreInCluster(provider, space, local);
  }

  /** Where it runs. */
  get namespace(): string {
    return this.#space.name;
  }

  async newBucket(name?: string): Promise<string> {
    const bucket = await this.#local.newBucket(name);
    if (this.#provider === 's3') await this.connect(bucket);
    return bucket;
  }

  target(bucket: string, overrides: Partial<TargetInput> = {}): TargetInput {
    return this.#local.target(bucket, { endpoint: this.address, usePathStyle: false, ...overrides });
  }

  /** The Secret for `spec.backup.target.credentialsSecretRef`. */
  secret(name: string): Desired {
    return desired(Secret, { metadata: { name }, stringData: this.credentials });
  }

  /**
   * `spec.backup` of a cluster in `space`, with a new bucket here. Its credentials become a Secret that is named like
   * the provider.
   */
  async backupFrom(space: NamespaceAccess): Promise<NonNullable<SpecInput['backup']>> {
    await space.apply(this.secret(this.#provider));
    const target = { ...this.target(await this.newBucket()), credentialsSecretRef: { name: this.#provider } };
    return { jwtAuthRole: 'backup', target } as NonNullable<SpecInput['backup']>;
  }

  /** Everything in a bucket, as the store lists it. */
  objects(bucket: string): Promise<ObjectInfo[]> {
    return this.#inside(bucket, (store) => Array.fromAsync(store.list('', neverAborted)));
  }

  /** The bytes of an object. */
  content(bucket: string, key: string): Promise<Buffer> {
    return this.#inside(bucket, (store) => contentOf(store, key));
  }

  /** Makes an S3 bucket keep what is deleted from now on. */
  enableVersioning(bucket: string): Promise<void> {
    if (!(this.#local instanceof MinioServer)) throw new Error(`${this.name} has no versions`);
    return this.#local.enableVersioning(bucket);
  }

  /** Deletes every object in a bucket. */
  async empty(bucket: string): Promise<void> {
    const objects = await this.objects(bucket);
    await this.#inside(bucket, (store) => Promise.all(objects.map(({ key }) => store.delete(key, neverAborted))));
  }

  /** Deletes a bucket of MinIO with everything in it. */
  async destroy(bucket: string): Promise<void> {
    if (!(this.#local instanceof MinioServer)) throw new Error('only buckets of MinIO can be destroyed');
    await this.empty(bucket);
    await this.#local.client.send(new DeleteBucketCommand({ Bucket: bucket }));
  }

  /** Takes the host name of an S3 bucket away, as if its provider were gone. */
  async cutOff(bucket: string): Promise<void> {
    await this.#space.kubectl('delete', 'service', bucket);
  }

  /** Gives an S3 bucket its host name, also after {@link cutOff}. */
  async connect(bucket: string): Promise<void> {
    await this.#space.apply(bucketService(this.#space.name, bucket));
  }

  /** Stores a backup again as a script would: under any key, gzipped once more, and without a manifest. */
  copyAsForeign(bucket: string, key: string, foreignKey: string): Promise<void> {
    return this.#inside(bucket, async (store) =>
      store.putNew(foreignKey, gzipSync(await contentOf(store, key)), neverAborted),
    );
  }

  /** Changes one byte of an object, by default in its middle. */
  damage(bucket: string, key: string, position?: number): Promise<void> {
    return this.#inside(bucket, async (store) => {
      const content = await contentOf(store, key);
      const at = position ?? content.length >> 1;
      content.writeUInt8(content.readUInt8(at) ^ 1, at);
      await store.delete(key, neverAborted);
      await store.putNew(key, content, neverAborted);
    });
  }

  async #inside<T>(bucket: string, work: (store: ObjectStore) => Promise<T>): Promise<T> {
    const store = await openFor(this.#local.target(bucket), this.credentials);
    try {
      return await work(store);
    } finally {
      store.close();
    }
  }

  /** The number of uploaded parts of each multipart upload in an S3 bucket: running, abandoned or just completed. */
  async looseParts(bucket: string): Promise<ReadonlyMap<string, number>> {
    if (!(this.#local instanceof MinioServer)) throw new Error(`${this.name} does not list parts`);
    const { client } = this.#local;
    const partsOf = async ({ Key, UploadId = '' }: MultipartUpload): Promise<[string, number]> => {
      try {
        const { Parts = [] } = await client.send(new ListPartsCommand({ Bucket: bucket, Key, UploadId }));
        return [UploadId, Parts.length];
      } catch (error) {
        // MinIO lists an upload for a moment after its end.
        if ((error as Error).name === 'NoSuchUpload') return [UploadId, 0];
        throw error;
      }
    };
    const { Uploads = [] } = await client.send(new ListMultipartUploadsCommand({ Bucket: bucket }));
    return new Map(await Promise.all(Uploads.map(partsOf)));
  }

  async [Symbol.asyncDispose](): Promise<void> {
    await this.#local[Symbol.asyncDispose]();
    await this.#space[Symbol.asyncDispose]();
  }
}

async function contentOf(store: ObjectStore, key: string): Promise<Buffer> {
  const { chunks } = await store.read(key, neverAborted);
  return Buffer.concat(await Array.fromAsync(chunks, (chunk) => Buffer.from(chunk)));
}
