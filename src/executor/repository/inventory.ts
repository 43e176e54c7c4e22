/** Summarizes a catalogue for the executor's report: the inventory, the newest backups, and the hold. */
import type { Inventory, ReportedBackup } from '../../api/report.ts';
import type { BackupManifest } from '../../archive/manifest.ts';
import type { ListedBackup } from '../../history/backup.ts';
import { findPredecessors } from '../../history/identity-breaks.ts';
import { newestBackup } from '../../history/latest.ts';
import { findLineage } from '../../history/lineage.ts';
import { latestOfEachVersion } from '../../history/products.ts';
import { type Hold, holdForBreaks, lossOfPredecessors } from '../../history/retention-holds.ts';
import { evaluateLatest, type LatestQuery, type LatestVerdict } from '../../history/verdict.ts';
import type { Catalogue } from './catalogue.ts';
import type { FolderChanges } from './changes.ts';
import { summarizePredecessors } from './predecessor.ts';
import { findUnusable } from './unusable.ts';

/** What a run knows for its inventory, besides the catalogue. */
export interface InventoryOptions {
  /** The backup that the run has made, which shows which cluster is live. Without it, the latest backup shows that. */
  readonly made?: BackupManifest;
  readonly changes?: FolderChanges | undefined;
  /** The verdict for the same query, if the run has it already. */
  readonly verdict?: LatestVerdict;
}

/**
 * Builds the inventory. It counts the backups, and points out the backups of predecessors and an unusable backup that
 * is newer than `latest`.
 */
export function summarizeBackups(
  catalogue: Catalogue,
  query: LatestQuery,
  { made, changes, verdict = evaluateLatest(catalogue, query) }: InventoryOptions = {},
): Inventory {
  const { backups } = catalogue;
  const { now } = query;
  const unusable = findUnusable(catalogue, query);
  const own = backups.find(({ key }) => key === made?.key) ?? made;
  const earlier = own ? findPredecessors(findLineage(catalogue, own, query), own) : verdict.predecessors;
  const predecessor = summarizePredecessors(earlier, now);
  // Archived backups and those that are marked as damaged are counted too, because they have not vanished.
  const others = catalogue.unusable.filter(({ reason, backup }) => reason === 'archived' || backup);
  const newest = newestBackup(backups, now);
  const oldest = backups.reduce<BackupManifest | undefined>(
    (first, backup) => (first === undefined || backup.key < first.key ? backup : first),
    undefined,
  );
  return {
    count: backups.length + others.length,
    bytes: backups.reduce((sum, { bytes }) => sum + bytes, 0),
    ...(newest === undefined
      ? {}
      : { newest: newest.key, versions: reportVersions(catalogue, query, verdict, newest) }),
    ...(oldest === undefined ? {} : { oldest: oldest.key }),
    ...(unusable === undefined ? {} : { unusable }),
    ...(predecessor === undefined ? {} : { predecessor }),
    ...neededSealKeys(backups),
    ...changes,
  };
}

function reportVersions(
  catalogue: Catalogue,
  query: LatestQuery,
  { latest, doubts }: LatestVerdict,
  newest: ListedBackup,
): Inventory['versions'] {
  const versions = latest === undefined ? [] : latestOfEachVersion(catalogue, latest, query, { known: doubts });
  return versions.map(({ key, ...rest }) => (key === newest.key ? rest : { key, ...rest }));
}

/** Returns the hold that the breaks of a verdict cause. Breaks that concern only a predecessor cause none. */
export function holdIn({ latest, lineage, breaks, predecessors }: LatestVerdict): Hold | undefined {
  const holding = breaks.filter(({ isOfPredecessor }) => isOfPredecessor !== true);
  return latest && holdForBreaks(holding, { newest: latest, lineage }, lossOfPredecessors(predecessors, holding));
}

/**
 * Returns the hold for lost data that a listing shows, unless a restore of another backup has followed. A new cluster
 * has made no backup yet, so it learns of the loss only in this way.
 */
export function listedHold(verdict: LatestVerdict): Hold | undefined {
  return verdict.doubts[0]?.reason === 'EntriesLost' ? holdIn(verdict) : undefined;
}

/** How many backups a report names. A termination message may have room for fewer. */
const RECENT = 5;

/**
 * Returns the newest backups for a report, newest first. To save room, only the first has source, origin and seal keys.
 * @param origin the origin whose newest backup comes first, if it has made any
 */
export function reportNewestBackups(backups: readonly BackupManifest[], now: Date, origin?: string): ReportedBackup[] {
  const own = backups.filter((backup) => origin !== undefined && backup.origin === origin);
  const newest = newestBackup(own, now) ?? newestBackup(backups, now);
  const others = backups.filter((backup) => backup !== newest).sort((a, b) => (a.key < b.key ? 1 : -1));
  return [...(newest === undefined ? [] : [newest]), ...others]
    .slice(0, RECENT)
    .map(toReportedBackup)
    .map((backup, at) =>
      at === 0
        ? backup
        : { ...backup, source: undefined, origin: undefined, sealKeyId: undefined, rootSealKeyId: undefined },
    );
}

/** Converts a manifest into the form in which reports name a backup. */
export function toReportedBackup(manifest: BackupManifest): ReportedBackup {
  const { key, kind, bytes, sha256, leaderSeconds, source, origin, provenBy } = manifest;
  const started = manifest.started.toISOString();
  const finished = manifest.finished.toISOString();
  const { keyId, rootKeyId } = manifest.seal;
  const keys = { sealKeyId: keyId, rootSealKeyId: rootKeyId === keyId ? undefined : rootKeyId };
  return { key, kind, bytes, sha256, started, finished, leaderSeconds, source, origin, ...keys, provenBy };
}

/**
 * Lists the seal keys that these backups need, beginning with the key that was retired first. Backups of a Shamir seal
 * name no key.
 */
export function neededSealKeys(backups: readonly BackupManifest[]): Pick<Inventory, 'sealKeys' | 'sealKeyCount'> {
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
