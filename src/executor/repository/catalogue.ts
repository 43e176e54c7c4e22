/**
 * Turns the listing of a cluster's folder into a catalogue, by reading the manifests, records and marks. The catalogue
 * is the `History` that the rules in src/history/ work on, plus everything that is not a usable backup.
 */
import { about, nameOf } from '../../archive/backup-names.ts';
import { manifestKey } from '../../archive/keys.ts';
import type { BackupManifest } from '../../archive/manifest.ts';
import { forEachConcurrently } from '../../base/concurrently.ts';
import { asFailure, Failure, type FailureCode } from '../../base/failure.ts';
import { byKey } from '../../base/paths.ts';
import type { Words } from '../../base/words.ts';
import type { ListedBackup } from '../../history/backup.ts';
import type { History } from '../../history/history.ts';
import type { Leftover } from '../../history/retention-holds.ts';
import type { ObjectInfo } from '../../stores/store.ts';
import { type Listing, restoredTimes, snapshotKeyOf } from './listing.ts';
import { missingManifest } from './manifest-io.ts';
import { type ReadJson, readPast } from './past.ts';
import { type DamageMark, findDamageMark, sidecarKey } from './sidecars.ts';

/** An object that is named like a backup, but cannot be restored as it is. */
export interface Unusable {
  /** The key of the snapshot, even if only its manifest exists. */
  readonly key: string;
  readonly reason: 'damaged' | 'archived' | 'unreadable' | 'no-manifest' | 'no-snapshot' | 'future';
  /** The error for a command that needs this backup. */
  readonly failure: Failure;
  /** When the store received the object, by the store's clock. */
  readonly stored: Date;
  /** The backup's manifest. Set if the manifest is valid, and only a mark shows that the snapshot is damaged. */
  readonly backup?: ListedBackup;
  /** The mark that shows the damage. */
  readonly mark?: DamageMark;
}

/** Everything that a bucket has of one cluster. */
export interface Catalogue extends History {
  /** The usable backups: snapshots with a manifest that fits their size. They are sorted by key, oldest first. */
  readonly backups: readonly ListedBackup[];
  /** The snapshots without a manifest. Their run was killed before it could write one, or is about to write it. */
  readonly orphans: readonly ObjectInfo[];
  /** The manifests without a snapshot. A deletion was interrupted, or the snapshot has not been copied here yet. */
  readonly withoutObject: readonly Leftover[];
  /** Messages about damaged or unreadable backups. Retention leaves a backup with an invalid manifest alone. */
  readonly invalid: readonly Words[];
  /**
   * The snapshots whose manifest is in an archive tier. Only their keys are known, which give the time, the kind, and
   * the start of the cluster ID.
   */
  readonly archived: readonly ObjectInfo[];
  /** Everything that is named like a backup and is not in `backups`, sorted by key, oldest first. */
  readonly unusable: readonly Unusable[];
  /** The keys of the records of acceptances, periods and restores, including restores that have changed nothing. */
  readonly records: readonly string[];
  /** The keys of the sidecars. */
  readonly sidecars: ReadonlySet<string>;
  /** When the store last received an object of this cluster, by the store's clock. */
  readonly lastModified: Date;
  /** When the store received each snapshot, by key. For a copy, this is when the first store received it. */
  readonly modified: ReadonlyMap<string, Date>;
  /**
   * When this store received each snapshot, by the listing alone. A manifest can claim an earlier time in `modified`.
   */
  readonly received: ReadonlyMap<string, Date>;
  /** When each snapshot was last marked as restored, by the store's clock. */
  readonly restored: ReadonlyMap<string, Date>;
  /** The key of an object that may hide the whole folder from listings. It is looked for only if nothing is listed. */
  readonly shadowingObject?: string | undefined;
}

/** The functions that read the objects of a listing. */
export interface CatalogueSource {
  readonly json: ReadJson;
  readonly manifest: (key: string) => Promise<BackupManifest | undefined>;
  readonly exists: (key: string) => Promise<boolean>;
  readonly isFaultOfObject: (error: unknown, key: string) => Promise<boolean>;
}

/** Reads the objects of a listing, and sorts them into backups, unusable objects, and the recorded past. */
export async function readCatalogue(listing: Listing, source: CatalogueSource): Promise<Catalogue> {
  const { objects, snapshots, manifests, sidecars, lastModified } = listing;
  const orphans = snapshots.filter(({ key }) => !objects.has(manifestKey(key)));
  const whole = snapshots.filter(({ key }) => objects.has(manifestKey(key)));
  const { announced = [], others = [] } = Object.groupBy(
    manifests.filter(({ key }) => !objects.has(snapshotKeyOf(key))),
    ({ key }) => (sidecars.has(sidecarKey({ key: snapshotKeyOf(key), kind: 'deleting' })) ? 'announced' : 'others'),
  );
  const missing = await readLeftovers(others, source);
  // Without its content, a leftover is expected to have no snapshot.
  const withoutObject = [...missing, ...announced.map(({ key, modified }) => ({ key, modified }))].sort(byKey);
  const received = new Map(snapshots.map((object) => [object.key, object.modified]));
  const modified = new Map(received);
  const read = await readBackups(whole, source);
  for (const { key, stored } of read.backups) if (stored !== undefined) modified.set(key, stored);
  const { usable: backups, marked } = splitMarked(read.backups, listing);
  const failed = [...read.failed, ...marked];
  const unusable = [...failed, ...orphans.map(unusableOrphan), ...missing.map(unusableLeftover)].sort(byKey);
  const invalid = failed.toSorted(byKey).map(({ failure }) => failure.words);
  const archivedKeys = new Set(failed.filter(({ reason }) => reason === 'archived').map(({ key }) => key));
  const archived = whole.filter(({ key }) => archivedKeys.has(key));
  const times = { lastModified, modified, received, restored: restoredTimes(listing) };
  const past = {
    ...(await readPast(listing, read.backups, source.json)),
    records: listing.records.map(({ key }) => key),
  };
  return { backups, orphans, withoutObject, invalid, archived, unusable, sidecars, ...past, ...times };
}

