import type { Inventory, ReportedBackup } from '../../api/report.ts';
import type { BackupManifest } from '../../archive/manifest.ts';
import type { Catalogue } from './catalogue.ts';
import type { Changes } from './changes.ts';
import { newestBackup } from '../../history/latest.ts';
import { predecessorsOn } from '../../history/identity-breaks.ts';
import { lineOf } from '../../history/line.ts';
import { holdOf, lossOfPredecessors, type Hold } from '../../history/retention-holds.ts';
import { judge, type LatestQuery, type Verdict } from '../../history/verdict.ts';
import { summarizePredecessors } from './predecessor.ts';
import { findUnusable } from './unusable.ts';

/** What a run knows besides the catalogue. */
export interface InventoryOptions {
  /** The backup that it has made, which shows the live cluster. Otherwise the latest does. */
  readonly made?: BackupManifest;
  readonly changes?: Changes | undefined;
  /** The verdict for the same query, if the run has it already. */
  readonly verdict?: Verdict;
}

/** Counts backups, and points out a newer one that is unusable and those of a predecessor. */
export function summarizeBackups(
  catalogue: Catalogue,
  query: LatestQuery,
  { made, changes, verdict }: InventoryOptions = {},
): Inventory {
  const [{ backups }, { now }] = [catalogue, query];
  const unusable = findUnusable(catalogue, query);
  const own = backups.find(({ key }) => key === made?.key) ?? made;
  const earlier = own
    ? predecessorsOn(lineOf(catalogue, own, query), own)
    : (verdict ?? judge(catalogue, query)).predecessors;
  const predecessor = summarizePredecessors(earlier, now);
  // Archived backups, and those that are marked as damaged, have not vanished.
  const others = catalogue.unusable.filter(({ reason, backup }) => reason === 'archived' || backup);
  const newest = newestBackup(backups, now);
  const oldest = backups.reduce<BackupManifest | undefined>(
    (first, each) => (first === undefined || each.key < first.key ? each : first),
    undefined,
  );
  return {
    count: backups.length + others.length,
    bytes: backups.reduce((sum, { bytes }) => sum + bytes, 0),
    ...(newest === undefined ? {} : { newest: newest.key }),
    ...(oldest === undefined ? {} : { oldest: oldest.key }),
    ...(unusable === undefined ? {} : { unusable }),
    ...(predecessor === undefined ? {} : { predecessor }),
    ...neededSealKeys(backups),
    ...changes,
  };
}

/** The hold that the breaks of a verdict cause; undefined if there are none, or only those of a predecessor. */
export function holdIn({ latest, breaks, predecessors }: Verdict): Hold | undefined {
  const holding = breaks.filter(({ isOfPredecessor }) => isOfPredecessor !== true);
  return latest && holdOf(holding, latest, lossOfPredecessors(predecessors, holding));
}

/** A lost engine that a listing shows, unless a restore of another backup has followed. A new cluster knows it from no run of its own. */
export function listedHold(verdict: Verdict): Hold | undefined {
  return verdict.doubts[0]?.reason === 'EntriesLost' ? holdIn(verdict) : undefined;
}

/** Backups that a report names. A termination message may have room for fewer. */
const RECENT = 5;

/**
 * The newest backups, newest first. Only the first has source, origin and seal keys, to save room.
 * @param origin whose own newest backup comes first, if it has made any
 */
export function newestOf(backups: readonly BackupManifest[], now: Date, origin?: string): ReportedBackup[] {
  const own = backups.filter((backup) => origin !== undefined && backup.origin === origin);
  const newest = newestBackup(own, now) ?? newestBackup(backups, now);
  const others = backups.filter((backup) => backup !== newest).sort((a, b) => (a.key < b.key ? 1 : -1));
  return [...(newest === undefined ? [] : [newest]), ...others]
    .slice(0, RECENT)
    .map(summaryOf)
    .map((backup, at) =>
      at === 0
        ? backup
        : { ...backup, source: undefined, origin: undefined, sealKeyId: undefined, rootSealKeyId: undefined },
    );
}

/** A backup as reports name it. */
export function summaryOf(manifest: BackupManifest): ReportedBackup {
  const { key, kind, bytes, sha256, leaderSeconds, source, origin, provenBy } = manifest;
  const [started, finished] = [manifest.started.toISOString(), manifest.finished.toISOString()];
  const { keyId, rootKeyId } = manifest.seal;
  const keys = { sealKeyId: keyId, rootSealKeyId: rootKeyId === keyId ? undefined : rootKeyId };
  return { key, kind, bytes, sha256, started, finished, leaderSeconds, source, origin, ...keys, provenBy };
}

/** The seal keys that backups need, the one that was retired first at the start. A Shamir seal names none. */
export function neededSealKeys(
  backups: readonly BackupManifest[],
): Pick<Inventory, 'sealKeys' | 'sealKeyCount'> {
  const needs = backups.flatMap(({ seal: { keyId, rootKeyId }, finished }) =>
    [...new Set([keyId, rootKeyId])].flatMap((id) => (id ? [{ id, time: finished.getTime() }] : [])),
  );
  const sealKeys = [...Map.groupBy(needs, ({ id }) => id)]
    .map(([id, all]) => {
      const last = all.reduce((latest, { time }) => Math.max(latest, time), 0);
      return { id, count: all.length, until: new Date(last).toISOString() };
    })
    .sort((a, b) => a.until.localeCompare(b.until) || a.id.localeCompare(b.id));
  return sealKeys.length === 0 ? {} : { sealKeys, sealKeyCount: sealKeys.length };
}
