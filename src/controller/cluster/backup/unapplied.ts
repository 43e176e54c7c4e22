import type { BackupSpec } from '../../../api/cluster/backup.ts';
import { RETENTION_SETTINGS } from '../../../api/retention-settings.ts';
import { type Setting, SETTINGS } from '../../../api/settings.ts';
import { EXECUTOR, executorIn } from '../../../health/job-failure.ts';
import { redirectedTo, redirectionHint, TARGET } from '../../../health/target.ts';
import { CronJob } from '../../../kube/kinds.ts';
import type { Stored } from '../../../kube/object.ts';
import { backupCronJob } from '../../manifests/backup-cron-job.ts';
import type { ClusterContext, ReadContext } from '../../model/context.ts';
import { appliesObjects, type Mode } from '../mode.ts';
import { executorInput } from './objects.ts';

/** Why backups do not follow `spec.backup`: others have redirected the CronJob, or this mode leaves it as it is. */
export async function readUnapplied(ctx: ReadContext, backup: BackupSpec, mode: Mode): Promise<string | undefined> {
  const redirected = redirection(ctx);
  if (redirected !== undefined || appliesObjects(mode)) return redirected;
  const { operator, names, signal } = ctx;
  const found = await operator.client.get(CronJob, { namespace: names.namespace, name: names.backup }, signal);
  const wanted = backupCronJob({ ...executorInput(ctx, backup), backupsSuspended: false });
  if (found !== undefined && essenceOf(found) === essenceOf(wanted)) return undefined;
  const problem =
    found === undefined ? 'is missing' : 'has another target, login, schedule or retention than spec.backup';
  const fix = mode.name === 'paused' ? 'Set spec.paused to false' : 'Fix the cause in the condition Stalled';
  const effect =
    found === undefined
      ? ''
      : ' Backups are still made by its old settings. If retention has changed, none is deleted.';
  return `CronJob ${names.backup} ${problem}, and is not updated while the cluster is ${mode.name}.${effect} ${fix}`;
}

const OF_RETENTION: ReadonlySet<string> = new Set(Object.values(RETENTION_SETTINGS).map(({ env }) => env));

/** The one setting of retention that deletes nothing. Every backup records it. */
const KEEP_LOST_FOR: string = RETENTION_SETTINGS.keepLostFor.env;

function retentionIn({ spec }: Pick<Stored<CronJob>, 'spec'>): { name: string; value?: string | undefined }[] {
  const { env = [] } = executorIn(spec.jobTemplate) ?? {};
  return env.filter(({ name }) => OF_RETENTION.has(name)).sort((a, b) => a.name.localeCompare(b.name));
}

/**
 * Takes the rules out of a CronJob that is not updated, if they are not those of the spec: they may delete what that
 * keeps.
 */
export async function stopOutdatedRetention(ctx: ClusterContext): Promise<void> {
  const { operator, names, spec, signal } = ctx;
  const found = operator.cronJobs.get(`${names.namespace}/${names.backup}`);
  if (found === undefined || spec.backup === undefined) return;
  const wanted = retentionIn(backupCronJob({ ...executorInput(ctx, spec.backup), backupsSuspended: false }));
  const harmless = wanted.filter(({ name }) => name === KEEP_LOST_FOR);
  const textOf = (variables: typeof wanted): string =>
    variables.map(({ name, value = '' }) => `${name}=${value}`).join();
  if ([harmless, wanted].map(textOf).includes(textOf(retentionIn(found)))) return;
  const {
    metadata,
    spec: { jobTemplate },
  } = found;
  const containers = jobTemplate.spec?.template.spec?.containers.map((container) => ({
    ...container,
    env: container.env
      ?.filter(({ name }) => !OF_RETENTION.has(name))
      .concat(container.name === EXECUTOR ? harmless : []),
  }));
  const patch = { spec: { jobTemplate: { spec: { template: { spec: { containers } } } } } };
  await operator.client.patch(CronJob, metadata, patch, signal);
}

function redirection({ operator, names }: ReadContext): string | undefined {
  const cronJob = operator.cronJobs.get(`${names.namespace}/${names.backup}`);
  const place = cronJob && redirectedTo(cronJob.spec.jobTemplate);
  const hint = redirectionHint(names.backup, names.namespace);
  return place && `CronJob ${names.backup} sends backups to ${place}, not to spec.backup.target. ${hint}`;
}

/** The variables of the login and of retention. */
const ESSENTIAL = new Set(
  Object.values<Setting<unknown>>(SETTINGS)
    .filter(({ field = '' }) => /^spec\.backup\.(jwtAuthRole|authPath|retention)/.test(field))
    .map(({ env }) => env),
);

/** Where, when and with which credentials a CronJob makes backups, and which it keeps. */
function essenceOf({ spec }: Pick<Stored<CronJob>, 'spec'>): string {
  const { schedule, timeZone, suspend, jobTemplate } = spec;
  const { volumes = [], containers = [] } = jobTemplate.spec?.template.spec ?? {};
  const secrets = volumes.flatMap(({ secret }) => secret?.secretName ?? []).sort();
  const variables = (containers[0]?.env ?? [])
    .filter(({ name }) => ESSENTIAL.has(name))
    .map(({ name, value = '' }) => `${name}=${value}`)
    .sort();
  const target = jobTemplate.metadata?.annotations?.[TARGET];
  return JSON.stringify([target, schedule, timeZone, suspend, secrets, variables]);
}
