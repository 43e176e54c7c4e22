import { Cron } from 'croner';
import { controllerReference } from '../../../src/kube/apply.ts';
import { CronJob, Job, type JobCondition } from '../../../src/kube/kinds.ts';
import type { Stored } from '../../../src/kube/object.ts';
import type { ApiServer } from '../api-server.ts';
import { isControlledBy, isTerminating, timestamp } from '../objects.ts';
import type { ControllerContext } from './context.ts';
import { endOf } from './jobs.ts';

/** The next run after a time, by schedule, time zone and that time. Controllers ask again after every change. */
const NEXT_RUNS = new Map<string, number>();

/** Creates the Jobs of CronJobs when they are due, and deletes old ones. */
export function syncCronJobs(context: ControllerContext): void {
  const { api } = context;
  for (const cronJob of api.list(CronJob).filter((one) => !isTerminating(one))) {
    const { metadata, spec } = cronJob;
    const jobs = api.list(Job, { namespace: metadata.namespace }).filter((job) => isControlledBy(job, cronJob));
    keepLast(api, jobs, 'Complete', spec.successfulJobsHistoryLimit ?? 3);
    keepLast(api, jobs, 'Failed', spec.failedJobsHistoryLimit ?? 1);
    // Jobs that a person has created from it do not count.
    const active = jobs.filter((job) => isScheduled(job) && endOf(job) === undefined);
    report(api, cronJob, active, jobs);
    const isBlocked = spec.concurrencyPolicy === 'Forbid' && active.length > 0;
    if (spec.suspend !== true && !isBlocked) schedule(context, cronJob);
  }
}

const SCHEDULED = 'batch.kubernetes.io/cronjob-scheduled-timestamp';
const isScheduled = ({ metadata }: Stored<Job>): boolean => metadata.annotations?.[SCHEDULED] !== undefined;

function report(
  api: ApiServer,
  { metadata, status }: Stored<CronJob>,
  running: readonly Stored<Job>[],
  jobs: readonly Stored<Job>[],
): void {
  const times = [status?.lastSuccessfulTime, ...jobs.map((job) => job.status?.completionTime)];
  const lastSuccessfulTime = times
    .filter((time) => time !== undefined)
    .sort()
    .at(-1);
  if (running.length === (status?.active?.length ?? 0) && lastSuccessfulTime === status?.lastSuccessfulTime) return;
  const active = running.length > 0 ? running.map(referenceTo) : null;
  api.patchStatus(CronJob, metadata, { active, lastSuccessfulTime });
}

function referenceTo({ apiVersion, kind, metadata: { namespace, name, uid } }: Stored<Job>): object {
  return { apiVersion, kind, namespace, name, uid };
}

function keepLast(api: ApiServer, jobs: readonly Stored<Job>[], type: JobCondition['type'], limit: number): void {
  const startOf = ({ status }: Stored<Job>): number => Date.parse(status?.startTime ?? '');
  const ended = jobs.filter((job) => endOf(job)?.type === type).sort((a, b) => startOf(b) - startOf(a));
  for (const { metadata } of ended.slice(limit)) api.delete(Job, metadata);
}

function schedule({ api, now, wakeAt }: ControllerContext, cronJob: Stored<CronJob>): void {
  const { metadata, spec, status } = cronJob;
  let due = 0;
  let next = nextRun(cronJob, Date.parse(status?.lastScheduleTime ?? metadata.creationTimestamp));
  while (next <= now) {
    due = next;
    next = nextRun(cronJob, next);
  }
  wakeAt(next);
  if (due !== 0 && now - due <= (spec.startingDeadlineSeconds ?? Infinity) * 1_000) startRun(api, cronJob, due);
}

function startRun(api: ApiServer, cronJob: Stored<CronJob>, due: number): void {
  const { metadata, spec } = cronJob;
  const { metadata: template, spec: jobSpec } = spec.jobTemplate;
  const own = {
    namespace: metadata.namespace,
    name: `${metadata.name}-${due / 60_000}`,
    annotations: { ...template?.annotations, [SCHEDULED]: timestamp(due) },
    ownerReferences: [controllerReference(cronJob)],
  };
  const job = api.get(Job, own) ?? api.create(Job, { metadata: { ...template, ...own }, spec: jobSpec });
  const active = [...(api.get(CronJob, metadata)?.status?.active ?? []), referenceTo(job)];
  api.patchStatus(CronJob, metadata, { lastScheduleTime: timestamp(due), active });
}

function nextRun({ spec: { schedule: pattern, timeZone } }: Stored<CronJob>, after: number): number {
  const key = `${pattern} ${timeZone ?? ''} ${after}`;
  const zone = timeZone === undefined ? { utcOffset: 0 } : { timezone: timeZone };
  const next = NEXT_RUNS.get(key) ?? new Cron(pattern, zone).nextRun(new Date(after))?.getTime() ?? Infinity;
  NEXT_RUNS.set(key, next);
  return next;
}
