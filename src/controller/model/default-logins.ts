import type { OpenBaoCluster } from '../../api/cluster/resource.ts';
import type { ClusterSpec } from '../../api/cluster/spec.ts';

/** The role at `auth/jwt` that backups log in with if the spec names no login. */
export const DEFAULT_BACKUP_ROLE = 'backup';

function namesLogin({ backup, external }: Partial<ClusterSpec>): boolean {
  if (external?.certAuthRole !== undefined) return true;
  return (backup?.jwtAuthRole ?? backup?.tokenSecretRef ?? backup?.appRoleSecretRef) !== undefined;
}

/** Whether a manifest leaves all logins to the operator. It reads the stored spec, since that of a context has the default role. */
export function hasDefaultLogins(cluster: Pick<OpenBaoCluster, 'spec'>): boolean {
  const spec = (cluster.spec ?? {}) as Partial<ClusterSpec>;
  return spec.external === undefined && !spec.selfInit?.requests.length && !namesLogin(spec);
}

/** A spec with the default role where its backups name no login. */
export function withBackupLogin(spec: ClusterSpec): ClusterSpec {
  if (spec.backup === undefined || spec.external !== undefined || namesLogin(spec)) return spec;
  return { ...spec, backup: { ...spec.backup, jwtAuthRole: DEFAULT_BACKUP_ROLE } };
}
