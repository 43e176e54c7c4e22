import type { OpenBaoCluster } from '../../api/cluster/resource.ts';
import type { Condition } from '../../api/condition.ts';
import { Failure } from '../../base/failure.ts';
import { CronJob } from '../../kube/kinds.ts';
import type { Stored } from '../../kube/object.ts';
import { namesOf } from '../../model/names.ts';
import { kubectlCommand, type Access, type Reader } from '../connection/access.ts';

/**
 * The CronJob that makes the backups of a cluster.
 * @throws {Failure} `config` if there is none, with the cause from the status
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
  const unmet = (wanted: string): Condition | undefined =>
    status?.conditions?.find(({ type, status: is }) => type === wanted && is !== 'True');
  if (unmet('Initialized') !== undefined) {
    throw new Failure('config', `${cluster.metadata.name} still waits for the data of spec.initFrom`, {
      hint: 'kubectl openbao status shows what it waits for.',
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
  access: Access<Reader>,
  cluster: Stored<OpenBaoCluster>,
): Promise<Stored<CronJob>> {
  const { namespace, rehearsal, reader } = namesOf(cluster);
  for (const name of [rehearsal, reader]) {
    const cronJob = await access.client.get(CronJob, { namespace, name });
    if (cronJob !== undefined) return cronJob;
  }
  const patch = '{"spec":{"backup":{"rehearsal":{}}}}';
  const command = `patch openbaocluster ${cluster.metadata.name} --type=merge --patch='${patch}'`;
  throw new Failure(
    'config',
    `spec.backup.rehearsal of ${cluster.metadata.name} is not set: it defines the pod that opens a backup`,
    {
      hint: `Turn rehearsals on, also without a schedule: ${kubectlCommand(access, command)}`,
    },
  );
}
