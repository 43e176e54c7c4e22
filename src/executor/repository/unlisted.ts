import { Failure } from '../../base/failure.ts';
import { retry } from '../../base/time.ts';
import type { ObjectInfo, ObjectStore } from '../../stores/store.ts';
import { listObjects, type Listing } from './listing.ts';

/** The store has accepted an object, but does not list it. Whatever relies on a listing would miss backups. */
export class Unlisted extends Failure {
  constructor(key: string) {
    super('store-failed', `${key}: is stored, but the store does not list it`, {
      hint:
        'Until it does, latest and copies miss new backups. Use a new target.pathPrefix for now, and repair the store: ' +
        'SeaweedFS with versions needs 4.39 or later, and a proxy must not cache listings.',
    });
  }
}

/** About eight seconds in all: some stores list a new object late. */
const ATTEMPTS = { attempts: 5, firstDelay: 500 };

/**
 * Lists until the listing shows an object that was just stored.
 * @param list resolves to undefined if the listing lacks the object
 * @throws {Unlisted}
 */
export function listUntilShown<T>(
  key: string,
  list: () => Promise<T | undefined>,
  signal: AbortSignal,
): Promise<T> {
  const listOnce = async (): Promise<T> => {
    const listed = await list();
    if (listed === undefined) throw new Unlisted(key);
    return listed;
  };
  return retry(listOnce, { ...ATTEMPTS, shouldRetry: (error) => error instanceof Unlisted, signal });
}

/**
 * Lists the folder of a backup that was just stored. A later backup counts in its place, since that run may have deleted it.
 * @throws {Unlisted}
 */
export function listWithBackup(
  store: ObjectStore,
  folder: string,
  key: string,
  signal: AbortSignal,
): Promise<Listing> {
  const reachesKey = (objects: readonly ObjectInfo[]): boolean => objects.some((each) => each.key >= key);
  const list = async (): Promise<Listing | undefined> => {
    const listing = await listObjects(store, folder, signal);
    return reachesKey(listing.snapshots) && reachesKey(listing.manifests) ? listing : undefined;
  };
  return listUntilShown(key, list, signal);
}
