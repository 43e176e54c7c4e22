import { once } from 'node:events';
import http, { type IncomingHttpHeaders, type OutgoingHttpHeaders } from 'node:http';
import {
  type ClientHttp2Session,
  type ClientHttp2Stream,
  type ClientSessionRequestOptions,
  connect as connectHttp2,
} from 'node:http2';
import https, { type RequestOptions } from 'node:https';
import { isIP } from 'node:net';
import { PassThrough, pipeline, type Readable } from 'node:stream';
import { connect as connectTls, type ConnectionOptions, type TLSSocket } from 'node:tls';
import { untilAborted } from '../base/time.ts';
import { SilenceError } from './failure.ts';

type TlsOptions = Omit<RequestOptions, 'headers'>;

/** One request as it is sent. */
export interface HttpRequest {
  readonly url: URL;
  readonly method: string;
  readonly headers: OutgoingHttpHeaders;
  readonly body: Buffer | undefined;
  /** TLS options, and an `agent` for a proxy. */
  readonly tls: TlsOptions;
  /** Milliseconds without a byte after which the request fails. */
  readonly timeout: number;
  readonly signal: AbortSignal | undefined;
}

/** A response whose body must be read or destroyed. */
export interface HttpResponse {
  readonly status: number;
  readonly headers: IncomingHttpHeaders;
  /** Yields strings. */
  readonly body: Readable;
}

/** Milliseconds to keep an idle connection: less than servers do, to avoid racing with their close. */
const IDLE_TIMEOUT_MS = 30_000;
/** Milliseconds that a new connection may take. */
const CONNECT_TIMEOUT_MS = 10_000;

/** How connections with open requests are checked, in milliseconds. */
export interface PingTimes {
  /** Between two pings. */
  readonly interval: number;
  /** For the server's response to a ping. */
  readonly timeout: number;
}

/** The default ping times. A dead connection is noticed within 40 s; client-go needs up to 45. */
const PING: PingTimes = { interval: 30_000, timeout: 10_000 };

/**
 * Sends requests over persistent connections. With HTTP/2 many requests share one: the operator has a dozen watches per
 * namespace, and HTTP/1.1 needs a connection for each.
 */
export class HttpClient {
  readonly #http1 = {
    'http:': { send: http.request, agent: new http.Agent({ keepAlive: true, timeout: IDLE_TIMEOUT_MS }) },
    'https:': { send: https.request, agent: new https.Agent({ keepAlive: true, timeout: IDLE_TIMEOUT_MS }) },
  };
  readonly #http2: Http2Pool;

  constructor(ping = PING) {
    this.#http2 = new Http2Pool(ping);
  }

  /** Resolves when the response headers arrive. */
  async send(request: HttpRequest): Promise<HttpResponse> {
    const shared = await this.#sharedConnection(request);
    return shared === undefined ? this.#sendAlone(request) : shared.send(request);
  }

  /** Closes all connections. */
  close(): void {
    for (const { agent } of Object.values(this.#http1)) agent.destroy();
    this.#http2.close();
  }

  /** Undefined if HTTP/1.1 must be used: without TLS, through a proxy, or if the server lacks HTTP/2. */
  async #sharedConnection({ url, tls, signal }: HttpRequest): Promise<Http2Connection | undefined> {
    if (url.protocol === 'http:' || tls.agent !== undefined || tls.auth !== undefined) return undefined;
    // Node's own pool key, so that requests with other CAs or client keys share no connection.
    const name = this.#http1['https:'].agent.getName({ ...tls, host: url.hostname, port: url.port });
    return this.#http2.connectionFor({ name, url, tls }, signal);
  }

  async #sendAlone({ url, body, tls, timeout, signal, ...rest }: HttpRequest): Promise<HttpResponse> {
    const { send, agent } = this.#http1[url.protocol as 'http:' | 'https:'];
    const options = { agent, ...tls, ...rest, timeout, ...(signal && { signal }) };
    return new Promise((resolve, reject) => {
      let current: { destroy(error: Error): unknown };
      const sent = send(url, options, (response) => {
        current = response;
        const { statusCode: status = 0, headers } = response;
        resolve({ status, headers, body: response.setEncoding('utf8') });
      });
      current = sent;
      sent.on('error', reject);
      sent.on('timeout', () => current.destroy(new SilenceError(`no data for ${timeout / 1_000} s`)));
      sent.end(body);
    });
  }
}

