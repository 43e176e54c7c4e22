import type { ReportedResult } from '../../api/report.ts';
import { type BackupManifest, manifestSchema } from '../../archive/manifest.ts';
import { Failure, withoutStop } from '../../base/failure.ts';
import { formatDuration } from '../../base/units.ts';
import { readList } from '../jobs/list.ts';

/** Milliseconds for the listing. The cluster is down meanwhile, and the executor would retry a store for longer. */
const LISTING_TIMEOUT_MS = 90_000;

/** A backup that survivors are compared with. */
export interface KnownBackup {
  readonly key: string;
  readonly finished: string | undefined;
  readonly raftIndex: number;
  /** Node IDs of the servers that made it, if there is no manifest to read them from. */
  readonly members?: readonly string[] | undefined;
  /** The manifest. Only the latest backup has it. */
  readonly manifest?: BackupManifest | undefined;
}

/** What the bucket shows. */
export interface BucketContents {
  /** The latest backup, followed by one that may be newer although its date says otherwise. */
  readonly backups: readonly KnownBackup[];
  /** Why `backups` may be incomplete, as a clause; undefined if it is complete. */
  readonly unknown: string | undefined;
}

/** Lists the bucket, and resolves with the executor's report. */
export type ListBucket = (signal: AbortSignal) => Promise<ReportedResult | undefined>;

/** Finds the newest backups. A bucket that cannot be listed is a result too: it must not prevent a rescue. */
export async function readBucket(list: ListBucket, signal: AbortSignal): Promise<BucketContents> {
  const late = AbortSignal.timeout(LISTING_TIMEOUT_MS);
  try {
    return bucketIn(await list(AbortSignal.any([signal, late])));
  } catch (error) {
    if (signal.aborted) throw error;
    if (late.aborted) return { backups: [], unknown: `it was not listed within ${formatDuration(LISTING_TIMEOUT_MS)}` };
    if (!(error instanceof Failure)) throw error;
    return { backups: [], unknown: withoutStop(error.message) };
  }
}

function bucketIn(report: ReportedResult = {}): BucketContents {
  const rows = readList(report).backups;
  const { latest, doubt } = report.verdict ?? {};
  // Other doubts are about clones, earlier clusters and lost data, whose index says nothing about this log.
  const isDateInDoubt = doubt?.reason === 'Misdated' || doubt?.reason === 'Unusable';
  const manifest = manifestSchema.safeParse(report['latestManifest']).data;
  const backups = [latest, isDateInDoubt ? doubt.alternative : undefined]
    .flatMap((wanted) => rows.find(({ key }) => key === wanted) ?? [])
    .flatMap(({ key, finished, raftIndex }) =>
      raftIndex === undefined ? [] : { key, finished, raftIndex, manifest: key === latest ? manifest : undefined },
    );
  return { backups, unknown: unknownBesides(backups, report.inventory?.unusable) };
}

function unknownBesides(backups: readonly KnownBackup[], unusable: string | undefined): string | undefined {
  if (unusable !== undefined && backups.every(({ key }) => key !== unusable))
    return `its newest backup cannot be used: ${unusable}`;
  return backups.length === 0 ? 'it has no backup of this cluster' : undefined;
}
