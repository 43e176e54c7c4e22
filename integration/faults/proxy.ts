import http from 'node:http';
import https from 'node:https';
import { Readable } from 'node:stream';
import { pipeline } from 'node:stream/promises';
import { authority } from '../../src/base/testing/certificates.ts';
import { LocalServer } from '../servers/local-server.ts';
import type { Body, BodyFault } from './body-faults.ts';

/** One request that came through a {@link FaultProxy}; its figures grow while it is on its way. */
export interface SeenRequest {
  readonly method: string;
  /** Without the query. */
  readonly path: string;
  readonly query: URLSearchParams;
  readonly headers: http.IncomingHttpHeaders;
  /** How many requests were on their way when this one came, itself included. */
  readonly atOnce: number;
  /** Bytes of the body that were forwarded to the server. */
  sent: number;
  /** Bytes of the response's body that went back to the client. */
  received: number;
  /** The status that the client got; undefined until it is over, and if it got none. */
  status?: number;
  /** Whether it is over, one way or another. */
  ended: boolean;
}

/** What goes wrong, and with which requests. */
export interface Fault {
  /** Selects the requests that it hits; all requests unless given. */
  readonly when?: (request: SeenRequest) => boolean;
  /** How many requests it hits; all of them unless given. */
  readonly times?: number;
  /** Parameters that are added to the query. Only for requests whose query is not signed. */
  readonly query?: Readonly<Record<string, string>>;
  /** Happens to what the client sends. */
  readonly request?: BodyFault;
  /** Happens to the server's response. */
  readonly response?: BodyFault;
  /** Headers that replace those of the server's response. Names are in lower case. */
  readonly responseHeaders?: http.IncomingHttpHeaders;
  /** Is sent instead of the response of the server, which never sees the request. */
  readonly respondWith?: {
    readonly status: number;
    readonly body?: string | Buffer;
    readonly headers?: http.OutgoingHttpHeaders;
  };
}

/**
 * Stands between a real client and a real server, records the requests, and injects faults.
 *
 * It speaks https when the server does, with a certificate of the same authority, so the client's settings stay as they
 * are but for the address. Each request has a connection of its own to the server: a kept one that the server closes
 * just then would be an unintended fault.
 */
export class FaultProxy implements AsyncDisposable {
  /** All requests so far, in the order in which they came. */
  readonly requests: SeenRequest[] = [];
  readonly #upstream: URL;
  readonly #ca: string | undefined;
  #faults: { readonly fault: Fault; left: number }[] = [];
  #server: LocalServer | undefined;

  private constructor(upstream: URL, ca: string | undefined) {
    this.#upstream = upstream;
    this.#ca = ca;
  }

