import type { ClusterContext } from '../model/context.ts';
import { act } from './act.ts';
import { requireWorkingAuditDevices } from './audit-changes.ts';
import { checkDisks } from './check-disks.ts';
import { advanceDiskCheck } from './disk-check/advance.ts';
import { diskCheckFailure, diskCheckFindings, diskCheckInterval } from './disk-check/report.ts';
import { ensureSecrets } from './ensure-secrets.ts';
import { runInit } from './init/pipeline.ts';
import { awaitsData } from './init/state.ts';
import { appliesMembers, type Mode } from './mode.ts';
import { observeCluster } from './observe.ts';
import { guardVolumes, type OldVolumes } from './old-volumes.ts';
import { planCluster } from './plan.ts';
import { requireStartableConfiguration } from './refused-settings.ts';
import { clusterReport } from './report.ts';
import { RECHECK_INTERVAL_MS, requeueAfter } from './requeue.ts';
import { keepUnsavedKey } from './seal-key/keep.ts';
import { findServiceProblem } from './service-check.ts';
import { writeStatus } from './status.ts';

/**
 * One pass over a cluster, the same in every mode: observe, plan, act, report. Only the checks of disks,
 * `ensureSecrets`, `act` and `writeStatus` get a context that can write. Secrets come first, since nothing about
 * members can be decided without the seal key.
 * @returns milliseconds after which to reconcile again
 */
export async function runPipeline(given: ClusterContext, mode: Mode): Promise<number> {
  const ctx = mode.name === 'running' ? { ...given, diskCheck: await advanceDiskCheck(given) } : given;
  const hasUnchecked = mode.name === 'running' && (await checkDisks(ctx));
  const old = await guardVolumes(ctx, mode);
  // A roll-back replaces all volumes, whatever is wrong with them.
  if (mode.name === 'stalled' && mode.reason === 'RollingBack') return runPass(ctx, mode);
  const failure = old?.failure ?? diskCheckFailure(ctx);
  if (failure === undefined)
    return Math.min(hasUnchecked ? RECHECK_INTERVAL_MS : Infinity, diskCheckInterval(ctx), await runPass(ctx, mode));
  const stalled: Mode = mode.name === 'paused' ? mode : { name: 'stalled', failure };
  return Math.min(RECHECK_INTERVAL_MS, await runPass(ctx, stalled, old));
}

async function runPass(ctx: ClusterContext, mode: Mode, old?: OldVolumes): Promise<number> {
  if (appliesMembers(mode)) requireStartableConfiguration(ctx);
  if (appliesMembers(mode) && awaitsData(ctx)) return runInit(ctx);
  if (appliesMembers(mode)) requireWorkingAuditDevices(ctx);
  const secrets = appliesMembers(mode) ? await ensureSecrets(ctx) : undefined;
  const observed = await observeCluster(ctx, mode, secrets);
  const plan = planCluster(ctx, observed);
  const done = await act(ctx, observed, plan);
  const reconciled = { observed, plan, done, serviceProblem: await findServiceProblem(ctx, observed) };
  const report = clusterReport(ctx, reconciled);
  const status = await writeStatus(ctx, {
    ...report,
    fields: { ...report.fields, oldVolumes: old?.status, diskCheck: ctx.diskCheck },
    findings: [
      ...report.findings,
      ...diskCheckFindings(ctx, observed.members, report.findings),
      ...(old?.findings ?? []),
    ],
  });
  await keepUnsavedKey(ctx, status);
  if (done.members) ctx.operator.maintenanceSchedule.markStored(ctx.cluster.metadata);
  return requeueAfter(reconciled, report, status);
}
