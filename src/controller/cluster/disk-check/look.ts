/**
 * Finds the latest backup for a comparison with disks. `spec.initFrom` runs the same Jobs, so its result is used at
 * once.
 */
import type { DiskCheck } from '../../../api/cluster/disk-check.ts';
import type { RestoreSource } from '../../../api/restore-source.ts';
import { withoutStop } from '../../../base/failure.ts';
import { problemOf } from '../../../health/job-outcome.ts';
import { isRefusal } from '../../../kube/failure.ts';
import type { ClusterContext } from '../../model/context.ts';
import { foundBy, isUnused, observeSearch, showsNoBackup, type StoreSearch } from '../init/search.ts';
import { initSource, ownFolder, searchedFolder } from '../init/state.ts';
import { endSidecars, replaceJob } from '../write-jobs.ts';
import type { ComparedBackup } from './compare.ts';

/** Milliseconds after which a failed search is repeated. */
const RETRY_MS = 5 * 60_000;
/**
 * Milliseconds for which failed searches are repeated after {@link RETRY_MS}. Later, a search is repeated only when its
 * Job has expired.
 */
const RETRY_FOR_MS = 24 * 3_600_000;

/** Failures of a search that has read the bucket: its latest backup is deleted or damaged. */
const ABOUT_BACKUPS: ReadonlySet<string> = new Set(['object-missing', 'snapshot-unproven', 'not-a-backup']);

/** The result of a look into the bucket. */
export type BucketLookup =
  | { readonly is: 'found'; readonly backup: ComparedBackup }
  | { readonly is: 'unused' }
  /** `isFinal` if the bucket was read, and another search would find the same. */
  | { readonly is: 'running' | 'failed'; readonly cause: string; readonly isFinal?: true };

/**
 * Looks for the latest backup in the cluster's own folder, or else where `spec.initFrom` does. It starts the Jobs for
 * that.
 */
export async function lookForBackup(ctx: ClusterContext, check: DiskCheck): Promise<BucketLookup> {
  const { names, spec } = ctx;
  const { source, field } = initSource(ctx);
  // Backups that the disks have made since say nothing about what they lacked.
  const before = check.hasServed === true ? check.since : undefined;
  const lookIn = async (where: RestoreSource, name: string): Promise<BucketLookup> =>
    advance(ctx, await observeSearch(ctx, { source: { ...where, key: undefined, before }, field }, name), check);
  if (spec.backup === undefined) return lookIn(source, names.search);
  if (source.asOf === undefined && searchedFolder(ctx, { source, field }) === ownFolder(ctx))
    return lookIn({}, names.search);
  const own = await lookIn({}, `${names.search}-1`);
  // Any other source may be outdated, so it does not stand in for a folder that cannot be read.
  const mirrorsOwn = (source.copy ?? source.asOf) !== undefined;
  return own.is === 'unused' || (own.is === 'failed' && mirrorsOwn) ? lookIn(source, names.search) : own;
}

async function advance(ctx: ClusterContext, search: StoreSearch, check: DiskCheck): Promise<BucketLookup> {
  const { job, previous, run, problem } = search;
  if (problem !== undefined) return { is: 'failed', cause: problem };
  const running = { is: 'running', cause: search.stuck ?? `Job ${job.metadata.name} has not ended` } as const;
  const look = run?.outcome === undefined ? running : resultOf(search);
  try {
    await endSidecars(ctx, run ? [run] : []);
    if (!isDue(ctx, search, check)) return look;
    await replaceJob(ctx, job, previous?.job);
    return running;
  } catch (error) {
    if (!isRefusal(error, 'Invalid', 'BadRequest', 'Forbidden')) throw error;
    return { is: 'failed', cause: error.message };
  }
}

function isDue(
  { operator, cluster }: ClusterContext,
  { run }: StoreSearch,
  { result, since = '' }: DiskCheck,
): boolean {
  if (run?.outcome === undefined) return run === undefined;
  const now = operator.now().getTime();
  const ended = run.outcome.ended.getTime();
  if (result === 'Pending') return ended < Date.parse(since) && hasBackedUpSince(cluster, ended);
  return !run.outcome.succeeded && now - ended > RETRY_MS && now - Date.parse(since) < RETRY_FOR_MS;
}

/** Whether a backup was attempted after `time`, in milliseconds since 1970. */
function hasBackedUpSince({ status }: ClusterContext['cluster'], time: number): boolean {
  return Date.parse(status?.backup?.lastAttemptTime ?? '') > time;
}

function resultOf(search: StoreSearch): BucketLookup {
  if (isUnused(search)) return { is: 'unused' };
  const { key, raftIndex, members } = foundBy(search) ?? {};
  if (key !== undefined && raftIndex !== undefined) return { is: 'found', backup: { key, raftIndex, members } };
  const failure = search.run?.outcome && problemOf(search.run.outcome);
  if (!failure) return { is: 'failed', cause: whyNoIndex(search), isFinal: true };
  return {
    is: 'failed',
    cause: withoutStop(failure.message),
    ...((ABOUT_BACKUPS.has(failure.code) || staysInDoubt(search)) && { isFinal: true }),
  };
}

function whyNoIndex(search: StoreSearch): string {
  return showsNoBackup(search) ? 'the credentials may not list the backups' : 'the executor has reported no Raft index';
}

/**
 * Whether a doubt about the latest backup is final. A search before a fixed time does not see the new backup that would
 * end a doubt about the latest.
 */
function staysInDoubt({ run, source }: StoreSearch): boolean {
  return run?.outcome?.report?.ambiguous === true && source.before !== undefined;
}
