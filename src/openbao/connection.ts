import { once } from 'node:events';
import http from 'node:http';
import https from 'node:https';
import net, { isIP } from 'node:net';
import tls from 'node:tls';
import { Failure } from '../base/failure.ts';
import { requirePlainPath } from '../base/api-path.ts';
import { trustAlso } from '../base/network.ts';
import { withoutPassword } from '../base/urls.ts';

/** To whom requests go, and how. */
export interface Route {
  /** Such as `https://bao-0.bao:8200`, without a slash at its end. */
  readonly url: string;
  /** The IP address to connect to, instead of what the name resolves to. Certificates are still checked against the name. */
  readonly ip?: string | undefined;
  /** PEM of the only authorities to trust; without it the public ones are trusted. */
  readonly ca?: string | undefined;
  /** PEM certificates to trust in addition to the public ones. Ignored with `ca`. */
  readonly extraCas?: readonly string[] | undefined;
  /** Unix socket to connect to, instead of the host and port of `url`. */
  readonly socketPath?: string | undefined;
}

/**
 * Opens a socket to a server. All requests to OpenBao connect through this function, and never through a proxy.
 * @param onread for a reader that brings its own buffer
 */
export function connect(route: Route, onread?: net.OnReadOpts): net.Socket {
  const { protocol, hostname, port } = new URL(route.url);
  const isSecure = protocol === 'https:';
  const name = hostname.replace(/^\[|\]$/g, '');
  const options = {
    ...(route.socketPath !== undefined && { path: route.socketPath }),
    host: route.ip ?? name,
    port: Number(port) || (isSecure ? 443 : 80),
    ...(onread && { onread }),
  };
  const socket = isSecure
    ? tls.connect({ ...options, ...trustOf(route), ...(isIP(name) === 0 && { servername: name }) })
    : net.connect(options);
  return socket.setNoDelay();
}

/** As for curl, an intermediate CA is enough without its root, and so is the certificate of the server itself. */
function trustOf({ ca, extraCas }: Route): tls.ConnectionOptions {
  if (ca !== undefined) return { ca, allowPartialTrustChain: true };
  return extraCas === undefined ? {} : { secureContext: trustAlso(extraCas) };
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
  readonly #agent: http.Agent;

  /** @param single whether all requests share one connection, one after the other */
  constructor(route: Route, single: boolean) {
    const options = { keepAlive: true, ...(single && { maxSockets: 1 }) };
    this.#url = route.url;
    this.#agent = route.url.startsWith('https:') ? new https.Agent(options) : new http.Agent(options);
    this.#agent.createConnection = () => connect(route);
  }

  /**
   * Begins a request. The caller ends it, and owns its errors.
   * @throws {Failure} `config` for a path with the segment `.` or `..`
   */
  begin({ method, path, query, headers, signal, sameConnection = false }: Call): http.ClientRequest {
    const url = `${this.#url}/v1/${requestTarget(path, query)}`;
    const options = { method, headers, signal, agent: this.#agent };
    const request = url.startsWith('https:') ? https.request(url, options) : http.request(url, options);
    // Once the response has begun, it emits errors too. Without a listener it would end the process.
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

function connectionLost(url: string): Failure {
  return new Failure(
    'no-leader',
    `${withoutPassword(url)}: closed the connection on which it had reported being the active server`,
    {
      hint: 'If a proxy responds there, give the addresses of the servers behind it.',
    },
  );
}