function unusableOrphan({ key, modified }: ObjectInfo): Unusable {
  return { key, reason: 'no-manifest', failure: missingManifest(key), stored: modified };
}

async function readLeftovers(manifests: readonly ObjectInfo[], source: CatalogueSource): Promise<Leftover[]> {
  const leftovers: Leftover[] = [];
  await forEachConcurrently(manifests, async ({ key, modified }) => {
    const manifest = await source.manifest(snapshotKeyOf(key)).catch(async (error: unknown) => {
      if (!(await source.isFaultOfObject(error, key))) throw error;
      return undefined;
    });
    leftovers.push({ key, modified, manifest });
  });
  return leftovers.sort(byKey);
}

function unusableLeftover(manifest: Leftover): Unusable {
  const key = snapshotKeyOf(manifest.key);
  const failure = new Failure('object-missing', about(key, 'has a manifest, but the snapshot is missing'), {
    hint: 'It was deleted, or has not been copied here yet.',
  });
  return { key, reason: 'no-snapshot', failure, stored: manifest.modified };
}

/**
 * Returns the time up to which the ages of backups are counted: now, but no later than the last change in the store.
 * Otherwise a clock that is ahead would make all backups too old at once.
 */
export function endOfAges({ lastModified }: Catalogue, now: Date): Date {
  return lastModified < now ? lastModified : now;
}

const REASONS: Partial<Record<FailureCode, Unusable['reason']>> = {
  'not-a-backup': 'damaged',
  'object-archived': 'archived',
};

async function readBackups(
  snapshots: readonly ObjectInfo[],
  source: CatalogueSource,
): Promise<{ readonly backups: ListedBackup[]; readonly failed: Unusable[] }> {
  const backups: ListedBackup[] = [];
  const failed: Unusable[] = [];
  await forEachConcurrently(snapshots, async (snapshot) => {
    try {
      const backup = await readBackup(snapshot, source);
      if (backup !== undefined) backups.push(backup);
    } catch (error) {
      const { key, modified: stored } = snapshot;
      if (!(await source.isFaultOfObject(error, key))) throw error;
      const failure = asFailure(error);
      failed.push({ key, reason: REASONS[failure.code] ?? 'unreadable', failure, stored });
    }
  });
  // If no manifest can be read, the cause is the store or a missing permission, and not a single object.
  const unreadable = failed.find(({ reason }) => reason === 'unreadable');
  if (unreadable !== undefined && backups.length === 0) throw unreadable.failure;
  return { backups: backups.sort(byKey), failed };
}

/** Reads the backup of a snapshot that was listed with its manifest. Returns undefined if both were deleted since. */
async function readBackup(snapshot: ObjectInfo, source: CatalogueSource): Promise<ListedBackup | undefined> {
  const { key, bytes, modified, archived } = snapshot;
  const manifest = await source.manifest(key);
  if (manifest === undefined) {
    if (!(await source.exists(key))) return undefined;
    throw new Failure('object-missing', about(manifestKey(key), 'is listed, but the store cannot find it'));
  }
  if (manifest.bytes !== bytes)
    throw new Failure(
      'not-a-backup',
      about(key, `has ${bytes} bytes, but ${manifest.bytes} according to its manifest`),
    );
  // A copy keeps the time of the first store, because order and age must not depend on when a backup was copied.
  const { firstStored = modified } = manifest;
  const stored = firstStored < modified ? firstStored : modified;
  return { ...manifest, stored, archived };
}

/**
 * Separates the backups that are marked as damaged from the usable ones. A mark counts until the backup passes a
 * verification. A newer file time does not end it, because file times change when a bucket is moved.
 */
function splitMarked(
  backups: readonly ListedBackup[],
  { objects }: Listing,
): { readonly usable: ListedBackup[]; readonly marked: Unusable[] } {
  const usable: ListedBackup[] = [];
  const marked: Unusable[] = [];
  for (const backup of backups) {
    const { key, finished } = backup;
    const stored = objects.get(key)?.modified ?? finished;
    const mark = findDamageMark(key, objects);
    if (mark === undefined) usable.push(backup);
    else marked.push({ key, reason: 'damaged', failure: markedFailure(key), stored, backup, mark });
  }
  return { usable, marked };
}

function markedFailure(key: string): Failure {
  return new Failure('snapshot-unproven', about(key, 'is damaged: it failed a verification'), {
    hint:
      'Replace it with a good copy if you have one. ' +
      `The mark ends when it passes: verify ${nameOf(key)}, or back up and rehearse.`,
  });
}

/** Returns the backups that are marked as damaged. Their manifests are still valid. */
export function markedBackups(unusable: readonly Unusable[]): ListedBackup[] {
  return unusable.flatMap(({ backup }) => backup ?? []);
}
