import http from 'node:http';
import https from 'node:https';
import { type Bucket, type File, Storage } from '@google-cloud/storage';
import { gaxios, PassThroughClient } from 'google-auth-library';
import { sliced } from '../common/connection.ts';
import { Requests } from '../common/requests.ts';
import type { StoreTransport } from '../common/transport.ts';
import type { GcsIdentity } from './credentials.ts';
import { GcsErrorResponse, GOOGLE_CLOUD, readJson } from './failure.ts';

/** Where the API is unless the target names an endpoint. */
export const GOOGLE = new URL('https://storage.googleapis.com');

/** The API's response to a part of an upload when more is to come. */
export const INCOMPLETE = 308;

/** The metadata of an object, as far as it is used here. Numbers come as text. */
export interface GcsObject {
  readonly name: string;
  readonly size: string;
  readonly generation: string;
  readonly timeCreated: string;
  readonly crc32c?: string;
}

/** What {@link GcsRequests} need to know. */
export interface GcsRequestsOptions {
  readonly endpoint: URL;
  readonly bucket: string;
  /** The project that pays for requests, instead of the bucket's. */
  readonly project: string | undefined;
  /** The key that encrypts what is written, instead of the bucket's. */
  readonly kmsKey: string | undefined;
  readonly identity: GcsIdentity;
  readonly transport: StoreTransport;
}

/** Passes each request of the library to {@link GcsRequests.send}. */
class Client extends PassThroughClient {
  readonly #send: <T>(options: gaxios.GaxiosOptions) => Promise<gaxios.GaxiosResponse<T>>;

  constructor(send: <T>(options: gaxios.GaxiosOptions) => Promise<gaxios.GaxiosResponse<T>>) {
    super();
    this.#send = send;
  }

  override request<T>(options: gaxios.GaxiosOptions): Promise<gaxios.GaxiosResponse<T>> {
    return this.#send<T>(options);
  }
}

/**
 * The requests to one bucket through Google's own library.
 *
 * They are sent from here: to the endpoint of the target and no other, with the credentials of the target, and over
 * connections that fail when they are silent (docs/decisions/0011-googles-library.md).
 */
export class GcsRequests extends Requests {
  readonly #options: GcsRequestsOptions;
  readonly #agent: http.Agent;
  readonly #gaxios = new gaxios.Gaxios();
  /** False once the store has refused to bill the project of the target or of the credentials. */
  #mayBill = true;

  constructor(options: GcsRequestsOptions) {
    const { endpoint, bucket, transport } = options;
    const uri = `gs://${bucket}`;
    const location = `${uri}${endpoint.origin === GOOGLE.origin ? '' : ` at ${endpoint.origin}`}`;
    super({ uri, location, dialect: GOOGLE_CLOUD, transport });
    this.#options = options;
    this.#agent = transport.agentFor(endpoint);
  }

