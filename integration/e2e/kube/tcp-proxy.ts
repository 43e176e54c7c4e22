import { once } from 'node:events';
import { type AddressInfo, type Server, type Socket, connect, createServer } from 'node:net';

/** A line to a server that can be cut and mended. It carries bytes and knows nothing of what they mean. */
export class TcpProxy implements AsyncDisposable {
  readonly server: URL;
  readonly #plug: Server;
  readonly #ends = new Set<Socket>();
  #whole = true;

  private constructor(to: URL, plug: Server) {
    this.#plug = plug;
    this.server = new URL(to);
    this.server.hostname = '127.0.0.1';
    this.server.port = String((plug.address() as AddressInfo).port);
    plug.on('connection', (near) => {
      if (!this.#whole) {
        near.resetAndDestroy();
        return;
      }
      const far = connect(Number(to.port || 443), to.hostname);
      for (const end of [near, far]) {
        this.#ends.add(end);
        end.on('error', () => undefined).on('close', () => this.#ends.delete(end));
      }
      near.pipe(far).pipe(near);
      near.on('close', () => far.destroy());
      far.on('close', () => near.destroy());
    });
  }

  static async to(server: URL): Promise<TcpProxy> {
    const plug = createServer().listen(0, '127.0.0.1');
    await once(plug, 'listening');
    return new TcpProxy(server, plug);
  }

  /** Breaks all connections, and each new one at once. */
  cut(): void {
    this.#whole = false;
    for (const end of this.#ends) end.resetAndDestroy();
  }

  reconnect(): void {
    this.#whole = true;
  }

  async [Symbol.asyncDispose](): Promise<void> {
    this.cut();
    this.#plug.close();
    await once(this.#plug, 'close');
  }
}
