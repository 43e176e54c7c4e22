import http from 'node:http';
import https from 'node:https';
import { buffer } from 'node:stream/consumers';

/** One request of a test to a server. */
export interface HttpRequest {
  readonly method?: string;
  readonly headers?: http.OutgoingHttpHeaders;
  /** Bytes and text go as they are, anything else as JSON. */
  readonly body?: unknown;
  /** The authority to trust, as PEM, for https. */
  readonly ca?: string | undefined;
  /** Milliseconds of silence after which the request fails; 30 s unless given. */
  readonly timeout?: number;
}

/** A whole answer. Its status is not judged. */
export interface HttpResponse {
  readonly status: number;
  readonly headers: http.IncomingHttpHeaders;
  readonly body: Buffer;
}

/** Sends a request over a connection of its own and reads the answer to its end. */
export async function send(url: string, request: HttpRequest = {}): Promise<HttpResponse> {
  const { method = 'GET', headers = {}, ca, timeout = 30_000 } = request;
  const body = bytesOf(request.body);
  const response = await new Promise<http.IncomingMessage>((resolve, reject) => {
    const { protocol } = new URL(url);
    const options = {
      method,
      timeout,
      agent: false as const,
      headers: { ...headers, ...(body && { 'content-length': body.length }) },
    };
    const sent =
      protocol === 'https:'
        ? https.request(url, { ...options, ...(ca && { ca }) })
        : http.request(url, options);
    sent.on('response', resolve);
    sent.on('error', reject);
    sent.on('timeout', () => sent.destroy(new Error(`${method} ${url}: silent for ${timeout} ms`)));
    sent.end(body);
  });
  return { status: response.statusCode ?? 0, headers: response.headers, body: await buffer(response) };
}

function bytesOf(body: unknown): Buffer | undefined {
  if (body === undefined || Buffer.isBuffer(body)) return body;
  return Buffer.from(typeof body === 'string' ? body : JSON.stringify(body));
}
