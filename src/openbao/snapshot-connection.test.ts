import { once } from 'node:events';
import net, { type AddressInfo } from 'node:net';
import { expect, test } from '@jest/globals';
import { SnapshotConnection } from './snapshot-connection.ts';

/** Runs `work` with a connection, and the server's end of it. */
async function connected(work: (connection: SnapshotConnection, server: net.Socket) => Promise<void>): Promise<void> {
  const listener = net.createServer();
  await once(listener.listen(0, '127.0.0.1'), 'listening');
  const url = `http://127.0.0.1:${(listener.address() as AddressInfo).port}`;
  const connection = new SnapshotConnection({ url }, new AbortController().signal);
  const [server] = (await once(listener, 'connection')) as [net.Socket];
  try {
    await work(connection, server.on('error', () => undefined).resume());
  } finally {
    connection.close();
    server.destroy();
    listener.close();
  }
}

test('a body without a length is complete when the server closes the connection', () =>
  connected(async (connection, server) => {
    const response = connection.get('x');
    server.end('HTTP/1.1 200 OK\r\n\r\nall');
    expect((await Array.fromAsync((await response).body)).join()).toBe('all');
  }));

test('a body without a length is not complete when the connection is reset', () =>
  connected(async (connection, server) => {
    const response = connection.get('x');
    server.write('HTTP/1.1 200 OK\r\n\r\nhalf');
    const { body } = await response;
    server.resetAndDestroy();
    await expect(Array.fromAsync(body)).rejects.toMatchObject({ code: 'ECONNRESET' });
  }));

test('a header value cannot add a header', () =>
  connected(async (connection) => {
    await expect(connection.get('x', { 'x-vault-token': 'a\r\nx-more: b' })).rejects.toThrow('Invalid character');
  }));
