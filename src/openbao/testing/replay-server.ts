import { once } from 'node:events';
import http from 'node:http';
import type { AddressInfo } from 'node:net';

/** The response to one request. */
export interface CannedResponse {
  readonly status?: number;
  readonly headers?: Readonly<Record<string, string>>;
  /** Text goes as it is, anything else as JSON. */
  readonly body?: unknown;
}

/** A local HTTP server that gives the same responses as an OpenBao did. */
export class ReplayServer implements AsyncDisposable {
  /** Without a slash at its end. */
  readonly address: string;
  readonly #server: http.Server;

  private constructor(server: http.Server) {
    this.#server = server;
    this.address = `http://127.0.0.1:${(server.address() as AddressInfo).port}`;
  }

  /** @param respond returns the response to a method and a path below `/v1/`, without its query */
  static async start(respond: (method: string, path: string) => CannedResponse): Promise<ReplayServer> {
    const server = http.createServer((request, response) => {
      const path = (request.url ?? '').replace(/^\/v1\/|\?.*$/g, '');
      const { status = 200, headers = {}, body = '' } = respond(request.method ?? '', path);
      request.resume().on('end', () => {
        response.writeHead(status, headers);
        response.end(typeof body === 'string' ? body : JSON.stringify(body));
      });
    });
    await once(server.listen(0, '127.0.0.1'), 'listening');
    return new ReplayServer(server);
  }

  async [Symbol.asyncDispose](): Promise<void> {
    const closed = once(this.#server, 'close');
    this.#server.close();
    this.#server.closeAllConnections();
    await closed;
  }
}
