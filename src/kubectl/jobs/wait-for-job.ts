import type { OpenBaoCluster } from '../../api/cluster/resource.ts';
import type { ReportedFailure } from '../../api/report.ts';
import { Failure, FAILURES, type FailureCode } from '../../base/failure.ts';
import { sleep } from '../../base/time.ts';
import { EXECUTOR } from '../../model/backup/job-failure.ts';
import { outcomeOf, podOf, type Outcome } from '../../model/backup/job-outcome.ts';
import { startProblemOf } from '../../model/members.ts';
import { namesOf } from '../../model/names.ts';
import { CronJob, Job, Pod } from '../../kube/kinds.ts';
import type { KubeManifest, Ref, Stored } from '../../kube/object.ts';
import { CoreEvent, listIfAllowed, type Access, type Reader } from '../connection/access.ts';
import { AD_HOC, findBlocker } from './blocking-pod.ts';

/** Milliseconds between two looks at a Job. */
const PAUSE = 1_000;
/** Milliseconds after which a pod that has not started is asked for the reason. */
const START = 15_000;

/**
 * The CronJob that makes the backups of a cluster.
 * @throws {Failure} `config` where there is none, with what the operator says about it
 */
export async function findBackupCronJob(
  { client }: Pick<Access<Reader>, 'client'>,
  cluster: Stored<OpenBaoCluster>,
): Promise<Stored<CronJob>> {
  const { namespace, backup } = namesOf(cluster);
  const cronJob = await client.get(CronJob, { namespace, name: backup });
  if (cronJob !== undefined) return cronJob;
  const { spec, status } = cluster as { readonly spec?: { readonly backup?: object } } & typeof cluster;
  if (spec?.backup === undefined) {
    throw new Failure('config', `spec.backup of ${cluster.metadata.name} is not set: it makes no backups`, {
      hint: 'Add it, with the bucket that backups go to.',
    });
  }
  const why = status?.conditions?.find(({ type, status: is }) => type === 'BackupReady' && is !== 'True');
  throw new Failure(
    'config',
    `the CronJob ${backup} does not exist: ${why?.message ?? 'the operator has not made it'}`,
  );
}

/** A Job as `kubectl create job --from=cronjob/…` makes it. */
export function jobFrom({ metadata, spec }: Stored<CronJob>, name: string): KubeManifest<Job> {
  const { jobTemplate } = spec;
  const { name: owner, namespace, uid } = metadata;
  return {
    metadata: {
      name,
      namespace,
      labels: jobTemplate.metadata?.labels,
      annotations: { ...jobTemplate.metadata?.annotations, 'cronjob.kubernetes.io/instantiate': 'manual' },
      ownerReferences: [
        { apiVersion: CronJob.apiVersion, kind: CronJob.kind, name: owner, uid, controller: true },
      ],
    },
    spec: jobTemplate.spec,
  };
}

/** A container of a pod. */
export type Container = NonNullable<
  NonNullable<CronJob['spec']['jobTemplate']['spec']>['template']['spec']
>['containers'][number];

/**
 * A Job as a CronJob makes it, with another command. By its label it is none of these: the operator does not count it, nor wait for
 * it.
 * @param seconds that it may take, and after which Kubernetes deletes it should we be killed before we do
 */
export function adHocJob(
  cronJob: Stored<CronJob>,
  name: string,
  seconds: number,
  command: Pick<Container, 'command' | 'args'>,
): KubeManifest<Job> {
  const job = jobFrom(cronJob, name);
  const { template } = job.spec ?? {};
  const containers = template?.spec?.containers.map((container) =>
    container.name === EXECUTOR ? { ...container, ...command } : container,
  );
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
      template: { ...template, spec: { ...template?.spec, containers: containers ?? [] } },
    },
  };
}

/** How a Job is waited for. */
export interface WaitOptions {
  /** Is told what happens, once for each change. */
  readonly log: (line: string) => void;
  readonly signal: AbortSignal;
  /** Milliseconds after which a pod that cannot start is given up; never where it is left out. Time behind a rehearsal does not count. */
  readonly startTimeout?: number;
}

/**
 * Waits until a Job has ended, well or not.
 * @throws {Failure} when it was deleted, or its pod cannot start within `patience`
 */
export function untilEnded(
  access: Pick<Access, 'client' | 'typed'>,
  { metadata }: Stored<Job>,
  wait: WaitOptions,
): Promise<Outcome> {
  return follow(access, metadata, wait, (job, pods) => outcomeOf(job, pods, new Date()));
}

