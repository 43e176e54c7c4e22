import { byKey, folderOf } from '../../base/paths.ts';
import {
  indexNumber,
  isProbeKey,
  isRecordKey,
  parseObjectKey,
  pruneRecordNumber,
} from '../../archive/keys.ts';
import type { ObjectInfo, ObjectStore } from '../../stores/store.ts';
import { SIDECAR_KINDS } from './sidecars.ts';

/** Our objects in a cluster's folder. Foreign objects and subfolders are not kept, however large they are. */
export interface Listing {
  /** Snapshots, manifests, sidecars and records, by their own keys. */
  readonly objects: ReadonlyMap<string, ObjectInfo>;
  readonly snapshots: readonly ObjectInfo[];
  readonly manifests: readonly ObjectInfo[];
  /** Keys of the sidecars. */
  readonly sidecars: ReadonlySet<string>;
  /** The records of restores and acceptances. */
  readonly records: readonly ObjectInfo[];
  /** The manifest indexes, oldest first. */
  readonly indexes: readonly ObjectInfo[];
  /** The records of `prune`, oldest first. */
  readonly pruneRecords: readonly ObjectInfo[];
  /** Objects that `check` has not deleted. */
  readonly probes: readonly ObjectInfo[];
  /** When the store last received an object other than an index or such a record, by its own clock. */
  readonly lastModified: Date;
}

const SUFFIX = new RegExp(`\\.(json|${SIDECAR_KINDS})$`);

/** The key of the snapshot that a manifest or sidecar belongs to. That of a snapshot is returned as it is. */
export function snapshotKeyOf(key: string): string {
  return key.replace(SUFFIX, '');
}

/** Lists the objects whose keys begin with a prefix: a cluster's folder, or that and the start of a file name. */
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
  // Names in another case were listed in another order.
  [own, indexes, pruneRecords].forEach((objects) => objects.sort(byKey));
  return { ...grouped(own), indexes, pruneRecords, probes, lastModified };
}

function grouped(own: readonly ObjectInfo[]): Pick<Listing, 'objects' | ReturnType<typeof groupOf>> {
  const { snapshots = [], manifests = [], sidecars = [], records = [] } = Object.groupBy(own, groupOf);
  const objects = new Map(own.map((object) => [object.key, object]));
  return { objects, snapshots, manifests, sidecars: new Set(sidecars.map(({ key }) => key)), records };
}

/** The objects below a prefix, ours by the keys that wrote them: a share that ignores case may show a name in another one. */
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

/** A key with its file name in the case of our names; that of a foreign file as it is. */
function inOwnCase(key: string): string {
  const folder = folderOf(key);
  const name = key.slice(folder.length).toLowerCase();
  const own = folder + name.replace(/(?<=^|^restore-|^accepted-)\d+t[\d.]+z/, (stamp) => stamp.toUpperCase());
  if (own === key) return key;
  const number = indexNumber(own, folder) ?? pruneRecordNumber(own, folder);
  return number !== undefined || isProbeKey(own, folder) || isOfHistory(own, folder) ? own : key;
}

function isOfHistory(key: string, folder: string): boolean {
  if (isRecordKey(key, folder)) return true;
  return !key.includes('/', folder.length) && parseObjectKey(snapshotKeyOf(key)) !== undefined;
}

function groupOf({ key }: ObjectInfo): 'snapshots' | 'manifests' | 'sidecars' | 'records' {
  if (isRecordKey(key, folderOf(key))) return 'records';
  if (key.endsWith('.snap')) return 'snapshots';
  return key.endsWith('.json') ? 'manifests' : 'sidecars';
}
