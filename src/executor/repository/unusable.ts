import { Failure } from '../../base/failure.ts';
import { parseObjectKey } from '../../snapshot/keys.ts';
import {
  isFuture,
  latestBackup,
  type Catalogue,
  type ListedBackup,
  type Unusable,
  type LatestFilter,
} from './catalogue.ts';

/** The part of a catalogue that is needed here. Snapshots that were adopted since may be in both lists. */
export type Listing = Pick<Catalogue, 'backups' | 'unusable'>;

/** Who looks for the latest backup, and when. */
export interface LatestQuery extends LatestFilter {
  readonly now: Date;
}

/** Milliseconds after an upload in which its run may still verify it and write the manifest. */
const MANIFEST_DUE = 15 * 60_000;
/** Milliseconds after which a run has ended. A snapshot that started earlier and was stored just now is a copy. */
const LONGEST_RUN = 6 * 60 * 60_000;

/** `inventory.unusable`: the key of the newest unusable backup that is newer than the latest usable one. */
export function findUnusable(listing: Listing, search: LatestQuery): string | undefined {
  const latest = latestBackup(listing.backups, search.now, search);
  return newerUnusable(listing, latest, search).find((each) => !mayBeRunning(each, search.now))?.key;
}

/** Whether a snapshot has no manifest only because its run has not ended yet. */
export function mayBeRunning({ key, reason, stored }: Unusable, now: Date): boolean {
  const age = (time = stored): number => now.getTime() - time.getTime();
  return reason === 'no-manifest' && age() < MANIFEST_DUE && age(parseObjectKey(key)?.time) < LONGEST_RUN;
}

/** The backups that are dated in the future. They are never the latest. */
export function futureBackups(backups: readonly ListedBackup[], now: Date): Unusable[] {
  return backups
    .filter(({ finished }) => isFuture(finished, now))
    .map(({ key, finished, stored = finished }) => {
      const message = `${key}: is dated ${finished.toISOString()}, which is in the future`;
      const hint = 'Check the clocks of this machine and of the one that made it. To use it, name its key.';
      return { key, reason: 'future', stored, failure: new Failure('not-a-backup', message, { hint }) };
    });
}

/** What would be the latest backup instead of `chosen` if it were usable. The newest comes first. */
export function newerUnusable(
  listing: Listing,
  chosen: ListedBackup | undefined,
  search: LatestQuery,
): Unusable[] {
  const { backups } = listing;
  const { now, before } = search;
  const manifests = new Map(backups.map((backup) => [backup.key, backup]));
  const isForeign = foreignTest(backups, chosen, search);
  return [...listing.unusable.filter(({ key }) => !manifests.has(key)), ...futureBackups(backups, now)]
    .filter(({ key, stored, reason }) => {
      const parts = parseObjectKey(key);
      if (parts === undefined || parts.kind === 'pre-restore') return false;
      if (isForeign(parts.clusterId, manifests.get(key))) return false;
      // A date in the future is no evidence of the order. The store's clock and the Raft log are.
      const isMisdated = reason === 'future' || isFuture(parts.time, now);
      if (before !== undefined && (isMisdated ? stored : parts.time) >= before) return false;
      if (chosen === undefined) return true;
      return isMisdated ? mayHaveNewerData(stored, manifests.get(key), chosen) : key > chosen.key;
    })
    .sort((a, b) => (a.key < b.key ? 1 : -1));
}

function mayHaveNewerData(stored: Date, manifest: ListedBackup | undefined, chosen: ListedBackup): boolean {
  if (stored < (chosen.stored ?? chosen.finished)) return false;
  return manifest?.cluster.id !== chosen.cluster.id || manifest.raft.index > chosen.raft.index;
}

/** A cluster that has its own backups ignores those that are known to be of another origin. */
function foreignTest(
  backups: readonly ListedBackup[],
  chosen: ListedBackup | undefined,
  { origin }: LatestFilter,
): (clusterId: string, manifest: ListedBackup | undefined) => boolean {
  if (origin === undefined || chosen?.origin !== origin) return () => false;
  const idsOf = (isOwn: boolean): Set<string> =>
    new Set(
      backups
        .filter((each) => (each.origin === origin) === isOwn)
        .map(({ cluster }) => cluster.id.slice(0, 8)),
    );
  const [own, others] = [idsOf(true), idsOf(false)];
  return (clusterId, manifest) =>
    manifest === undefined ? others.has(clusterId) && !own.has(clusterId) : manifest.origin !== origin;
}
