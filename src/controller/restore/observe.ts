import { findCondition } from '../../api/condition.ts';
import { Failure } from '../../base/failure.ts';
import { withStorageHint } from '../../health/conditions.ts';
import { mayRun, outcomeOf, podOf } from '../../health/job-outcome.ts';
import { CronJob, Job } from '../../kube/kinds.ts';
import { startProblemOf } from '../../model/members.ts';
import { awaitsPermit } from '../../model/permit.ts';
import { isInitRestore, isPlanOnly, type JobPurpose, restoreJobName, restoresOf } from '../../model/restores.ts';
import { storageHint } from '../manifests/network-policies.ts';
import { readingJob } from '../model/backup-runs.ts';
import { whyNotIsolated } from '../model/shared-leases.ts';
import { readUncachedPods } from '../model/uncached-pods.ts';
import { auditAfterCheck, auditAfterReading, auditWaitOf } from './audit.ts';
import { requireOriginal, requireSamePlugin } from './binding.ts';
import { requireOwned, type RestoreReadContext, timeInPhase } from './context.ts';
import type { Marked } from './members.ts';
import type { ObservedJob, RestoreObservation } from './observed.ts';
import { requirePartialPossible } from './partial.ts';
import { isOver, phaseOf } from './phases.ts';
import { retiredKeyObstacle, rotationObstacle } from './seal-key.ts';
import { serversOf } from './servers.ts';
import { readToken } from './token.ts';

/** What is known without any request. */
export function knownFacts({ operator, names, spec, restore, wanted }: RestoreReadContext): RestoreObservation {
  const isExternal = spec.external !== undefined;
  return { restore, wanted, cluster: names.cluster, isExternal, elapsed: timeInPhase({ operator, restore }) };
}

/** Reads what the next step depends on. It changes nothing. */
export async function observeRestore(ctx: RestoreReadContext): Promise<Partial<RestoreObservation>> {
  switch (phaseOf(ctx.restore)) {
    case 'Pending':
      requireOriginal(ctx.restore);
      requireSamePlugin(ctx.restore);
      serversOf(ctx).requireLogin(ctx);
      requirePartialPossible(ctx);
      return { obstacle: obstacleTo(ctx) ?? rotationObstacle(ctx), auditWait: auditWaitOf(ctx) };
    case 'Preparing':
      requireOriginal(ctx.restore);
      return observePreparation(ctx);
    case 'Restoring':
      return { job: await observeRun(ctx), ...serversOf(ctx).observeWhileRestoring(ctx) };
    case 'Settling': {
      const job = await observeRun(ctx);
      if (!isOver({ ...knownFacts(ctx), job })) return { job };
      return { job, ...(await observeServers(ctx)), ...(await observeClosing(ctx)) };
    }
  }
}

/** Why a restore cannot begin yet. */
function obstacleTo(ctx: RestoreReadContext): string | undefined {
  const { operator, names, sets, restore } = ctx;
  // The cluster is not ready before this restore, and all others wait for that.
  if (isInitRestore(restore)) return ctx.spec.paused ? pauseOf(ctx) : undefined;
  const [first] = restoresOf(operator, names);
  if (first !== undefined && first.metadata.uid !== restore.metadata.uid) {
    return `waiting for OpenBaoRestore ${first.metadata.name}, which was created earlier`;
  }
  return sets.other === undefined
    ? whyNotReady(ctx)
    : `waiting for the blue/green upgrade of OpenBaoCluster ${names.cluster} to end`;
}

function whyNotReady(ctx: RestoreReadContext): string | undefined {
  const { cluster, names, spec } = ctx;
  if (spec.paused) return pauseOf(ctx);
  const ready = findCondition(cluster.status?.conditions, 'Ready');
  return cluster.status?.initialized === true && ready?.status === 'True'
    ? undefined
    : `OpenBaoCluster ${names.cluster} is not ready: ${ready?.message ?? 'it is new'}`;
}

function pauseOf({ names }: RestoreReadContext): string {
  return `OpenBaoCluster ${names.cluster} is paused (spec.paused is true)`;
}

async function observePreparation(ctx: RestoreReadContext): Promise<Partial<RestoreObservation>> {
  const obstacle = await activeBackup(ctx);
  if (obstacle !== undefined) return { obstacle };
  if (ctx.restore.status?.key !== undefined) return observeLastChecks(ctx);
  const job = await observeJob(ctx, 'check');
  if (job.outcome === undefined) return { due: 'check', job };
  const restores = ctx.operator.restores.list(ctx.names.namespace);
  if (ctx.wanted.partial !== undefined) return { due: 'check', job, restores };
  await serversOf(ctx).requireRight(ctx);
  const servers = await serversOf(ctx).describe(ctx);
  const volumeSize = ctx.spec.external === undefined ? ctx.spec.storage.size : undefined;
  return { due: 'check', job, restores, servers, volumeSize, audit: auditAfterCheck(ctx, job, servers) };
}

