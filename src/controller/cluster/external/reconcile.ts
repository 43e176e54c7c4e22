import type { Condition } from '../../../api/condition.ts';
import { isTrue, type Finding } from '../../../kube/conditions.ts';
import { failedRuns } from '../../../model/backup/history.ts';
import type { ClusterContext } from '../../model/context.ts';
import { restoresOf } from '../../../model/restores.ts';
import { BACKUP_LOGIN } from '../../openbao/backup-role.ts';
import { backupObjects, reconcileBackups, type BackupResult } from '../backup/reconcile.ts';
import type { Refusal } from '../backup/refusals.ts';
import { suspendRehearsals } from '../backup/rehearse.ts';
import { resumeCronJob } from '../backup/resume.ts';
import { productionFinding } from '../production.ts';
import { NOT_STALLED, writeStatus } from '../status.ts';
import { readServerStates, factsIn, serversFinding } from './servers.ts';

/** Milliseconds between two questions to the servers, of which no event tells. */
const ASK_INTERVAL = 60_000;

const NOTHING_TO_CHANGE: Finding = {
  type: 'Reconciling',
  status: 'False',
  reason: 'UpToDate',
  message: 'the operator makes backups, and changes nothing else',
};

/**
 * Reconciles the backups of an OpenBao that others run. Nothing else is made, and nothing is written to the servers.
 * @param why the objects of backups are left as they are, if they are
 * @returns milliseconds after which to reconcile again
 */
export async function reconcileExternal(ctx: ClusterContext, why?: Finding): Promise<number> {
  const { operator, cluster, names, spec, signal } = ctx;
  const held = restoresOf(operator, names).length > 0;
  const refused: Refusal[] = [];
  if (why === undefined) await operator.applier.apply(cluster, backupObjects(ctx, held, refused), signal);
  else if (!held) await resumeCronJob(ctx);
  await suspendRehearsals(ctx);
  const states = await readServerStates(ctx);
  const { status, reason } = serversFinding(states, false);
  // Where only the operator is kept from the servers, pods of backups may reach them.
  const isClosed = status === 'False' && reason !== 'Unreachable';
  const backups = await reconcileBackups(
    ctx,
    { held, login: undefined, isClosed, sealKeys: { state: 'elsewhere' } },
    refused,
  );
  const findings = [
    serversFinding(states, haveReached(ctx, backups)),
    NOTHING_TO_CHANGE,
    NOT_STALLED,
    ...backups.findings,
    productionFinding(spec, backups.findings),
    ...(why === undefined ? [] : [why]),
  ];
  await writeStatus(ctx, { findings, servers: factsIn(states, cluster.status), backup: backups.status });
  return Math.min(ASK_INTERVAL, backups.requeueAfter ?? ASK_INTERVAL);
}

/**
 * Whether pods of backups have reached the servers since the operator does not. What they did while it still did says nothing about
 * now.
 */
function haveReached(ctx: ClusterContext, { status = {}, findings }: BackupResult): boolean {
  const ready = conditionOf(ctx, 'Ready');
  if (!isTrue(findings, BACKUP_LOGIN) || failedRuns(status).count > 0) return false;
  if (ready?.status !== 'False') return ready?.status === 'Unknown';
  const login = conditionOf(ctx, BACKUP_LOGIN);
  const tried = login?.status === 'True' ? login.lastTransitionTime : ctx.operator.now().toISOString();
  return [tried, status.lastSuccess?.time].some((time = '') => time >= ready.lastTransitionTime);
}

function conditionOf({ cluster }: ClusterContext, wanted: string): Condition | undefined {
  return cluster.status?.conditions?.find(({ type }) => type === wanted);
}
