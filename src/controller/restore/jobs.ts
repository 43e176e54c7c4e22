import type { BackupSpec } from '../../api/cluster/backup.ts';
import { allowedDataMs } from '../../api/data-time.ts';
import type { PartialSpec } from '../../api/restore.ts';
import { TARGET, targetUrl } from '../../health/target.ts';
import { controllerReference } from '../../kube/apply.ts';
import type { Job } from '../../kube/kinds.ts';
import type { KubeManifest } from '../../kube/object.ts';
import { labelsOf } from '../../model/names.ts';
import { type JobPurpose, restoreJobName } from '../../model/restores.ts';
import { executorInput, serverImage } from '../cluster/backup/objects.ts';
import {
  asOfFlags,
  CLEARED_LOGIN,
  copyOf,
  keyArgument,
  type NamedSource,
  sourceInput,
  verifyArguments,
} from '../cluster/backup/source-job.ts';
import { type ExecutorInput, executorJob } from '../manifests/executor-pod.ts';
import { mergingJobSpec, readingJobSpec } from '../manifests/rehearsal-cron-job.ts';
import { READ_MINUTES } from './audit.ts';
import type { RestoreContext } from './context.ts';
import { asksForLatest, latestBeforeIn } from './doubts.ts';
import { bytesToProvideFor, partialArguments } from './partial.ts';
import { serversOf } from './servers.ts';
import { tokenRef } from './token.ts';

/** How pods log in to OpenBao. */
type Login = Partial<Pick<BackupSpec, 'authPath' | 'jwtAuthRole' | 'tokenSecretRef' | 'appRoleSecretRef'>>;

/** The Job that finds the backup, and verifies it again. It has no access to OpenBao. */
export function verifyBackupJob(ctx: RestoreContext): KubeManifest<Job> {
  const { source, field } = namedSource(ctx);
  const named = {
    field,
    source: asksForLatest(ctx) ? { ...source, key: undefined, before: latestBeforeIn(ctx) } : source,
  };
  const spec = executorJob(sourceOf(ctx, {}), ...verifyArguments(ctx, named));
  return jobOf(ctx, 'check', { spec });
}

/**
 * The Job that reads the audit devices and mounts of the verified backup. Its pod is that of rehearsals, and has the
 * seal. So it never runs `spec.image`: the right to restore must not give the seal key to any program.
 */
export function auditJob(ctx: RestoreContext, key: string): KubeManifest<Job> {
  const input = { ...sourceInput(ctx, namedSource(ctx)), server: serverImage(ctx) };
  const args = ['read-audit-devices', keyArgument(key), ...asOfFlags(ctx.wanted.source)];
  const version = ctx.cluster.status?.version;
  if (version !== undefined) args.push(`--for-version=${version}`);
  return jobOf(ctx, 'audit', { spec: readingJobSpec(input, `${READ_MINUTES}m`, args) });
}

/** The Job that checks whether members can reach the store. It runs with a member's network policies. */
export function isolationJob(ctx: RestoreContext): KubeManifest<Job> {
  const spec = executorJob({ ...sourceOf(ctx, {}), component: 'isolation' }, 'check-isolation');
  return jobOf(ctx, 'isolation', { spec });
}

/**
 * The Job that backs up the data before a restore, or after a partial one so that `latest` has its result. It leaves
 * all other backups alone: one of them is to be restored.
 * @param token what it logs in with, instead of the login of backups
 */
export function restoreBackupJob(
  ctx: RestoreContext,
  purpose: 'snapshot' | 'closing',
  backup: BackupSpec,
  token?: { readonly name: string },
): KubeManifest<Job> {
  const login = token === undefined ? {} : { ...CLEARED_LOGIN, tokenSecretRef: token };
  // The first store may be gone, and the restore is recorded beside the backup before it.
  const { target } = (purpose === 'snapshot' ? copyOf(ctx, namedSource(ctx)) : undefined) ?? backup;
  // It deletes nothing, and every backup records it.
  const retention = { keepLostFor: backup.retention.keepLostFor };
  const input = withImage(ctx, executorInput(ctx, { ...backup, ...login, target, retention }));
  return jobOf(ctx, purpose, {
    spec: executorJob(input, 'backup', `--kind=${purpose === 'snapshot' ? 'pre-restore' : 'manual'}`),
    // It counts as a backup of the cluster, and is in its status.
    component: 'backup',
    annotations: { [TARGET]: targetUrl(target) },
  });
}

