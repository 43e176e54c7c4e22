import { buffer } from 'node:stream/consumers';
import { afterEach, expect, test } from '@jest/globals';
import { authority } from '../../src/base/testing/certificates.ts';
import { type HttpResponse, send } from '../servers/http.ts';
import { LocalServer } from '../servers/local-server.ts';
import { shared } from '../servers/shared.ts';
import { until } from '../servers/until.ts';
import { append, cutAfter, endAfter, flipByte, stallAfter, throttle } from './body-faults.ts';
import { FaultProxy } from './proxy.ts';

/** Gives back what it is sent. */
const echo = shared(() =>
  LocalServer.start(
    (request, response) => {
      buffer(request).then(
        (body) => response.writeHead(200, { 'content-length': body.length }).end(body),
        () => response.destroy(),
      );
    },
    { tls: true },
  ),
);
const proxy = shared(() => FaultProxy.start(echo().address));

afterEach(() => proxy().heal());

async function post(body: string, path = '/'): Promise<HttpResponse> {
  return send(`${proxy().address}${path}`, { method: 'POST', body, ca: (await authority()).pem });
}

test('what is not harmed goes through whole, and is recorded', async () => {
  const body = 'x'.repeat(3_000_000);
  const response = await post(body, '/bucket/key?partNumber=1');
  expect(response.body.toString()).toBe(body);
  expect(response.headers['content-length']).toBe('3000000');
  const seen = proxy().requests.at(-1);
  expect(seen).toMatchObject({ method: 'POST', path: '/bucket/key', sent: 3_000_000, received: 3_000_000 });
  expect(seen?.query.get('partNumber')).toBe('1');
  await until('the request is over', async () => Promise.resolve(seen?.status === 200 && seen.ended));
});

test('a response that is cut breaks off; one that ends early looks whole', async () => {
  proxy().inject({ response: cutAfter(2), times: 1 });
  await expect(post('hello')).rejects.toThrow('aborted');
  proxy().inject({ response: endAfter(2), times: 1 });
  expect((await post('hello')).body.toString()).toBe('he');
  expect((await post('hello')).body.toString()).toBe('hello');
});

test('a response that is cut before its first byte is lost, although the server has done the work', async () => {
  proxy().inject({ response: cutAfter(0) });
  await expect(post('hello')).rejects.toThrow('socket hang up');
  expect(proxy().requests.at(-1)).toMatchObject({ sent: 5, received: 0 });
  expect(proxy().requests.at(-1)?.status).toBeUndefined();
});

test('a request that is cut reaches the server in part, and its client gets no response', async () => {
  proxy().inject({ request: cutAfter(2) });
  await expect(post('hello')).rejects.toThrow('socket hang up');
  expect(proxy().requests.at(-1)).toMatchObject({ sent: 2 });
});

test('bytes are flipped and added', async () => {
  proxy().inject({ request: flipByte(1), response: append('!') });
  expect((await post('hello')).body).toEqual(Buffer.from([0x68, 0x65 ^ 0xff, 0x6c, 0x6c, 0x6f, 0x21]));
});

test('a stalled response stays open until the client disconnects', async () => {
  proxy().inject({ response: stallAfter(2) });
  const options = { method: 'POST', body: 'hello', ca: (await authority()).pem, timeout: 3_000 };
  await expect(send(proxy().address, options)).rejects.toThrow();
  const seen = proxy().requests.at(-1);
  await until('the proxy knows', async () => Promise.resolve(seen?.ended));
  expect(seen?.received).toBe(2);
});

test('a rate is kept', async () => {
  proxy().inject({ response: throttle(100_000) });
  const start = Date.now();
  await post('x'.repeat(50_000));
  expect(Date.now() - start).toBeGreaterThan(450);
});

test('a canned response replaces that of the server, only for matching requests', async () => {
  proxy().inject({ when: ({ path }) => path === '/a', respondWith: { status: 200, body: '<html>' } });
  expect((await post('hello', '/a')).body.toString()).toBe('<html>');
  expect((await post('hello', '/b')).body.toString()).toBe('hello');
});

test('requests at the same time are counted', async () => {
  proxy().inject({ response: throttle(50_000) });
  const before = proxy().requests.length;
  await Promise.all([1, 2, 3].map(() => post('x'.repeat(20_000))));
  expect(
    Math.max(
      ...proxy()
        .requests.slice(before)
        .map(({ atOnce }) => atOnce),
    ),
  ).toBe(3);
});
