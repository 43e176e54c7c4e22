import type { OpenBaoCluster } from '../../api/cluster/resource.ts';
import type { ReportedResult } from '../../api/report.ts';
import { FAILURES } from '../../base/failure.ts';
import { parseJson } from '../../base/json.ts';
import { isMissingFrom } from '../../model/backup/losses.ts';
import { EXECUTOR } from '../../model/backup/job-failure.ts';
import { Job, type CronJob } from '../../kube/kinds.ts';
import type { KubeManifest, Stored } from '../../kube/object.ts';
import { kubectlCommand, type Access } from '../connection/access.ts';
import type { Advice } from '../diagnosis/commands-by-reason.ts';
import { readKubectl } from '../connection/kubectl.ts';
import { overviewOf } from '../diagnosis/overview.ts';
import { failureOf, findBackupCronJob, adHocJob, untilEnded } from '../jobs/wait-for-job.ts';
import { readClusterState, shownSpecOf } from '../state/cluster-state.ts';
import { describeAdvice } from '../render/status.ts';
import { stampOf } from '../render/text.ts';

/** How `doctor` is to work. */
export interface DoctorOptions {
  /** Whether the answer is for programs. */
  readonly json: boolean;
  readonly log: (line: string) => void;
  readonly signal: AbortSignal;
}

/** What `doctor` has found. */
export interface DoctorResult {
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
export async function runDoctor(
  access: Access,
  cluster: Stored<OpenBaoCluster>,
  { json, log: tell, signal }: DoctorOptions,
): Promise<DoctorResult> {
  const overview = overviewOf(await readClusterState(access, cluster, new Date()));
  // What only leads here is what follows.
  const attention = overview.attention.filter(({ commands }) => !commands.every(isDoctor));
  if (cannotStart(cluster)) return { check: undefined, exitCode: 2, attention };
  const cronJob = await findBackupCronJob(access, cluster);
  const { client } = access;
  const job = await client.create(Job, checkJob(cronJob, cluster.metadata.name, json), signal);
  const { name, namespace, uid } = job.metadata;
  try {
    const outcome = await untilEnded(access, job, {
      log: (line) => tell(`Job ${name}: ${line}`),
      signal,
      startTimeout: PATIENCE,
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
export function checkJob(cronJob: Stored<CronJob>, cluster: string, json: boolean): KubeManifest<Job> {
  const args = ['check', ...(json ? ['--output=json'] : [])];
  return adHocJob(cronJob, `${cluster}-doctor-${stampOf(new Date())}`, SECONDS, { args });
}

/** What `doctor` has found, for people. */
export function describeDoctorResult({ check, attention }: DoctorResult): string {
  return [
    typeof check === 'string'
      ? check
      : 'Login and bucket were not tried: spec.backup is not set, or lacks a Secret.',
    ...(attention.length === 0 ? [] : ['', 'What needs attention', ...attention.map(describeAdvice)]),
  ].join('\n');
}
