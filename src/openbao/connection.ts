import { once } from 'node:events';
import http from 'node:http';
import https from 'node:https';
import net from 'node:net';
import tls from 'node:tls';
import { Failure } from '../base/failure.ts';
import { requirePlainPath } from '../base/paths.ts';
import { withoutPassword } from '../base/urls.ts';
import { endpointOf, type RequestBase, requestBase, type Route } from './route.ts';
import { tlsOptionsFor } from './tls.ts';
import { connectThrough } from './tunnel.ts';

/**
 * Opens a socket to a server. All requests to OpenBao connect through this function.
 * @param onread for a reader that brings its own buffer
 */
export function connect(route: Route, onread?: net.OnReadOpts): net.Socket {
  const url = new URL(route.url);
  const { host, port } = endpointOf(url);
  const secure = url.protocol === 'https:' ? tlsOptionsFor(host, route) : undefined;
  if (route.proxy !== undefined) {
    // The proxy has a name of its own, and does not get the client certificate.
    const toProxy = {
      url: route.proxy,
      ca: route.ca,
      extraCas: route.extraCas,
      skipVerify: route.skipVerify,
    };
    if (secure === undefined) return connect(toProxy, onread);
    const proxy = new URL(route.proxy);
    const target = `${url.hostname}:${port}`;
    return connectThrough({ proxy, target, open: () => connect(toProxy), options: secure, onread });
  }
  const options = {
    ...(route.socketPath !== undefined && { path: route.socketPath }),
    host: route.ip ?? host,
    port,
    ...(onread && { onread }),
  };
  return (secure ? tls.connect({ ...options, ...secure }) : net.connect(options)).setNoDelay();
}

/** A request of any size. */
export interface Call {
  readonly method: string;
  /** Below `/v1/`, not escaped: `?`, `#` and `%` are part of a name. */
  readonly path: string;
  readonly query?: Readonly<Record<string, string>> | undefined;
  readonly headers: http.OutgoingHttpHeaders;
  readonly signal: AbortSignal;
  /**
   * Whether it must go over the connection of the request before it. If that is gone, the call fails before anything
   * is sent: behind one name there may be several servers.
   */
  readonly sameConnection?: boolean;
}

/**
 * Connections to one address. Redirects are never followed: a token stays with the host that it was meant for.
 */
export class Connection {
  readonly #url: string;
  readonly #base: RequestBase;
  readonly #agent: http.Agent;

  /** @param single whether all requests share one connection, one after the other */
  constructor(route: Route, single: boolean) {
    const options = { keepAlive: true, ...(single && { maxSockets: 1 }) };
    this.#url = route.url;
    this.#base = requestBase(route);
    this.#agent = route.url.startsWith('https:') ? new https.Agent(options) : new http.Agent(options);
    this.#agent.createConnection = () => connect(route);
  }

  /**
   * Begins a request. The caller ends it, and owns its errors.
   * @throws {Failure} `config` for a path with the segment `.` or `..`
   */
  begin({ method, path, query, headers, signal, sameConnection = false }: Call): http.ClientRequest {
    const url = this.#url;
    const options = {
      method,
      path: this.#base.prefix + requestTarget(path, query),
      headers: { ...this.#base.headers, ...headers },
      signal,
      agent: this.#agent,
    };
    const request = url.startsWith('https:') ? https.request(url, options) : http.request(url, options);
    // Once the response has begun, the request emits errors too. Without a listener, they would end the process.
    request.on('error', () => undefined);
    if (sameConnection) {
      request.on('socket', () => {
        if (!request.reusedSocket) request.destroy(connectionLost(this.#url));
      });
    }
    return request;
  }

  /** Closes all connections, also those in use. */
  close(): void {
    this.#agent.destroy();
  }
}

function requestTarget(path: string, query: Call['query']): string {
  requirePlainPath(path);
  const escaped = path.split('/').map(encodeURIComponent).join('/');
  return query === undefined ? escaped : `${escaped}?${new URLSearchParams(query).toString()}`;
}

/** The beginning of the response to a request. */
export async function responseTo(request: http.ClientRequest): Promise<http.IncomingMessage> {
  const [response] = (await once(request, 'response')) as [http.IncomingMessage];
  return response;
}

/** The failure for a connection that had to stay open. */
export function connectionLost(url: string): Failure {
  return new Failure(
    'no-leader',
    `${withoutPassword(url)}: closed the connection on which it had reported being the active server`,
    {
      hint: 'If a proxy responds there, turn on its keep-alive, or give the addresses of the servers behind it.',
    },
  );
}
