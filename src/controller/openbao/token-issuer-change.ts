import * as z from 'zod';
import { subjectOf } from '../../model/backup-login.ts';
import type { SendToLeader } from '../model/openbao.ts';
import type { KubernetesIdentity, TokenIssuer } from '../model/token-issuer.ts';
import { fingerprint, type JwtMethod, readJwtMethods, writeJwtMethod } from './token-keys.ts';

/** The login that the backups of restored data were made with. */
export interface RestoredBackupLogin {
  readonly mount: string;
  readonly role: string;
  /** The ServiceAccount of those backups. */
  readonly namespace: string;
  readonly account: string;
}

const roleSchema = z.object({
  data: z.object({
    bound_subject: z.string().nullish(),
    bound_claims: z.record(z.string(), z.unknown()).nullish(),
  }),
});

/** Settings that lead to the keys of the old cluster. OpenBao accepts only one source of keys. */
const NO_URLS = { oidc_discovery_url: '', oidc_discovery_ca_pem: '', jwks_url: '', jwks_ca_pem: '' } as const;

/**
 * Makes the JWT logins of restored data trust this Kubernetes cluster instead of the one that it was backed up in. The
 * login of backups shows which that was. Only methods that trust the same issuer with the same keys are changed, and
 * none of their roles.
 * @returns the methods that were changed
 */
export async function trustThisKubernetes(
  send: SendToLeader,
  tokens: KubernetesIdentity,
  backups: RestoredBackupLogin,
): Promise<string[]> {
  if (tokens.keys.length === 0) return [];
  const methods = await readJwtMethods(send);
  const old = methods.find(({ mount }) => mount === backups.mount);
  if (old === undefined || !trustsAnother(old, tokens) || !(await isBoundTo(send, backups))) return [];
  // It comes last, so that an interrupted repair still finds the old cluster there.
  const stale = [...methods.filter((method) => method !== old && hasSameTrust(method, old)), old];
  // OpenBao does not return the secret of an OIDC client, so a write would lose it.
  const changed = stale.filter(({ config }) => !config.oidc_client_id);
  for (const method of changed)
    await writeJwtMethod(send, method, {
      ...NO_URLS,
      bound_issuer: tokens.issuer,
      jwt_validation_pubkeys: tokens.keys,
    });
  return changed.map(({ mount }) => mount);
}

const keysOf = ({ config }: JwtMethod): string[] => (config.jwt_validation_pubkeys ?? []).map(fingerprint);
/** The issuer that a method expects; empty if it takes any. */
export const issuerOf = ({ config }: JwtMethod): string => config.bound_issuer || config.oidc_discovery_url || '';
const urlOf = ({ config }: JwtMethod): string => config.oidc_discovery_url || config.jwks_url || '';

/** Whether a URL means the local API server, in whichever cluster it is used. */
const isLocal = (url: string): boolean => /^https:\/\/kubernetes(\.default(\.svc[^/]*)?)?(:443)?(\/|$)/.test(url);

/** Whether a method refuses the tokens of this Kubernetes cluster because it expects another's. */
function trustsAnother(method: JwtMethod, tokens: KubernetesIdentity): boolean {
  // The URL may be the same, while the CA belongs to the old cluster.
  return trustsOtherSigner(method, tokens) || (keysOf(method).length === 0 && hasOtherCa(method, tokens));
}

/**
 * Whether a method has another issuer or other keys than this Kubernetes cluster. Keys behind a URL are not compared.
 */
export function trustsOtherSigner(method: JwtMethod, tokens: TokenIssuer): boolean {
  const issuer = issuerOf(method);
  const keys = keysOf(method);
  if (issuer !== '' && issuer !== tokens.issuer) return true;
  if (keys.length === 0 || tokens.keys.some((key) => keys.includes(fingerprint(key)))) return false;
  // Of several keys, some may be those of another signer. With this issuer, maintenance adds ours to them.
  return keys.length === 1 || issuer === '';
}

function hasOtherCa(method: JwtMethod, { kubernetesCa }: KubernetesIdentity): boolean {
  const ca = method.config.oidc_discovery_ca_pem || method.config.jwks_ca_pem || '';
  return isLocal(urlOf(method)) && ca !== '' && !ca.includes(kubernetesCa.trim());
}

/**
 * Whether a method trusts the same signer as `old`, by its keys or their URL. Many clusters have the same issuer, so
 * that alone is no evidence.
 */
function hasSameTrust(method: JwtMethod, old: JwtMethod): boolean {
  const keys = keysOf(method);
  const url = urlOf(method);
  if (keys.length > 0) {
    const isSameIssuer = ['', issuerOf(old)].includes(issuerOf(method));
    return isSameIssuer && keys.every((key) => keysOf(old).includes(key));
  }
  return url !== '' && (url === urlOf(old) || (url === issuerOf(old) && !isLocal(url)));
}

/** Whether the role names the ServiceAccount of the backups. */
async function isBoundTo(send: SendToLeader, backups: RestoredBackupLogin): Promise<boolean> {
  const response = await send('GET', `auth/${backups.mount}/role/${encodeURIComponent(backups.role)}`);
  const { bound_subject: subject, bound_claims: claims } = roleSchema.safeParse(response).data?.data ?? {};
  const names = [subject, claims?.sub, claims?.['/kubernetes.io/serviceaccount/name']].flat();
  return names.includes(subjectOf(backups)) || names.includes(backups.account);
}
