import { choiceAnnotation, NO_BACKUP } from '../../../api/cluster/init-from.ts';
import { type Condition, findCondition } from '../../../api/condition.ts';
import type { RestoreSource } from '../../../api/restore-source.ts';
import { targetUrl } from '../../../health/target.ts';
import type { PersistentVolumeClaim } from '../../../kube/kinds.ts';
import type { Stored } from '../../../kube/object.ts';
import type { ReadContext } from '../../model/context.ts';
import { claimOf } from '../../model/volumes.ts';
import { type NamedSource, sourceInput } from '../backup/source-job.ts';
import { hasData } from '../seal-key/secret.ts';

/** The condition of a cluster's first data. */
export const INITIALIZED = 'Initialized';

/**
 * Annotation of a volume that may hold a placeholder: {@link STARTING}, or its cluster ID once a restore may replace
 * it.
 */
export const PLACEHOLDER = 'openbao.org/placeholder';
/** See {@link PLACEHOLDER}. */
export const STARTING = 'starting';

/** Whether a cluster still waits for its first data. One that has or ever had data never does. */
export function awaitsData(ctx: ReadContext): boolean {
  const { sets, spec } = ctx;
  if (hasData(ctx)) return false;
  if (placeholderOf(firstVolume(ctx)) !== undefined) return true;
  // Without `spec.initFrom`, the search only comes before the first member.
  const hasBegun = spec.initFrom === undefined && sets.active !== undefined;
  return hasBegun || !looksForBackups(ctx) ? initCondition(ctx)?.status === 'False' : !hasFoundNone(ctx);
}

/** Whether a search of the present location has allowed an empty start. */
function hasFoundNone(ctx: ReadContext): boolean {
  const mayBeEmpty = ctx.spec.initFrom?.ifNone !== 'Fail' && initCondition(ctx)?.reason === 'StartedEmpty';
  return mayBeEmpty && ctx.cluster.status?.initFrom?.location === searchedFolder(ctx, initSource(ctx));
}

/** Whether a new cluster looks for backups before it starts: it has a store, and nobody has chosen an empty start. */
export function looksForBackups(ctx: ReadContext): boolean {
  return (ctx.spec.initFrom ?? ctx.spec.backup) !== undefined && choiceOf(ctx) !== NO_BACKUP;
}

/** The stored condition {@link INITIALIZED}. */
export function initCondition({ cluster }: ReadContext): Condition<'Initialized'> | undefined {
  return findCondition(cluster.status?.conditions, INITIALIZED);
}

/** The only member until the cluster has its data. */
export function firstMember({ names }: ReadContext): string {
  return `${names.members}-0`;
}

/** The volume of the first member, also while that is being deleted. */
export function firstVolume(ctx: ReadContext): Stored<PersistentVolumeClaim> | undefined {
  return claimOf(ctx.operator, ctx.names, firstMember(ctx));
}

/** The annotation {@link PLACEHOLDER} of a volume. */
export function placeholderOf(volume: Stored<PersistentVolumeClaim> | undefined): string | undefined {
  return volume?.metadata.annotations?.[PLACEHOLDER];
}

/** Key of the backup that the {@link choiceAnnotation} names. */
export function chosenKey(ctx: ReadContext): string | undefined {
  const choice = choiceOf(ctx);
  return choice === NO_BACKUP ? undefined : choice;
}

function choiceOf({ cluster: { metadata } }: ReadContext): string | undefined {
  return metadata.annotations?.[choiceAnnotation(metadata)];
}

/** `spec.initFrom.source`, with the {@link chosenKey}. */
export function initSource(ctx: ReadContext): NamedSource {
  const source: RestoreSource = ctx.spec.initFrom?.source ?? {};
  const key = chosenKey(ctx);
  return { source: key ? { ...source, key } : source, field: 'spec.initFrom.source' };
}

/** The folder that a source is searched in. */
export function searchedFolder(ctx: ReadContext, named: NamedSource): string {
  const { namespace = ctx.names.namespace, cluster = ctx.names.cluster } = named.source;
  return `${targetUrl(sourceInput(ctx, named).backup.target)}, folder ${namespace}/${cluster}`;
}

/** The cluster's own folder, as {@link searchedFolder} words it. */
export function ownFolder(ctx: ReadContext): string {
  return searchedFolder(ctx, { ...initSource(ctx), source: {} });
}
