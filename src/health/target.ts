/** Where backups are meant to go, and where a Job really sends them. */
import type { Naming } from '../api/parse-target.ts';
import { type SettingName, SETTINGS } from '../api/settings.ts';
import { withoutSecrets } from '../api/target.ts';
import { type BackupLocation, parseObjectKey } from '../archive/keys.ts';
import { trimSlashes } from '../base/paths.ts';
import { shellWords } from '../base/shell.ts';
import type { Job } from '../kube/kinds.ts';
import { isPartOf } from '../model/names.ts';
import { sharedKubectlCommands } from '../printed/kubectl.ts';
import { executorIn } from './job-failure.ts';

/** Annotation of a Job: where it puts backups, or looks for them. */
export const TARGET = 'openbao.org/target';

/** A URL that identifies a target: `s3://bucket/prefix at https://…`. */
export function targetUrl(target: Naming): string {
  const { provider, bucket, pathPrefix, endpoint, azure } = target;
  const path = [azure.container ?? bucket, pathPrefix].filter((step) => step !== '').join('/');
  const service = [azure.storageAccount, endpoint && withoutSecrets(endpoint)]
    .filter((part) => part !== undefined)
    .join(', ');
  return `${provider}://${path}${service === '' ? '' : ` at ${service}`}`;
}

/** A backup Job, or the template of one. */
type BackupJob = Pick<Job, 'metadata' | 'spec'>;

/**
 * Where the backups of a Job go, if that is not the target that the operator gave it. An apply keeps the variables that
 * others have added, as `kubectl set env` does.
 * @param key of the backup that it has made, which also shows the effect of flags
 */
export function redirectedTo({ metadata = {}, spec }: BackupJob, key = ''): string | undefined {
  const { annotations = {} } = metadata;
  const target = targetIn(spec);
  const parts = parseObjectKey(key);
  if (target === undefined || annotations[TARGET] === undefined) return undefined;
  const used = targetUrl({ ...target, ...parts });
  if (used !== annotations[TARGET]) return used;
  return parts === undefined || isOwnFolder(parts, metadata)
    ? undefined
    : `the folder ${parts.namespace}/${parts.cluster} of ${used}`;
}

function isOwnFolder({ namespace, cluster }: BackupLocation, job: NonNullable<Job['metadata']>): boolean {
  return namespace === job.namespace && isPartOf(cluster, { metadata: job });
}

/** The target in the variables of a Job; undefined if they name none. */
function targetIn(spec: Job['spec']): Naming | undefined {
  const { env = [] } = executorIn({ spec }) ?? {};
  const valueOf = (setting: SettingName): string | undefined =>
    env.findLast(({ name }) => name === SETTINGS[setting].env)?.value || undefined;
  const bucket = valueOf('bucket');
  if (bucket === undefined) return undefined;
  return {
    provider: valueOf('provider') as Naming['provider'],
    bucket,
    pathPrefix: trimSlashes(valueOf('pathPrefix') ?? ''),
    endpoint: valueOf('endpoint'),
    azure: { container: valueOf('azureContainer'), storageAccount: valueOf('azureStorageAccount') },
  };
}

/** The fix for a backup that this CronJob has redirected. */
export function redirectionHint(cronJob: string, namespace: string): string {
  const kubectl = sharedKubectlCommands(shellWords({ namespace }));
  return (
    `Someone has added a variable or flag. ${kubectl.listVariables({ cronJob })} shows the variables, ` +
    `and ${kubectl.removeVariable({ cronJob })} removes one.`
  );
}
