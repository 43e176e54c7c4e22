import { createPublicKey, type webcrypto } from 'node:crypto';
import type { KubeClient } from '../../kube/client.ts';
import { isRefusal } from '../../kube/failure.ts';
import { ConfigMap } from '../../kube/kinds.ts';

/** What the API server signs ServiceAccount tokens with. Both are empty if its issuer is not an https URL. */
export interface TokenIssuer {
  readonly issuer: string;
  /** Public keys in PEM form. */
  readonly keys: readonly string[];
}

/** Who signs the tokens of ServiceAccounts, and the CA of the API server itself. */
export interface KubernetesIdentity extends TokenIssuer {
  readonly kubernetesCa: string;
}

/** Milliseconds for which a response is cached. Kubernetes publishes a new key some time before it signs with it. */
const FRESH_MS = 60_000;

/** Knows how the API server signs tokens, which is the same for all clusters. */
export class TokenIssuerReader {
  readonly #client: KubeClient;
  readonly #now: () => Date;
  /** `time` is in milliseconds since 1970. */
  #last: { readonly time: number; readonly response: Promise<KubernetesIdentity> } | undefined;

  constructor(client: KubeClient, now: () => Date) {
    this.#client = client;
    this.#now = now;
  }

  /**
   * Reads the {@link KubernetesIdentity} from the API server, unless it is cached. Every ServiceAccount may read that.
   * @param namespace any namespace whose ConfigMaps may be read: each has the CA
   */
  async read(namespace: string, signal: AbortSignal): Promise<KubernetesIdentity> {
    const time = this.#now().getTime();
    const last = this.#last;
    const known = last !== undefined && time - last.time < FRESH_MS ? await last.response : undefined;
    // A namespace that is being deleted has no CA, and that must not reach the clusters of others.
    if (known?.kubernetesCa) return known;
    const response = readTokenIssuer(this.#client, namespace, signal);
    this.#last = { time, response };
    try {
      return await response;
    } catch (error) {
      this.#last = undefined;
      throw error;
    }
  }
}

/** Reads the issuer and its keys from the API server. */
export async function readTokenIssuer(
  client: KubeClient,
  namespace: string,
  signal: AbortSignal,
): Promise<KubernetesIdentity> {
  const unlessHidden = (error: unknown): object => {
    if (isRefusal(error, 'NotFound')) return {};
    throw error;
  };
  const [discovery, jwks, root] = await Promise.all([
    client.read('/.well-known/openid-configuration', signal).catch(unlessHidden) as Promise<{
      issuer?: string;
    }>,
    client.read('/openid/v1/jwks', signal).catch(unlessHidden) as Promise<{ keys?: webcrypto.JsonWebKey[] }>,
    client.get(ConfigMap, { namespace, name: 'kube-root-ca.crt' }, signal),
  ]);
  const pemOf = (key: webcrypto.JsonWebKey): string =>
    createPublicKey({ key, format: 'jwk' }).export({ type: 'spki', format: 'pem' });
  const { issuer = '' } = discovery;
  const { keys = [] } = jwks;
  return { issuer, keys: keys.map(pemOf), kubernetesCa: root?.data?.['ca.crt'] ?? '' };
}
