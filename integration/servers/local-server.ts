import { once } from 'node:events';
import http from 'node:http';
import https from 'node:https';
import type { AddressInfo } from 'node:net';
import { authority } from '../../src/base/testing/certificates.ts';

/** How a {@link LocalServer} is reached. */
export interface LocalServerOptions {
  /** Whether it speaks TLS, or the options with which it does. */
  readonly tls?: boolean | https.ServerOptions;
  readonly host?: string;
  readonly names?: readonly string[];
}

/** An HTTP server of the test process itself. */
export class LocalServer implements AsyncDisposable {
  /** Without a slash at its end. */
  readonly address: string;
  readonly #server: http.Server;

  private constructor(server: http.Server, address: string) {
    this.#server = server;
    this.address = address;
  }

  /**
   * Listens on a free port of the loopback interface, or of the interface with the address `host`.
   * @param options with `tls`, its certificate is also good for `names`
   */
  static async start(
    listener: http.RequestListener,
    { tls = false, host = '127.0.0.1', names = [] }: LocalServerOptions = {},
  ): Promise<LocalServer> {
    const server = tls
      ? https.createServer(
          { ...(await (await authority()).issue(host, 'localhost', ...names)), ...(tls !== true && tls) },
          listener,
        )
      : http.createServer(listener);
    // Tests send slowly on purpose.
    server.requestTimeout = 0;
    server.listen(0, host);
    await once(server, 'listening');
    const { port } = server.address() as AddressInfo;
    return new LocalServer(server, `${tls ? 'https' : 'http'}://${host}:${port}`);
  }

  async [Symbol.asyncDispose](): Promise<void> {
    const closed = once(this.#server, 'close');
    this.#server.close();
    this.#server.closeAllConnections();
    await closed;
  }
}
