import type { OpenBaoCluster } from '../../api/cluster/resource.ts';
import { formatBytes, formatDuration } from '../../base/units.ts';
import { hasBackup } from '../../model/backup/history.ts';
import { Job } from '../../kube/kinds.ts';
import type { Stored } from '../../kube/object.ts';
import { kubectlCommand, type Access } from '../connection/access.ts';
import { failureOf, findBackupCronJob, jobFrom, untilEnded } from '../jobs/wait-for-job.ts';
import { stampOf } from '../render/text.ts';

/** How `backup` is to work. */
export interface BackupOptions {
  /** Whether to stay until the backup is verified. */
  readonly wait: boolean;
  readonly log: (line: string) => void;
  readonly signal: AbortSignal;
}

/** What came out of `backup`, for programs. */
export interface BackupResult {
  readonly job: string;
  /** Key of the backup, once it is verified. */
  readonly key?: string;
}

/**
 * Has the cluster backed up now, by the Job that the schedule would make.
 * @throws {Failure} with the code of the executor when it was waited for and failed
 */
export async function backUpNow(
  access: Access,
  cluster: Stored<OpenBaoCluster>,
  { wait, log: tell, signal }: BackupOptions,
): Promise<BackupResult> {
  const cronJob = await findBackupCronJob(access, cluster);
  const { name } = cluster.metadata;
  const job = await access.client.create(
    Job,
    jobFrom(cronJob, `${name}-manual-${stampOf(new Date())}`),
    signal,
  );
  const { name: jobName } = job.metadata;
  tell(`Job ${jobName}: created`);
  if (!wait) {
    tell(`Follow it: ${kubectlCommand(access, `openbao logs ${name} --from=backups --follow`)}`);
    return { job: jobName };
  }
  const outcome = await untilEnded(access, job, { log: (line) => tell(`Job ${jobName}: ${line}`), signal });
  const { backup } = outcome.report ?? {};
  if (backup !== undefined) {
    const took = formatDuration(Date.parse(backup.finished) - Date.parse(backup.started));
    tell(`${backup.key}: verified, ${formatBytes(backup.bytes)} in ${took}`);
  }
  const failure = failureOf(outcome);
  if (failure !== undefined) throw failure;
  return { job: jobName, ...(hasBackup(outcome) && backup && { key: backup.key }) };
}
