import { createPublicKey } from 'node:crypto';
import type { Clock } from '../../src/kube/clock.ts';
import type { Ref } from '../../src/kube/object.ts';
import { recoveryKey } from '../../src/seal-keys/recovery-key.ts';
import { claimsSignedBy, signedToken } from '../machine/jwt.ts';
import type { Json } from './json.ts';

/** The issuer of tokens, and the audience of the API server. */
export const ISSUER = 'https://kubernetes.default.svc.cluster.local';

/**
 * The key that signs tokens. It is derived instead of generated: its public half ends up in snapshots, which have to be
 * the same in each run.
 */
const KEY = recoveryKey(Buffer.from('the key of the API server'));
const PUBLIC_KEY = createPublicKey(KEY);

/** Signs and reviews the tokens of ServiceAccounts. */
export class TokenSigner {
  readonly #clock: Pick<Clock, 'now'>;
  readonly #pem = PUBLIC_KEY.export({ type: 'spki', format: 'pem' });
  /** Tokens by their claims: signing is slow. */
  readonly #signed = new Map<string, string>();
  /** The public key, as `/openid/v1/jwks` has it. */
  readonly jwks: Json = { keys: [PUBLIC_KEY.export({ format: 'jwk' })] };

  /** @param clock in milliseconds since the epoch */
  constructor(clock: Pick<Clock, 'now'>) {
    this.#clock = clock;
  }

  /** A token of a ServiceAccount. */
  sign({ namespace = '', name }: Ref, audiences: readonly string[], seconds: number): string {
    const exp = Math.floor(this.#clock.now() / 1_000) + seconds;
    const claims = { iss: ISSUER, sub: `system:serviceaccount:${namespace}:${name}`, aud: audiences, exp };
    const key = JSON.stringify(claims);
    const token = this.#signed.get(key) ?? signedToken(claims, KEY);
    this.#signed.set(key, token);
    return token;
  }

  /** The claims of a token; undefined if it is foreign or has expired. */
  review(token: string): Json | undefined {
    const claims = claimsSignedBy(token, [this.#pem]);
    return Number(claims?.exp) * 1_000 > this.#clock.now() ? claims : undefined;
  }
}
