import { asFailure, Failure, type FailureCode } from '../../base/failure.ts';
import { manifestKey, parseObjectKey } from '../../snapshot/keys.ts';
import type { BackupManifest } from '../../snapshot/manifest.ts';
import { restoreRecordSchema, type KnownBackup } from '../../snapshot/restores.ts';
import { countSurpassing } from '../../snapshot/surpass.ts';
import type { ObjectInfo, ObjectStore } from '../../stores/store.ts';
import { missingManifest, readManifest } from './manifest-io.ts';
import { isFaultOfObject } from './object-faults.ts';
import { isSidecar, readSidecar, sidecarKey } from './sidecars.ts';

/** Manifests that are read at the same time. */
const READERS = 8;

/** A backup in a catalogue. Its `key` is where it was found. */
export type ListedBackup = KnownBackup & {
  /** When the store received the snapshot, by the store's clock. */
  readonly stored?: Date | undefined;
  /** Whether the store lists the snapshot in an archive tier. A temporary copy of it may be readable. */
  readonly archived?: boolean | undefined;
};

/** Something that is named like a backup and cannot be restored as it is. */
export interface Unusable {
  /** Key of the snapshot, even if only its manifest exists. */
  readonly key: string;
  readonly reason: 'damaged' | 'archived' | 'unreadable' | 'no-manifest' | 'no-snapshot' | 'future';
  /** The error for a command that needs it. */
  readonly failure: Failure;
  /** When the store received it, by the store's clock. */
  readonly stored: Date;
}

/** What a bucket holds of one cluster. */
export interface Catalogue {
  /** Backups: an object with a manifest that fits its size. The oldest key comes first. */
  readonly backups: readonly ListedBackup[];
  /** Snapshots without a manifest: their run was killed before it could write one, or is about to. */
  readonly orphans: readonly ObjectInfo[];
  /** Manifests without their snapshot: its deletion was interrupted, or it has not been copied here yet. */
  readonly withoutObject: readonly ObjectInfo[];
  /** What is named like a backup and is none, or has a manifest that cannot be read, in words. It is left alone. */
  readonly invalid: readonly string[];
  /** Snapshots whose manifest is in an archive tier. Only their keys are known: time, kind, and the start of the cluster ID. */
  readonly archived: readonly ObjectInfo[];
  /** Everything that is named like a backup and is not in `backups`. The oldest key comes first. */
  readonly unusable: readonly Unusable[];
  /** Keys of the sidecars. */
  readonly sidecars: ReadonlySet<string>;
  /** When the store last took an object of this cluster, by its own clock. */
  readonly lastModified: Date;
  /** When it took each snapshot, by their keys. */
  readonly modified: ReadonlyMap<string, Date>;
}

/** Reads what the store holds below the prefix of one cluster. Objects with other names are passed over. */
export async function readCatalogue(
  store: ObjectStore,
  prefix: string,
  signal: AbortSignal,
): Promise<Catalogue> {
  const snapshots = new Map<string, ObjectInfo>();
  const manifests = new Map<string, ObjectInfo>();
  const sidecars = new Set<string>();
  let lastModified = new Date(0);
  for await (const object of store.list(prefix, signal)) {
    if (object.modified > lastModified) lastModified = object.modified;
    if (isSidecar(object.key)) sidecars.add(object.key);
    const key = object.key.replace(/\.json$/, '');
    if (parseObjectKey(key) === undefined) continue;
    if (key === object.key) snapshots.set(key, object);
    else manifests.set(key, object);
  }
  const orphans = [...snapshots.values()].filter(({ key }) => !manifests.has(key));
  const withoutObject = [...manifests].filter(([key]) => !snapshots.has(key)).map(([, object]) => object);
  const whole = [...snapshots.values()].filter(({ key }) => manifests.has(key));
  const modified = new Map([...snapshots].map(([key, object]) => [key, object.modified]));
  const { backups: listed, failed } = await readManifests(store, whole, signal);
  const backups = await withRestores(store, listed, sidecars, signal);
  const unusable = [...failed, ...orphans.map(withoutManifest), ...withoutObject.map(withoutSnapshot)].sort(
    byKey,
  );
  const invalid = failed.map(({ failure }) => failure.message).sort();
  const archivedKeys = new Set(failed.filter(({ reason }) => reason === 'archived').map(({ key }) => key));
  const archived = whole.filter(({ key }) => archivedKeys.has(key));
  return { backups, orphans, withoutObject, invalid, archived, unusable, sidecars, lastModified, modified };
}

async function withRestores(
  store: ObjectStore,
  listed: readonly ListedBackup[],
  sidecars: ReadonlySet<string>,
  signal: AbortSignal,
): Promise<ListedBackup[]> {
  const backups: ListedBackup[] = [];
  for (const backup of listed) {
    const sidecar = { key: backup.key, kind: 'replaced' } as const;
    const replacedBy =
      sidecars.has(sidecarKey(sidecar)) && (await readSidecar(store, sidecar, restoreRecordSchema, signal));
    backups.push(replacedBy ? { ...backup, replacedBy } : backup);
  }
  return backups;
}

const byKey = (a: { readonly key: string }, b: { readonly key: string }): number => (a.key < b.key ? -1 : 1);

