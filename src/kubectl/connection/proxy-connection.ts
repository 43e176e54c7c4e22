import { text } from 'node:stream/consumers';
import { commandForUser } from '../../advice/actions.ts';
import { Failure, messageOf } from '../../base/failure.ts';
import { untilAborted } from '../../base/time.ts';
import { parseTimeout } from '../../base/units.ts';
import { words } from '../../base/words.ts';
import type { KubeConnection, KubeCredentials } from '../../kube/connection.ts';
import { HttpClient, type HttpRequest, type HttpResponse } from '../../kube/http.ts';
import { asArguments, flagValue } from './global-flags.ts';
import { ProxyProcess } from './proxy-process.ts';
import type { KubeTarget } from './target.ts';

/** Milliseconds for the first response where a credential plugin may wait for the user to sign in. */
const LOGIN_TIMEOUT_MS = 600_000;

/** Sends requests through `kubectl proxy`, so that TLS, proxies and logins are exactly those of kubectl. */
export class ProxyConnection implements KubeConnection {
  /** The origin of the API server, for messages. kubectl adds the server's path. */
  readonly server: URL;
  readonly #target: KubeTarget;
  readonly #stop: AbortSignal;
  /** Milliseconds of `--request-timeout`; 0 is no limit. */
  readonly #timeout: number | undefined;
  readonly #http = new HttpClient();
  #proxy: ProxyProcess | undefined;
  #hasResponded = false;

  /**
   * @param stop ends all reads. A write ends only with its own signal, so that an interrupted command can clean up.
   * @throws {Failure} `config` for an invalid `--request-timeout`
   */
  constructor(target: KubeTarget, stop: AbortSignal) {
    this.server = new URL(new URL(target.server).origin);
    this.#target = target;
    this.#stop = stop;
    const timeout = flagValue(target.pinned, 'request-timeout')?.replace(/^\d+$/, '$&s');
    this.#timeout = timeout === undefined ? undefined : parseTimeout(timeout, '--request-timeout');
  }

  /** Returns no credentials: kubectl adds them. */
  credentials(): Promise<KubeCredentials> {
    return Promise.resolve({});
  }

  /**
   * Resolves when the response begins.
   * @throws {Failure} `config` if kubectl rejects its configuration, `kubernetes-unreachable` if the first request
   * fails
   */
  async send(request: HttpRequest): Promise<HttpResponse> {
    const signal = request.signal ?? (request.method === 'GET' ? this.#stop : undefined);
    const socketPath = await untilAborted(() => this.#socket(), signal);
    try {
      const response = await this.#forward({ ...request, tls: { socketPath }, signal });
      this.#hasResponded = true;
      return response;
    } catch (error) {
      signal?.throwIfAborted();
      if (this.#hasResponded) throw error;
      // Not retried: each attempt would run the login again.
      throw new Failure('kubernetes-unreachable', `${this.#target.server}: ${messageOf(error)}`, {
        hint: words`Check that ${commandForUser('showVersion', {})} reaches the server.`,
        cause: error,
      });
    }
  }

  /** Stops kubectl. */
  close(): void {
    this.#http.close();
    this.#proxy?.stop();
  }

  async #socket(): Promise<string> {
    // Ctrl-C and a hangup end kubectl as well, and the cleanup needs a new one.
    if (this.#proxy?.hasEnded !== false) {
      this.#proxy?.stop();
      this.#proxy = new ProxyProcess(asArguments(this.#target.pinned));
    }
    const { listening, socket } = this.#proxy;
    await listening;
    return socket;
  }

  async #forward(request: HttpRequest): Promise<HttpResponse> {
    const { pathname, search } = request.url;
    const mayPrompt = this.#target.hasLoginPlugin && !this.#hasResponded;
    const response = await this.#http.send({
      ...request,
      url: new URL(`http://localhost${pathname}${search}`),
      timeout: this.#timeout ?? (mayPrompt ? LOGIN_TIMEOUT_MS : request.timeout),
    });
    if (isProxyError(response)) throw new Error((await text(response.body)).trim());
    return response;
  }
}

/**
 * Whether a response is an error of the proxy itself. kubectl reports a failed connection or login as a plain 500.
 * Responses of an API server have an audit ID.
 */
function isProxyError({ status, headers }: HttpResponse): boolean {
  const isPlain = headers['content-type']?.startsWith('text/plain') === true;
  return status === 500 && isPlain && headers['audit-id'] === undefined;
}
