import { isDeepStrictEqual } from 'node:util';
import type { OpenBaoCluster } from '../../api/cluster/resource.ts';
import { RETENTION_SETTINGS, retentionSettings } from '../../api/retention-settings.ts';
import { retentionSchema } from '../../api/retention.ts';
import { Failure } from '../../base/failure.ts';
import { parseJson } from '../../base/json.ts';
import type { CronJob } from '../../kube/kinds.ts';
import type { Stored } from '../../kube/object.ts';
import { executorIn } from '../../health/job-failure.ts';
import { kubectlCommand, type Access, type Reader } from '../connection/access.ts';
import { findBackupCronJob } from './cron-jobs.ts';
import { shownSpecOf } from '../../model/shown-spec.ts';

/**
 * The CronJob of backups, if it has the retention of the spec.
 * @throws {Failure} `config` if a run might delete backups that the spec keeps
 */
export async function findAppliedCronJob(
  access: Access<Reader>,
  cluster: Stored<OpenBaoCluster>,
): Promise<Stored<CronJob>> {
  const cronJob = await findBackupCronJob(access, cluster);
  if (hasStaleRetention(cronJob, cluster)) throw staleRetention(access, cronJob.metadata.name);
  return cronJob;
}

function staleRetention(access: Access<Reader>, cronJob: string): Failure {
  const command = kubectlCommand(access, `create job --from=cronjob/${cronJob} now-$(date +%H%M%S)`);
  return new Failure(
    'config',
    `no backup was made: the CronJob ${cronJob} has another retention than spec.backup, and might delete backups that you want to keep`,
    {
      hint: `It is not updated while the cluster is paused or stalled, or the operator is down. To back up with the old retention: ${command}`,
    },
  );
}

/** A CronJob without retention deletes nothing, whatever the spec has. */
function hasStaleRetention({ spec }: Stored<CronJob>, cluster: Stored<OpenBaoCluster>): boolean {
  const { env = [] } = executorIn(spec.jobTemplate) ?? {};
  const { data = {} } = retentionSchema.safeParse(shownSpecOf(cluster).backup?.retention);
  const settings = retentionSettings(data);
  const names = ['maxCount', 'maxAge', 'retention'] as const;
  const applied = names.map(
    (setting) => env.find(({ name }) => name === RETENTION_SETTINGS[setting].env)?.value,
  );
  const wanted = names.map((setting) => settings[setting]?.toString());
  return applied.some(Boolean) && !isDeepStrictEqual(applied.map(valueOf), wanted.map(valueOf));
}

/** Another version of the operator may order the fields differently. */
function valueOf(text: string | undefined): unknown {
  return text?.startsWith('{') === true ? parseJson(text) : text;
}
