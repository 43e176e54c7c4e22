import type { UnusableSecret } from '../../../api/cluster/status.ts';
import type { ReportedResult } from '../../../api/report.ts';
import type { RestoreSource } from '../../../api/restore-source.ts';
import { problemOf } from '../../../health/job-outcome.ts';
import type { Job } from '../../../kube/kinds.ts';
import type { KubeManifest } from '../../../kube/object.ts';
import { labelsOf } from '../../../model/names.ts';
import { executorJob } from '../../manifests/executor-pod.ts';
import { storageBlocked } from '../../manifests/network-policies.ts';
import { readStuck, type Run, runsOf } from '../../model/backup-runs.ts';
import type { ReadContext } from '../../model/context.ts';
import { hasSameDigest, withDigest } from '../../model/job-digest.ts';
import { readSealKeyIds } from '../../model/secrets.ts';
import { checkSecret, credentialsProblem } from '../backup/check-secrets.ts';
import { type NamedSource, sourceInput, verifyArguments } from '../backup/source-job.ts';
import { chosenKey, initSource, looksForBackups, searchedFolder } from './state.ts';

/** Seconds for which a finished search stays, and so the longest that its result is used. */
const SEARCH_TTL_SECONDS = 3_600;

/** The search for a backup in one store. */
export interface StoreSearch extends NamedSource {
  /** The Job for the current spec and Secrets. */
  readonly job: KubeManifest<Job>;
  /** The existing Job; may be from an older spec. */
  readonly previous: Run | undefined;
  /** The existing Job, if it is for the current spec and Secrets. */
  readonly run: Run | undefined;
  /** Why no Job can run. */
  readonly problem: string | undefined;
  /** The Secret of the store, if it is missing or incomplete. */
  readonly unusable: readonly UnusableSecret[];
  /** Why the Job's pod does not start. */
  readonly stuck: string | undefined;
}

/**
 * The search in the source, followed by the searches in other stores that its result calls for. Empty for a cluster
 * that does not look for backups.
 */
export async function observeSearches(ctx: ReadContext): Promise<StoreSearch[]> {
  const { names } = ctx;
  if (!looksForBackups(ctx)) return [];
  const named = initSource(ctx);
  const first = await observeSearch(ctx, named, names.search);
  const { key, before, asOf } = named.source;
  const mayBeOlderThanLatest = foundBy(first) !== undefined && (key ?? before ?? asOf) !== undefined;
  const others = (showsNoBackup(first) ? fallbackSources(ctx, named) : sourcesToCheckForNewer(ctx, first))
    .map((source) => ({ source, field: named.field }))
    .filter((other) => mayBeOlderThanLatest || searchedFolder(ctx, other) !== searchedFolder(ctx, named))
    .map((other, index) => observeSearch(ctx, other, `${names.search}-${index + 1}`));
  return [first, ...(await Promise.all(others))];
}

/**
 * Where else to look if the source never had a backup: it may be new, emptied or outdated, while another store or the
 * cluster's own folder has backups.
 */
function fallbackSources(ctx: ReadContext, { source }: NamedSource): RestoreSource[] {
  const { backup } = ctx.spec;
  if (backup === undefined) return [];
  const stores = [undefined, ...(backup.copies ?? []).map(({ name }) => name)];
  const ofSource = source.target === undefined ? stores.map((copy) => ({ ...source, copy })) : [];
  return [...ofSource, ...(isElsewhere(ctx, source) ? stores.map((copy) => ({ copy })) : [])];
}

/**
 * Where a newer backup than the source's may be. A source that stays in Git after a move or a recovery has only the
 * data from before, and the cluster's own folder has all later data. A copy keeps backups that were deleted from the
 * own folder.
 */
function sourcesToCheckForNewer(ctx: ReadContext, first: StoreSearch): RestoreSource[] {
  const { backup, network } = ctx.spec;
  const { source } = first;
  if (confirmsShutdown(ctx, first)) return [{ ...source, key: undefined }];
  if (isChosen(ctx) || network.isolated || backup === undefined || foundBy(first) === undefined) return [];
  const copies = (backup.copies ?? []).map(({ name }) => name);
  return [...new Set([source.copy, undefined, ...copies])].map((copy) => ({ copy }));
}

/** Whether a user has named the backup in the annotation. */
export function isChosen(ctx: ReadContext): boolean {
  return Boolean(chosenKey(ctx));
}

