import type { OpenBaoCluster } from '../../api/cluster/resource.ts';
import { asFailure, type Failure } from '../../base/failure.ts';
import type { Finding } from '../../kube/conditions.ts';
import type { Result } from '../../kube/controller.ts';
import { isRefusal } from '../../kube/failure.ts';
import type { Stored } from '../../kube/object.ts';
import { contextOf, type ClusterContext } from '../model/context.ts';
import { RESYNC_INTERVAL } from '../model/maintenance-schedule.ts';
import { observeMembers, type Member } from '../../model/members.ts';
import type { Operator } from '../model/operator.ts';
import { restoresOf } from '../../model/restores.ts';
import { readSealKeys } from '../model/secrets.ts';
import { membersLosingVolume } from '../model/volumes.ts';
import { BACKUP_LOGIN } from '../openbao/backup-role.ts';
import { suspendRehearsals } from './backup/rehearse.ts';
import { resumeCronJob } from './backup/resume.ts';
import { reconcileBackups, type BackupResult } from './backup/reconcile.ts';
import { readCertificateExpiry } from './certificate-expiry.ts';
import { reconcileExternal } from './external/reconcile.ts';
import { productionFinding } from './production.ts';
import { clusterFindings, stalledFinding, unservedFindings, writeStatus } from './status.ts';

/** Milliseconds after which a cluster is reconciled again while members are missing, or something has to be corrected. */
export const RECHECK_INTERVAL = 15_000;
/** The same while the operator may not work in the namespace. */
const RIGHTS_POLL_INTERVAL = 10_000;
/** Milliseconds in which a new cluster is not reported for permissions that are on their way. */
const GRACE_PERIOD = 5_000;

/** Says in the status of a cluster what has to be corrected, if anything has. Everything else is tried again. */
export async function reportFailure(
  operator: Operator,
  cluster: Stored<OpenBaoCluster>,
  { error, signal }: { readonly error: unknown; readonly signal: AbortSignal },
): Promise<Result> {
  const isRefused = isRefusal(error, 'Forbidden');
  if (isRefused && !(await operator.namespaces.hasAccess(cluster.metadata.namespace, signal)))
    return waitForRights(operator, cluster, signal);
  const failure = asFailure(error);
  // The cluster has to be changed, or what it refers to.
  const needsPeople = isRefused || failure.code === 'config' || isRefusal(error, 'Invalid', 'BadRequest');
  const requeueAfter = needsPeople ? await stall(operator, cluster, { failure, signal }) : undefined;
  if (failure.code !== 'config') throw error;
  // What it refers to, such as a Secret, is not watched, and may come a moment after it.
  return { requeueAfter: Math.min(requeueAfter ?? RESYNC_INTERVAL, RECHECK_INTERVAL) };
}

/**
 * Leaves a cluster as it is until the cause is corrected. Its members serve meanwhile, and its backups are reconciled as far as
 * possible.
 * @returns milliseconds after which to reconcile again, if that is to be soon
 */
async function stall(
  operator: Operator,
  cluster: Stored<OpenBaoCluster>,
  { failure, signal }: { readonly failure: Failure; readonly signal: AbortSignal },
): Promise<number | undefined> {
  const stalled = stalledFinding(failure);
  try {
    const ctx = contextOf(operator, cluster, signal);
    if (ctx.spec.external !== undefined) return await reconcileExternal(ctx, stalled);
    return await reconcilePaused(ctx, readMembers(ctx), stalled);
  } catch (error) {
    signal.throwIfAborted();
    operator.log.warn({ err: error, cluster: cluster.metadata.name }, 'cannot read the state of a cluster');
    const findings: Finding[] = [stalled, { ...stalled, type: 'Ready', status: 'False' }];
    await writeStatus({ operator, cluster, signal }, { findings });
    return undefined;
  }
}

/**
 * Says that the operator has no permissions in the namespace of a cluster. They come a moment after the first cluster, or with an
 * OpenBaoTenant, which is not watched here.
 */
export async function waitForRights(
  operator: Operator,
  cluster: Stored<OpenBaoCluster>,
  signal: AbortSignal,
): Promise<Result> {
  const age = operator.now().getTime() - Date.parse(cluster.metadata.creationTimestamp);
  if (age < GRACE_PERIOD) return { requeueAfter: 500 };
  await writeStatus({ operator, cluster, signal }, { findings: unservedFindings(cluster) });
  return { requeueAfter: RIGHTS_POLL_INTERVAL };
}

/**
 * Leaves a cluster as it is, and reports how that is. Only its backups continue.
 * @param why it is left
 * @returns milliseconds after which to reconcile again, if that is to be soon
 */
export async function reconcilePaused(
  ctx: ClusterContext,
  members: readonly Member[],
  why: Finding,
): Promise<number | undefined> {
  const { cluster, spec } = ctx;
  // Before it is set up there is nothing to keep.
  const isSetUp = cluster.status?.initialized === true;
  const backups: BackupResult = isSetUp ? await continueBackups(ctx) : { status: undefined, findings: [] };
  const findings = [
    ...clusterFindings(members, spec, isSetUp),
    ...backups.findings,
    productionFinding(spec, backups.findings),
    why,
  ];
  const certificates = await readCertificateExpiry(ctx);
  await writeStatus(ctx, { members, findings, certificates, backup: backups.status });
  return backups.requeueAfter;
}

async function continueBackups(ctx: ClusterContext): Promise<BackupResult> {
  const { operator, cluster, names } = ctx;
  const held = restoresOf(operator, names).length > 0;
  // They may have been paused for a change that does not continue now.
  if (!held) await resumeCronJob(ctx);
  await suspendRehearsals(ctx);
  const login = cluster.status?.conditions?.find(({ type }) => type === BACKUP_LOGIN) as Finding | undefined;
  return reconcileBackups(ctx, { held, login, sealKeys: await readSealKeys(ctx) });
}

/** The members that serve, or are to, as their pods show them. */
export function readMembers({ operator, names, sets }: ClusterContext): Member[] {
  const updateRevision = sets.active?.status?.updateRevision;
  const losing = membersLosingVolume(operator, names);
  return observeMembers(names, operator.pods.list(names.namespace), {
    updateRevision,
    losing,
    now: operator.now(),
  });
}
