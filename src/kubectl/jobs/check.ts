import type { OpenBaoCluster } from '../../api/cluster/resource.ts';
import { readReport, type ReportedResult } from '../../api/report.ts';
import { EXECUTOR } from '../../health/job-failure.ts';
import { type JobOutcome, problemOf } from '../../health/job-outcome.ts';
import type { CronJob, Job } from '../../kube/kinds.ts';
import type { KubeManifest, Stored } from '../../kube/object.ts';
import { shownSpecOf } from '../../model/shown-spec.ts';
import type { Access } from '../connection/access.ts';
import { readKubectl } from '../connection/kubectl.ts';
import { findBackupCronJob } from '../state/cron-jobs.ts';
import { adHocJob, stampOf, withJob } from './ad-hoc-job.ts';
import { withCopy } from './use-copy.ts';
import { type CommandProgress, jobFailure, untilEnded } from './wait-for-job.ts';

/** Milliseconds to wait for the pod to start. */
const START_TIMEOUT_MS = 60_000;
/** The check's deadline. */
const DEADLINE_SECONDS = 300;

/** A Job that runs `backup-executor check` with the settings of backups. */
export function checkJob(cronJob: Stored<CronJob>, cluster: string, flags: readonly string[] = []): KubeManifest<Job> {
  const name = `${cluster}-doctor-${stampOf(new Date())}`;
  return adHocJob(cronJob, name, DEADLINE_SECONDS, { args: ['check', '--output=json', ...flags] });
}

/**
 * Runs a Job whose command prints JSON, such as a {@link checkJob}, and deletes it afterwards.
 * @throws {Failure} if its pod cannot start
 */
export function runForReport(
  access: Access,
  manifest: KubeManifest<Job>,
  { log, signal }: CommandProgress,
): Promise<JobOutcome> {
  return withJob(access, manifest, signal, async (job) => {
    const outcome = await untilEnded(access, job, { log, signal, startTimeout: START_TIMEOUT_MS });
    if (outcome.failure?.code === 'other-version') return outcome;
    return { ...outcome, report: (await readLoggedReport(access, job.metadata.name, signal)) ?? outcome.report };
  });
}

/** The report that a Job has printed. The termination message is too small for all of it. */
export async function readLoggedReport(
  { flags }: Pick<Access, 'flags'>,
  job: string,
  signal: AbortSignal,
): Promise<ReportedResult | undefined> {
  return reportInLog(await readKubectl(['logs', `job/${job}`, `--container=${EXECUTOR}`, ...flags], signal));
}

/** Extracts the indented JSON report from a log, in which the lines of stderr may be anywhere. */
export function reportInLog(log: string): ReportedResult | undefined {
  const lines = log.split('\n').filter((line) => /^([{}]$| {2,}["[\]{}])/.test(line));
  return readReport(lines.join('\n'));
}

/** What `doctor` has found out about the store of one copy. */
export interface CopyCheck {
  readonly name: string;
  readonly check: ReportedResult | undefined;
  readonly failure: JobOutcome['failure'];
  readonly exitCode: number;
}

/** Runs `check` with the target of each copy, except where its pod would wait for a Secret forever. */
export async function checkCopies(
  access: Access,
  cluster: Stored<OpenBaoCluster>,
  progress: CommandProgress,
): Promise<CopyCheck[]> {
  const { copies: known = [] } = cluster.status?.backup ?? {};
  const checks: CopyCheck[] = [];
  for (const { name } of shownSpecOf(cluster).backup?.copies ?? []) {
    if (known.some((copy) => copy.name === name && copy.reason === 'CopyBlocked')) continue;
    const job = checkJob(await findBackupCronJob(access, cluster), cluster.metadata.name);
    const outcome = await runForReport(access, withCopy(job, cluster, { copy: name }), progress);
    const exitCode = jobFailure(outcome)?.exitCode ?? 0;
    checks.push({ name, check: outcome.report, failure: problemOf(outcome), exitCode });
  }
  return checks;
}
