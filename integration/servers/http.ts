import http from 'node:http';
import https from 'node:https';
import { buffer } from 'node:stream/consumers';

/** One request of a test to a server. */
export interface HttpRequest {
  readonly method?: string;
  readonly headers?: http.OutgoingHttpHeaders;
  /** Bytes and text are sent as they are, anything else as JSON. */
  readonly body?: unknown;
  /** The CA to trust, as PEM, for https. */
  readonly ca?: string | undefined;
  /** Milliseconds of silence after which the request fails; 30 s by default. */
  readonly timeout?: number;
  /** Whether to share the connection with other such requests. */
  readonly keepAlive?: boolean;
}

/** A whole response, with any status. */
export interface HttpResponse {
  readonly status: number;
  readonly headers: http.IncomingHttpHeaders;
  readonly body: Buffer;
}

/** The options of the shared connections. `timeout` is in milliseconds. */
const POOL = { keepAlive: true, timeout: 10_000 };
const AGENTS = { http: new http.Agent(POOL), https: new https.Agent(POOL) };

/** Sends a request, by default over a connection of its own, and reads the whole response. */
export async function send(url: string, request: HttpRequest = {}): Promise<HttpResponse> {
  const response = await open(url, request);
  return { status: response.statusCode ?? 0, headers: response.headers, body: await buffer(response) };
}

function open(url: string, request: HttpRequest): Promise<http.IncomingMessage> {
  const { method = 'GET', headers = {}, ca, timeout = 30_000, keepAlive = false } = request;
  const body = bytesOf(request.body);
  const options = {
    method,
    timeout,
    headers: { ...headers, ...(body && { 'content-length': body.length }) },
  };
  return new Promise((resolve, reject) => {
    const sent =
      new URL(url).protocol === 'https:'
        ? https.request(url, { ...options, agent: keepAlive && AGENTS.https, ...(ca && { ca }) })
        : http.request(url, { ...options, agent: keepAlive && AGENTS.http });
    sent.on('response', resolve);
    sent.on('error', (error: NodeJS.ErrnoException) => {
      // The server may have closed an idle connection just now.
      const isStale = sent.reusedSocket && ['ECONNRESET', 'EPIPE'].includes(error.code ?? '');
      if (isStale) resolve(open(url, request));
      else reject(error);
    });
    sent.on('timeout', () => sent.destroy(new Error(`${method} ${url}: silent for ${timeout} ms`)));
    sent.end(body);
  });
}

function bytesOf(body: unknown): Buffer | undefined {
  if (body === undefined || Buffer.isBuffer(body)) return body;
  return Buffer.from(typeof body === 'string' ? body : JSON.stringify(body));
}
