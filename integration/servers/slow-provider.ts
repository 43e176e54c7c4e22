import { serveContainers } from './discovery.ts';

/**
 * An OIDC provider whose address `URL/N` responds after N seconds. OpenBao asks it before it stores the configuration
 * of a JWT method, so that write takes as long.
 */
export async function startSlowProvider(): Promise<{ readonly url: string } & AsyncDisposable> {
  const provider = await serveContainers((request, response) => {
    const seconds = Number(request.url?.split('/')[1]);
    const issuer = `${provider.url}/${seconds}`;
    response.setHeader('content-type', 'application/json');
    setTimeout(() => response.end(JSON.stringify({ issuer, jwks_uri: `${issuer}/keys` })), seconds * 1_000);
  });
  return provider;
}
