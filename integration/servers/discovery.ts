import type { RequestListener } from 'node:http';
import { getContainerRuntimeClient } from 'testcontainers';
import { tokenIssuer } from './identities.ts';
import { LocalServer } from './local-server.ts';

/** The name by which containers reach this machine; the engine resolves `host-gateway` itself. */
export const HOST_FROM_CONTAINERS = { host: 'host.docker.internal', ipAddress: 'host-gateway' };

/** Where the keys of the test's {@link tokenIssuer} are published, as a Kubernetes cluster publishes its own. */
export interface Discovery extends AsyncDisposable {
  /** Address of the discovery document, for containers with {@link HOST_FROM_CONTAINERS}. */
  readonly url: string;
}

/** Publishes the issuer's keys by OpenID Connect Discovery until it is disposed of. */
export async function publishKeys(): Promise<Discovery> {
  let base = '';
  const listener: RequestListener = (request, response) => {
    const isKeys = request.url === '/keys';
    const document = { issuer: base, jwks_uri: `${base}/keys`, response_types_supported: ['id_token'] };
    response.setHeader('content-type', 'application/json');
    response.end(JSON.stringify(isKeys ? { keys: [tokenIssuer().jwk] } : document));
  };
  const server = await serveContainers(listener);
  base = server.url;
  return {
    url: `${base}/.well-known/openid-configuration`,
    [Symbol.asyncDispose]: () => server[Symbol.asyncDispose](),
  };
}

/** An HTTP server of this process whose `url` leads to it from containers with {@link HOST_FROM_CONTAINERS}. */
export async function serveContainers(listener: RequestListener): Promise<{ readonly url: string } & AsyncDisposable> {
  const server = await listenForContainers((host) => LocalServer.start(listener, { host }));
  return {
    url: `http://${HOST_FROM_CONTAINERS.host}:${new URL(server.address).port}`,
    [Symbol.asyncDispose]: () => server[Symbol.asyncDispose](),
  };
}

/** Starts something that listens at a host which containers reach as {@link HOST_FROM_CONTAINERS}. */
export async function listenForContainers<T>(start: (host: string) => Promise<T>): Promise<T> {
  return start(await bridgeAddress()).catch((error: unknown) => {
    // Where the engine runs in a virtual machine, what listens on the loopback interface is reached.
    if ((error as NodeJS.ErrnoException).code !== 'EADDRNOTAVAIL') throw error;
    return start('127.0.0.1');
  });
}

/**
 * This machine's address in the containers' network, as the engine reports it: Node does not list the interface while
 * no container runs.
 */
async function bridgeAddress(): Promise<string> {
  const client = await getContainerRuntimeClient();
  const { IPAM: addresses } = await client.network.getById('bridge').inspect();
  const { Gateway: gateway, Subnet: subnet = '' } = addresses?.Config?.[0] ?? {};
  return gateway ?? subnet.replace(/\.0\/\d+$/, '.1');
}
