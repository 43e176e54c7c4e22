import { once } from 'node:events';
import { type AddressInfo, connect, createServer, type Server, type Socket } from 'node:net';

/** A TCP proxy whose connections can be cut and restored. With several servers, it takes them in turn. */
export class TcpProxy implements AsyncDisposable {
  readonly server: URL;
  readonly #listener: Server;
  readonly #sockets = new Set<Socket>();
  #isConnected = true;

  private constructor(servers: readonly URL[], listener: Server) {
    const { address, port } = listener.address() as AddressInfo;
    let turn = 0;
    this.#listener = listener;
    this.server = new URL(servers[0] ?? '');
    this.server.hostname = address;
    this.server.port = String(port);
    listener.on('connection', (near) => {
      if (!this.#isConnected) {
        near.resetAndDestroy();
        return;
      }
      const to = new URL(servers[turn++ % servers.length] ?? '');
      const far = connect(Number(to.port || 443), to.hostname).setNoDelay();
      for (const end of [near, far]) {
        this.#sockets.add(end);
        end.on('error', () => undefined).on('close', () => this.#sockets.delete(end));
      }
      near.pipe(far).pipe(near);
      near.on('close', () => far.destroy());
      far.on('close', () => near.destroy());
    });
  }

  static async to(servers: URL | readonly URL[], host = '127.0.0.1'): Promise<TcpProxy> {
    const listener = createServer({ noDelay: true }).listen(0, host);
    await once(listener, 'listening');
    return new TcpProxy([servers].flat(), listener);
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
