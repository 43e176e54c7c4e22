import { once } from 'node:events';
import http from 'node:http';
import net, { type AddressInfo, type Socket } from 'node:net';
import type { Duplex } from 'node:stream';

/**
 * A corporate HTTP proxy: tunnels for https, and plain requests for http. Names below `.test` resolve to this machine.
 */
export class ForwardProxy implements AsyncDisposable {
  /** The distinct `host:port` destinations so far. */
  readonly destinations = new Set<string>();
  readonly #server = http.createServer();
  readonly #connections = new Set<Duplex>();
  readonly #login: string | undefined;

  private constructor(login: string | undefined) {
    this.#login = login;
    this.#server.on('connection', (socket) => this.#keep(socket));
    this.#server.on('connect', (request, socket: Socket) => {
      if (this.#refuses(request)) {
        socket.end('HTTP/1.1 407 Proxy Authentication Required\r\n\r\n');
        return;
      }
      const store = this.#keep(net.connect(this.#portOf(request.url ?? ''), '127.0.0.1'));
      store.once('connect', () => {
        socket.write('HTTP/1.1 200 Connection Established\r\n\r\n');
        store.pipe(socket).pipe(store);
      });
    });
    this.#server.on('request', (request, response) => {
      const { method, headers, url = '' } = request;
      const { host, pathname, search } = new URL(url);
      const options = {
        method,
        headers,
        path: pathname + search,
        host: '127.0.0.1',
        port: this.#portOf(host),
      };
      const passed = http.request({ ...options, agent: false }, (upstream) => {
        response.writeHead(upstream.statusCode ?? 502, upstream.headers);
        upstream.pipe(response);
      });
      passed.on('error', () => response.destroy());
      request.pipe(passed);
    });
  }

  /** @param login user and password that it asks for: `user:password` */
  static async start(login?: string): Promise<ForwardProxy> {
    const proxy = new ForwardProxy(login);
    proxy.#server.listen(0, '127.0.0.1');
    await once(proxy.#server, 'listening');
    return proxy;
  }

  /** Its URL, with these user and password if any. */
  address(login?: string): string {
    const { port } = this.#server.address() as AddressInfo;
    return `http://${login === undefined ? '' : `${login}@`}127.0.0.1:${port}`;
  }

  async [Symbol.asyncDispose](): Promise<void> {
    const closed = once(this.#server, 'close');
    this.#server.close();
    for (const connection of this.#connections) connection.destroy();
    await closed;
  }

  #refuses({ headers }: http.IncomingMessage): boolean {
    const expected = this.#login && `Basic ${Buffer.from(this.#login).toString('base64')}`;
    return expected !== undefined && headers['proxy-authorization'] !== expected;
  }

  /** Records a destination, and refuses any that is not this machine. */
  #portOf(destination: string): number {
    const { hostname, port } = new URL(`http://${destination}`);
    if (hostname !== '127.0.0.1' && !hostname.endsWith('.test')) throw new Error(`not here: ${destination}`);
    this.destinations.add(destination);
    return Number(port);
  }

  #keep<T extends Duplex>(connection: T): T {
    this.#connections.add(connection);
    connection.on('error', () => connection.destroy());
    connection.on('close', () => this.#connections.delete(connection));
    return connection;
  }
}
