import { createHash } from 'node:crypto';
import { once } from 'node:events';
import http from 'node:http';
import net, { type AddressInfo } from 'node:net';
import { setImmediate, setTimeout } from 'node:timers/promises';
import { expect, test } from '@jest/globals';
import { reuseReadBuffer } from './read-buffer.ts';

const bodyOf = (length: number): Buffer =>
  createHash('shake256', { outputLength: length }).update(`${length}`).digest();

async function listen(server: net.Server): Promise<string> {
  await once(server.listen(0, '127.0.0.1'), 'listening');
  return `http://127.0.0.1:${(server.address() as AddressInfo).port}`;
}

function agentOf(isReusing: boolean): http.Agent & Disposable {
  const agent = new http.Agent({ keepAlive: true });
  if (isReusing) reuseReadBuffer(agent);
  return Object.assign(agent, { [Symbol.dispose]: () => agent.destroy() });
}

/** Keeps all chunks, and reads slowly. */
async function download(url: string, agent: http.Agent): Promise<unknown> {
  const chunks: Buffer[] = [];
  try {
    const [response] = (await once(http.get(url, { agent }), 'response')) as [http.IncomingMessage];
    for await (const chunk of response) chunks.push(await setImmediate(chunk as Buffer));
    return createHash('sha256').update(Buffer.concat(chunks)).digest('hex');
  } catch (error) {
    return (error as NodeJS.ErrnoException).code;
  }
}

test('responses of any size arrive whole over one connection', async () => {
  let connections = 0;
  await using server = http.createServer(({ url = '' }, response) => response.end(bodyOf(+url.slice(1))));
  const url = await listen(server.on('connection', () => (connections += 1)));
  using agent = agentOf(true);
  for (const length of [1, 2 ** 14, 2 ** 17 - 1, 2 ** 17, 3, 2 ** 17 + 1, 3_000_000, 20_000]) {
    const expected = createHash('sha256').update(bodyOf(length)).digest('hex');
    expect(await download(`${url}/${length}`, agent)).toBe(expected);
  }
  expect(connections).toBe(1);
});

test.each([
  ['a body that ends with the connection', 'Connection: close', 300_000, 'end'],
  ['a body that is cut off', 'Content-Length: 400000', 300_000, 'end'],
  ['a short response before a reset', 'Content-Length: 200', 200, 'resetAndDestroy'],
] as const)('%s has the same result as with a plain agent', async (_name, header, length, ending) => {
  await using server = net.createServer((socket) =>
    socket.once('data', () => {
      const head = Buffer.from(`HTTP/1.1 403 Forbidden\r\n${header}\r\n\r\n`);
      socket.write(Buffer.concat([head, bodyOf(length)]), () => socket[ending]());
    }),
  );
  const url = await listen(server);
  using plain = agentOf(false);
  using reusing = agentOf(true);
  expect(await download(url, reusing)).toBe(await download(url, plain));
});

test('an aborted download gets no further bytes', async () => {
  await using server = http.createServer((_request, response) => response.end(bodyOf(3_000_000)));
  using agent = agentOf(true);
  const request = http.get(await listen(server), { agent });
  const [response] = (await once(request, 'response')) as [http.IncomingMessage];
  await once(response, 'data');
  let later = 0;
  request.socket?.on('data', () => (later += 1));
  response.destroy();
  await setTimeout(20);
  expect(later).toBe(0);
});
