import { matches } from '../../../kube/apply.ts';
import { CronJob, Job } from '../../../kube/kinds.ts';
import type { Stored } from '../../../kube/object.ts';
import { selectorOf } from '../../../model/names.ts';
import { restoresOf } from '../../../model/restores.ts';
import { SUSPENDED_BY_OPERATOR } from '../../manifests/backup-cron-job.ts';
import { membersFor } from '../../manifests/executor-pod.ts';
import { type ClusterContext, contextOf } from '../../model/context.ts';
import type { Operator } from '../../model/operator.ts';
import { isSuspendedByOperator } from './steps.ts';

/** Resumes what the operator has suspended. */
const RESUME = { metadata: { annotations: { [SUSPENDED_BY_OPERATOR]: null } }, spec: { suspend: false } };

/**
 * Stops the backup CronJob from creating suspended Jobs, if the operator had set that. Nothing else about it changes.
 */
export async function resumeCronJob({ operator, names, signal }: ClusterContext): Promise<void> {
  const ref = { namespace: names.namespace, name: names.backup };
  const cron = await operator.client.get(CronJob, ref, signal);
  if (cron?.spec.jobTemplate.metadata?.annotations?.[SUSPENDED_BY_OPERATOR] === undefined) return;
  await operator.client.patch(CronJob, ref, { spec: { jobTemplate: RESUME } }, signal);
}

/** Resumes a Job that the operator has suspended. One that has not started yet gets the current members. */
export async function resumeJob(ctx: ClusterContext, job: Stored<Job>): Promise<void> {
  const { operator, signal } = ctx;
  const isOffline = matches(job.metadata.labels, selectorOf(ctx.names.cluster, 'rehearsal'));
  const template = { metadata: { annotations: membersFor({ ...ctx, isOffline }) } };
  // Kubernetes does not allow changes of the template once a Job has started.
  const spec = { ...RESUME.spec, ...(job.status?.startTime === undefined && { template }) };
  operator.jobs.learn(await operator.client.patch(Job, job.metadata, { ...RESUME, spec }, signal));
}

/** Milliseconds that {@link resumeAll} may take at shutdown. Kubernetes allows 30 s for everything. */
const TIME_LIMIT_MS = 10_000;
/** Clusters that are resumed at the same time. */
const WORKERS = 10;

/**
 * Resumes the suspended backups and rehearsals at shutdown, so that they do not wait for the next operator. They stay
 * suspended in a cluster without data, or with a pending restore: a backup of the data that it replaces would become
 * the latest one.
 * @param lease aborted when another operator leads, which then decides
 */
export async function resumeAll(operator: Operator, lease: AbortSignal): Promise<void> {
  const signal = AbortSignal.any([lease, AbortSignal.timeout(TIME_LIMIT_MS)]);
  const clusters = operator.clusters.list().values();
  const work = async (): Promise<void> => {
    for (const cluster of clusters) {
      if (signal.aborted) return;
      try {
        await resumeCluster(contextOf(operator, cluster, signal));
      } catch (error) {
        const { name, namespace } = cluster.metadata;
        operator.log.warn(
          { err: error, cluster: name, namespace },
          'backups may stay paused until the next operator starts',
        );
      }
    }
  };
  await Promise.all(Array.from({ length: WORKERS }, work));
}

async function resumeCluster(ctx: ClusterContext): Promise<void> {
  const { operator, cluster, names, spec, signal } = ctx;
  const hasData = spec.backup !== undefined && (spec.external !== undefined || cluster.status?.initialized === true);
  if (!hasData || restoresOf(operator, names).length > 0) return;
  await resumeCronJob(ctx);
  for (const component of ['backup', 'rehearsal'] as const) {
    const labels = Object.entries(selectorOf(names.cluster, component)).map((label) => label.join('='));
    const jobs = await operator.client.list(Job, { namespace: names.namespace, labels: labels.join() }, signal);
    for (const job of jobs.filter(isSuspendedByOperator)) await resumeJob(ctx, job);
  }
}
