/** Finds the unusable backups that are newer than the selected one, so that no command takes older data silently. */
import { about, nameToRestore } from '../../archive/backup-names.ts';
import { parseObjectKey } from '../../archive/keys.ts';
import { Failure } from '../../base/failure.ts';
import { byKey } from '../../base/paths.ts';
import { joinWords, words } from '../../base/words.ts';
import type { ListedBackup } from '../../history/backup.ts';
import { finishTime, isFuture, latestBackup, type LatestFilter } from '../../history/latest.ts';
import type { LatestQuery } from '../../history/verdict.ts';
import type { Catalogue, Unusable } from './catalogue.ts';

/** The part of a catalogue that this file needs. A snapshot that was adopted after the listing may be in both lists. */
export type BackupHistory = Pick<Catalogue, 'backups' | 'unusable' | 'shadowingObject'>;

/** How long after an upload its run may still be verifying the snapshot and writing the manifest. */
const MANIFEST_DUE_MS = 15 * 60_000;
/** The time after which any run has ended. A snapshot that started longer ago and was stored just now is a copy. */
export const LONGEST_RUN_MS = 6 * 60 * 60_000;

/**
 * Returns the key of the newest unusable backup that is newer than the latest usable one, for the field
 * `inventory.unusable` of a report.
 */
export function findUnusable(history: BackupHistory, query: LatestQuery): string | undefined {
  const latest = latestBackup(history.backups, query.now, query);
  return newerUnusable(history, latest, query).find((unusable) => !mayBeRunning(unusable, query.now))?.key;
}

/** Whether a snapshot may lack its manifest only because its run has not ended yet. */
export function mayBeRunning({ key, reason, stored }: Unusable, now: Date): boolean {
  const age = (time = stored): number => now.getTime() - time.getTime();
  return reason === 'no-manifest' && age() < MANIFEST_DUE_MS && age(parseObjectKey(key)?.time) < LONGEST_RUN_MS;
}

/** Returns the backups that are dated in the future, as unusable ones. They are never `latest`. */
export function futureBackups(backups: readonly ListedBackup[], now: Date): Unusable[] {
  return backups
    .filter(({ finished }) => isFuture(finished, now))
    .map(({ key, finished, stored = finished }) => {
      const message = about(key, `is dated ${finished.toISOString()}, which is in the future`);
      const hint = joinWords([
        'Check the clocks of this machine and of the one that made it. ',
        words`To use it, name it: ${nameToRestore(key)}.`,
      ]);
      return { key, reason: 'future', stored, failure: new Failure('not-a-backup', message, { hint }) };
    });
}

/** Returns the unusable backups that would be `latest` instead of `selected` if they were usable, newest first. */
export function newerUnusable(
  history: BackupHistory,
  selected: ListedBackup | undefined,
  query: LatestQuery,
): Unusable[] {
  const { backups } = history;
  const { now, before } = query;
  const manifests = new Map(backups.map((backup) => [backup.key, backup]));
  const isForeign = foreignTest(backups, selected, query);
  return [...history.unusable.filter(({ key }) => !manifests.has(key)), ...futureBackups(backups, now)]
    .filter(({ key, stored, reason }) => {
      const parts = parseObjectKey(key);
      if (parts === undefined || parts.kind === 'pre-restore') return false;
      if (isForeign(parts.clusterId, manifests.get(key))) return false;
      // A date in the future says nothing about the order, so the store's clock and the Raft log decide instead.
      const isMisdated = hasFutureDate({ key, reason }, now);
      if (before !== undefined && (isMisdated ? stored : parts.time) >= before) return false;
      if (selected === undefined) return true;
      return isMisdated ? mayHaveNewerData(stored, manifests.get(key), selected) : key > selected.key;
    })
    .sort((a, b) => (a.key < b.key ? 1 : -1));
}

/**
 * Returns a function that finds the unusable backups between two usable ones, for the steps from `first` to ever older
 * backups of its cluster. A step looks only at those that it passes, and at those whose dates are wrong.
 */
export function unusableOnWayBack(
  history: BackupHistory,
  first: ListedBackup,
  query: LatestQuery,
): (older: ListedBackup, newer: ListedBackup) => Unusable[] {
  const { now } = query;
  const own = history.backups.filter(({ cluster }) => cluster.id === first.cluster.id);
  const usable = new Set(own.map(({ key }) => key));
  const inFuture = own.filter(({ finished }) => isFuture(finished, now));
  const { dated = [], misdated = [] } = Object.groupBy(
    history.unusable.filter(({ key }) => !usable.has(key)).sort(byKey),
    (each) => (hasFutureDate(each, now) ? 'misdated' : 'dated'),
  );
  return (older, newer) => {
    const passed = dated.splice(dated.findLastIndex(({ key }) => key <= older.key) + 1);
    const nearby = { backups: [older, ...inFuture], unusable: [...passed, ...misdated] };
    return newerUnusable(nearby, older, { ...query, before: newer.started }).filter((each) => !mayBeRunning(each, now));
  };
}

function hasFutureDate({ key, reason }: Pick<Unusable, 'key' | 'reason'>, now: Date): boolean {
  return reason === 'future' || isFuture(parseObjectKey(key)?.time ?? now, now);
}

function mayHaveNewerData(stored: Date, manifest: ListedBackup | undefined, selected: ListedBackup): boolean {
  // After a move of the bucket, the store's times of the two can be in any order.
  if (stored.getTime() < finishTime(selected)) return false;
  return manifest?.cluster.id !== selected.cluster.id || manifest.raft.index > selected.raft.index;
}

/**
 * Returns a test for whether a backup is known to belong to another origin. A cluster ignores such backups once it has
 * backups of its own.
 */
function foreignTest(
  backups: readonly ListedBackup[],
  selected: ListedBackup | undefined,
  { origin }: LatestFilter,
): (clusterId: string, manifest: ListedBackup | undefined) => boolean {
  if (origin === undefined || selected?.origin !== origin) return () => false;
  const idsOf = ({ isOwn }: { readonly isOwn: boolean }): Set<string> =>
    new Set(
      backups.filter((backup) => (backup.origin === origin) === isOwn).map(({ cluster }) => cluster.id.slice(0, 8)),
    );
  const own = idsOf({ isOwn: true });
  const others = idsOf({ isOwn: false });
  return (clusterId, manifest) =>
    manifest === undefined ? others.has(clusterId) && !own.has(clusterId) : manifest.origin !== origin;
}
