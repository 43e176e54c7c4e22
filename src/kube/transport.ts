import type { OutgoingHttpHeaders } from 'node:http';
import type { Readable } from 'node:stream';
import { text } from 'node:stream/consumers';
import { Failure } from '../base/failure.ts';
import { sleep } from '../base/time.ts';
import type { Metrics } from '../telemetry/metrics.ts';
import { backoffDelay } from './backoff.ts';
import type { KubeConnection } from './connection.ts';
import { KubeFailure, type Status } from './failure.ts';
import { HttpClient, type HttpResponse } from './http.ts';
import { type ApiRequest, httpMethodOf } from './request.ts';
import { linesIn } from './watch.ts';

export interface TransportOptions {
  /** Sent as User-Agent. */
  readonly agent: string;
  readonly metrics?: Metrics | undefined;
  /** Called right before each request but a read is sent. It may throw a `Failure`. */
  readonly beforeWrite?: () => void;
}

/** Total attempts for a request with transient errors. */
const ATTEMPTS = 4;
const PAUSE_MS = { first: 250, longest: 5_000 };
/** The longest that a server may make us wait between two attempts, in milliseconds. */
export const LONGEST_RETRY_AFTER_MS = 30_000;
/** Milliseconds without data after which a response times out. */
const SILENCE_MS = 30_000;
/** Milliseconds without data after which a watch times out. Servers send a bookmark each minute. */
const WATCH_SILENCE_MS = 150_000;

/** Sends requests to the API server, and converts errors to failures. */
export class KubeTransport {
  readonly #connection: KubeConnection;
  readonly #options: TransportOptions;
  readonly #http = new HttpClient();

  constructor(connection: KubeConnection, options: TransportOptions) {
    this.#connection = connection;
    this.#options = options;
  }

  /** The response as JSON. Transient errors are retried. */
  async json(request: ApiRequest, signal?: AbortSignal): Promise<unknown> {
    for (let attempt = 1; ; attempt += 1) {
      try {
        const response = await this.#open(request, signal, SILENCE_MS);
        return JSON.parse(await text(response));
      } catch (error) {
        const failure = this.#failure(request, error, signal);
        const pause = resendDelay(request, failure, attempt);
        if (pause === undefined) throw failure;
        await sleep(pause, signal);
      }
    }
  }

  /**
   * A streaming response: resolves when it begins, then yields each line as parsed by `read`. It must be read to its
   * end or aborted. Errors are not retried.
   */
  async lines<T>(
    request: ApiRequest,
    signal: AbortSignal,
    read: (line: string) => T,
  ): Promise<AsyncGenerator<T, void>> {
    const response = await this.#open(request, signal, WATCH_SILENCE_MS);
    const failure = (error: unknown): Error => this.#failure(request, error, signal);
    return (async function* () {
      try {
        for await (const line of linesIn(response)) yield read(line);
      } catch (error) {
        throw failure(error);
      }
    })();
  }

  /** Closes all connections. */
  close(): void {
    this.#http.close();
  }

  /**
   * The response stream in UTF-8, which fails after `silence` milliseconds without data. Throws for an error status.
   */
  async #open(request: ApiRequest, signal: AbortSignal | undefined, silence: number): Promise<Readable> {
    const response = await this.#send(request, signal, silence).catch((error: unknown) => {
      this.#count(request, 0);
      throw this.#failure(request, error, signal);
    });
    const { status, headers, body } = response;
    this.#count(request, status);
    if (status < 300) return body;
    const refusal = statusIn(await text(body), headers['retry-after']);
    throw KubeFailure.refused(`${request.verb} ${request.about}`, refusal, status);
  }

  async #send(request: ApiRequest, signal: AbortSignal | undefined, timeout: number): Promise<HttpResponse> {
    const { headers: authorization, ...tls } = await this.#connection.credentials();
    const { method, type } = httpMethodOf(request.verb);
    const body = request.body === undefined ? undefined : Buffer.from(JSON.stringify(request.body));
    const headers: OutgoingHttpHeaders = {
      ...authorization,
      // The JWKS endpoint has its own content type.
      accept: 'application/json, */*;q=0.1',
      'user-agent': this.#options.agent,
    };
    if (body !== undefined) Object.assign(headers, { 'content-type': type, 'content-length': body.length });
    const outgoing = { url: this.#url(request), method, headers, body, tls, timeout, signal };
    if (method !== 'GET') this.#options.beforeWrite?.();
    return this.#connection.send?.(outgoing) ?? this.#http.send(outgoing);
  }

  #url({ path, query = {} }: ApiRequest): URL {
    // A server behind a gateway has a path of its own.
    const url = new URL(this.#connection.server.pathname.replace(/\/$/, '') + path, this.#connection.server);
    for (const [name, value] of Object.entries(query)) {
      if (value !== undefined) url.searchParams.set(name, String(value));
    }
    return url;
  }

  #failure(request: ApiRequest, error: unknown, signal: AbortSignal | undefined): KubeFailure {
    signal?.throwIfAborted();
    if (error instanceof KubeFailure) return error;
    if (error instanceof Failure) throw error;
    return KubeFailure.unreachable(`${request.verb} ${request.about}`, this.#connection.server, error);
  }

  #count({ verb }: ApiRequest, code: number): void {
    this.#options.metrics?.requests.inc({ verb, code: String(code) });
  }
}

/** The `Status` in an error response. A proxy may send another body. */
function statusIn(body: string, retryAfter: string | undefined): Status {
  const details = retryAfter === undefined ? {} : { details: { retryAfterSeconds: Number(retryAfter) || 1 } };
  try {
    return { ...(JSON.parse(body) as Status), ...details };
  } catch {
    return body.trim() === '' ? details : { message: body.trim().slice(0, 300), ...details };
  }
}

/**
 * Milliseconds to wait before a request is sent again, or undefined when it must not be.
 * A token may be refused in the moment of its rotation: that is tried once more, at once.
 */
export function resendDelay(
  { verb }: Pick<ApiRequest, 'verb'>,
  failure: Pick<KubeFailure, 'status' | 'retryable' | 'retryAfter'>,
  attempt: number,
): number | undefined {
  if (failure.status === 401 && attempt === 1) return 0;
  if (!failure.retryable || attempt === ATTEMPTS) return undefined;
  if (failure.retryAfter !== undefined) return Math.min(failure.retryAfter, LONGEST_RETRY_AFTER_MS);
  return httpMethodOf(verb).once ? undefined : backoffDelay(attempt, PAUSE_MS);
}
