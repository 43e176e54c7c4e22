import type { OpenBaoCluster } from '../../api/cluster/resource.ts';
import type { ClusterSpec } from '../../api/cluster/spec.ts';
import { trimSlashes } from '../../base/paths.ts';
import { OWN_AUTH_PATH } from '../../model/backup-login.ts';
import { shownSpecOf } from '../../model/shown-spec.ts';

/** The role that backups log in with if the spec names no login. */
export const DEFAULT_BACKUP_ROLE = 'backup';

function namesLogin({ backup, external }: Partial<ClusterSpec>): boolean {
  if (external?.certAuthRole !== undefined) return true;
  return (backup?.jwtAuthRole ?? backup?.tokenSecretRef ?? backup?.appRoleSecretRef) !== undefined;
}

/**
 * Whether a manifest leaves all logins to the operator. It reads the stored spec, since that of a context has the
 * default role.
 */
export function hasDefaultLogins(cluster: Pick<OpenBaoCluster, 'spec'>): boolean {
  const spec = (cluster.spec ?? {}) as Partial<ClusterSpec>;
  return spec.external === undefined && !spec.selfInit?.requests.length && !namesLogin(spec);
}

/** The `authPath` that the user has written. That of a context may be the operator's choice. */
export function givenAuthPath(cluster: Pick<OpenBaoCluster, 'spec'>): string | undefined {
  const { authPath } = shownSpecOf(cluster).backup ?? {};
  return authPath && trimSlashes(authPath);
}

/**
 * A spec with the default role where its backups name no login, and with the operator's own auth method where the data
 * has it.
 */
export function withBackupLogin(spec: ClusterSpec, cluster: OpenBaoCluster): ClusterSpec {
  if (spec.backup === undefined || spec.external !== undefined) return spec;
  const backup = namesLogin(spec) ? spec.backup : { ...spec.backup, jwtAuthRole: DEFAULT_BACKUP_ROLE };
  const isOwn = backup.jwtAuthRole !== undefined && backup.authPath === undefined && hasOwnMethod(cluster);
  return { ...spec, backup: isOwn ? { ...backup, authPath: OWN_AUTH_PATH } : backup };
}

/**
 * Whether backups log in at the operator's own auth method. Until the first check of that login, a cluster counts as
 * new. Earlier releases have checked it, and stored no path.
 */
function hasOwnMethod(cluster: OpenBaoCluster): boolean {
  const { backup, conditions = [] } = cluster.status ?? {};
  if (backup?.loginPath !== undefined) return backup.loginPath === OWN_AUTH_PATH;
  return hasDefaultLogins(cluster) && conditions.every(({ type }) => type !== 'BackupLogin');
}
