/** Lists a cluster's folder, and groups our objects by their names. No object is read here. */
import { indexNumber, isProbeKey, isRecordKey, parseObjectKey, pruneRecordNumber } from '../../archive/keys.ts';
import { byKey, folderOf } from '../../base/paths.ts';
import type { ObjectInfo, ObjectStore } from '../../stores/store.ts';
import { SIDECAR_KINDS, sidecarKey } from './sidecars.ts';

/** Our objects in a cluster's folder. Foreign objects and subfolders are left out, so they take no memory. */
export interface Listing {
  /** All snapshots, manifests, sidecars and records, each under its own key. */
  readonly objects: ReadonlyMap<string, ObjectInfo>;
  readonly snapshots: readonly ObjectInfo[];
  readonly manifests: readonly ObjectInfo[];
  /** The keys of the sidecars. */
  readonly sidecars: ReadonlySet<string>;
  /** The records of restores, acceptances and periods. */
  readonly records: readonly ObjectInfo[];
  /** The manifest indexes, oldest first. */
  readonly indexes: readonly ObjectInfo[];
  /** The records of `prune`, oldest first. */
  readonly pruneRecords: readonly ObjectInfo[];
  /** The test objects that the command `check` has written and not deleted. */
  readonly probes: readonly ObjectInfo[];
  /** When the store last received an object other than an index or a record of `prune`, by the store's clock. */
  readonly lastModified: Date;
}

const SUFFIX = new RegExp(`\\.(json|${SIDECAR_KINDS})$`);

/**
 * Returns the key of the snapshot that a manifest or sidecar belongs to. The key of a snapshot is returned unchanged.
 */
export function snapshotKeyOf(key: string): string {
  return key.replace(SUFFIX, '');
}

/**
 * Lists the objects whose keys begin with a prefix. The prefix is a cluster's folder, which may be followed by the
 * start of a file name.
 */
export async function listObjects(store: ObjectStore, prefix: string, signal: AbortSignal): Promise<Listing> {
  const folder = folderOf(prefix);
  const own: ObjectInfo[] = [];
  const indexes: ObjectInfo[] = [];
  const pruneRecords: ObjectInfo[] = [];
  const probes: ObjectInfo[] = [];
  let lastModified = new Date(0);
  for await (const object of objectsBelow(store, prefix, signal)) {
    if (indexNumber(object.key, folder) !== undefined) {
      indexes.push(object);
      continue;
    }
    if (pruneRecordNumber(object.key, folder) !== undefined) {
      pruneRecords.push(object);
      continue;
    }
    if (isProbeKey(object.key, folder)) probes.push(object);
    if (object.modified > lastModified) lastModified = object.modified;
    if (isOfHistory(object.key, folder)) own.push(object);
  }
  // The lists are sorted again, because names that the store shows in another letter case arrive in another order.
  [own, indexes, pruneRecords].forEach((objects) => objects.sort(byKey));
  return { ...grouped(own), indexes, pruneRecords, probes, lastModified };
}

function grouped(own: readonly ObjectInfo[]): Pick<Listing, 'objects' | ReturnType<typeof objectGroup>> {
  const { snapshots = [], manifests = [], sidecars = [], records = [] } = Object.groupBy(own, objectGroup);
  const objects = new Map(own.map((object) => [object.key, object]));
  return { objects, snapshots, manifests, sidecars: new Set(sidecars.map(({ key }) => key)), records };
}

/**
 * Lists the objects below a prefix, and gives our objects the keys under which they were written. A file share that
 * ignores letter case may show a name in another case.
 */
export async function* objectsBelow(
  store: ObjectStore,
  prefix: string,
  signal: AbortSignal,
): AsyncGenerator<ObjectInfo> {
  for await (const object of store.list(prefix, signal)) {
    const key = store.provider === 'file' ? inOwnCase(object.key) : object.key;
    const isAlias = key !== object.key && (await store.head(key, signal)) !== undefined;
    yield isAlias ? { ...object, key } : object;
  }
}

/**
 * Returns a key with its file name in the letter case that we write. The key of a foreign file is returned unchanged.
 */
function inOwnCase(key: string): string {
  const folder = folderOf(key);
  const name = key.slice(folder.length).toLowerCase();
  const own = folder + name.replace(/(?<=^|-)\d+t[\d.]+z/g, (stamp) => stamp.toUpperCase());
  if (own === key) return key;
  const number = indexNumber(own, folder) ?? pruneRecordNumber(own, folder);
  return number !== undefined || isProbeKey(own, folder) || isOfHistory(own, folder) ? own : key;
}

function isOfHistory(key: string, folder: string): boolean {
  if (isRecordKey(key, folder)) return true;
  return !key.includes('/', folder.length) && parseObjectKey(snapshotKeyOf(key)) !== undefined;
}

function objectGroup({ key }: ObjectInfo): 'snapshots' | 'manifests' | 'sidecars' | 'records' {
  if (isRecordKey(key, folderOf(key))) return 'records';
  if (key.endsWith('.snap')) return 'snapshots';
  return key.endsWith('.json') ? 'manifests' : 'sidecars';
}

/** When the store received the mark `.restored` of each snapshot that has one. */
export function restoredTimes({ objects, snapshots }: Listing): Map<string, Date> {
  return new Map(
    snapshots.flatMap(({ key }) => {
      const mark = objects.get(sidecarKey({ key, kind: 'restored' }));
      return mark === undefined ? [] : [[key, mark.modified] as const];
    }),
  );
}
