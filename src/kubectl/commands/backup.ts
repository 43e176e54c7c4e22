import type { Command } from 'commander';
import { action, commandOf } from '../../advice/actions.ts';
import type { Advice } from '../../advice/advice.ts';
import { adviceOnHold } from '../../advice/on-backups.ts';
import { externalServersOf } from '../../advice/on-external.ts';
import { makesNoBackup } from '../../advice/subject.ts';
import type { OpenBaoCluster } from '../../api/cluster/resource.ts';
import { LIMIT_VARIABLES } from '../../api/retention-settings.ts';
import { shortId } from '../../archive/short-id.ts';
import type { HelpText } from '../../base/help.ts';
import { formatBytes, formatDuration } from '../../base/units.ts';
import { warning } from '../../base/words.ts';
import { hasBackup, retentionHeldIn } from '../../health/history.ts';
import { executorIn } from '../../health/job-failure.ts';
import type { JobOutcome } from '../../health/job-outcome.ts';
import { Job } from '../../kube/kinds.ts';
import type { KubeManifest, Stored } from '../../kube/object.ts';
import { jobFromCronJob } from '../../model/job-from-cron-job.ts';
import { type Access } from '../connection/access.ts';
import { createStamped, stampOf, templateWith } from '../jobs/ad-hoc-job.ts';
import { withProgressOf } from '../jobs/relay-progress.ts';
import { type CommandProgress, jobFailure, untilEnded, warnIfInterrupted } from '../jobs/wait-for-job.ts';
import { logAttention } from '../render/attention.ts';
import { findAppliedCronJob } from '../state/cron-jobs.ts';
import { findAppliedCluster } from '../state/find-cluster.ts';
import { clusterCommand, type Context } from './context.ts';
import { addWaitOption, type WaitFlag } from './flags.ts';

const HELP: HelpText = {
  details:
    'Creates a Job from the CronJob of the cluster, which also applies retention. It continues if you stop waiting.',
  examples: [
    {
      comment: 'Back up the cluster bao, and wait until it is verified',
      command: 'kubectl openbao backup bao --wait',
    },
  ],
};

/** `kubectl openbao backup`. */
export function backupCommand({ connect, output, log, signal }: Context): Command {
  return addWaitOption(
    clusterCommand('backup', 'back up now', HELP),
    'wait until the backup is verified, and fail if it is not',
  ).action(async (name: string | undefined, options: WaitFlag) => {
    const access = await connect('change');
    const cluster = await findAppliedCluster(access, name, { log, signal });
    output(await backUpNow(access, cluster, { ...options, log, signal }));
  });
}

/** The JSON output of `backup`. */
interface BackupResult {
  readonly job: string;
  /** Name of the backup, once it is verified. */
  readonly key?: string;
}

/**
 * Starts the Job that the schedule would start.
 * @throws {Failure} with `wait`: that of the executor
 */
export async function backUpNow(
  access: Access,
  cluster: Stored<OpenBaoCluster>,
  { wait, waitLimit, deletesNothing, log, signal }: CommandProgress & WaitFlag & { readonly deletesNothing?: boolean },
): Promise<BackupResult> {
  const cronJob = await findAppliedCronJob(access, cluster);
  for (const line of warningsBefore(cluster, access)) log(warning(line));
  const { name } = cluster.metadata;
  const usual = jobFromCronJob(cronJob, `${name}-manual-${stampOf(new Date())}`);
  const job = await createStamped(deletesNothing === true ? withoutLimits(usual) : usual, (named) =>
    access.client.create(Job, named, signal),
  );
  const { name: jobName } = job.metadata;
  log(`Job ${jobName}: created`);
  if (wait !== true) {
    log(`Follow it: ${commandOf(action('showBackupLog', { cluster: name, follow: true }), access.typed)}`);
    return { job: jobName };
  }
  const what = `the backup continues. To cancel it: ${commandOf(action('deleteJob', { job: jobName }), access.typed)}`;
  const outcome = await warnIfInterrupted({ log, signal, waitLimit }, what, (waiting) =>
    withProgressOf(access, () => jobName, log, untilEnded(access, job, waiting)),
  );
  const { backup } = outcome.report ?? {};
  if (backup !== undefined) {
    const took = formatDuration(Date.parse(backup.finished) - Date.parse(backup.started));
    log(`${backup.key}: verified, ${formatBytes(backup.bytes)} in ${took}, ID ${shortId(backup.key)}`);
  }
  logAttention(adviceAfter(outcome, cluster), access, log);
  const failure = jobFailure(outcome);
  if (failure !== undefined) throw failure;
  return { job: jobName, ...(hasBackup(outcome) && backup && { key: backup.key }) };
}

/** The Job without its retention limits, so that it keeps every backup. */
function withoutLimits(job: KubeManifest<Job>): KubeManifest<Job> {
  const env = executorIn(job)?.env?.filter(({ name }) => !LIMIT_VARIABLES.has(name));
  return { ...job, spec: { ...job.spec, template: templateWith(job, { env }) } };
}

function warningsBefore(cluster: Stored<OpenBaoCluster>, { typed }: Access): string[] {
  const unapplied = cluster.status?.conditions?.find(({ reason }) => reason === 'NotApplied');
  const status = commandOf(action('status', { cluster: cluster.metadata.name }), typed);
  const waits = `the backup waits until the cluster has data that it can serve. See: ${status}`;
  return [...(unapplied ? [unapplied.message] : []), ...(makesNoBackup({ cluster }) ? [waits] : [])];
}

/**
 * Advice on a hold in a Job's report. A run that holds retention succeeds, but calls the failure URL. The status does
 * not have its report yet.
 */
function adviceAfter({ report = {} }: JobOutcome, cluster: Stored<OpenBaoCluster>): Advice[] {
  const { metadata, status } = cluster;
  return adviceOnHold(
    { ...status?.backup, retentionHeld: retentionHeldIn(report) },
    metadata.name,
    externalServersOf(cluster),
  );
}
