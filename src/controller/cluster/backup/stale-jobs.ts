import { finalConditionOf } from '../../../health/job-outcome.ts';
import { CronJob } from '../../../kube/kinds.ts';
import { digestOf } from '../../../seal-keys/keys.ts';
import { isCounted, isStuck, type Run } from '../../model/backup-runs.ts';
import type { ReadContext } from '../../model/context.ts';
import { hasSameDigest } from '../../model/job-digest.ts';
import type { BackupChange } from './steps.ts';

/** Milliseconds for which a failed Job stays in any case, for its log. */
const KEPT_MS = 60 * 60_000;

/**
 * Replaces runs that cannot start, once their CronJob has another template: that may be the fix. They would block later
 * runs until their deadline.
 */
export function outdatedSteps(ctx: ReadContext, from: 'backup' | 'rehearsal', runs: readonly Run[]): BackupChange[] {
  const { operator, names } = ctx;
  const cronJob = operator.cronJobs.get(`${names.namespace}/${names[from]}`);
  if (cronJob === undefined) return [];
  return runs
    .filter((run) => isOfCronJob(run) && isStuck(run, operator.now()))
    .filter(({ job }) => !hasSameDigest(job, cronJob.spec.jobTemplate))
    .flatMap(({ job }): BackupChange[] => {
      const remove = { action: 'deleteJob', job } as const;
      // A scheduled backup is still due, and so is retried.
      if (from === 'backup' && /-backup-\d{8,}$/.test(job.metadata.name)) return [remove];
      const name = `${names.cluster}-again-${digestOf(job.metadata.uid)}`;
      return [{ action: 'startRun', from, name }, remove];
    });
}

/**
 * Deletes failed Jobs that a later run has made up for. Kubernetes keeps the last three forever, and alerts on failed
 * Jobs would never end.
 * @param lastSuccess the time of that run
 */
export function outlivedSteps(ctx: ReadContext, runs: readonly Run[], lastSuccess = ''): BackupChange[] {
  const limit = Math.min(Date.parse(lastSuccess), ctx.operator.now().getTime() - KEPT_MS);
  return runs
    .filter(isOfCronJob)
    .filter(({ outcome }) => outcome?.succeeded === false && outcome.ended.getTime() < limit && isCounted(ctx, outcome))
    .map(({ job }) => ({ action: 'deleteJob', job }));
}

/**
 * Makes its CronJob the controller of each Job that has ended, so that the limits of its history apply. See
 * {@link jobFromCronJob}.
 */
export function handOverSteps(runs: readonly Run[]): BackupChange[] {
  return runs
    .filter(isOfCronJob)
    .filter(({ job }) => !job.metadata.ownerReferences?.some(({ controller }) => controller))
    .filter(({ job }) => finalConditionOf(job) !== undefined)
    .map(({ job }) => ({ action: 'handOverJob', job }));
}

/**
 * Whether a CronJob owns the Job of a run. Upgrades, restores and rotations have their own Jobs, and decide about them.
 */
function isOfCronJob({ job }: Run): boolean {
  return job.metadata.ownerReferences?.some(({ kind }) => kind === CronJob.kind) === true;
}
