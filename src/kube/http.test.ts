import { once } from 'node:events';
import { createSecureServer, type Http2SecureServer, type ServerHttp2Stream } from 'node:http2';
import { createServer, type Server } from 'node:https';
import type { AddressInfo } from 'node:net';
import { type Duplex, duplexPair } from 'node:stream';
import { text } from 'node:stream/consumers';
import { afterEach, beforeAll, expect, test } from '@jest/globals';
import { authority, type Certificate } from '../base/testing/certificates.ts';
import { HttpClient, type HttpResponse, type PingTimes } from './http.ts';

let ca: string;
let certificate: Certificate;
beforeAll(async () => {
  const signer = await authority();
  ca = signer.pem;
  certificate = await signer.issue('127.0.0.1');
});

const closing: { close(): unknown }[] = [];
afterEach(() => {
  for (const each of closing.splice(0)) each.close();
});

/** Starts a server, and gives a function that sends requests to it. */
async function listen(
  server: Http2SecureServer | Server,
  ping?: PingTimes,
): Promise<(path: string, more?: { signal?: AbortSignal; timeout?: number }) => Promise<HttpResponse>> {
  server.listen(0, '127.0.0.1');
  await once(server, 'listening');
  const client = new HttpClient(ping);
  closing.push(client, server);
  const { port } = server.address() as AddressInfo;
  return (path, { signal, timeout = 5_000 } = {}) =>
    client.send({
      url: new URL(`https://127.0.0.1:${port}${path}`),
      method: 'GET',
      headers: { authorization: 'Bearer x' },
      body: undefined,
      tls: { ca },
      timeout,
      signal,
    });
}

test('requests share connections up to the stream limit of the server', async () => {
  let connections = 0;
  const server = createSecureServer({ ...certificate, settings: { maxConcurrentStreams: 10 } });
  server.on('secureConnection', () => (connections += 1));
  // Responses stay open, like those of watches.
  server.on('stream', (stream: ServerHttp2Stream, headers) => {
    stream.on('error', () => undefined);
    stream.respond({ ':status': 200 });
    stream.write(`${String(headers[':path'])} ${String(headers.authorization)}`);
  });
  const send = await listen(server);
  const responses = await Promise.all(Array.from({ length: 25 }, (_none, index) => send(`/${index}`)));
  expect(responses.map(({ status }) => status)).toEqual(responses.map(() => 200));
  expect(connections).toBe(3);
  for await (const chunk of responses[7]?.body ?? []) {
    expect(chunk).toBe('/7 Bearer x');
    break;
  }
});

test('a response that is complete before it is read arrives whole', async () => {
  const send = await listen(createSecureServer(certificate, (_request, response) => response.end('grüße')));
  const { body } = await send('/');
  // A later response on the same connection follows the end of the first.
  await text((await send('/')).body);
  expect(await text(body)).toBe('grüße');
});

test('falls back to HTTP/1.1 for a server or proxy without HTTP/2', async () => {
  const send = await listen(
    createServer(certificate, ({ httpVersion, url }, response) => {
      response.writeHead(404).end(`${httpVersion} ${url ?? ''}`);
    }),
  );
  const { status, body } = await send('/a?b=c');
  expect([status, await text(body)]).toEqual([404, '1.1 /a?b=c']);
});

test('a request ends on abort, and times out without a response', async () => {
  const server = createSecureServer(certificate);
  server.on('stream', (stream) => stream.on('error', () => undefined));
  const send = await listen(server);
  await expect(send('/', { signal: AbortSignal.timeout(50) })).rejects.toThrow();
  await expect(send('/', { timeout: 50 })).rejects.toThrow('no data for 0.05 s');
});

test('the end of a connection ends its requests, and the next one gets a new connection', async () => {
  const server = createSecureServer(certificate);
  server.on('stream', (stream: ServerHttp2Stream, headers) => {
    stream.on('error', () => undefined);
    if (headers[':path'] === '/broken') stream.session?.destroy();
    else {
      stream.respond({ ':status': 200 });
      stream.end('fine');
    }
  });
  const send = await listen(server);
  await expect(send('/broken')).rejects.toThrow();
  const { body } = await send('/');
  expect(await text(body)).toBe('fine');
});

/** A server with endless responses. `freeze` silences its present connections; new ones work. */
function freezable(): { server: Http2SecureServer; freeze: () => void } {
  const server = createSecureServer({ ...certificate, settings: { maxConcurrentStreams: 2 } });
  server.on('stream', (stream: ServerHttp2Stream) => stream.on('error', () => undefined).respond({ ':status': 200 }));
  const links: Duplex[] = [];
  const [accept] = server.listeners('connection') as ((socket: Duplex) => void)[];
  server.removeAllListeners('connection').on('connection', (socket: Duplex) => {
    const [near, far] = duplexPair();
    socket
      .on('error', () => undefined)
      .pipe(near)
      .pipe(socket);
    links.push(socket);
    closing.push({ close: () => [socket, near, far].map((each) => each.destroy()) });
    accept?.call(server, far);
  });
  return { server, freeze: () => links.splice(0).forEach((socket) => socket.unpipe()) };
}

test('a connection with only watches is pinged regularly, so a dead one is detected', async () => {
  const { server, freeze } = freezable();
  let pings = 0;
  server.on('session', (session) => session.on('ping', () => (pings += 1) === 3 && freeze()));
  const send = await listen(server, { interval: 10, timeout: 500 });
  const { body } = await send('/');
  await expect(text(body)).rejects.toThrow('the server does not respond');
  expect(pings).toBe(3);
});

test('after one request without a response, no other dead connection is tried', async () => {
  const { server, freeze } = freezable();
  const send = await listen(server);
  const watches = [await send('/'), await send('/'), await send('/')];
  for (const { body } of watches) body.on('error', () => undefined);
  // Both connections have room now.
  const first = watches[0]?.body;
  if (first !== undefined) await once(first.destroy(), 'close');
  freeze();
  await expect(send('/', { timeout: 50 })).rejects.toThrow('no data');
  expect((await send('/')).status).toBe(200);
});
