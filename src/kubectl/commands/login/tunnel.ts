import { once } from 'node:events';
import { type AddressInfo, connect, createServer, type Socket } from 'node:net';
import { Failure } from '../../../base/failure.ts';
import type { Endpoint } from '../../live/port-forward.ts';

const HOST = '127.0.0.1';

/**
 * An address that stays valid for the life of a shell. `kubectl port-forward` exits when its pod is replaced or a
 * connection is reset, so it is started again when it is next needed.
 * @param forward starts a port-forward
 * @param onFailure gets the error of a later start; the connection that needed it is closed
 */
export async function openTunnel(
  forward: () => Promise<Endpoint>,
  onFailure: (error: unknown) => void,
): Promise<Endpoint> {
  const first = await forward();
  let current = Promise.resolve(first);
  const serve = async (client: Socket, sent: Buffer[]): Promise<void> => {
    const tried = current;
    try {
      await relay(client, sent, await tried);
    } catch {
      // Another connection may have started the next one already.
      if (current === tried) current = end(tried).then(forward);
      await relay(client, sent, await current);
    }
  };
  const clients = new Set<Socket>();
  const server = createServer((client) => {
    clients.add(client.on('error', () => undefined).on('close', () => clients.delete(client)));
    client.once('data', (chunk: Buffer) => {
      serve(client.pause(), [chunk]).catch((error: unknown) => {
        client.destroy();
        onFailure(error);
      });
    });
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

/**
 * Connects a client to a port-forward, and resolves with the first response. kubectl notices that its pod is gone only
 * when it is used.
 * @param sent what the client has sent so far. Before a response that is only the start of TLS, so it is safe to send
 * again
 */
function relay(client: Socket, sent: Buffer[], { address }: Endpoint): Promise<void> {
  if (client.destroyed) return Promise.resolve();
  return new Promise((resolve, reject) => {
    const upstream = connect(Number(new URL(address).port), HOST).on('error', () => undefined);
    const pass = (chunk: Buffer): void => {
      sent.push(chunk);
      upstream.write(chunk);
    };
    const fail = (): void => {
      client.pause().off('data', pass);
      if (client.destroyed) resolve();
      else reject(new Failure('server-unreachable', 'the port-forward closed the connection without a response'));
    };
    upstream.write(Buffer.concat(sent));
    client
      .on('data', pass)
      .once('close', () => upstream.destroy())
      .resume();
    upstream.once('close', fail).once('data', (chunk: Buffer) => {
      upstream.off('close', fail).on('error', () => client.destroy());
      client.off('data', pass).write(chunk);
      client.pipe(upstream).pipe(client);
      resolve();
    });
  });
}
