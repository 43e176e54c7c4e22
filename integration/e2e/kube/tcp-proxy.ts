import { once } from 'node:events';
import { type AddressInfo, connect, createServer, type Server, type Socket } from 'node:net';

/** A TCP proxy whose connections can be cut and restored. */
export class TcpProxy implements AsyncDisposable {
  readonly server: URL;
  readonly #listener: Server;
  readonly #sockets = new Set<Socket>();
  #isConnected = true;

  private constructor(to: URL, listener: Server) {
    this.#listener = listener;
    this.server = new URL(to);
    this.server.hostname = '127.0.0.1';
    this.server.port = String((listener.address() as AddressInfo).port);
    listener.on('connection', (near) => {
      if (!this.#isConnected) {
        near.resetAndDestroy();
        return;
      }
      const far = connect(Number(to.port || 443), to.hostname);
      for (const end of [near, far]) {
        this.#sockets.add(end);
        end.on('error', () => undefined).on('close', () => this.#sockets.delete(end));
      }
      near.pipe(far).pipe(near);
      near.on('close', () => far.destroy());
      far.on('close', () => near.destroy());
    });
  }

  static async to(server: URL): Promise<TcpProxy> {
    const listener = createServer().listen(0, '127.0.0.1');
    await once(listener, 'listening');
    return new TcpProxy(server, listener);
  }

  /** Breaks all connections, and each new one at once. */
  cut(): void {
    this.#isConnected = false;
    for (const end of this.#sockets) end.resetAndDestroy();
  }

  reconnect(): void {
    this.#isConnected = true;
  }

  async [Symbol.asyncDispose](): Promise<void> {
    this.cut();
    this.#listener.close();
    await once(this.#listener, 'close');
  }
}