/** Whether a backup began after this cluster was created, which shows that the old one was alive then. */
export function isAfterCreation({ cluster }: ReadContext, backup: Pick<FoundBackup, 'started'> | undefined): boolean {
  return Date.parse(backup?.started ?? '') > Date.parse(cluster.metadata.creationTimestamp);
}

/**
 * Whether the annotation ends the wait for an old cluster. The old cluster may have made a last backup since the user
 * chose.
 */
export function confirmsShutdown(ctx: ReadContext, first: StoreSearch): boolean {
  const { initFrom, network } = ctx.spec;
  if (!isChosen(ctx) || network.isolated || initFrom?.source.key !== undefined) return false;
  return isAfterCreation(ctx, foundBy(first));
}

/**
 * Whether a further search may find its store lost or emptied: users name a copy or an earlier time for that reason.
 * The store of the source itself is not lost, and the own folder of a cluster that has moved has to be readable.
 */
export function mayFail(ctx: ReadContext, first: StoreSearch, other: StoreSearch): boolean {
  const { source } = first;
  if (other === first || foundBy(first) === undefined) return false;
  if (other.source.copy !== source.copy || confirmsShutdown(ctx, first)) return true;
  if (source.key === undefined && isElsewhere(ctx, source)) return false;
  return source.target !== undefined || failureCode(other) === 'object-missing';
}

/** The code with which a search has failed. */
export function failureCode({ run }: StoreSearch): string | undefined {
  return run?.outcome && problemOf(run.outcome)?.code;
}

/** Whether a source is outside the cluster's own folder and its copies. */
function isElsewhere({ names }: ReadContext, source: RestoreSource): boolean {
  const { target, namespace = names.namespace, cluster = names.cluster } = source;
  return target !== undefined || namespace !== names.namespace || cluster !== names.cluster;
}

/** A backup that a search has verified. */
export type FoundBackup = NonNullable<ReportedResult['verified']>;

/** The backup of a search that has succeeded. */
export function foundBy({ run, problem }: StoreSearch): FoundBackup | undefined {
  return problem === undefined && run?.outcome?.succeeded ? run.outcome.report?.verified : undefined;
}

/** Whether a search has shown that its location never had a backup. */
export function isUnused({ run, problem }: StoreSearch): boolean {
  return problem === undefined && run?.outcome?.report?.unused === true;
}

/** Whether a search lets a cluster start empty: its location never had a backup, or may not be listed. */
export function showsNoBackup(search: StoreSearch): boolean {
  return isUnused(search) || (search.problem === undefined && search.run?.outcome?.report?.unlistable === true);
}

/** The search in one source, by the Job with this name. */
export async function observeSearch(ctx: ReadContext, named: NamedSource, name: string): Promise<StoreSearch> {
  const { names, spec } = ctx;
  const input = sourceInput(ctx, named);
  const { target } = input.backup;
  const credentials = await checkSecret(ctx, credentialsField(named), target.credentialsSecretRef, (keys) =>
    credentialsProblem(target, keys),
  );
  // Credentials that may only write are enough for backups, so only `spec.initFrom` insists on a listing.
  const allowNone = spec.initFrom === undefined ? ['--allow-none'] : [];
  const manifest = {
    metadata: { name, namespace: names.namespace, labels: labelsOf(names.cluster, 'restore') },
    spec: {
      ...executorJob({ ...input, isOffline: true }, ...verifyArguments(ctx, named), ...allowNone),
      ttlSecondsAfterFinished: SEARCH_TTL_SECONDS,
    },
  };
  // Search again when a wait ends: there may be a newer backup by then.
  const inputs = [credentials.version, await readSealKeyIds(ctx), spec.version];
  const chosen = chosenKey(ctx) ?? [];
  const job = withDigest(manifest, JSON.stringify(inputs.concat(chosen)));
  const previous = runsOf(ctx, 'restore').find((each) => each.job.metadata.name === name);
  const run = hasSameDigest(previous?.job, job) ? previous : undefined;
  const problem = credentials.problem ?? storageBlocked(spec);
  const stuck = await readStuck(ctx, run ? [run] : []);
  return { ...named, job, previous, run, problem, unusable: credentials.unusable, stuck };
}

function credentialsField({ source, field }: NamedSource): string {
  const own = source.copy === undefined ? 'spec.backup' : `spec.backup.copies[${source.copy}]`;
  return `${source.target === undefined ? own : field}.target.credentialsSecretRef`;
}
