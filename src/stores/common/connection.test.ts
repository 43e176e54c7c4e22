import { once } from 'node:events';
import http from 'node:http';
import https from 'node:https';
import net, { type AddressInfo } from 'node:net';
import type { Duplex } from 'node:stream';
import { afterEach, expect, test } from '@jest/globals';
import { StoreTransport } from './transport.ts';

const servers: net.Server[] = [];
const tunnels: Duplex[] = [];
afterEach(() => {
  servers.splice(0).forEach((server) => server.close());
  tunnels.splice(0).forEach((tunnel) => tunnel.destroy());
});

function agentBehind(proxy: net.Server, url: URL, timeout: number): http.Agent {
  const address = `http://127.0.0.1:${(proxy.address() as AddressInfo).port}`;
  return new StoreTransport({ proxy: address }, { credentials: {}, timeout }, {}).agentFor(url);
}

test('closes an idle connection and reports the timeout', async () => {
  const server = net.createServer((socket) => socket.on('error', () => undefined).resume());
  servers.push(server);
  await once(server.listen(0, '127.0.0.1'), 'listening');
  const url = new URL(`http://127.0.0.1:${(server.address() as AddressInfo).port}`);
  const request = http
    .request(url, { agent: new StoreTransport({}, { credentials: {}, timeout: 50 }, {}).agentFor(url) })
    .end();
  await expect(once(request, 'response')).rejects.toMatchObject({
    code: 'ETIMEDOUT',
    message: 'no data for 50 ms',
  });
});

test('closes an idle connection to a proxy for http', async () => {
  const proxy = net.createServer((socket) => {
    tunnels.push(socket.on('error', () => undefined).resume());
  });
  servers.push(proxy);
  await once(proxy.listen(0, '127.0.0.1'), 'listening');
  const url = new URL('http://store.test');
  const agent = agentBehind(proxy, url, 200);
  const request = http.request(url, { agent }).end();
  await expect(once(request, 'response')).rejects.toMatchObject({ code: 'ETIMEDOUT' });
}, 30_000);

test('aborts a stalled TLS handshake behind a proxy', async () => {
  const proxy = http.createServer();
  proxy.on('connect', (_request, socket) => {
    tunnels.push(socket.on('error', () => undefined).resume());
    socket.write('HTTP/1.1 200 Connection Established\r\n\r\n');
  });
  servers.push(proxy);
  await once(proxy.listen(0, '127.0.0.1'), 'listening');
  const url = new URL('https://store.test');
  const agent = agentBehind(proxy, url, 200);
  const request = https.request(url, { agent }).end();
  await expect(once(request, 'response')).rejects.toThrow(/no data for|timed out/);
}, 30_000);
