import { backupSchema, type BackupSpec } from '../../../api/cluster/backup.ts';
import type { CopySpec } from '../../../api/cluster/copies.ts';
import type { RestoreSource } from '../../../api/restore-source.ts';
import { Failure } from '../../../base/failure.ts';
import { keyInCopy, requireCopy } from '../../../health/copies.ts';
import type { ExecutorInput } from '../../manifests/executor-pod.ts';
import type { ReadContext } from '../../model/context.ts';
import { executorInput } from './objects.ts';

/** A source of a backup, with the field of the resource that names it. */
export interface NamedSource {
  readonly source: RestoreSource;
  readonly field: string;
}

/** Clears the login of backups. */
export const CLEARED_LOGIN = {
  authPath: undefined,
  jwtAuthRole: undefined,
  tokenSecretRef: undefined,
  appRoleSecretRef: undefined,
} as const;

/**
 * The copy that a source names.
 * @throws {Failure} `config` if the cluster has no such copy
 */
export function copyOf({ spec }: ReadContext, { source, field }: NamedSource): CopySpec | undefined {
  return source.copy === undefined ? undefined : requireCopy(spec.backup, source.copy, `${field}.copy`);
}

/**
 * The input for pods that read a source. They have the settings of the cluster's own backups, if any, except for bucket
 * and login.
 * @throws {Failure} `config` if the bucket is unknown
 */
export function sourceInput(ctx: ReadContext, named: NamedSource): ExecutorInput {
  const { names, spec } = ctx;
  const target = named.source.target ?? (copyOf(ctx, named) ?? spec.backup)?.target;
  if (target === undefined) {
    throw new Failure('config', `${named.field}.target is missing`, {
      hint: `The OpenBaoCluster ${names.cluster} has no spec.backup, so the location of the backups is unknown.`,
    });
  }
  const usual: BackupSpec = spec.backup ?? backupSchema.parse({ jwtAuthRole: 'none', target });
  return {
    ...executorInput(ctx, { ...usual, target, ...CLEARED_LOGIN }),
    // The account of backups has the identity that opens the bucket. It exists only with them.
    ...(spec.backup === undefined && { account: 'default' }),
  };
}

/** The executor's arguments to find the backup of a source, and to verify it. */
export function verifyArguments(ctx: ReadContext, named: NamedSource): string[] {
  const { key, before, namespace = ctx.names.namespace, cluster = ctx.names.cluster } = named.source;
  const which =
    key === undefined
      ? ['latest', ...(before === undefined ? [] : [`--before=${literalArgument(before)}`])]
      : [keyArgument(keyInSource(ctx, named, key))];
  return ['verify', ...which, ...asOfFlags(named.source), `--namespace=${namespace}`, `--cluster=${cluster}`];
}

/** The executor's arguments for `asOf`. */
export function asOfFlags({ asOf }: RestoreSource): string[] {
  return asOf === undefined ? [] : [`--as-of=${asOf}`];
}

/** Keeps Kubernetes from expanding `$(NAME)` in an argument. */
export function literalArgument(text: string): string {
  return text.replaceAll('$', () => '$$');
}

/**
 * A key as an argument of the executor. A foreign key can be any text, so a leading dash gets a slash before it, which
 * the executor drops.
 */
export function keyArgument(key: string): string {
  return literalArgument(key.replace(/^-/, '/-'));
}

/** Translates a key of the first store, which the status of a cluster has, into that of the source's copy. */
function keyInSource(ctx: ReadContext, named: NamedSource, key: string): string {
  const { backup } = ctx.spec;
  const copy = copyOf(ctx, named);
  return backup && copy ? keyInCopy(key, backup, copy) : key;
}