function withoutManifest({ key, modified }: ObjectInfo): Unusable {
  return { key, reason: 'no-manifest', failure: missingManifest(key), stored: modified };
}

function withoutSnapshot(manifest: ObjectInfo): Unusable {
  const key = manifest.key.replace(/\.json$/, '');
  const failure = new Failure('object-missing', `${key}: has a manifest, but the snapshot is missing`, {
    hint: 'It was deleted, or has not been copied here yet.',
  });
  return { key, reason: 'no-snapshot', failure, stored: manifest.modified };
}

/**
 * The time up to which ages are counted: now, but not later than the last change in the store. Otherwise a clock that is
 * ahead would make all backups too old at once.
 */
export function endOfAges({ lastModified }: Catalogue, now: Date): Date {
  return lastModified < now ? lastModified : now;
}

const REASONS: Partial<Record<FailureCode, Unusable['reason']>> = {
  'not-a-backup': 'damaged',
  'object-archived': 'archived',
};

async function readManifests(
  store: ObjectStore,
  objects: readonly ObjectInfo[],
  signal: AbortSignal,
): Promise<{ readonly backups: ListedBackup[]; readonly failed: Unusable[] }> {
  const backups: ListedBackup[] = [];
  const failed: Unusable[] = [];
  const left = objects.values();
  const readOn = async (): Promise<void> => {
    for (const object of left) {
      const { key, modified: stored, archived } = object;
      try {
        for (const manifest of await readListed(store, object, signal))
          backups.push({ ...manifest, stored, archived });
      } catch (error) {
        if (!(await isFaultOfObject(error, { store, key, signal }))) throw error;
        const failure = asFailure(error);
        failed.push({ key, reason: REASONS[failure.code] ?? 'unreadable', failure, stored });
      }
    }
  };
  await Promise.all(Array.from({ length: READERS }, readOn));
  // If nothing can be read, the cause is the store or a missing permission, not one object.
  const unreadable = failed.find(({ reason }) => reason === 'unreadable');
  if (unreadable !== undefined && backups.length === 0) throw unreadable.failure;
  return { backups: backups.sort(byKey), failed };
}

/** The manifest of a snapshot that was listed with it; none when both were deleted since. */
async function readListed(
  store: ObjectStore,
  object: ObjectInfo,
  signal: AbortSignal,
): Promise<BackupManifest[]> {
  const manifest = await readManifest(store, object.key, signal);
  if (manifest === undefined) {
    if ((await store.head(object.key, signal)) === undefined) return [];
    const name = manifestKey(object.key);
    throw new Failure('object-missing', `${name}: is listed, but the store cannot find it`);
  }
  if (manifest.bytes === object.bytes) return [manifest];
  throw new Failure(
    'not-a-backup',
    `${object.key}: has ${object.bytes} bytes, its manifest says ${manifest.bytes}`,
  );
}

/** Milliseconds by which correctly set clocks may differ. */
export const SKEW = 10 * 60_000;

/** Whether a time is further ahead than clock skew explains. */
export function isFuture(time: Date, now: Date): boolean {
  return time.getTime() > now.getTime() + SKEW;
}

/** What narrows down the latest backup. */
export interface LatestFilter {
  /** Only those that were finished before it count. */
  readonly before?: Date | undefined;
  /** Who asks: it is one of its own, if it has made any. Another cluster may keep its backups in the same place. */
  readonly origin?: string | undefined;
}

/**
 * The backup that people mean by the latest, or by the latest from before a moment. One that was made before a restore
 * holds data that was deleted on purpose: that has to be asked for by its key.
 */
export function latestBackup(
  backups: readonly ListedBackup[],
  now: Date,
  { before, origin }: LatestFilter = {},
): ListedBackup | undefined {
  const eligible = backups.filter(
    ({ kind, finished }) => kind !== 'pre-restore' && (before === undefined || finished < before),
  );
  const own = eligible.filter((backup) => origin !== undefined && backup.origin === origin);
  return newestBackup(own, now) ?? newestBackup(eligible, now);
}

/**
 * The newest backup of the cluster that made the last one; never one that is dated in the future. The Raft index alone is not
 * enough: a lost cluster that was restored from an old backup has a lower index than the history that it gave up.
 */
export function newestBackup(backups: readonly ListedBackup[], now: Date): ListedBackup | undefined {
  const past = backups.filter(({ finished }) => !isFuture(finished, now));
  const id = lastOf(past)?.cluster.id;
  const own = past.filter(({ cluster }) => cluster.id === id);
  const surpassing = countSurpassing(own);
  return lastOf(own.filter((each) => surpassing.get(each) === 0));
}

/** The one that was finished last. */
function lastOf(backups: readonly ListedBackup[]): ListedBackup | undefined {
  return backups
    .toSorted((a, b) => timeOf(a) - timeOf(b) || a.finished.getTime() - b.finished.getTime())
    .at(-1);
}

/** A backup was not made after the store received it. This corrects a clock that was ahead, and holds for copies too. */
function timeOf({ finished, stored = finished }: ListedBackup): number {
  return Math.min(finished.getTime(), stored.getTime());
}
