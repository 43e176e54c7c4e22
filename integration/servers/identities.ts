import { createPublicKey, generateKeyPairSync, type KeyObject, randomUUID, type webcrypto } from 'node:crypto';
import { type JWTPayload, SignJWT } from 'jose';

/** Signs tokens as the API server of a Kubernetes cluster does for its ServiceAccounts. */
export class TokenIssuer {
  /** The public key as PEM, for servers that are given the key itself. */
  readonly publicKey: string;
  /** The public key as a JWK, for servers that fetch it. */
  readonly jwk: webcrypto.JsonWebKey & { readonly kid: string };
  readonly #key: KeyObject;

  constructor() {
    const { privateKey, publicKey } = generateKeyPairSync('rsa', { modulusLength: 2048 });
    this.#key = privateKey;
    this.publicKey = publicKey.export({ type: 'spki', format: 'pem' });
    this.jwk = {
      ...createPublicKey(privateKey).export({ format: 'jwk' }),
      kid: randomUUID(),
      use: 'sig',
      alg: 'RS256',
    };
  }

  /** A token that is valid for ten minutes, unless the claims override that. */
  async sign(claims: JWTPayload): Promise<string> {
    const now = Math.floor(Date.now() / 1_000);
    return new SignJWT({ iat: now, nbf: now, exp: now + 600, ...claims })
      .setProtectedHeader({ alg: 'RS256', kid: this.jwk.kid })
      .sign(this.#key);
  }
}

let shared: TokenIssuer | undefined;

/** The one issuer whose tokens all test servers of this process accept, fresh servers to restore into included. */
export function tokenIssuer(): TokenIssuer {
  shared ??= new TokenIssuer();
  return shared;
}

/** A service account of Google Cloud. */
export interface GoogleAccount {
  readonly email: string;
  /** The file that `gcloud iam service-accounts keys create` writes. */
  readonly keyFile: string;
  readonly publicKey: KeyObject;
}

/** A made-up service account: emulators do not check it. */
export function googleAccount(): GoogleAccount {
  const email = 'backup@project.iam.gserviceaccount.com';
  const { privateKey, publicKey } = generateKeyPairSync('rsa', { modulusLength: 2048 });
  const private_key = privateKey.export({ type: 'pkcs8', format: 'pem' });
  return {
    email,
    keyFile: JSON.stringify({ type: 'service_account', client_email: email, private_key }),
    publicKey,
  };
}

/** The claims of a projected ServiceAccount token. */
export function serviceAccount(namespace: string, name: string, audience: string): JWTPayload {
  return {
    iss: 'https://kubernetes.default.svc',
    sub: `system:serviceaccount:${namespace}:${name}`,
    aud: [audience],
    'kubernetes.io': { namespace, serviceaccount: { name, uid: randomUUID() } },
  };
}
