import type { Command } from 'commander';
import type { OpenBaoCluster } from '../../api/cluster/resource.ts';
import { helpText } from '../../base/help.ts';
import { formatBytes, formatDuration } from '../../base/units.ts';
import { Job } from '../../kube/kinds.ts';
import type { Stored } from '../../kube/object.ts';
import { hasBackup } from '../../health/history.ts';
import { jobFromCronJob } from '../../model/job-from-cron-job.ts';
import { warning } from '../../base/words.ts';
import { kubectlCommand, type Access } from '../connection/access.ts';
import { createStamped, stampOf } from '../jobs/ad-hoc-job.ts';
import { warnIfInterrupted } from '../jobs/interrupted.ts';
import { failureOf, untilEnded, type Progress } from '../jobs/wait-for-job.ts';
import { findAppliedCronJob } from '../state/applied-retention.ts';
import { findAppliedCluster } from '../state/applied-cluster.ts';
import { clusterCommand, type Context } from './context.ts';

/** `kubectl openbao backup`. */
export function backupCommand({ connect, output, log, signal }: Context): Command {
  return clusterCommand('backup', 'back up now')
    .option('--wait', 'wait until the backup is verified, and fail if it is not')
    .addHelpText(
      'after',
      helpText({
        details: 'Creates a Job from the CronJob of the cluster. It continues if you stop waiting.',
        examples: [
          {
            comment: 'Back up the cluster bao, and wait until it is verified',
            command: 'kubectl openbao backup bao --wait',
          },
        ],
      }),
    )
    .action(async (name: string | undefined, { wait = false }: { readonly wait?: boolean }) => {
      const access = await connect('change');
      const cluster = await findAppliedCluster(access, name, { log, signal });
      output(await backUpNow(access, cluster, { wait, log, signal }));
    });
}

/** The JSON output of `backup`. */
interface BackupResult {
  readonly job: string;
  /** Key of the backup, once it is verified. */
  readonly key?: string;
}

/**
 * Starts the Job that the schedule would start.
 * @throws {Failure} with `wait`: that of the executor
 */
async function backUpNow(
  access: Access,
  cluster: Stored<OpenBaoCluster>,
  { wait, log, signal }: Progress & { readonly wait: boolean },
): Promise<BackupResult> {
  const cronJob = await findAppliedCronJob(access, cluster);
  const unapplied = cluster.status?.conditions?.find(({ reason }) => reason === 'NotApplied');
  if (unapplied !== undefined) log(warning(unapplied.message));
  const { name } = cluster.metadata;
  const job = await createStamped(jobFromCronJob(cronJob, `${name}-manual-${stampOf(new Date())}`), (named) =>
    access.client.create(Job, named, signal),
  );
  const { name: jobName } = job.metadata;
  log(`Job ${jobName}: created`);
  if (!wait) {
    log(`Follow it: ${kubectlCommand(access, `openbao logs ${name} --from=backups --follow`)}`);
    return { job: jobName };
  }
  const what = `the backup continues. To cancel it: ${kubectlCommand(access, `delete job ${jobName}`)}`;
  const outcome = await warnIfInterrupted({ log, signal }, what, untilEnded(access, job, { log, signal }));
  const { backup } = outcome.report ?? {};
  if (backup !== undefined) {
    const took = formatDuration(Date.parse(backup.finished) - Date.parse(backup.started));
    log(`${backup.key}: verified, ${formatBytes(backup.bytes)} in ${took}`);
  }
  const failure = failureOf(outcome);
  if (failure !== undefined) throw failure;
  return { job: jobName, ...(hasBackup(outcome) && backup && { key: backup.key }) };
}
