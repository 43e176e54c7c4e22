import https from 'node:https';
import {
  CreateBucketCommand,
  PutBucketVersioningCommand,
  PutObjectLockConfigurationCommand,
  S3Client,
} from '@aws-sdk/client-s3';
import type { TargetInput } from '../../src/api/target.ts';
import { newBucketName, type Reach, type StoreServer } from './store-server.ts';

/** The administrator's credentials of every S3 server here. */
export const KEYS = { accessKeyId: 'test-root', secretAccessKey: 'test-root-secret' };

/** What all servers with the S3 API have in common. */
export class S3Server implements StoreServer {
  readonly name: string;
  readonly address: string;
  readonly credentials: Readonly<Record<string, string>>;
  /** A client that may do everything, to look at what the server really has. */
  readonly client: S3Client;
  readonly #resource: AsyncDisposable;

  /** @param product the server's name, such as `MinIO` */
  constructor(product: string, { address, ca, resource }: Reach) {
    this.name = `${product} over ${ca ? 'https' : 'http'}`;
    this.address = address;
    this.credentials = { ...KEYS, ...(ca && { caCert: ca }) };
    // The SDK writes into what it is given.
    const credentials = { ...KEYS };
    this.client = new S3Client({ ...this.clientSettings(), credentials, forcePathStyle: true });
    this.#resource = resource;
  }

  async newBucket(name = newBucketName()): Promise<string> {
    await this.client.send(new CreateBucketCommand({ Bucket: name }));
    return name;
  }

  /** A bucket with versioning, or with a lock of 30 days in compliance mode. */
  async newProtectedBucket(protection: 'versions' | 'lock'): Promise<string> {
    const Bucket = newBucketName();
    await this.client.send(
      new CreateBucketCommand({ Bucket, ...(protection === 'lock' && { ObjectLockEnabledForBucket: true }) }),
    );
    if (protection === 'versions') await this.enableVersioning(Bucket);
    else {
      const Rule = { DefaultRetention: { Mode: 'COMPLIANCE', Days: 30 } } as const;
      await this.client.send(
        new PutObjectLockConfigurationCommand({
          Bucket,
          ObjectLockConfiguration: { ObjectLockEnabled: 'Enabled', Rule },
        }),
      );
    }
    return Bucket;
  }

  async enableVersioning(Bucket: string): Promise<void> {
    await this.client.send(new PutBucketVersioningCommand({ Bucket, VersioningConfiguration: { Status: 'Enabled' } }));
  }

  target(bucket: string, overrides: Partial<TargetInput> = {}): TargetInput {
    return { provider: 's3', endpoint: this.address, bucket, usePathStyle: true, ...overrides };
  }

  async [Symbol.asyncDispose](): Promise<void> {
    this.client.destroy();
    await this.#resource[Symbol.asyncDispose]();
  }

  /** How a client of the AWS SDK reaches this server. */
  protected clientSettings(): {
    endpoint: string;
    region: string;
    requestHandler: { httpsAgent: https.Agent };
  } {
    const { caCert } = this.credentials;
    return {
      endpoint: this.address,
      region: 'us-east-1',
      requestHandler: { httpsAgent: new https.Agent({ ...(caCert && { ca: caCert }) }) },
    };
  }
}
