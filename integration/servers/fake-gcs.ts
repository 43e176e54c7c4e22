import { resumableUploads } from '../../emulators/fake-gcs-server/proxy.ts';
import { IMAGES } from '../../emulators/images.ts';
import type { TargetInput } from '../../src/api/target.ts';
import { authority } from '../../src/base/testing/certificates.ts';
import { container } from './container.ts';
import { type HttpResponse, send } from './http.ts';
import { googleAccount } from './identities.ts';
import { LocalServer } from './local-server.ts';
import { newBucketName, type Reach, type StoreServer } from './store-server.ts';

const PORT = 4443;

/**
 * fake-gcs-server: the API of Google Cloud Storage, with our proxy in front of it (see there for why).
 *
 * It checks no credentials: what was sent is to be seen by a `FaultProxy` in between.
 */
export class FakeGcsServer implements StoreServer {
  readonly name: string;
  readonly address: string;
  readonly credentials: Readonly<Record<string, string>>;
  readonly #resource: AsyncDisposable;

  /** Wraps a running server and its proxy. */
  constructor({ address, ca, resource }: Reach) {
    this.name = `fake-gcs-server over ${ca ? 'https' : 'http'}`;
    this.address = address;
    // Without credentials, only http is taken for an emulator.
    this.credentials = ca ? { caCert: ca, 'credentials.json': googleAccount().keyFile } : {};
    this.#resource = resource;
  }

  static async start({ tls = false }: { readonly tls?: boolean } = {}): Promise<FakeGcsServer> {
    await using resources = new AsyncDisposableStack();
    const started = await container(IMAGES.fakeGcsServer, PORT, {
      path: '/_internal/healthcheck',
      tls: false,
    })
      .withEntrypoint(['fake-gcs-server'])
      .withCommand(['-scheme=http', `-port=${PORT}`, '-backend=memory', '-public-host=127.0.0.1', '-log-level=error'])
      .start();
    resources.use(started);
    const upstream = `http://127.0.0.1:${started.getMappedPort(PORT)}`;
    const proxy = resources.use(await LocalServer.start(resumableUploads(upstream, tls ? 'https' : 'http'), { tls }));
    const ca = tls ? (await authority()).pem : undefined;
    return new FakeGcsServer({ address: proxy.address, ca, resource: resources.move() });
  }

  async newBucket(name = newBucketName()): Promise<string> {
    const { status, body } = await this.request('POST', '/storage/v1/b?project=test', { name });
    if (status !== 200) throw new Error(`fake-gcs-server responded with ${status} to a new bucket: ${body.toString()}`);
    return name;
  }

  target(bucket: string, overrides: Partial<TargetInput> = {}): TargetInput {
    return { provider: 'gcs', endpoint: this.address, bucket, ...overrides };
  }

  /** Sends a request to the JSON API, and returns the response with any status. */
  request(method: string, path: string, body?: unknown): Promise<HttpResponse> {
    return send(`${this.address}${path}`, {
      method,
      body,
      headers: { 'content-type': 'application/json' },
      ca: this.credentials.caCert,
    });
  }

  async [Symbol.asyncDispose](): Promise<void> {
    await this.#resource[Symbol.asyncDispose]();
  }
}