/**
 * Waits until the pod of a Job runs.
 * @returns its name
 * @throws {Failure} as {@link untilEnded}, or that of a Job that has ended before
 */
export function untilRuns(
  access: Pick<Access, 'client' | 'typed'>,
  { metadata }: Stored<Job>,
  wait: WaitOptions,
): Promise<string> {
  return follow(access, metadata, wait, (job, pods) => {
    const outcome = outcomeOf(job, pods, new Date());
    if (outcome !== undefined) {
      throw failureOf(outcome) ?? new Failure('interrupted', `the Job ${metadata.name} ended at once`);
    }
    const pod = podOf(job, pods);
    return pod?.status?.phase === 'Running' ? pod.metadata.name : undefined;
  });
}

/** Looks at a Job again and again until `find` has something. */
async function follow<T>(
  access: Pick<Access, 'client' | 'typed'>,
  { namespace, name, uid }: Stored<Job>['metadata'],
  { log: tell, signal, startTimeout: patience = Infinity }: WaitOptions,
  find: (job: Stored<Job>, pods: readonly Stored<Pod>[]) => T | undefined,
): Promise<T> {
  const { client } = access;
  let begun = Date.now();
  let told = '';
  for (;;) {
    const job = await client.get(Job, { namespace, name }, signal);
    if (job?.metadata.uid !== uid) {
      throw new Failure('interrupted', `the Job ${name} was deleted before it ended`);
    }
    const pods = await client.list(
      Pod,
      { namespace, labels: `batch.kubernetes.io/job-name=${name}` },
      signal,
    );
    const found = find(job, pods);
    if (found !== undefined) return found;
    const pod = podOf(job, pods);
    const waited = Date.now() - begun;
    const { trouble, endsByItself } = await obstacleOf(access, job, pod, waited);
    if (endsByItself) begun = Date.now();
    else if (trouble !== undefined && waited > patience) {
      throw new Failure('config', `the pod of ${name} cannot start: ${trouble}`);
    }
    const state = stateOf(job, pod, trouble);
    if (state !== told) tell(state);
    told = state;
    await sleep(PAUSE, signal);
  }
}

/** What keeps the pod of a Job from running, after `waited` milliseconds. */
async function obstacleOf(
  access: Pick<Access, 'client' | 'typed'>,
  job: Stored<Job>,
  pod: Stored<Pod> | undefined,
  waited: number,
): Promise<{ readonly trouble: string | undefined; readonly endsByItself: boolean }> {
  const blocker = pod && (await findBlocker(access, pod, new Date()));
  if (blocker !== undefined) return { trouble: blocker.message, endsByItself: blocker.endsByItself };
  return { trouble: waited > START ? await whyNotStarted(access, job, pod) : undefined, endsByItself: false };
}

function stateOf({ spec }: Stored<Job>, pod: Stored<Pod> | undefined, trouble: string | undefined): string {
  if (spec?.suspend === true) return 'waits until the members of the cluster have been replaced';
  if (trouble !== undefined) return `waits: ${trouble}`;
  return pod?.status?.phase === 'Running' ? 'runs' : 'starts';
}

/** Why the pod of a Job does not run yet: what its status says, or the last warning about it. */
async function whyNotStarted(
  { client }: Pick<Access, 'client'>,
  job: Stored<Job>,
  pod: Stored<Pod> | undefined,
): Promise<string | undefined> {
  if (job.spec?.suspend === true || pod?.status?.phase === 'Running') return undefined;
  const trouble = pod && startProblemOf(pod);
  return trouble ?? lastWarning({ client }, (pod ?? job).metadata);
}

async function lastWarning({ client }: Pick<Access, 'client'>, { namespace, name }: Ref): Promise<string> {
  const events = await listIfAllowed({ client, namespace }, CoreEvent, []);
  const warnings = events.filter(
    ({ type, involvedObject }) => type === 'Warning' && involvedObject.name === name,
  );
  return warnings.at(-1)?.message ?? 'Kubernetes does not say why';
}

/** The failure of a Job that has ended, with the exit code that its program had; undefined where it went well. */
export function failureOf({ job, failure }: Outcome): Failure | undefined {
  if (failure === undefined) return undefined;
  return failureFrom({ ...failure, message: `${job}: ${failure.message}` });
}

/** The failure that a program of ours has reported. */
export function failureFrom({ code, message, hint }: Omit<ReportedFailure, 'exitCode'>): Failure {
  const known = code in FAILURES ? (code as FailureCode) : 'interrupted';
  return new Failure(known, message, hint === undefined ? {} : { hint });
}
