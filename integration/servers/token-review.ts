import { createPublicKey } from 'node:crypto';
import { json } from 'node:stream/consumers';
import { jwtVerify } from 'jose';
import { serveContainers } from './discovery.ts';
import { tokenIssuer } from './identities.ts';

interface Claims {
  readonly 'kubernetes.io': { readonly serviceaccount: { readonly uid: string } };
}

/** The TokenReview API of Kubernetes, for the tokens of {@link tokenIssuer}. Its `url` is a `kubernetes_host`. */
export function serveTokenReviews(): ReturnType<typeof serveContainers> {
  return serveContainers((request, response) => {
    void json(request)
      .then(review)
      .catch(() => ({ authenticated: false }))
      .then((status) => {
        response.writeHead(201, { 'content-type': 'application/json' });
        response.end(JSON.stringify({ apiVersion: 'authentication.k8s.io/v1', kind: 'TokenReview', status }));
      });
  });
}

async function review(body: unknown): Promise<object> {
  const { token, audiences } = (body as { spec: { token: string; audiences?: string[] } }).spec;
  const key = createPublicKey(tokenIssuer().publicKey);
  const { payload } = await jwtVerify<Claims>(token, key, audiences && { audience: audiences });
  const user = { username: payload.sub, uid: payload['kubernetes.io'].serviceaccount.uid };
  return { authenticated: true, user, audiences: payload.aud };
}
