import { once } from 'node:events';
import { connect, createServer, type AddressInfo, type Socket } from 'node:net';
import type { Endpoint } from '../live/port-forward.ts';

const HOST = '127.0.0.1';

/**
 * An address that stays valid for the life of a shell. `kubectl port-forward` exits when its pod is replaced or a connection is reset,
 * so it is started again when it is next needed.
 * @param forward starts a port-forward
 * @param onFailure gets the error of a later start; the connection that needed it is closed
 */
export async function openTunnel(
  forward: () => Promise<Endpoint>,
  onFailure: (error: unknown) => void,
): Promise<Endpoint> {
  const first = await forward();
  let current = Promise.resolve(first);
  const reach = async (): Promise<Socket> => {
    const tried = current;
    try {
      return await connectTo(await tried);
    } catch {
      // Another connection may have started the next one already.
      if (current === tried) current = end(tried).then(forward);
      return connectTo(await current);
    }
  };
  const clients = new Set<Socket>();
  const server = createServer((client) => {
    clients.add(client.on('error', () => undefined).on('close', () => clients.delete(client)));
    reach().then(
      (upstream) => join(client, upstream),
      (error: unknown) => {
        client.destroy();
        onFailure(error);
      },
    );
  });
  await once(server.listen(0, HOST), 'listening');
  const close = (): void => {
    server.close();
    for (const client of clients) client.destroy();
    void end(current);
  };
  const address = new URL(first.address);
  address.port = String((server.address() as AddressInfo).port);
  return { ...first, address: address.origin, close };
}

function end(forward: Promise<Endpoint>): Promise<void> {
  return forward.then(
    ({ close }) => close(),
    () => undefined,
  );
}

async function connectTo({ address }: Endpoint): Promise<Socket> {
  const socket = connect(Number(new URL(address).port), HOST);
  await once(socket, 'connect');
  return socket;
}

function join(client: Socket, upstream: Socket): void {
  upstream.on('error', () => client.destroy());
  if (client.destroyed) upstream.destroy();
  client.on('close', () => upstream.destroy());
  client.pipe(upstream).pipe(client);
}
