/**
 * A restore brings back the tokens and roles of its backup, so what was known about the login of backups no longer
 * holds.
 */
import { findCondition } from '../../../api/condition.ts';
import { checkedRole, isLoginTried } from '../../../model/backup-login.ts';
import { isRestoreOf } from '../../../model/restores.ts';
import type { ReadContext } from '../../model/context.ts';
import { BACKUP_LOGIN, loginNotAsked } from '../../openbao/backup-role.ts';
import type { TriedLogin } from './login.ts';

/**
 * When the last restore began to replace the data. The status keeps it, since an OpenBaoRestore may be deleted.
 * Undefined for a role that the operator checks: it does that itself after each restore.
 */
export function restoredTime({ operator, cluster, names, spec }: ReadContext): string | undefined {
  if (checkedRole(spec) !== undefined) return undefined;
  const starts = operator.restores
    .list(names.namespace)
    .filter((restore) => isRestoreOf(cluster, restore) && restore.status?.phase !== 'Failed')
    .filter(({ spec: wanted }) => wanted?.partial === undefined)
    .map(({ status }) => status?.startTime);
  return [cluster.status?.backup?.restoredTime, ...starts]
    .filter((time) => time !== undefined)
    .sort()
    .at(-1);
}

/**
 * Whether a Job has to try the login of backups. That includes a token once the data was restored, and one that has
 * replaced a login that was checked.
 */
export function isTriedByJob(ctx: ReadContext): boolean {
  const { cluster, spec } = ctx;
  const wasChecked = findCondition(cluster.status?.conditions, BACKUP_LOGIN) !== undefined;
  return isLoginTried(spec) || restoredTime(ctx) !== undefined || (wasChecked && checkedRole(spec) === undefined);
}

/**
 * The state of the login if the stored status does not know the last restore yet. It stays until a Job has tried the
 * login.
 */
export function loginAfterRestore(ctx: ReadContext): TriedLogin | undefined {
  const time = restoredTime(ctx);
  if (time === undefined || time === ctx.cluster.status?.backup?.restoredTime) return undefined;
  const message = 'a restore replaces all tokens and roles, so a Job tries the login of backups once it has ended';
  return { finding: loginNotAsked(message) };
}
