import { once } from 'node:events';
import net from 'node:net';

/**
 * Starts a balancer that takes its servers in turn for each request, also within one connection. It works on bytes,
 * since Node's HTTP server refuses the method LIST.
 * @param change gets the beginning of each request, with its headers
 */
export async function balanceRequests(
  servers: readonly URL[],
  host: string,
  change: (head: string) => string,
): Promise<{ readonly port: number } & AsyncDisposable> {
  const sockets = new Set<net.Socket>();
  const kept = (socket: net.Socket): net.Socket => (sockets.add(socket), socket.on('error', () => socket.destroy()));
  let turn = 0;
  const server = net.createServer((client) => {
    let upstream: net.Socket | undefined;
    kept(client).on('data', (chunk) => {
      const text = chunk.toString('latin1');
      if (!/^[A-Z]+ \/v1\//.test(text)) return void upstream?.write(chunk);
      const next = servers[turn++ % servers.length];
      upstream?.destroy();
      upstream = kept(net.connect(Number(next?.port), next?.hostname)).on('data', (answer) => client.write(answer));
      upstream.write(change(text), 'latin1');
    });
  });
  await once(server.listen(0, host), 'listening');
  return {
    port: (server.address() as net.AddressInfo).port,
    [Symbol.asyncDispose]: () => {
      for (const socket of sockets) socket.destroy();
      return server[Symbol.asyncDispose]();
    },
  };
}
