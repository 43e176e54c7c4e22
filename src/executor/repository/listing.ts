import { indexNumber, isProbeKey, parseObjectKey, pruneRecordNumber } from '../../snapshot/keys.ts';
import type { ObjectInfo, ObjectStore } from '../../stores/store.ts';
import { SIDECAR_KINDS } from './sidecars.ts';

/** Our objects in a cluster's folder. Foreign objects and subfolders are not kept, however large they are. */
export interface Listing {
  /** Snapshots, manifests and sidecars, by their own keys. */
  readonly objects: ReadonlyMap<string, ObjectInfo>;
  readonly snapshots: readonly ObjectInfo[];
  readonly manifests: readonly ObjectInfo[];
  /** Keys of the sidecars. */
  readonly sidecars: ReadonlySet<string>;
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
  const folder = prefix.slice(0, prefix.lastIndexOf('/') + 1);
  const own: ObjectInfo[] = [];
  const indexes: ObjectInfo[] = [];
  const pruneRecords: ObjectInfo[] = [];
  const probes: ObjectInfo[] = [];
  let lastModified = new Date(0);
  for await (const object of store.list(prefix, signal)) {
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
    if (isOfBackup(object.key, folder)) own.push(object);
  }
  const { snapshots = [], manifests = [], sidecars = [] } = Object.groupBy(own, groupOf);
  return {
    objects: new Map(own.map((object) => [object.key, object])),
    snapshots,
    manifests,
    sidecars: new Set(sidecars.map(({ key }) => key)),
    indexes,
    pruneRecords,
    probes,
    lastModified,
  };
}

function isOfBackup(key: string, folder: string): boolean {
  return !key.includes('/', folder.length) && parseObjectKey(snapshotKeyOf(key)) !== undefined;
}

function groupOf({ key }: ObjectInfo): 'snapshots' | 'manifests' | 'sidecars' {
  if (key.endsWith('.snap')) return 'snapshots';
  return key.endsWith('.json') ? 'manifests' : 'sidecars';
}
