import { isRefusal } from '../../../kube/failure.ts';
import { CronJob, Job, Pod } from '../../../kube/kinds.ts';
import type { Stored } from '../../../kube/object.ts';
import { jobFromCronJob } from '../../../model/job-from-cron-job.ts';
import { SUSPENDED_BY_OPERATOR } from '../../manifests/backup-cron-job.ts';
import type { ClusterContext } from '../../model/context.ts';
import { createJob, endSidecars, permitPod, replaceJob } from '../write-jobs.ts';
import type { BackupPlan } from './plan.ts';
import type { RejectedObject } from './refusals.ts';
import { resumeCronJob, resumeJob } from './resume.ts';
import type { BackupChange } from './steps.ts';
import { stopOutdatedRetention } from './unapplied.ts';

const SUSPEND = { metadata: { annotations: { [SUSPENDED_BY_OPERATOR]: 'true' } }, spec: { suspend: true } };

/**
 * Performs the steps of a plan in order. One that Kubernetes refuses stops no other, so that the status is still
 * written.
 * @returns what Kubernetes has refused
 */
export async function actOnBackups(
  ctx: ClusterContext,
  { backupSteps, rehearsalSteps, copySteps }: Pick<BackupPlan, 'backupSteps' | 'rehearsalSteps' | 'copySteps'>,
): Promise<RejectedObject[]> {
  return [
    ...(await performAll(ctx, backupSteps, 'BackupReady')),
    ...(await performAll(ctx, rehearsalSteps, 'BackupRestorable')),
    ...(await performAll(ctx, copySteps, 'BackupCopied')),
  ];
}

async function performAll(
  ctx: ClusterContext,
  steps: readonly BackupChange[],
  type: RejectedObject['type'],
): Promise<RejectedObject[]> {
  const refused: RejectedObject[] = [];
  for (const step of steps) {
    try {
      await perform(ctx, step);
    } catch (error) {
      // The object was deleted after it was observed, which triggers another reconcile.
      if (isRefusal(error, 'NotFound')) continue;
      if (!isRefusal(error, 'Invalid', 'BadRequest', 'Forbidden')) throw error;
      refused.push({ type, failure: error });
    }
  }
  return refused;
}

const ON_CRON_JOB = {
  resumeBackupCronJob: resumeCronJob,
  stopRetention: stopOutdatedRetention,
  suspendRehearsalCronJob,
} as const;

function isOnCronJob(step: BackupChange): step is Extract<BackupChange, { action: keyof typeof ON_CRON_JOB }> {
  return step.action in ON_CRON_JOB;
}

async function perform(ctx: ClusterContext, step: BackupChange): Promise<unknown> {
  const { operator, signal } = ctx;
  const { client } = operator;
  if ('pod' in step) return performOnPod(ctx, step);
  if (isOnCronJob(step)) return ON_CRON_JOB[step.action](ctx);
  switch (step.action) {
    case 'resumeJob':
      return resumeJob(ctx, step.job);
    case 'suspendJob':
      return suspendJob(ctx, step.job);
    case 'handOverJob':
      return handOverJob(ctx, step.job);
    case 'deleteJob':
      return client.delete(Job, step.job.metadata, { uid: step.job.metadata.uid }, signal);
    case 'endSidecars':
      return endSidecars(ctx, [step.run]);
    case 'startRun':
      return startRun(ctx, step);
    case 'replaceJob':
      return replaceJob(ctx, step.job, step.previous);
  }
}

function performOnPod(ctx: ClusterContext, { action, pod }: Extract<BackupChange, { pod: unknown }>): Promise<unknown> {
  if (action === 'permitPod') return permitPod(ctx, pod);
  return ctx.operator.client.delete(Pod, pod.metadata, { uid: pod.metadata.uid, gracePeriodSeconds: 0 }, ctx.signal);
}

async function suspendJob({ operator, signal }: ClusterContext, job: Stored<Job>): Promise<void> {
  operator.jobs.learn(await operator.client.patch(Job, job.metadata, SUSPEND, signal));
}

async function handOverJob({ operator, signal }: ClusterContext, { metadata }: Stored<Job>): Promise<void> {
  const ownerReferences = metadata.ownerReferences?.map((owner) =>
    owner.kind === CronJob.kind ? { ...owner, controller: true } : owner,
  );
  const patch = { metadata: { uid: metadata.uid, ownerReferences } };
  operator.jobs.learn(await operator.client.patch(Job, metadata, patch, signal));
}

/** Creates a Job from a CronJob. The CronJob is read now, since this reconcile may have just changed its template. */
async function startRun(
  ctx: ClusterContext,
  { from, name }: Extract<BackupChange, { action: 'startRun' }>,
): Promise<void> {
  const { operator, names, signal } = ctx;
  const cronJob = await operator.client.get(CronJob, { namespace: names.namespace, name: names[from] }, signal);
  if (cronJob !== undefined) await createJob(ctx, jobFromCronJob(cronJob, name, { isManual: false }));
}

/** Suspends the CronJob of rehearsals. The next apply of the cluster's objects restores the schedule. */
async function suspendRehearsalCronJob({ operator, names, signal }: ClusterContext): Promise<void> {
  const ref = { namespace: names.namespace, name: names.rehearsal };
  const cronJob = await operator.client.get(CronJob, ref, signal);
  if (cronJob?.spec.suspend === false) await operator.client.patch(CronJob, ref, { spec: { suspend: true } }, signal);
}
