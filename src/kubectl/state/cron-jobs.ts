import { action, commandForUser, commandOf } from '../../advice/actions.ts';
import type { OpenBaoCluster } from '../../api/cluster/resource.ts';
import type { Condition } from '../../api/condition.ts';
import type { ConditionType } from '../../api/reasons.ts';
import { retentionSchema } from '../../api/retention.ts';
import { LIMIT_VARIABLES, RETENTION_SETTINGS, retentionSettings } from '../../api/retention-settings.ts';
import { Failure } from '../../base/failure.ts';
import { words } from '../../base/words.ts';
import { executorIn } from '../../health/job-failure.ts';
import { CronJob } from '../../kube/kinds.ts';
import type { Stored } from '../../kube/object.ts';
import { namesOf } from '../../model/names.ts';
import { shownSpecOf } from '../../model/shown-spec.ts';
import { type Access, type ReadOnlyClient } from '../connection/access.ts';
import { operatorMismatch } from './operator.ts';

/**
 * The CronJob that makes the backups of a cluster.
 * @throws {Failure} `config` if there is none, with the cause from the status
 */
export async function findBackupCronJob(
  { client }: Pick<Access<ReadOnlyClient>, 'client'>,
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
  const unmet = (wanted: ConditionType): Condition | undefined =>
    status?.conditions?.find(({ type, status: is }) => type === wanted && is !== 'True');
  if (unmet('Initialized') !== undefined) {
    throw new Failure('config', `${cluster.metadata.name} still waits for its first data`, {
      hint: words`${commandForUser('status', { cluster: cluster.metadata.name })} shows what it waits for.`,
    });
  }
  const readiness = unmet('BackupReady');
  throw new Failure(
    'config',
    `the CronJob ${backup} does not exist: ${readiness?.message ?? 'the operator has not created it'}`,
  );
}

/**
 * The CronJob whose pods can open a backup: that of rehearsals, or the one that the operator keeps in its place.
 * @throws {Failure} `config` if there is none
 */
export async function findRehearsalCronJob(
  access: Access<ReadOnlyClient>,
  cluster: Stored<OpenBaoCluster>,
): Promise<Stored<CronJob>> {
  const { namespace, rehearsal, reader } = namesOf(cluster);
  for (const name of [rehearsal, reader]) {
    const cronJob = await access.client.get(CronJob, { namespace, name });
    if (cronJob !== undefined) return cronJob;
  }
  const turnOn = action('patchSpec', { cluster: cluster.metadata.name, spec: { backup: { rehearsal: {} } } });
  throw new Failure(
    'config',
    `spec.backup.rehearsal of ${cluster.metadata.name} is not set: it defines the pod that opens a backup`,
    {
      hint: `Turn rehearsals on, also without a schedule: ${commandOf(turnOn, access.typed)}`,
    },
  );
}

/**
 * The CronJob of backups, if it has the retention of the spec.
 * @throws {Failure} `config` if a run might delete backups that the spec keeps
 */
export async function findAppliedCronJob(
  access: Access<ReadOnlyClient>,
  cluster: Stored<OpenBaoCluster>,
): Promise<Stored<CronJob>> {
  const cronJob = await findBackupCronJob(access, cluster);
  if (hasStaleRetention(cronJob, cluster))
    throw operatorMismatch(cluster) ?? staleRetention(access, cronJob.metadata.name);
  return cronJob;
}

function staleRetention(access: Access<ReadOnlyClient>, cronJob: string): Failure {
  const command = commandOf(action('startJob', { cronJob, prefix: 'now' }), access.typed);
  return new Failure(
    'config',
    `no backup was made: the CronJob ${cronJob} has another retention than spec.backup, ` +
      'and might delete backups that you want to keep',
    {
      hint:
        'It is not updated while the cluster is paused or stalled, or the operator is down. ' +
        `To back up with the old retention: ${command}`,
    },
  );
}

/**
 * Whether a CronJob has another retention than the spec. A CronJob without limits deletes nothing, whatever the spec
 * has.
 */
function hasStaleRetention({ spec }: Stored<CronJob>, cluster: Stored<OpenBaoCluster>): boolean {
  const { env = [] } = executorIn(spec.jobTemplate) ?? {};
  const limits = env.filter(({ name }) => LIMIT_VARIABLES.has(name));
  const { data = {} } = retentionSchema.safeParse(shownSpecOf(cluster).backup?.retention);
  const { keepLostFor, operatorRetention } = retentionSettings(data);
  const applied = env.find(({ name }) => name === RETENTION_SETTINGS.keepLostFor.env)?.value;
  return limits.some(({ value }) => value !== operatorRetention || applied !== keepLostFor);
}