/** The steps between verifying the backup and replacing the data. */
async function observeLastChecks(ctx: RestoreReadContext): Promise<Partial<RestoreObservation>> {
  // A partial restore keeps the live keys and audit devices.
  if (isPlanOnly(ctx.restore)) return { due: 'plan', job: await observeJob(ctx, 'plan') };
  if (ctx.wanted.partial !== undefined) return observeLastJobs(ctx);
  const open = whyNotIsolated(ctx, ctx.restore.status ?? {});
  if (open !== undefined) return { obstacle: open, needsUser: true };
  const obstacle = await retiredKeyObstacle(ctx);
  if (obstacle !== undefined) return { obstacle };
  // Only now does the members' seal, which that Job uses, have a retired key.
  if (ctx.restore.status?.audit === undefined && ctx.spec.external === undefined) {
    const job = await observeJob(ctx, 'audit');
    return { due: 'audit', job, audit: auditAfterReading(ctx, job) };
  }
  const auditWait = auditWaitOf(ctx);
  return auditWait === undefined ? observeLastJobs(ctx) : { auditWait };
}

async function observeLastJobs(ctx: RestoreReadContext): Promise<Partial<RestoreObservation>> {
  const { restore, spec, wanted } = ctx;
  const isolation = spec.network.isolated ? await observeJob(ctx, 'isolation') : undefined;
  if (isolation !== undefined && isolation.outcome?.succeeded !== true) return { due: 'isolation', job: isolation };
  const { snapshot } = restore.status ?? {};
  return wanted.preRestoreSnapshot && spec.backup !== undefined && snapshot === undefined
    ? { due: 'snapshot', job: await observeJob(ctx, 'snapshot') }
    : { due: 'restore' };
}

/**
 * Why a restore has to wait for backups; undefined once they are paused and none is running. A leader cannot receive a
 * snapshot while it sends one. The cluster's own reconcile pauses backups.
 */
async function activeBackup(ctx: RestoreReadContext): Promise<string | undefined> {
  const { operator, names, spec, signal } = ctx;
  if (spec.paused) return pauseOf(ctx);
  if (spec.backup === undefined) return undefined;
  const { namespace, backup: name } = names;
  const cron = await operator.client.get(CronJob, { namespace, name }, signal);
  if (cron?.spec.jobTemplate.spec?.suspend === false) return whyNotPaused(ctx);
  const backup = readingJob(ctx, restoreJobName(ctx.restore, 'snapshot'));
  return backup && `waiting for backup Job ${backup} to end`;
}

/** Why backups are not paused yet. The reconcile of a stalled cluster does not pause them. */
function whyNotPaused({ cluster, names }: RestoreReadContext): string {
  const stalled = cluster.status?.conditions?.find(
    ({ type, reason }) => type === 'Stalled' && (reason === 'NeedsAttention' || reason === 'OtherCrds'),
  );
  return stalled === undefined
    ? 'waiting for new backups to be paused'
    : `OpenBaoCluster ${names.cluster} is stalled: ${stalled.message}`;
}

/** One of the Jobs that do not change data. */
async function observeJob(ctx: RestoreReadContext, purpose: JobPurpose): Promise<ObservedJob> {
  const { operator, names, restore, spec, signal } = ctx;
  const name = restoreJobName(ctx.restore, purpose);
  const job = await operator.client.get(Job, { namespace: names.namespace, name }, signal);
  if (job === undefined) return { name, isActive: false };
  requireOwned(restore, 'Job', job);
  const seen = await describeJob(ctx, job);
  const { outcome } = seen;
  if (outcome?.failure === undefined) return seen;
  return { ...seen, outcome: { ...outcome, failure: withStorageHint(outcome.failure, storageHint(spec)) } };
}

/** The Job that ends a partial restore. The data is back by then, so another Job of its name must not stop it. */
async function observeClosing(ctx: RestoreReadContext): Promise<Partial<RestoreObservation>> {
  if (ctx.wanted.partial === undefined) return {};
  try {
    return { closing: await observeJob(ctx, 'closing') };
  } catch (error) {
    if (!(error instanceof Failure) || error.code !== 'config') throw error;
    return { closingRefusal: error.message };
  }
}

/** The one Job that may replace the data. Another one of its name does not count. */
async function observeRun(ctx: RestoreReadContext): Promise<ObservedJob> {
  const { operator, names, restore, signal } = ctx;
  const name = restoreJobName(ctx.restore, 'restore');
  const job = await operator.client.get(Job, { namespace: names.namespace, name }, signal);
  if (job !== undefined && job.metadata.uid === restore.status?.job?.uid) return describeJob(ctx, job);
  const isActive = operator.pods
    .list(names.namespace)
    .filter(({ metadata }) => metadata.labels?.['batch.kubernetes.io/job-name'] === name)
    .some((pod) => mayRun(pod, operator.now()) && !awaitsPermit(pod));
  return { name, isActive };
}

async function describeJob(ctx: RestoreReadContext, job: NonNullable<ObservedJob['job']>): Promise<ObservedJob> {
  const { operator, names } = ctx;
  const pods = [...operator.pods.list(names.namespace), ...(await readUncachedPods(ctx, job))];
  const pod = podOf(job, pods);
  const outcome = outcomeOf(job, pods, operator.now());
  const problem = pod && startProblemOf(pod);
  const isRunning = pod?.status?.phase === 'Running';
  const gated = pod && awaitsPermit(pod) ? pod : undefined;
  return { name: job.metadata.name, job, outcome, problem, gated, isRunning, isActive: outcome === undefined };
}

/** Whether all servers serve the restored data, and what is left to do. */
async function observeServers(ctx: RestoreReadContext): Promise<Partial<RestoreObservation>> {
  const servers = serversOf(ctx);
  let marker: Marked | undefined;
  try {
    marker = await readToken(ctx);
    return await servers.observe(ctx, marker);
  } catch (error) {
    ctx.signal.throwIfAborted();
    return servers.observeFailure(ctx, error, marker);
  }
}