  /** The bucket, for requests that end with `signal`: the methods of the library accept none. */
  bucket(signal: AbortSignal): Bucket {
    const storage = new Storage({
      apiEndpoint: this.#options.endpoint.origin,
      authClient: new Client((request) => this.send(request, signal)),
      // Otherwise uploads to an endpoint that is not Google's would bypass that client.
      useAuthWithCustomEndpoint: true,
      // Without one the library queries several servers for it, and nothing here needs it.
      projectId: 'unused',
      // `run` retries, which also covers the service that provides the identity.
      retryOptions: { autoRetry: false },
    });
    return storage.bucket(this.#options.bucket);
  }

  /** An object that does not exist yet, for the request that creates it. */
  newFile(key: string, signal: AbortSignal): File {
    const { kmsKey } = this.#options;
    const preconditionOpts = { ifGenerationMatch: 0 };
    return this.bucket(signal).file(key, { preconditionOpts, ...(kmsKey && { kmsKeyName: kmsKey }) });
  }

  /**
   * Requests the content of an object, once.
   * @param from the generation, and the offset in it; without it, the whole live version
   */
  async download(
    key: string,
    signal: AbortSignal,
    from?: { readonly generation: string; readonly offset: number },
  ): Promise<http.IncomingMessage> {
    const { endpoint, bucket } = this.#options;
    const url = new URL(`/storage/v1/b/${bucket}/o/${encodeURIComponent(key)}?alt=media`, endpoint);
    if (from) url.searchParams.set('generation', from.generation);
    const headers = from?.offset ? { range: `bytes=${from.offset}-` } : {};
    return (await this.send<http.IncomingMessage>({ url, headers, responseType: 'stream' }, signal)).data;
  }

  /** Sends one request once. Rejects with a {@link GcsErrorResponse} or an error of the connection. */
  async send<T>(request: gaxios.GaxiosOptions, signal: AbortSignal): Promise<gaxios.GaxiosResponse<T>> {
    const billed = this.#mayBill;
    try {
      const adapter = (prepared: gaxios.GaxiosOptionsPrepared): Promise<gaxios.GaxiosResponse> =>
        this.#exchange(prepared, signal);
      return await this.#gaxios.request<T>({ ...request, agent: this.#agent, adapter });
    } catch (error) {
      // The library wraps every error that is not its own.
      const cause = (error as Error).cause ?? error;
      if (!billed || !isAboutProject(cause)) throw cause;
      // Only buckets with "Requester Pays" need a project. Without permission to bill it, others still work without
      // one.
      this.#mayBill = false;
      return this.send(request, signal);
    }
  }

  /** The token, and the project to bill: that of the target, else the quota project of the credentials. */
  async #identityHeaders(signal: AbortSignal): Promise<Record<string, string>> {
    const { 'x-goog-user-project': quotaProject, ...headers } = await this.#options.identity(signal);
    const project = this.#options.project ?? quotaProject;
    return this.#mayBill && project !== undefined ? { ...headers, 'x-goog-user-project': project } : headers;
  }

  async #exchange(request: gaxios.GaxiosOptionsPrepared, signal: AbortSignal): Promise<gaxios.GaxiosResponse> {
    const { method = 'GET', url, headers, body, responseType, validateStatus } = request;
    const identity = await this.#identityHeaders(signal);
    const response = await exchange(
      {
        method,
        // The API does not know the address by which a proxy or a private endpoint makes it available.
        url: new URL(`${url.pathname}${url.search}`, this.#options.endpoint),
        headers: {
          ...Object.fromEntries(headers),
          // The library requests compressed content, and a proxy might then compress a backup.
          'accept-encoding': 'identity',
          ...identity,
        },
        ...(body && { body: Buffer.isBuffer(body) ? body : Buffer.from(body as string) }),
        agent: this.#agent,
      },
      signal,
    );
    const status = response.statusCode ?? 0;
    if (!validateStatus?.(status)) throw await GcsErrorResponse.read(response);
    // Objects are described in responses to GET, and to the PUT that ends an upload.
    const mayBeEmpty = status === INCOMPLETE || !['GET', 'PUT'].includes(method);
    const data = responseType === 'stream' ? response : await readJson(response, mayBeEmpty);
    const received = Object.entries(response.headers).map(([name, value]): [string, string] => [name, String(value)]);
    return Object.assign(new Response(null, { status, headers: received }), { config: request, data });
  }
}

function isAboutProject(error: unknown): boolean {
  return error instanceof GcsErrorResponse && error.status === 403 && /serviceusage\.services\.use/.test(error.message);
}

interface HttpRequest {
  readonly method: string;
  readonly url: URL;
  readonly headers: http.OutgoingHttpHeaders;
  /** Is not copied: leave it unchanged until the response is read or the request has failed. */
  readonly body?: Buffer;
  readonly agent: http.Agent;
}

/**
 * Sends a request with node:https, because `fetch` copies each body first. Resolves as soon as the head of the response
 * has arrived, whatever its status.
 */
function exchange(
  { method, url, headers, body, agent }: HttpRequest,
  signal: AbortSignal,
): Promise<http.IncomingMessage> {
  return new Promise((resolve, reject) => {
    const request = (url.protocol === 'https:' ? https : http).request(url, {
      method,
      signal,
      agent,
      headers: { ...headers, 'content-length': body?.length ?? 0 },
    });
    request.on('error', reject);
    request.on('response', (response) => {
      // A refusal can arrive before the body is sent, and the rest of the body is then never read.
      response.on('end', () => {
        if (!request.writableFinished) request.destroy();
      });
      resolve(response);
    });
    if (body) sliced(body).pipe(request);
    else request.end();
  });
}
