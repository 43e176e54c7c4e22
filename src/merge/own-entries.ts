/**
 * Sorts the entries of the server's own: all that belongs to no secrets engine and no auth method. Each is known to a
 * plan, or a setting, or on the list of what does not matter. Any other is named by its key, so it cannot go unseen.
 */
import { STORED } from '../archive/engine-storage.ts';
import { MFA_KEYS, OIDC_PUBLIC_KEYS } from '../archive/single-entries.ts';
import { isCoreEntry } from '../reader/namespace-storage.ts';

/** The entries that a cluster may lack, as beginnings of keys that are relative to a namespace. */
const DO_NOT_MATTER: readonly string[] = [
  // What was revoked or has expired stays so.
  'sys/expire/',
  'sys/token/(?!roles/)',
  // The live data keeps its own keys and seal.
  'core/(?:keyring|master|root-key|shamir-kek|hsm/|seal-|recovery-|unseal-keys-backup|upgrade/)',
  'core/(?:wrapping/|index-header-hmac-key|sscGenCounter/)',
  // It also keeps its own members, leader and version.
  'core/(?:cluster/|leader/|lock$|initialize-lock|raft/tls|status/|versions/|poison-pill)',
  // A server writes these by itself: counts of use, failed logins, and the salts of audit devices.
  'sys/counters/',
  'core/login/',
  'audit/',
  'sys/quotas/default_rate_limit_exempt_paths_toggle',
  // This is a copy of the setting sys/ui/config.
  'sys/ui/config_plaintext',
];
const IRRELEVANT = new RegExp(`^(?:${DO_NOT_MATTER.join('|')})`);

/** The paths in the API of the settings that no merge brings back, by their keys. */
export const SERVER_SETTING_PATHS: Readonly<Record<string, string>> = {
  'core/group-policy-application-mode': 'sys/config/group-policy-application',
  'core/raft/autopilot/configuration': 'sys/storage/raft/autopilot/configuration',
  'sys/audited-headers-config/audited-headers': 'sys/config/auditing/request-headers',
  'sys/config/cors': 'sys/config/cors',
  'sys/quotas/config': 'sys/quotas/config',
  'sys/ui/config': 'sys/config/ui/headers',
};
/** The same for the keys of an identity store. */
export const IDENTITY_SETTING_PATHS: Readonly<Record<string, string>> = {
  [`${STORED.identity.oidcTokens}config`]: 'identity/oidc/config',
  [`${STORED.identity.oidcTokens}config/`]: 'identity/oidc/config',
};

const { buckets, oidcTokens, oidcProvider } = STORED.identity;
/** The identities and the static roles. Without a key, only these names show their mounts. */
const OF_MOUNTS = new RegExp(
  `^logical/[^/]+/(?:${[...Object.values(buckets), oidcTokens, oidcProvider, STORED.database.staticRoles].join('|')})`,
);

/** Whether a plan reads an entry. @param key relative to its namespace */
export function isReadByPlan(key: string): boolean {
  if (key.startsWith('logical/')) return OF_MOUNTS.test(key);
  return !key.startsWith('auth/') && (isCoreEntry(key) || !IRRELEVANT.test(key));
}

/**
 * Whether an entry that a plan reads is only a part of something else: of the tables, of the identities, or of an MFA
 * method or OIDC key. What it is part of is restored or named.
 * @param key relative to its namespace, or to its identity store
 */
export function isPartOfOther(key: string): boolean {
  const folders = [...Object.values(buckets), MFA_KEYS, OIDC_PUBLIC_KEYS];
  return isCoreEntry(key) || folders.some((folder) => key.startsWith(folder));
}