/** A server and the TLS options for it. */
interface Destination {
  /** Unique to the server and all that TLS needs. */
  readonly name: string;
  readonly url: URL;
  readonly tls: TlsOptions;
}

/** A pool of HTTP/2 connections, which grows when they reach the server's stream limit. */
class Http2Pool {
  readonly #connections = new Map<string, Http2Connection[]>();
  /** Pending connections by destination, so that concurrent requests wait for the same one. */
  readonly #opening = new Map<string, Promise<void>>();
  /** Destinations that speak HTTP/1.1 only, such as a proxy that ends TLS. */
  readonly #http1Only = new Set<string>();
  readonly #ping: PingTimes;

  constructor(ping: PingTimes) {
    this.#ping = ping;
  }

  /** A connection that has reserved room for one request; undefined if the server cannot speak HTTP/2. */
  async connectionFor(to: Destination, signal?: AbortSignal): Promise<Http2Connection | undefined> {
    for (;;) {
      if (this.#http1Only.has(to.name)) return undefined;
      const free = this.#connections.get(to.name)?.find((connection) => connection.reserve());
      if (free !== undefined) return free;
      await untilAborted(() => this.#openOnce(to), signal);
    }
  }

  #openOnce(to: Destination): Promise<void> {
    const opening = this.#opening.get(to.name) ?? this.#open(to).finally(() => this.#opening.delete(to.name));
    this.#opening.set(to.name, opening);
    return opening;
  }

  /** Closes all connections, and ends what is under way. */
  close(): void {
    for (const connection of [...this.#connections.values()].flat()) connection.destroy();
  }

  async #open(to: Destination): Promise<void> {
    const socket = await openSocket(to);
    if (socket.alpnProtocol !== 'h2') {
      socket.destroy();
      this.#http1Only.add(to.name);
      return;
    }
    const session = connectHttp2(to.url, { createConnection: () => socket });
    // Connections to one server tend to die together: otherwise each request would try the next dead one.
    const connection = new Http2Connection(session, this.#ping, () => {
      for (const each of this.#connections.get(to.name) ?? []) each.markSuspect();
    });
    const connections = this.#connections.get(to.name) ?? [];
    this.#connections.set(to.name, connections);
    session.once('close', () => {
      connections.splice(connections.indexOf(connection), 1);
      // Drop empty entries: CAs are rotated, and the keys are long.
      if (connections.length === 0) this.#connections.delete(to.name);
    });
    try {
      await once(session, 'remoteSettings', { signal: AbortSignal.timeout(CONNECT_TIMEOUT_MS) });
    } catch (error) {
      session.destroy();
      throw error;
    }
    session.unref();
    connections.push(connection);
  }
}

/** One connection, and the requests that share it. */
class Http2Connection {
  readonly #session: ClientHttp2Session;
  readonly #pingTimeout: number;
  readonly #onSilence: () => void;
  #requests = 0;
  #isPinging = false;
  /** Until the server responds to a ping, new requests take another connection. */
  #suspect = false;

  /** @param onSilence is called when a request or a ping gets no response */
  constructor(session: ClientHttp2Session, ping: PingTimes, onSilence: () => void) {
    this.#session = session;
    this.#pingTimeout = ping.timeout;
    this.#onSilence = onSilence;
    // Each request gets the error from its own stream.
    session.on('error', () => undefined);
    session.setTimeout(IDLE_TIMEOUT_MS, () => {
      if (this.#requests === 0) session.close();
    });
    const pings = setInterval(() => {
      if (this.#requests > 0) this.#ping();
    }, ping.interval).unref();
    session.once('close', () => clearInterval(pings));
  }

  /** Reserves a stream for a request, which must then be sent. False if none is free. */
  reserve(): boolean {
    const { closed, destroyed, remoteSettings } = this.#session;
    const limit = remoteSettings.maxConcurrentStreams ?? Infinity;
    if (closed || destroyed || this.#suspect || this.#requests >= limit) return false;
    this.#count(1);
    return true;
  }

  /** Resolves when the response headers arrive. */
  async send({ url, method, headers, body, timeout, signal }: HttpRequest): Promise<HttpResponse> {
    const stream = this.#request(
      { ...headers, ':method': method, ':path': url.pathname + url.search },
      { endStream: body === undefined, ...(signal && { signal }) },
    );
    // Read from the start: Node reports "Premature close" for a stream that has closed before its first read.
    const received = pipeline(stream, new PassThrough({ encoding: 'utf8' }), () => undefined);
    return new Promise((resolve, reject) => {
      let responded = false;
      stream.once('response', ({ ':status': status = 0, ...rest }) => {
        responded = true;
        resolve({ status, headers: rest, body: received });
      });
      stream.on('error', reject);
      stream.setTimeout(timeout, () => {
        this.#onSilence();
        stream.destroy(new SilenceError(`no data for ${timeout / 1_000} s`));
      });
      stream.once('close', () => {
        this.#count(-1);
        // The connection may be dead: check it, or other requests would time out too.
        if (!responded) this.#onSilence();
        reject(new Error('the connection was closed before the response'));
      });
      if (body !== undefined) stream.end(body);
    });
  }

  #request(headers: OutgoingHttpHeaders, options: ClientSessionRequestOptions): ClientHttp2Stream {
    try {
      return this.#session.request(headers, options);
    } catch (error) {
      this.#count(-1);
      throw error;
    }
  }

  /** Closes the connection, and ends all its requests. */
  destroy(): void {
    this.#session.destroy();
  }

  /** Keeps the process alive only while there is something to wait for. */
  #count(change: 1 | -1): void {
    this.#requests += change;
    if (this.#requests === 0) this.#session.unref();
    else this.#session.ref();
  }

  /** Takes no new requests until the server has responded to a ping. */
  markSuspect(): void {
    this.#suspect = true;
    this.#ping();
  }

  /** Closes the connection unless the server responds in time. */
  #ping(): void {
    const session = this.#session;
    if (this.#isPinging || session.closed || session.destroyed) return;
    this.#isPinging = true;
    const timer = setTimeout(() => {
      session.destroy(new SilenceError('the server does not respond'));
      this.#onSilence();
    }, this.#pingTimeout).unref();
    // Also called when the session is destroyed.
    session.ping(() => {
      clearTimeout(timer);
      this.#isPinging = false;
      this.#suspect = false;
    });
  }
}

/** Connects, and lets the server choose between HTTP/2 and HTTP/1.1. */
async function openSocket({ url, tls }: Destination): Promise<TLSSocket> {
  const host = url.hostname.replace(/^\[|\]$/g, '');
  const socket = connectTls({
    ...(tls as ConnectionOptions),
    servername: tls.servername ?? (isIP(host) === 0 ? host : ''),
    host,
    port: Number(url.port || 443),
    ALPNProtocols: ['h2', 'http/1.1'],
  });
  socket.setTimeout(CONNECT_TIMEOUT_MS, () =>
    socket.destroy(new Error(`no connection after ${CONNECT_TIMEOUT_MS / 1_000} s`)),
  );
  await once(socket, 'secureConnect');
  return socket.setTimeout(0).setKeepAlive(true);
}
