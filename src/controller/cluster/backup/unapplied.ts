import type { BackupSpec } from '../../../api/cluster/backup.ts';
import { RETENTION_SETTINGS } from '../../../api/retention-settings.ts';
import { EXECUTOR, executorIn } from '../../../health/job-failure.ts';
import { redirectedTo, redirectionHint, TARGET } from '../../../health/target.ts';
import { CronJob } from '../../../kube/kinds.ts';
import type { Stored } from '../../../kube/object.ts';
import { backupCronJob } from '../../manifests/backup-cron-job.ts';
import type { ClusterContext, ReadContext } from '../../model/context.ts';
import { appliesObjects, type Mode } from '../mode.ts';
import { hasSameLogin } from './login.ts';
import { executorInput } from './objects.ts';

/** Why backups do not follow `spec.backup`: others have redirected the CronJob, or this mode leaves it as it is. */
export async function readUnapplied(ctx: ReadContext, backup: BackupSpec, mode: Mode): Promise<string | undefined> {
  const redirected = redirection(ctx);
  if (redirected !== undefined || appliesObjects(mode)) return redirected;
  const { operator, names, signal } = ctx;
  const found = await operator.client.get(CronJob, { namespace: names.namespace, name: names.backup }, signal);
  const wanted = backupCronJob({ ...executorInput(ctx, backup), backupsSuspended: false });
  const changed = found && changedParts(ctx, found, wanted);
  if (changed?.length === 0) return undefined;
  const problem = changed === undefined ? 'is missing' : `has another ${changed.join(' and ')} than the spec`;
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

function retentionIn({ spec }: Template): { name: string; value?: string | undefined }[] {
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

type Template = Pick<Stored<CronJob>, 'spec'>;

/** What differs in where, when and with which credentials two CronJobs make backups, and in which they keep. */
function changedParts({ spec: { external } }: ReadContext, found: Template, wanted: Template): string[] {
  const differs = (part: (cronJob: Template) => unknown): boolean =>
    JSON.stringify(part(found)) !== JSON.stringify(part(wanted));
  const parts = {
    target: differs((one) => [one.spec.jobTemplate.metadata?.annotations?.[TARGET], secretOf(one, 'credentials')]),
    login: !hasSameLogin(found.spec.jobTemplate, wanted.spec.jobTemplate),
    schedule: differs(({ spec }) => [spec.schedule, spec.timeZone, spec.suspend]),
    retention: differs((one) => retentionIn(one).map(({ name, value = '' }) => [name, value])),
    // Members keep their certificate too, so only the CA of external servers can be outdated.
    certificate: external !== undefined && differs((one) => [secretOf(one, 'ca'), secretOf(one, 'client')]),
  };
  return Object.entries(parts).flatMap(([name, isChanged]) => (isChanged ? name : []));
}

function secretOf({ spec }: Template, volume: string): string | undefined {
  return spec.jobTemplate.spec?.template.spec?.volumes?.find(({ name }) => name === volume)?.secret?.secretName;
}
