import { createHash, createPublicKey } from 'node:crypto';
import * as z from 'zod';
import { canaryOf, readCanary } from '../../api/canary.ts';
import { readAuthMethods } from '../../openbao/auth-methods.ts';
import type { SendToLeader } from '../model/openbao.ts';
import type { TokenIssuer } from '../model/token-issuer.ts';
import { configRequest, type OperatorIdentity } from './operator-login.ts';

const configSchema = z.object({
  data: z.looseObject({
    bound_issuer: z.string().nullish(),
    jwt_validation_pubkeys: z.array(z.string()).nullish(),
    oidc_discovery_url: z.string().nullish(),
    oidc_discovery_ca_pem: z.string().nullish(),
    oidc_client_id: z.string().nullish(),
    jwks_url: z.string().nullish(),
    jwks_ca_pem: z.string().nullish(),
  }),
});

const ownSchema = z.object({
  data: z.object({ kubernetes_ca_cert: z.string().nullish(), issuer: z.string().nullish() }),
});

/** Milliseconds after which the canary is written again. */
const CANARY_AGE_MS = 60 * 60_000;

/**
 * Updates the Kubernetes CA in the operator's own login, and keeps the canary there. OpenBao asks the API server whose
 * a token is, and would not trust it any longer; while the CA is changed Kubernetes names both, so there is time.
 */
export async function updateOwnLogin(send: SendToLeader, identity: OperatorIdentity, now: Date): Promise<void> {
  const { path, data } = configRequest(identity);
  const { kubernetes_ca_cert: ca, issuer } = ownSchema.safeParse(await send('GET', path)).data?.data ?? {};
  const isCurrent = (ca ?? '').trim() === identity.kubernetesCa.trim();
  const written = readCanary(issuer)?.getTime() ?? 0;
  if (identity.kubernetesCa === '' || (isCurrent && now.getTime() - written < CANARY_AGE_MS)) return;
  await send('POST', path, { ...data, issuer: canaryOf(now) });
}

/** A short name for a public key, whatever its PEM looks like. */
export function fingerprint(pem: string): string {
  const key = createPublicKey(pem).export({ type: 'spki', format: 'der' });
  return createHash('sha256').update(key).digest('hex').slice(0, 16);
}

/**
 * Keeps the keys with which JWT logins check tokens of this Kubernetes cluster those that it signs with. Only methods
 * that are bound to its issuer and have keys are touched, and of their keys none that Kubernetes never had.
 * @param known fingerprints of all keys that Kubernetes has had as far as we know; those that it has no more are
 * removed
 * @returns the methods whose keys were changed
 */
export async function updateTokenKeys(
  send: SendToLeader,
  tokens: TokenIssuer,
  known: readonly string[],
): Promise<string[]> {
  if (tokens.keys.length === 0) return [];
  const changed: string[] = [];
  for (const method of await readJwtMethods(send)) {
    if (method.config.bound_issuer !== tokens.issuer) continue;
    const keys = newKeys(method.config.jwt_validation_pubkeys ?? [], tokens.keys, known);
    if (keys === undefined) continue;
    await writeJwtMethod(send, method, { jwt_validation_pubkeys: keys });
    changed.push(method.mount);
  }
  return changed;
}

/**
 * Lets a JWT auth method without any configuration trust this Kubernetes cluster. Call it only if that method has a
 * role for backups: else it may be meant for another issuer.
 * @returns whether it had none
 */
export async function configureEmptyJwtMethod(
  send: SendToLeader,
  { issuer, keys }: TokenIssuer,
  mount = 'jwt',
): Promise<boolean> {
  const path = `auth/${mount}/config`;
  if (keys.length === 0 || (await send('GET', path)) !== undefined) return false;
  await send('POST', path, { bound_issuer: issuer, jwt_validation_pubkeys: keys });
  return true;
}

/** A JWT auth method that is configured. */
export interface JwtMethod {
  /** Its path below `auth/`. */
  readonly mount: string;
  readonly config: z.output<typeof configSchema>['data'];
}

/**
 * The JWT auth methods of the root namespace. The operator's policy does not cover those with a slash in their path.
 */
export async function readJwtMethods(send: SendToLeader): Promise<JwtMethod[]> {
  const methods: JwtMethod[] = [];
  for (const [mount, { type }] of await readAuthMethods(send)) {
    if (type !== 'jwt' || mount.includes('/')) continue;
    const method = await readJwtMethod(send, mount);
    if (method !== undefined) methods.push(method);
  }
  return methods;
}

/** Reads a JWT auth method; undefined if it is missing or not configured. */
export async function readJwtMethod(send: SendToLeader, mount: string): Promise<JwtMethod | undefined> {
  const config = configSchema.safeParse(await send('GET', `auth/${mount}/config`)).data?.data;
  return config && { mount, config };
}

/** Changes settings of a JWT auth method. A write replaces all of them, so the others are sent too. */
export async function writeJwtMethod(send: SendToLeader, { mount, config }: JwtMethod, changes: object): Promise<void> {
  const given = Object.entries({ ...config, ...changes }).filter(([, value]) => value !== null && value !== '');
  await send('POST', `auth/${mount}/config`, Object.fromEntries(given));
}

/** The keys that a login should have; undefined while those that it has will do. */
function newKeys(there: readonly string[], current: readonly string[], known: readonly string[]): string[] | undefined {
  if (there.length === 0) return undefined;
  const have = there.map(fingerprint);
  const want = current.map(fingerprint);
  const kept = there.filter((_key, index) => {
    const one = have[index] ?? '';
    return want.includes(one) || !known.includes(one);
  });
  const added = current.filter((_key, index) => !have.includes(want[index] ?? ''));
  return added.length === 0 && kept.length === there.length ? undefined : [...kept, ...added];
}
