import { once } from 'node:events';
import net, { type AddressInfo } from 'node:net';
import { pipeline } from 'node:stream/promises';
import tls from 'node:tls';
import type { Authority } from '../../src/base/testing/certificates.ts';

/** Terminates TLS with a certificate of its own CA, and passes the bytes to a server on this machine. */
export class TlsFront implements AsyncDisposable {
  readonly address: string;
  readonly #server: tls.Server;
  readonly #sockets: ReadonlySet<net.Socket>;

  private constructor(server: tls.Server, sockets: ReadonlySet<net.Socket>) {
    this.address = `https://127.0.0.1:${(server.address() as AddressInfo).port}`;
    this.#server = server;
    this.#sockets = sockets;
  }

  /** @param upstreamCa the CA of the server, if that uses TLS itself */
  static async start(upstream: string, authority: Authority, upstreamCa?: string): Promise<TlsFront> {
    const to = { host: '127.0.0.1', port: Number(new URL(upstream).port) };
    const server = tls.createServer(await authority.issue('127.0.0.1'), (client) => {
      const end = upstreamCa === undefined ? net.connect(to) : tls.connect({ ...to, ca: upstreamCa });
      // The client sees a broken connection by itself.
      pipeline(client, end, client).catch(() => undefined);
    });
    const sockets = new Set<net.Socket>();
    server.on('connection', (socket: net.Socket) => sockets.add(socket));
    await once(server.listen(0, '127.0.0.1'), 'listening');
    return new TlsFront(server, sockets);
  }

  async [Symbol.asyncDispose](): Promise<void> {
    const closed = once(this.#server.close(), 'close');
    for (const socket of this.#sockets) socket.destroy();
    await closed;
  }
}
