/** Waits until the store lists a new object, and finds the cause if it never does. */
import { about } from '../../archive/backup-names.ts';
import { manifestKey, parseObjectKey } from '../../archive/keys.ts';
import { Failure } from '../../base/failure.ts';
import { folderNames } from '../../base/paths.ts';
import { sleep } from '../../base/time.ts';
import { formatDuration } from '../../base/units.ts';
import { byPlace, field, flag, joinWords, type Words, words } from '../../base/words.ts';
import { isFuture } from '../../history/latest.ts';
import type { ObjectStore } from '../../stores/store.ts';
import { type Listing, listObjects } from './listing.ts';

/**
 * The error that the store has accepted an object but does not list it. Whatever relies on a listing would miss
 * backups.
 */
export class Unlisted extends Failure {
  constructor(key: string, cause: string, hint: Words) {
    super('store-failed', about(key, `is stored, but the store does not list it${cause}`), {
      hint: words`Until it does, commands that need the list refuse it. ${hint}`,
    });
  }
}

/** A cluster's folder in a store. */
export interface StoreFolder {
  readonly store: ObjectStore;
  readonly prefix: string;
  /** The milliseconds that the store may take to list a new object. */
  readonly listingWait: number;
}

/** The pauses between listings. After the first, each pause is as long as the whole wait so far, up to the longest. */
const PAUSE_MS = { first: 500, longest: 8_000 };

/**
 * Lists a folder until the listing shows a backup, or a test object of `check`, that was just stored.
 * @throws {Unlisted} after `listingWait`, with the cause as far as the store shows it
 */
export async function listUntilShown(folder: StoreFolder, key: string, signal: AbortSignal): Promise<Listing> {
  const { store, prefix, listingWait } = folder;
  const start = performance.now();
  for (;;) {
    const waited = performance.now() - start;
    const listing = await listObjects(store, prefix, signal);
    if (shows(listing, key) || (await isReplaced(store, listing, key, signal))) return listing;
    if (waited >= listingWait) throw await explain(folder, key, signal);
    await sleep(Math.min(Math.max(waited, PAUSE_MS.first), PAUSE_MS.longest, listingWait - waited), signal);
  }
}

function shows({ objects, probes }: Listing, key: string): boolean {
  return (objects.has(key) && objects.has(manifestKey(key))) || probes.some((probe) => probe.key === key);
}

/**
 * Whether a later run has deleted the backup `key` in favour of its own backup, which is listed. A backup that is dated
 * in the future does not count as such, since it may have been listed long ago.
 */
async function isReplaced(store: ObjectStore, listing: Listing, key: string, signal: AbortSignal): Promise<boolean> {
  const isPast = (snapshotKey: string): boolean =>
    !isFuture(parseObjectKey(snapshotKey)?.time ?? new Date(0), new Date());
  const hasLater = listing.snapshots.some(
    (snapshot) => snapshot.key > key && isPast(snapshot.key) && shows(listing, snapshot.key),
  );
  return hasLater && (await exists(store, key, signal)) === false;
}

/** Finds out why the store does not list an object, and returns the error with the fitting hint. */
async function explain(folder: StoreFolder, key: string, signal: AbortSignal): Promise<Unlisted> {
  const { store, listingWait } = folder;
  const shadowingObject = await findObjectShadowingPrefix(folder, signal);
  if (shadowingObject !== undefined) return new Unlisted(key, '', shadowingObjectHint(shadowingObject));
  if ((await exists(store, key, signal)) === false) {
    const hint =
      'Find out what else deletes objects there, such as a lifecycle rule or a program that mirrors a folder.';
    return new Unlisted(key, ': it has vanished', hint);
  }
  const waited = ` after ${formatDuration(listingWait)}`;
  if ((await isListedAlone(store, key, signal)) !== true) {
    const hint = joinWords([
      'If the store lists new objects later than that, ',
      words`raise ${byPlace({ kubernetes: '--listing-wait (BACKUP_LISTING_WAIT)', machine: flag('listing-wait') })}.`,
    ]);
    return new Unlisted(key, waited, hint);
  }
  const hint =
    store.versions?.isSeen === true
      ? joinWords([
          'The list of the folder is cached, or ends early after many deletions: ',
          'SeaweedFS with versions needs 4.39 or later, or a proxy that passes on its header Server. ',
          words`For now, use a new ${field('spec.backup.target.pathPrefix')}.`,
        ])
      : 'The list of the folder is out of date: a proxy or CDN before the store must not cache listings.';
  return new Unlisted(key, `${waited}, except by its own name`, hint);
}

/**
 * Returns the key of an object that has the same name as the cluster's folder, or as a folder above it. MinIO lists
 * nothing below the name of such an object.
 */
export async function findObjectShadowingPrefix(
  { store, prefix }: Pick<StoreFolder, 'store' | 'prefix'>,
  signal: AbortSignal,
): Promise<string | undefined> {
  if (store.provider !== 's3' || store.live !== undefined) return undefined;
  for (const key of folderNames(prefix).reverse()) {
    const found = await store.head(key, signal).catch(() => signal.throwIfAborted());
    if (!found) continue;
    // An empty object may be just a folder: SeaweedFS shows each folder as one, but does not list it. So a listing
    // decides, or the kind of store if the bucket policy does not allow that listing.
    if (found.bytes > 0 || ((await isListedAlone(store, key, signal)) ?? store.showsFolders !== true)) return key;
  }
  return undefined;
}

/** Returns the hint for an object that {@link findObjectShadowingPrefix} has found. */
export function shadowingObjectHint(key: string): string {
  return (
    `The object ${key} has the name of a folder, and on MinIO that hides all backups below it: ` +
    'move that one object away.'
  );
}

/** Returns the hint for a folder in which no backup is listed. */
export function hintForEmpty({ shadowingObject }: { readonly shadowingObject?: string | undefined }): Words {
  if (shadowingObject !== undefined) return shadowingObjectHint(shadowingObject);
  return words`Check ${flag('path-prefix')}, ${flag('namespace')} and ${flag('cluster')}.`;
}

/** Whether an object exists. Returns undefined if the request fails. */
function exists(store: ObjectStore, key: string, signal: AbortSignal): Promise<boolean | undefined> {
  return store.head(key, signal).then(
    (found) => found !== undefined,
    () => {
      signal.throwIfAborted();
      return undefined;
    },
  );
}

/**
 * Whether a listing with the object's own key as its prefix shows the object. No cache has that listing, because it was
 * never requested before. Returns undefined if the request fails.
 */
async function isListedAlone(store: ObjectStore, key: string, signal: AbortSignal): Promise<boolean | undefined> {
  try {
    for await (const object of store.list(key, signal)) if (object.key === key) return true;
    return false;
  } catch {
    signal.throwIfAborted();
    return undefined;
  }
}
