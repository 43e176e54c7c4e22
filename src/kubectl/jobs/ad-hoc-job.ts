import { randomBytes } from 'node:crypto';
import { forOwnVersion } from '../../api/same-version.ts';
import { EXECUTOR } from '../../health/job-failure.ts';
import { isRefusal } from '../../kube/failure.ts';
import { type CronJob, Job } from '../../kube/kinds.ts';
import type { KubeManifest, Stored } from '../../kube/object.ts';
import { jobFromCronJob } from '../../model/job-from-cron-job.ts';
import type { Access } from '../connection/access.ts';

type Container = NonNullable<NonNullable<Job['spec']>['template']['spec']>['containers'][number];

/** The component label of the plugin's own Jobs. The operator neither counts nor waits for them. */
export const AD_HOC = 'by-hand';

const STAMP_LENGTH = 10;

/** A time as the suffix of a name: `1218093000` for 18 December, 09:30:00 UTC. */
export function stampOf(time: Date): string {
  return time.toISOString().slice(5, 19).replace(/\D/g, '');
}

/**
 * Creates an object whose name ends in a {@link stampOf}. If another command has taken that name, it gets a random
 * suffix instead.
 */
export function createStamped<M extends { readonly metadata: { readonly name: string } }, T>(
  manifest: M,
  create: (manifest: M) => Promise<T>,
): Promise<T> {
  return create(manifest).catch((error: unknown) => {
    if (!isRefusal(error, 'AlreadyExists')) throw error;
    const name = `${manifest.metadata.name.slice(0, -STAMP_LENGTH)}${randomBytes(STAMP_LENGTH / 2).toString('hex')}`;
    return create({ ...manifest, metadata: { ...manifest.metadata, name } });
  });
}

/**
 * A Job from a CronJob, with another command for the executor.
 * @param seconds its deadline, and the time after which Kubernetes deletes it if the plugin was killed
 */
export function adHocJob(
  cronJob: Stored<CronJob>,
  name: string,
  seconds: number,
  command: Pick<Container, 'command' | 'args' | 'env'>,
): KubeManifest<Job> {
  return withCommand(jobFromCronJob(cronJob, name), seconds, command);
}

/** Like {@link adHocJob}, but from another Job instead of a CronJob. */
export function withCommand(
  job: KubeManifest<Job>,
  seconds: number,
  command: Pick<Container, 'command' | 'args' | 'env'>,
): KubeManifest<Job> {
  return {
    metadata: {
      ...job.metadata,
      labels: { ...job.metadata.labels, 'app.kubernetes.io/component': AD_HOC },
    },
    spec: {
      ...job.spec,
      suspend: false,
      activeDeadlineSeconds: seconds,
      ttlSecondsAfterFinished: seconds,
      template: templateWith(job, command.command ? command : { ...command, args: forOwnVersion(command.args ?? []) }),
    },
  };
}

/** The pod of a Job, with other fields for the executor. */
export function templateWith(
  job: KubeManifest<Job>,
  command: Pick<Container, 'command' | 'args' | 'env'>,
): NonNullable<Job['spec']>['template'] {
  const { template } = job.spec ?? {};
  const containers = template?.spec?.containers.map((container) =>
    container.name === EXECUTOR ? { ...container, ...command } : container,
  );
  return { ...template, spec: { ...template?.spec, containers: containers ?? [] } };
}

/**
 * Creates a Job whose name ends in a {@link stampOf}, and deletes it when `work` ends, even after `signal` was aborted.
 */
export async function withJob<T>(
  { client }: Pick<Access, 'client'>,
  manifest: KubeManifest<Job>,
  signal: AbortSignal,
  work: (job: Stored<Job>) => Promise<T>,
): Promise<T> {
  const job = await createStamped(manifest, (named) => client.create(Job, named, signal));
  const { namespace, name, uid } = job.metadata;
  try {
    return await work(job);
  } finally {
    await client.delete(Job, { namespace, name }, { uid });
  }
}
