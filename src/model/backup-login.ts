import type { BackupSpec } from '../api/cluster/backup.ts';
import type { ClusterSpec } from '../api/cluster/spec.ts';
import { trimSlashes } from '../base/paths.ts';

/** The fields of a spec that say how backups log in. */
export type BackupLogin = Pick<BackupSpec, 'authPath' | 'jwtAuthRole' | 'tokenSecretRef' | 'appRoleSecretRef'> & {
  /** From `spec.external`. */
  readonly certAuthRole?: string | undefined;
};

/**
 * The JWT auth method that the operator creates for backups. `auth/jwt` is the default path of every other JWT login
 * too.
 */
export const OWN_AUTH_PATH = 'openbao-operator-backup';

/** Where the auth method is mounted that backups log in with. */
export function authPathOf({ authPath, appRoleSecretRef, certAuthRole }: BackupLogin): string {
  if (certAuthRole !== undefined) return trimSlashes(authPath ?? 'cert');
  return trimSlashes(authPath ?? (appRoleSecretRef === undefined ? 'jwt' : 'approle'));
}

/**
 * Whether a Job has to try the login of backups. The operator itself can check only a JWT role of a cluster that it
 * runs.
 */
export function isLoginTried({ external, backup }: Pick<ClusterSpec, 'external' | 'backup'>): boolean {
  if (backup === undefined) return false;
  const isKnown = ['jwt', OWN_AUTH_PATH].includes(authPathOf(backup));
  return external !== undefined || (backup.tokenSecretRef === undefined && !isKnown);
}

/** The role of backups, if the operator itself checks it. */
export function checkedRole(spec: Pick<ClusterSpec, 'external' | 'backup'>): string | undefined {
  return isLoginTried(spec) ? undefined : spec.backup?.jwtAuthRole;
}

/** Where backups read their snapshots. */
export const SNAPSHOT_POLICY_PATH = 'sys/storage/raft/snapshot';

/** The only permission that backups need. */
export const SNAPSHOT_POLICY = `path "${SNAPSHOT_POLICY_PATH}" { capabilities = ["read"] }`;

/** A ServiceAccount as its tokens name it. */
export function subjectOf({ namespace, account }: { readonly namespace: string; readonly account: string }): string {
  return `system:serviceaccount:${namespace}:${account}`;
}