  static async start(upstream: string): Promise<FaultProxy> {
    const url = new URL(upstream);
    const tls = url.protocol === 'https:';
    const proxy = new FaultProxy(url, tls ? (await authority()).pem : undefined);
    proxy.#server = await LocalServer.start((request, response) => void proxy.#serve(request, response), {
      tls,
    });
    return proxy;
  }

  /** The proxy's address, to be used instead of the server's. */
  get address(): string {
    return this.#server?.address ?? '';
  }

  /** Applies a fault from now on, until {@link heal}. Where several faults fit a request, the first one happens. */
  inject(fault: Fault): void {
    this.#faults.push({ fault, left: fault.times ?? Infinity });
  }

  /** No more faults; requests that have one keep it. */
  heal(): void {
    this.#faults = [];
  }

  async [Symbol.asyncDispose](): Promise<void> {
    await this.#server?.[Symbol.asyncDispose]();
  }

  /**
   * Handles one request, and never rejects: whatever breaks ends the client's connection, which is all that a client
   * can see of it.
   */
  async #serve(request: http.IncomingMessage, response: http.ServerResponse): Promise<void> {
    const seen = this.#record(request);
    const gone = new AbortController();
    response.once('close', () => {
      seen.ended = true;
      if (response.headersSent) seen.status = response.statusCode;
      gone.abort();
    });
    try {
      const fault = this.#take(seen);
      if (fault.respondWith) {
        request.resume();
        response.writeHead(fault.respondWith.status, fault.respondWith.headers).end(fault.respondWith.body);
        return;
      }
      if (fault.query) request.url = withQuery(request.url ?? '/', fault.query);
      const upstream = await this.#pass(request, seen, { fault: fault.request, signal: gone.signal });
      Object.assign(upstream.headers, fault.responseHeaders);
      await giveBack(upstream, response, { seen, fault: fault.response, signal: gone.signal });
    } catch {
      response.destroy();
    }
  }

  #record(request: http.IncomingMessage): SeenRequest {
    const { pathname, searchParams } = new URL(request.url ?? '/', this.#upstream);
    const seen = {
      method: request.method ?? 'GET',
      path: pathname,
      query: searchParams,
      headers: request.headers,
      atOnce: this.requests.filter(({ ended }) => !ended).length + 1,
      sent: 0,
      received: 0,
      ended: false,
    };
    this.requests.push(seen);
    return seen;
  }

  #take(seen: SeenRequest): Fault {
    const hit = this.#faults.find(({ fault, left }) => left > 0 && (fault.when?.(seen) ?? true));
    if (!hit) return {};
    hit.left -= 1;
    return hit.fault;
  }

  /** Sends the request on and gives the response as soon as its head is there. */
  async #pass(request: http.IncomingMessage, seen: SeenRequest, harm: Harm): Promise<http.IncomingMessage> {
    const headers = { ...request.headers };
    // The client got 100 Continue already, and this connection is for one request.
    delete headers.expect;
    delete headers.connection;
    const options = { method: seen.method, headers, agent: false as const, signal: harm.signal };
    const url = new URL(request.url ?? '/', this.#upstream);
    const sent = this.#ca ? https.request(url, { ...options, ca: this.#ca }) : http.request(url, options);
    const responded = new Promise<http.IncomingMessage>((resolve, reject) => {
      sent.on('response', resolve);
      sent.on('error', reject);
    });
    // The request outlives this iterator: a server may refuse early, and the client is to read that response.
    const body = request.iterator({ destroyOnReturn: false }) as Body;
    const count = (bytes: number): number => (seen.sent += bytes);
    pipeline(Readable.from(counted(suffer(body, harm), count)), sent).catch(() => request.resume());
    return responded;
  }
}

function withQuery(target: string, query: Readonly<Record<string, string>>): string {
  return `${target}${target.includes('?') ? '&' : '?'}${new URLSearchParams(query).toString()}`;
}

/** What happens to one direction of a request. */
interface Harm {
  readonly fault: BodyFault | undefined;
  /** Aborted when the client is gone. */
  readonly signal: AbortSignal;
}

async function giveBack(
  upstream: http.IncomingMessage,
  response: http.ServerResponse,
  { seen, ...harm }: Harm & { readonly seen: SeenRequest },
): Promise<void> {
  if (harm.fault?.changesLength) delete upstream.headers['content-length'];
  // Goes off with the first bytes of the body: a fault before them loses the whole response.
  response.statusCode = upstream.statusCode ?? 502;
  for (const [name, value] of Object.entries(upstream.headers)) {
    // The connection to the server is for one request; the client keeps its own.
    if (value !== undefined && name !== 'connection') response.setHeader(name, value);
  }
  const count = (bytes: number): number => (seen.received += bytes);
  await pipeline(Readable.from(counted(suffer(upstream as Body, harm), count)), response);
}

function suffer(body: Body, { fault, signal }: Harm): Body {
  return fault ? fault.apply(body, signal) : body;
}

async function* counted(body: Body, count: (bytes: number) => number): Body {
  for await (const chunk of body) {
    count(chunk.length);
    yield chunk;
  }
}
