import type { BackupSpec } from '../../../api/cluster/backup.ts';
import { usingCopy } from '../../../health/copies.ts';
import { latestBackupBytes } from '../../../health/history.ts';
import { scheduleProblem } from '../../../health/schedule.ts';
import { type Desired, desired } from '../../../kube/apply.ts';
import { CronJob, ServiceAccount } from '../../../kube/kinds.ts';
import { imageIn } from '../../../model/server-pod.ts';
import { ACCEPTED } from '../../../printed/kubectl.ts';
import { backupAccount, backupCronJob, NEVER } from '../../manifests/backup-cron-job.ts';
import type { ExecutorInput } from '../../manifests/executor-pod.ts';
import { rehearsalAccount, rehearsalCronJob } from '../../manifests/rehearsal-cron-job.ts';
import type { ReadContext } from '../../model/context.ts';
import { imageOf, wantedImage } from '../../model/settings.ts';
import type { RejectedObject } from './refusals.ts';

/** The input for the executor's pods in a cluster. */
export function executorInput({ operator, cluster, names, spec }: ReadContext, backup: BackupSpec): ExecutorInput {
  const { audience, executorImage } = operator.settings;
  return {
    names,
    spec,
    backup,
    image: backup.executorImage ?? executorImage,
    audience,
    bytes: latestBackupBytes(cluster.status?.backup),
    origin: cluster.metadata.uid,
    accepted: cluster.metadata.annotations?.[ACCEPTED],
  };
}

type Schedule = Pick<BackupSpec, 'schedule' | 'timeZone'>;

/** The schedule by which a CronJob runs: the wanted one, or else the one that it has. A typo must not stop backups. */
export function scheduleInForce(
  { operator, names }: ReadContext,
  of: 'backup' | 'rehearsal',
  wanted: Schedule,
): Schedule {
  const { schedule = NEVER, timeZone = 'Etc/UTC' } =
    operator.cronJobs.get(`${names.namespace}/${names[of]}`)?.spec ?? {};
  return scheduleProblem(wanted) === undefined || schedule === NEVER
    ? { schedule: wanted.schedule, timeZone: wanted.timeZone }
    : { schedule, timeZone };
}

/** `spec.backup` with its {@link scheduleInForce}. */
export function backupInForce(ctx: ReadContext, backup: BackupSpec): BackupSpec {
  return { ...backup, ...scheduleInForce(ctx, 'backup', backup) };
}

/** An object of backups or rehearsals, with the condition that reports its refusal. */
export interface BackupObject extends Desired {
  readonly condition: RejectedObject['type'];
}

/** The ServiceAccounts and CronJobs of backups and rehearsals; none without `spec.backup`. */
export function backupObjects(ctx: ReadContext, backupsSuspended: boolean): BackupObject[] {
  const { backup } = ctx.spec;
  if (backup === undefined) return [];
  const input = executorInput(ctx, backup);
  const objects = [
    desired(ServiceAccount, backupAccount(ctx.names, backup)),
    desired(CronJob, backupCronJob({ ...input, backup: backupInForce(ctx, backup), backupsSuspended })),
  ];
  return [
    ...objects.map((object) => ({ ...object, condition: 'BackupReady' }) as const),
    ...rehearsalObjects(ctx, input).map((object) => ({ ...object, condition: 'BackupRestorable' }) as const),
  ];
}

function rehearsalObjects(ctx: ReadContext, executor: ExecutorInput): Desired[] {
  const { rehearsal } = executor.backup;
  if (rehearsal === undefined) return [];
  const { schedule, timeZone } = scheduleInForce(ctx, 'rehearsal', {
    ...executor.backup,
    schedule: rehearsal.schedule,
  });
  const input = {
    ...executor,
    backup: { ...usingCopy(executor.backup, rehearsal.copy, 'spec.backup.rehearsal.copy'), timeZone },
    rehearsal: { ...rehearsal, schedule },
    server: serverImage(ctx),
    verifiedLast: ctx.cluster.status?.backup?.rehearsal?.older?.backup,
  };
  const account = rehearsalAccount(ctx.names, rehearsal);
  return [...(account ? [desired(ServiceAccount, account)] : []), desired(CronJob, rehearsalCronJob(input))];
}

/** Image of the OpenBao, or Vault, whose data is in the backups. */
export function serverImage(ctx: ReadContext): string {
  return ctx.spec.backup?.rehearsal?.image ?? runningImage(ctx);
}

function runningImage({ operator, cluster, sets, spec }: ReadContext): string {
  const { settings } = operator;
  if (spec.external === undefined) return imageIn(sets.active) ?? wantedImage(spec, settings);
  const { product, version = settings.openbaoVersion } = cluster.status ?? {};
  // A tag cannot contain build metadata, such as +hsm. A listener of Vault can hide the version.
  const tag = version.replace(/\+.*/s, '') || 'latest';
  const { vaultImage = 'hashicorp/vault' } = settings;
  return product === 'vault' ? `${vaultImage}:${tag}` : imageOf(tag, settings);
}
