import type { BackupSpec } from '../api/cluster/backup.ts';
import type { ClusterSpec } from '../api/cluster/spec.ts';
import { trimSlashes } from '../base/paths.ts';

/** The fields of a spec that say how backups log in. */
export type BackupLogin = Pick<
  BackupSpec,
  'authPath' | 'jwtAuthRole' | 'tokenSecretRef' | 'appRoleSecretRef'
> & {
  /** From `spec.external`. */
  readonly certAuthRole?: string | undefined;
};

/** Where the auth method is mounted that backups log in with. */
export function authPathOf({ authPath, appRoleSecretRef, certAuthRole }: BackupLogin): string {
  if (certAuthRole !== undefined) return trimSlashes(authPath ?? 'cert');
  return trimSlashes(authPath ?? (appRoleSecretRef === undefined ? 'jwt' : 'approle'));
}

/** Whether a Job has to try the login of backups. The operator itself can check only a role at `auth/jwt` of a cluster that it runs. */
export function isLoginTried({ external, backup }: Pick<ClusterSpec, 'external' | 'backup'>): boolean {
  if (backup === undefined) return false;
  return external !== undefined || (backup.tokenSecretRef === undefined && authPathOf(backup) !== 'jwt');
}

/** The only permission that backups need. */
export const SNAPSHOT_POLICY = 'path "sys/storage/raft/snapshot" { capabilities = ["read"] }';

/** A ServiceAccount as its tokens name it. */
export function subjectOf({
  namespace,
  account,
}: {
  readonly namespace: string;
  readonly account: string;
}): string {
  return `system:serviceaccount:${namespace}:${account}`;
}
