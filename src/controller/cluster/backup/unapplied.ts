import type { BackupSpec } from '../../../api/cluster/backup.ts';
import { SETTINGS } from '../../../api/settings.ts';
import { CronJob } from '../../../kube/kinds.ts';
import { TARGET } from '../../../model/backup/target.ts';
import type { Stored } from '../../../kube/object.ts';
import { backupCronJob } from '../../manifests/backup-cron-job.ts';
import type { ReadContext } from '../../model/context.ts';
import { appliesObjects, type Mode } from '../mode.ts';
import { executorInput } from './objects.ts';

/** Why backups do not follow `spec.backup`, in the modes that leave the CronJob as it is. */
export async function readUnapplied(
  ctx: ReadContext,
  backup: BackupSpec,
  mode: Mode,
): Promise<string | undefined> {
  if (appliesObjects(mode)) return undefined;
  const { operator, names, signal } = ctx;
  const found = await operator.client.get(
    CronJob,
    { namespace: names.namespace, name: names.backup },
    signal,
  );
  const wanted = backupCronJob({ ...executorInput(ctx, backup), backupsSuspended: false });
  if (found !== undefined && essenceOf(found) === essenceOf(wanted)) return undefined;
  const problem =
    found === undefined ? 'is missing' : 'has another target, login or schedule than spec.backup';
  const fix = mode.name === 'paused' ? 'Set spec.paused to false' : 'Fix the cause in the condition Stalled';
  return `CronJob ${names.backup} ${problem}, and is not updated while the cluster is ${mode.name}. ${fix}`;
}

/** Where, when and with which credentials a CronJob makes backups. */
function essenceOf({ spec }: Pick<Stored<CronJob>, 'spec'>): string {
  const { schedule, timeZone, suspend, jobTemplate } = spec;
  const { volumes = [], containers = [] } = jobTemplate.spec?.template.spec ?? {};
  const secrets = volumes.flatMap(({ secret }) => secret?.secretName ?? []).sort();
  const role = containers[0]?.env?.find(({ name }) => name === SETTINGS.jwtRole.env)?.value;
  const target = jobTemplate.metadata?.annotations?.[TARGET];
  return JSON.stringify([target, schedule, timeZone, suspend, secrets, role]);
}
