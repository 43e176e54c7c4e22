import { type Condition, findCondition, type Finding } from '../../../api/condition.ts';
import { failedRuns } from '../../../health/history.ts';
import { isTrue } from '../../../kube/conditions.ts';
import type { ServerState } from '../../../openbao/state.ts';
import type { ReadContext } from '../../model/context.ts';
import { BACKUP_LOGIN } from '../../openbao/backup-role.ts';
import type { BackupReport } from '../backup/report.ts';
import { NOT_STALLED } from '../member-findings.ts';
import { serversFinding } from './servers.ts';

const NOTHING_TO_CHANGE: Finding = {
  type: 'Reconciling',
  status: 'False',
  reason: 'UpToDate',
  message: 'the operator makes backups, and changes nothing else',
};

/** Ready, Reconciling and Stalled for external servers. */
export function externalFindings(ctx: ReadContext, states: readonly ServerState[], backups: BackupReport): Finding[] {
  return [serversFinding(states, { reachedByBackups: haveReached(ctx, backups) }), NOTHING_TO_CHANGE, NOT_STALLED];
}

/**
 * Whether backup pods have reached the servers since the operator stopped reaching them. Earlier successes do not
 * count.
 */
function haveReached(ctx: ReadContext, { status = {}, findings }: BackupReport): boolean {
  const { conditions } = ctx.cluster.status ?? {};
  const ready = findCondition(conditions, 'Ready');
  if (!isTrue(findings, BACKUP_LOGIN) || failedRuns(status).count > 0) return false;
  if (ready?.status !== 'False') return ready?.status === 'Unknown';
  const tried = loginSince(conditions) ?? ctx.operator.now().toISOString();
  return [tried, status.lastSuccess?.time].some((time = '') => time >= ready.lastTransitionTime);
}

/** Since when the stored conditions say that backups can log in. */
function loginSince(conditions: readonly Condition[] | undefined): string | undefined {
  const login = findCondition(conditions, BACKUP_LOGIN);
  return login?.status === 'True' ? login.lastTransitionTime : undefined;
}
