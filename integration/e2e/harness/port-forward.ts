import { type EventEmitter, once } from 'node:events';
import { type AddressInfo, createServer, type Server, type Socket } from 'node:net';
import { PassThrough } from 'node:stream';
import { KubeConfig, PortForward as Forwarder } from '@kubernetes/client-node';

/** The WebSocket that the library gives, whose types it does not bring along. */
type Tunnel = EventEmitter & { close(): void };

/**
 * A port in the cluster that this process reaches on the loopback interface.
 *
 * Each connection has its own tunnel and looks up its pod again. (`kubectl port-forward` stays with one pod, and exits
 * when any connection is reset.)
 */
export class PortForward implements AsyncDisposable {
  /** `127.0.0.1:port` */
  readonly host: string;
  readonly #server: Server;
  readonly #sockets: ReadonlySet<Socket>;

  private constructor(server: Server, sockets: ReadonlySet<Socket>) {
    this.host = `127.0.0.1:${(server.address() as AddressInfo).port}`;
    this.#server = server;
    this.#sockets = sockets;
  }

  /**
   * @param findPod gives the name of the pod that a connection is to reach
   * @param port of the container
   */
  static async open(namespace: string, findPod: () => Promise<string>, port: number): Promise<PortForward> {
    const config = new KubeConfig();
    config.loadFromDefault();
    const forwarder = new Forwarder(config);
    const sockets = new Set<Socket>();
    const server = createServer({ pauseOnConnect: true, noDelay: true }, (socket) => {
      sockets.add(socket);
      // The client reports connection errors.
      socket.on('error', () => undefined).on('close', () => sockets.delete(socket));
      // This stream gets data only if the pod refused the connection.
      const refusal = new PassThrough().once('data', () => socket.destroy());
      findPod()
        .then((pod) => forwarder.portForward(namespace, pod, [port], socket, refusal, socket))
        .then(
          (tunnel) => join(socket, tunnel as Tunnel),
          () => socket.destroy(),
        );
    });
    await once(server.listen(0, '127.0.0.1'), 'listening');
    return new PortForward(server, sockets);
  }

  async [Symbol.asyncDispose](): Promise<void> {
    const closed = once(this.#server, 'close');
    this.#server.close();
    for (const socket of this.#sockets) socket.destroy();
    await closed;
  }
}

/** Starts the socket, and closes either side with the other. */
function join(socket: Socket, tunnel: Tunnel): void {
  tunnel.on('close', () => socket.destroy());
  socket.on('close', () => tunnel.close());
  if (socket.destroyed) tunnel.close();
  socket.resume();
}
