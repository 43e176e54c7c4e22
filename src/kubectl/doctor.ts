import type { OpenBaoCluster } from '../api/cluster/resource.ts';
import type { ReportedResult } from '../api/report.ts';
import { FAILURES } from '../base/failure.ts';
import { parseJson } from '../base/json.ts';
import { isMissingFrom } from '../controller/model/backup-losses.ts';
import { EXECUTOR } from '../controller/model/job-failure.ts';
import { Job, type CronJob } from '../kube/kinds.ts';
import type { Manifest, Stored } from '../kube/object.ts';
import { kubectlCommand, type Access } from './access.ts';
import type { Advice } from './commands-by-reason.ts';
import { readKubectl } from './kubectl.ts';
import { overviewOf } from './overview.ts';
import { failureOf, findBackupCronJob, jobByHand, untilEnded } from './run-job.ts';
import { lookAtOne, shownSpecOf } from './scene.ts';
import { describeAdvice } from './status.ts';
import { stampOf } from './text.ts';

/** How `doctor` is to work. */
export interface DoctorOptions {
  /** Whether the answer is for programs. */
  readonly json: boolean;
  readonly tell: (line: string) => void;
  readonly signal: AbortSignal;
}

/** What `doctor` has found. */
export interface Examination {
  /** What `backup-executor check` says: its text, or with `json` its report. Undefined where it could not run. */
  readonly check: unknown;
  readonly exitCode: number;
  readonly attention: readonly Advice[];
}

/** Milliseconds after which a pod that cannot start is given up. */
const PATIENCE = 60_000;
/** Seconds that the check may take, and after which Kubernetes deletes it should we be killed before we do. */
const SECONDS = 300;

/**
 * Tries what backups need from where they run: the login to OpenBao, and each right at the store. It needs a Job for that, which
 * it deletes again.
 * @throws {Failure} when the Job cannot run
 */
export async function examine(
  access: Access,
  cluster: Stored<OpenBaoCluster>,
  { json, tell, signal }: DoctorOptions,
): Promise<Examination> {
  const overview = overviewOf(await lookAtOne(access, cluster, new Date()));
  // What only leads here is what follows.
  const attention = overview.attention.filter(({ commands }) => !commands.every(isDoctor));
  if (cannotStart(cluster)) return { check: undefined, exitCode: 2, attention };
  const cronJob = await findBackupCronJob(access, cluster);
  const { client } = access;
  const job = await client.create(Job, checkJob(cronJob, cluster.metadata.name, json), signal);
  const { name, namespace, uid } = job.metadata;
  try {
    const outcome = await untilEnded(access, job, {
      tell: (line) => tell(`Job ${name}: ${line}`),
      signal,
      patience: PATIENCE,
    });
    const log = await readKubectl(
      ['logs', `job/${name}`, `--container=${EXECUTOR}`, ...access.flags],
      signal,
    );
    const check = json ? parseJson(/^\{$.*?^\}$/ms.exec(log)?.[0] ?? '') : findingsIn(log);
    const missing = adviceOnBucket(access, cluster, outcome.report ?? {});
    const exitCode =
      failureOf(outcome)?.exitCode ?? (missing.length > 0 ? FAILURES['object-missing'].exit : 0);
    return { check, exitCode, attention: [...missing, ...attention] };
  } finally {
    await client.delete(Job, { namespace, name }, { uid });
  }
}

/** Compares what the check has listed with the status. */
export function adviceOnBucket(
  access: Pick<Access, 'typed'>,
  { metadata, status }: Stored<OpenBaoCluster>,
  report: ReportedResult,
): Advice[] {
  const { lastSuccess, count = 0 } = status?.backup ?? {};
  const { count: found = 0, newest = '' } = report.inventory ?? {};
  // The status does not know a backup that has just replaced it.
  if (lastSuccess === undefined || newest > lastSuccess.key || !isMissingFrom(report, lastSuccess.key))
    return [];
  const says = `The latest backup, ${lastSuccess.key}, is not in the bucket, which has ${found} of ${count}. Back up now, and find out who deleted it.`;
  return [{ says, commands: [kubectlCommand(access, `openbao backup ${metadata.name} --wait`)] }];
}

const isDoctor = (command: string): boolean => command.startsWith('kubectl openbao doctor ');

/** The log without the error that its first lines repeat, unless it has nothing else. */
export function findingsIn(log: string): string {
  const start = log.search(/^(ok|FAILED) /m);
  return log.slice(Math.max(0, start)).trimEnd();
}

/** Whether there is no backup to take the settings from, or its pod would wait for a Secret for ever. */
function cannotStart(cluster: Stored<OpenBaoCluster>): boolean {
  const { conditions = [] } = cluster.status ?? {};
  return (
    shownSpecOf(cluster).backup === undefined || conditions.some(({ reason }) => reason === 'SecretNotUsable')
  );
}

/** The Job of a backup that only tries what backups need. */
export function checkJob(cronJob: Stored<CronJob>, cluster: string, json: boolean): Manifest<Job> {
  const args = ['check', ...(json ? ['--output=json'] : [])];
  return jobByHand(cronJob, `${cluster}-doctor-${stampOf(new Date())}`, SECONDS, { args });
}

/** What `doctor` has found, for people. */
export function describeExamination({ check, attention }: Examination): string {
  return [
    typeof check === 'string'
      ? check
      : 'Login and bucket were not tried: spec.backup is not set, or lacks a Secret.',
    ...(attention.length === 0 ? [] : ['', 'What needs attention', ...attention.map(describeAdvice)]),
  ].join('\n');
}
