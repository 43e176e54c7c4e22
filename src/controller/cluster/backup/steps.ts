import { isLeftToSidecars, lossOf } from '../../../health/job-failure.ts';
import type { Job, Pod } from '../../../kube/kinds.ts';
import type { KubeManifest, Stored } from '../../../kube/object.ts';
import { SUSPENDED_BY_OPERATOR } from '../../manifests/backup-cron-job.ts';
import { isActive, type Run } from '../../model/backup-runs.ts';
import type { ReadContext } from '../../model/context.ts';

/** One change that a plan for backups or rehearsals requests. `act.ts` performs it. */
export type BackupChange =
  | { readonly action: 'resumeBackupCronJob' | 'suspendRehearsalCronJob' | 'stopRetention' }
  | { readonly action: 'resumeJob' | 'suspendJob' | 'handOverJob' | 'deleteJob'; readonly job: Stored<Job> }
  | { readonly action: 'endSidecars'; readonly run: Run }
  | { readonly action: 'forceDeletePod' | 'permitPod'; readonly pod: Stored<Pod> }
  | { readonly action: 'startRun'; readonly from: 'backup' | 'rehearsal'; readonly name: string }
  | {
      readonly action: 'replaceJob';
      readonly job: KubeManifest<Job>;
      readonly previous: Stored<Job> | undefined;
    };

/** Whether the operator has suspended a Job. One that a user has suspended is left alone. */
export function isSuspendedByOperator({ metadata, spec }: Stored<Job>): boolean {
  return spec?.suspend === true && metadata.annotations?.[SUSPENDED_BY_OPERATOR] !== undefined;
}

/** Starts a backup ahead of the schedule, unless one is active or a Job has this name already. */
export function startOnceSteps(
  { backups, jobs }: { readonly backups: readonly Run[]; readonly jobs: readonly Stored<Job>[] },
  name: string,
): BackupChange[] {
  const isStarted = backups.some(isActive) || jobs.some(({ metadata }) => metadata.name === name);
  return isStarted ? [] : [{ action: 'startRun', from: 'backup', name }];
}

/** Resumes the Jobs that the operator has suspended. */
export function resumeSteps(jobs: readonly Stored<Job>[]): BackupChange[] {
  return jobs.filter(isSuspendedByOperator).map((job) => ({ action: 'resumeJob', job }));
}

/**
 * Ends runs that are over but still active for Kubernetes, and so block the next one: those in which only sidecars run,
 * and those on a lost node. The latter are deleted only once the stored status has their outcome.
 */
export function cleanUpSteps({ operator, cluster }: ReadContext, runs: readonly Run[]): BackupChange[] {
  const counted = new Set(cluster.status?.backup?.countedJobs);
  return runs.flatMap((run): BackupChange[] => {
    const { job, pod } = run;
    if (pod === undefined) return [];
    if (isLeftToSidecars(pod)) return [{ action: 'endSidecars', run }];
    const isLost = lossOf(pod, operator.now()) !== undefined;
    return isLost && counted.has(job.metadata.uid) ? [{ action: 'deleteJob', job }] : [];
  });
}
