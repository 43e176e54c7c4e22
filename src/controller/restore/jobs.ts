import { backupSchema, type BackupSpec } from '../../api/cluster/backup.ts';
import type { CopySpec } from '../../api/cluster/copies.ts';
import { Failure } from '../../base/failure.ts';
import { controllerReference } from '../../kube/apply.ts';
import type { Job } from '../../kube/kinds.ts';
import type { KubeManifest } from '../../kube/object.ts';
import { executorInput } from '../cluster/backup/objects.ts';
import { executorJob, type ExecutorInput } from '../manifests/executor-pod.ts';
import { findCopy, keyInCopy } from '../../model/backup/copies.ts';
import { targetUrl, TARGET } from '../../model/backup/target.ts';
import { labelsOf } from '../../model/names.ts';
import type { RestoreContext } from './context.ts';
import type { Purpose } from './observed.ts';
import { serversOf } from './servers.ts';
import { tokenRef } from './token.ts';

/** How pods log in to OpenBao. */
type Login = Partial<Pick<BackupSpec, 'authPath' | 'jwtAuthRole' | 'tokenSecretRef' | 'appRoleSecretRef'>>;

/** Clears the login of backups. */
const NO_LOGIN = {
  authPath: undefined,
  jwtAuthRole: undefined,
  tokenSecretRef: undefined,
  appRoleSecretRef: undefined,
} as const satisfies Login;

/** Name of one of the Jobs of a restore. */
export function jobName({ restore }: Pick<RestoreContext, 'restore'>, purpose: Purpose): string {
  return `${restore.metadata.name}-${purpose}`;
}

/** The Job that finds the backup, and verifies it again. It has no access to OpenBao. */
export function checkJob(ctx: RestoreContext): KubeManifest<Job> {
  const { names, wanted } = ctx;
  const { key, before, namespace = names.namespace, cluster = names.cluster } = wanted.source;
  const which =
    key === undefined
      ? ['latest', ...(before === undefined ? [] : [`--before=${before}`])]
      : [keyArgument(keyInSource(ctx, key))];
  const spec = executorJob(
    sourceOf(ctx, {}),
    'verify',
    ...which,
    ...asOfFlags(ctx),
    `--namespace=${namespace}`,
    `--cluster=${cluster}`,
  );
  return jobOf(ctx, 'check', { spec });
}

/** The Job that checks whether members can reach the store. It runs with a member's network policies. */
export function isolationJob(ctx: RestoreContext): KubeManifest<Job> {
  const spec = executorJob({ ...sourceOf(ctx, {}), component: 'isolation' }, 'check-isolation');
  return jobOf(ctx, 'isolation', { spec });
}

/**
 * The Job that backs up the current data. It leaves all other backups alone: one of them is to be restored.
 * @param token what it logs in with, instead of the login of backups
 */
export function snapshotJob(
  ctx: RestoreContext,
  backup: BackupSpec,
  token?: { readonly name: string },
): KubeManifest<Job> {
  const login = token === undefined ? {} : { ...NO_LOGIN, tokenSecretRef: token };
  // The first store may be gone, and the restore is recorded beside this backup.
  const { target } = copyOf(ctx) ?? backup;
  const input = podsOf(ctx, { ...backup, ...login, target, retention: {} });
  return jobOf(ctx, 'snapshot', {
    spec: executorJob(input, 'backup', '--kind=pre-restore'),
    // It counts as a backup of the cluster, and is in its status.
    component: 'backup',
    annotations: { [TARGET]: targetUrl(target) },
  });
}

/**
 * The Job that replaces the data. It is suspended at first: before it may run its uid has to be in the status, so that
 * there is never a second one. Its pod is never retried.
 */
export function restoreJob(ctx: RestoreContext, key: string, login: Login): KubeManifest<Job> {
  const force = ctx.wanted.force ? ['--force'] : [];
  const options = serversOf(ctx).restoreOptions(ctx.wanted);
  const spec = executorJob(
    sourceOf(ctx, login),
    'restore',
    keyArgument(key),
    ...asOfFlags(ctx),
    ...force,
    ...options,
  );
  return jobOf(ctx, 'restore', { spec: { ...spec, podFailurePolicy: undefined, suspend: true } });
}

/** A flag, never a variable: an older executor has to refuse it, and not use the present content of the bucket. */
function asOfFlags({ wanted: { source } }: RestoreContext): string[] {
  return source.asOf === undefined ? [] : [`--as-of=${source.asOf}`];
}

/** A foreign key can be any text. Kubernetes expands `$(NAME)` in arguments, and the executor drops a slash before a key. */
function keyArgument(key: string): string {
  return key.replace(/^-/, '/-').replaceAll('$', () => '$$');
}

function jobOf(
  { names, restore }: RestoreContext,
  purpose: Purpose,
  job: {
    readonly spec: Job['spec'];
    readonly component?: 'backup';
    readonly annotations?: Record<string, string>;
  },
): KubeManifest<Job> {
  const { spec, component = 'restore', annotations } = job;
  return {
    metadata: {
      name: jobName({ restore }, purpose),
      namespace: names.namespace,
      labels: labelsOf(names.cluster, component),
      annotations,
      ownerReferences: [controllerReference(restore)],
    },
    spec,
  };
}

/** Pods that read the backup have the settings of the cluster's own backups, if any, except for the bucket. */
function sourceOf(ctx: RestoreContext, login: Login): ExecutorInput {
  const { names, spec, wanted } = ctx;
  const target = wanted.source.target ?? (copyOf(ctx) ?? spec.backup)?.target;
  if (target === undefined) {
    throw new Failure('config', 'spec.source.target is missing', {
      hint: `The OpenBaoCluster ${names.cluster} has no spec.backup, so the location of the backups is unknown.`,
    });
  }
  const usual = spec.backup ?? backupSchema.parse({ jwtAuthRole: 'none', target });
  return podsOf(ctx, { ...usual, target, ...NO_LOGIN, ...login });
}

/** @throws {Failure} `config` if `source.copy` is not a copy of the cluster */
function copyOf({ spec, wanted: { source } }: RestoreContext): CopySpec | undefined {
  return source.copy === undefined ? undefined : findCopy(spec.backup, source.copy, 'spec.source.copy');
}

/** The status of a cluster has the keys of the first store. */
function keyInSource(ctx: RestoreContext, key: string): string {
  const [{ backup }, copy] = [ctx.spec, copyOf(ctx)];
  return backup && copy ? keyInCopy(key, backup, copy) : key;
}

function podsOf(ctx: RestoreContext, backup: BackupSpec): ExecutorInput {
  const input = executorInput(ctx, backup);
  return {
    ...input,
    image: ctx.wanted.image ?? input.image,
    // The account of backups has the identity that opens the bucket. It exists only with them.
    ...(ctx.spec.backup === undefined && { account: 'default' }),
  };
}

/** How a restore logs in to OpenBao: as its spec sets, or else with the token that the operator created for it. */
export function loginOf(ctx: RestoreContext): Login {
  const { jwtAuthRole, tokenSecretRef } = ctx.wanted;
  return jwtAuthRole === undefined && tokenSecretRef === undefined
    ? { jwtAuthRole: undefined, tokenSecretRef: tokenRef(ctx) }
    : { jwtAuthRole, tokenSecretRef };
}