/**
 * The Job that replaces the data. It is suspended at first: before it may run its uid has to be in the status, so that
 * there is never a second one. Its pod is never retried.
 * @param skipsSignature whether the members lack the key that signed the backup, but have the one that opens it
 */
export function restoreJob(ctx: RestoreContext, key: string, login: Login, skipsSignature = false): KubeManifest<Job> {
  const force = ctx.wanted.force || skipsSignature ? ['--force'] : [];
  const options = serversOf(ctx).restoreOptions(ctx.wanted);
  // Otherwise the executor replaces only the data of a new cluster.
  const needsNoBackup = ctx.restore.status?.snapshot !== undefined || !ctx.wanted.preRestoreSnapshot;
  const spec = executorJob(
    {
      ...sourceOf(ctx, login),
      needsPermit: true,
      takesOver: true,
      extraMs: allowedDataMs(ctx.restore.status?.bytes, 'restore'),
    },
    'restore',
    keyArgument(key),
    ...asOfFlags(ctx.wanted.source),
    ...(needsNoBackup ? ['--skip-backup'] : []),
    ...force,
    ...options,
  );
  return onlyOnce(ctx, spec);
}

/**
 * The Job of a partial restore, which is suspended like {@link restoreJob}, or that of its dry run. It has the seal, so
 * it never runs `spec.image`.
 */
export function partialJob(ctx: RestoreContext, partial: PartialSpec): KubeManifest<Job> {
  const source = sourceInput(ctx, namedSource(ctx));
  const bytes = bytesToProvideFor(ctx);
  const input = {
    ...source,
    backup: { ...source.backup, ...loginOf(ctx) },
    server: serverImage(ctx),
    bytes,
    extraMs: allowedDataMs(bytes, 'restore'),
    needsPermit: partial.dryRun !== true,
  };
  const spec = mergingJobSpec(input, partialArguments(ctx, partial), partial);
  return input.needsPermit ? onlyOnce(ctx, spec) : jobOf(ctx, 'plan', { spec });
}

function onlyOnce(ctx: RestoreContext, spec: NonNullable<Job['spec']>): KubeManifest<Job> {
  return jobOf(ctx, 'restore', { spec: { ...spec, podFailurePolicy: undefined, suspend: true } });
}

function jobOf(
  { names, restore }: RestoreContext,
  purpose: JobPurpose,
  job: {
    readonly spec: Job['spec'];
    readonly component?: 'backup';
    readonly annotations?: Record<string, string>;
  },
): KubeManifest<Job> {
  const { spec, component = 'restore', annotations } = job;
  return {
    metadata: {
      name: restoreJobName(restore, purpose),
      namespace: names.namespace,
      labels: labelsOf(names.cluster, component),
      annotations,
      ownerReferences: [controllerReference(restore)],
    },
    spec,
  };
}

function namedSource({ wanted: { source } }: RestoreContext): NamedSource {
  return { source, field: 'spec.source' };
}

function sourceOf(ctx: RestoreContext, login: Login): ExecutorInput {
  const input = sourceInput(ctx, namedSource(ctx));
  return withImage(ctx, { ...input, backup: { ...input.backup, ...login } });
}

function withImage({ wanted }: RestoreContext, input: ExecutorInput): ExecutorInput {
  return { ...input, image: wanted.image ?? input.image };
}

/** How a restore logs in to OpenBao: as its spec sets, or else with the token that the operator created for it. */
export function loginOf(ctx: RestoreContext): Login {
  const { jwtAuthRole, tokenSecretRef } = ctx.wanted;
  return jwtAuthRole === undefined && tokenSecretRef === undefined
    ? { jwtAuthRole: undefined, tokenSecretRef: tokenRef(ctx) }
    : { jwtAuthRole, tokenSecretRef };
}
