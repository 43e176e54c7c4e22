import { randomBytes } from 'node:crypto';
import {
  AccountSASPermissions,
  AccountSASResourceTypes,
  AccountSASServices,
  generateAccountSASQueryParameters,
  StorageSharedKeyCredential,
} from '@azure/storage-blob';
import { IMAGES } from '../../emulators/images.ts';
import type { TargetInput } from '../../src/api/target.ts';
import { authority } from '../../src/base/testing/certificates.ts';
import { container, copies, publishedAddress } from './container.ts';
import { type HttpResponse, send } from './http.ts';
import { newBucketName, type Reach, type StoreServer } from './store-server.ts';

const PORT = 10_000;
/** The one account of every Azurite here. */
export const ACCOUNT = 'testaccount';

/**
 * Azurite, Microsoft's own emulator of Azure Blob Storage.
 *
 * Over https it also takes tokens of Entra ID, whose signature it does not check (`--oauth basic`).
 */
export class AzuriteServer implements StoreServer {
  readonly name: string;
  readonly address: string;
  readonly account = ACCOUNT;
  readonly credentials: Readonly<Record<string, string>>;
  readonly #accountKey: string;
  readonly #resource: AsyncDisposable;

  /** Wraps a running server. */
  constructor({ address, ca, resource }: Reach, accountKey: string) {
    this.name = `Azurite over ${ca ? 'https' : 'http'}`;
    this.address = address;
    this.credentials = { accountKey, ...(ca && { caCert: ca }) };
    this.#accountKey = accountKey;
    this.#resource = resource;
  }

  static async start({ tls = false }: { readonly tls?: boolean } = {}): Promise<AzuriteServer> {
    const ca = tls ? await authority() : undefined;
    const certificate = await ca?.issue('localhost', '127.0.0.1');
    const accountKey = randomBytes(64).toString('base64');
    const secure = ['--cert', '/test/tls.crt', '--key', '/test/tls.key', '--oauth', 'basic'];
    const started = await container(IMAGES.azurite, PORT, { path: '/', tls, statuses: [400, 403] })
      .withEntrypoint(['azurite-blob'])
      .withCommand([
        ...['--blobHost', '0.0.0.0', '--blobPort', `${PORT}`, '--location', '/test/data'],
        ...['--skipApiVersionCheck', '--disableTelemetry', '--silent'],
        ...(certificate ? secure : []),
      ])
      .withUser('0')
      .withEnvironment({ AZURITE_ACCOUNTS: `${ACCOUNT}:${accountKey}` })
      .withCopyContentToContainer(
        copies({
          '/test/data/.keep': '',
          ...(certificate && { '/test/tls.crt': certificate.cert, '/test/tls.key': certificate.key }),
        }),
      )
      .start();
    const address = publishedAddress(started, PORT, tls);
    return new AzuriteServer({ address, ca: ca?.pem, resource: started }, accountKey);
  }

  /** The other form of credentials: one text with address, account and key. */
  get connectionString(): string {
    const [scheme] = this.address.split(':');
    return [
      `DefaultEndpointsProtocol=${scheme}`,
      `AccountName=${ACCOUNT}`,
      `AccountKey=${this.#accountKey}`,
      `BlobEndpoint=${this.address}/${ACCOUNT};`,
    ].join(';');
  }

  async newBucket(name = newBucketName()): Promise<string> {
    const { status, body } = await this.request('PUT', `${name}?restype=container`);
    if (status !== 201) throw new Error(`Azurite responded with ${status} to a new container: ${body.toString()}`);
    return name;
  }

  target(bucket: string, overrides: Partial<TargetInput> = {}): TargetInput {
    return {
      provider: 'azure',
      endpoint: this.address,
      bucket,
      azure: { storageAccount: ACCOUNT },
      ...overrides,
    };
  }

  /**
   * Sends a REST request as the account owner, and returns the response with any status.
   * @param path below the account, with its query: `container/key?comp=blocklist`
   */
  request(method: string, path: string, body?: unknown): Promise<HttpResponse> {
    const signature = generateAccountSASQueryParameters(
      {
        expiresOn: new Date(Date.now() + 3_600_000),
        permissions: AccountSASPermissions.parse('rwdlacup'),
        services: AccountSASServices.parse('b').toString(),
        resourceTypes: AccountSASResourceTypes.parse('sco').toString(),
      },
      new StorageSharedKeyCredential(ACCOUNT, this.#accountKey),
    );
    const joint = path.includes('?') ? '&' : '?';
    return send(`${this.address}/${ACCOUNT}/${path}${joint}${signature.toString()}`, {
      method,
      body,
      headers: { 'x-ms-blob-type': 'BlockBlob' },
      ca: this.credentials.caCert,
    });
  }

  async [Symbol.asyncDispose](): Promise<void> {
    await this.#resource[Symbol.asyncDispose]();
  }
}
