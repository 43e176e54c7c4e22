import http from 'node:http';
import { buffer } from 'node:stream/consumers';
import { pipeline } from 'node:stream/promises';

/** The status of an incomplete resumable upload. */
const INCOMPLETE = 308;

/** A fully read response. */
interface FullResponse {
  readonly status: number;
  readonly headers: http.IncomingHttpHeaders;
  readonly body: Buffer;
}

/** The head of a request on its way to the emulator. */
interface PassedRequest {
  readonly method?: string | undefined;
  readonly url?: string | undefined;
  readonly headers: http.OutgoingHttpHeaders;
}

/** One resumable upload, as far as the emulator has it. */
interface Session {
  stored: number;
  /** The final response, repeated for all later requests. */
  end?: FullResponse;
  /** The request in progress. The next one waits for it, so that the byte count is right. */
  busy: Promise<unknown>;
}

/**
 * A proxy for fake-gcs-server that handles resumable uploads as Google's service does.
 *
 * The emulator treats a status query (`Content-Range: bytes *\/*`) as the end of the upload, which exposes a truncated
 * object, and it appends a resent chunk twice. Both happen only after a fault, when a backup must not become visible.
 * So this proxy counts the stored bytes, responds to status queries, and forwards only the missing part of a chunk.
 * Other requests pass unchanged.
 *
 * @param upstream address of the emulator; its `-public-host` has to be the host name under which this proxy is reached
 * @param scheme how clients reach this proxy; the emulator puts it into the addresses that it gives out
 */
export function resumableUploads(upstream: string, scheme: 'http' | 'https'): http.RequestListener {
  const sessions = new Map<string, Session>();

  const handle = async (request: http.IncomingMessage, response: http.ServerResponse): Promise<void> => {
    const id = new URL(request.url ?? '/', upstream).searchParams.get('upload_id');
    const session = id === null ? undefined : sessions.get(id);
    if (session) {
      const body = await buffer(request);
      const turn = session.busy.then(() => continueUpload(session, request, body));
      session.busy = turn.catch(() => undefined);
      reply(response, await turn);
      return;
    }
    const passed = await pass(request, request);
    const opened = /[?&]upload_id=([^&]+)/.exec(passed.headers.location ?? '')?.[1];
    if (opened !== undefined) sessions.set(opened, { stored: 0, busy: Promise.resolve() });
    response.writeHead(passed.statusCode ?? 502, passed.headers);
    await pipeline(passed, response);
  };

  /** Forwards a request on a new connection, and resolves when the response headers arrive. */
  const pass = async (
    { method, url = '/', headers }: PassedRequest,
    body: http.IncomingMessage | Buffer,
  ): Promise<http.IncomingMessage> => {
    const sent = http.request(new URL(url, upstream), {
      method,
      agent: false,
      headers: { ...headers, 'x-forwarded-proto': scheme },
    });
    const responded = new Promise<http.IncomingMessage>((resolve, reject) => {
      sent.on('response', resolve);
      sent.on('error', reject);
    });
    const [passed] = await Promise.all([responded, Buffer.isBuffer(body) ? sent.end(body) : pipeline(body, sent)]);
    return passed;
  };

  const continueUpload = async (
    session: Session,
    { method, url, headers }: http.IncomingMessage,
    body: Buffer,
  ): Promise<FullResponse> => {
    if (session.end) return session.end;
    const step = method === 'PUT' ? nextStep(session, headers['content-range'], body) : { body, headers: {} };
    if ('response' in step) return step.response;
    const passed = await pass({ method, url, headers: { ...headers, ...step.headers } }, step.body);
    // Content-Length replaces the chunked encoding.
    delete passed.headers['transfer-encoding'];
    const result = { status: passed.statusCode ?? 502, headers: passed.headers, body: await buffer(passed) };
    if (result.status === INCOMPLETE) {
      session.stored += step.body.length;
      return incomplete(session);
    }
    if (result.status < 500) session.end = result;
    return result;
  };

  return (request, response) => {
    // The client or the emulator has disconnected.
    handle(request, response).catch(() => response.destroy());
  };
}

/** The part of a chunk to forward, or the response if there is none. */
function nextStep(
  session: Session,
  range: string | undefined,
  body: Buffer,
): { readonly response: FullResponse } | { readonly body: Buffer; readonly headers: http.OutgoingHttpHeaders } {
  const { stored } = session;
  // Without a range it is the whole object.
  const [, first, total = `${body.length}`] = /^bytes (?:(\d+)-\d+|\*)\/(\d+|\*)$/.exec(range ?? '') ?? [];
  const offset = first === undefined ? stored : Number(first);
  if (offset > stored) return { response: outOfOrder(session, offset) };
  const missing = body.subarray(stored - offset);
  const end = stored + missing.length;
  if (missing.length === 0 && total !== `${end}`) return { response: incomplete(session) };
  const sent = missing.length === 0 ? '*' : `${stored}-${end - 1}`;
  return {
    body: missing,
    headers: { 'content-length': missing.length, 'content-range': `bytes ${sent}/${total}` },
  };
}

function incomplete({ stored }: Session): FullResponse {
  return {
    status: INCOMPLETE,
    headers: stored > 0 ? { range: `bytes=0-${stored - 1}` } : {},
    body: Buffer.alloc(0),
  };
}

function outOfOrder({ stored }: Session, first: number): FullResponse {
  const body = Buffer.from(`the chunk begins at ${first}, but only ${stored} bytes are stored`);
  return { status: 400, headers: {}, body };
}

function reply(response: http.ServerResponse, { status, headers, body }: FullResponse): void {
  response.writeHead(status, { ...headers, 'content-length': body.length });
  response.end(body);
}
