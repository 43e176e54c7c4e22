import { Readable } from 'node:stream';
import { Bucket } from '../../../simulation/store/bucket.ts';
import { MemoryStore } from '../../../simulation/store/memory-store.ts';
import { manifestKey, objectKey } from '../../archive/keys.ts';
import { type BackupManifest, describeArchive } from '../../archive/manifest.ts';
import { pack, snapshotFiles } from '../../archive/testing/generate.ts';
import { aManifest } from '../../archive/testing/manifest.ts';
import { verifyStream } from '../../archive/verify-stream.ts';
import { Repository } from '../repository/repository.ts';

/** The current time in tests. */
export const NOW = new Date('2026-12-18T03:00:00Z');
/** Where the backups are. */
export const LOCATION = { pathPrefix: '', namespace: 'security', cluster: 'prod' };

/** The moment `age` milliseconds before {@link NOW}. */
export const ago = (age: number): Date => new Date(NOW.getTime() - age);

/** The manifest of a backup that was made `age` milliseconds ago. */
export function backup(age: number): BackupManifest {
  const { kind, cluster } = aManifest();
  const started = ago(age);
  const finished = ago(age);
  const key = objectKey({ ...LOCATION, time: started, kind, clusterId: cluster.id });
  return aManifest({ key, bytes: 4, started, finished });
}

/**
 * The store of a new bucket without versions.
 * @param now its clock. The default advances from {@link NOW}: the index tells a replaced object by its time.
 */
export function emptyStore(now?: () => Date): MemoryStore {
  let time = NOW.getTime();
  return new MemoryStore(new Bucket({ now: () => now?.().getTime() ?? (time += 1) }));
}

/** A store that received these backups when they were made. */
export function storeWith(...backups: BackupManifest[]): MemoryStore {
  const store = emptyStore();
  for (const each of backups) {
    store.bucket.put(each.key, Buffer.from('snap'), each.finished);
    store.bucket.put(manifestKey(each.key), Buffer.from(JSON.stringify(each)), each.finished);
  }
  return store;
}

/**
 * Adds a backup with a valid snapshot that was made `age` milliseconds ago, at a position of the Raft log.
 * @param changes of the manifest; `stored` is when the store received the backup, by default when it was finished
 * @returns its key
 */
export async function addBackup(
  { bucket }: MemoryStore,
  age: number,
  index: number,
  { stored, ...changes }: Partial<BackupManifest> & { readonly stored?: Date } = {},
): Promise<string> {
  const snapshot = Buffer.concat([...pack(snapshotFiles({ stateBytes: 64, index }), 1)]);
  const archive = describeArchive(await verifyStream(Readable.from([snapshot])), 'static');
  const contents = { entries: 64, engines: 0, list: '' };
  const manifest = { ...backup(age), ...archive, contents, ...changes };
  const key = manifest.key.replace(/scheduled-\w+/, `${manifest.kind}-${manifest.cluster.id.slice(0, 8)}`);
  const time = stored ?? manifest.finished;
  bucket.put(key, snapshot, time);
  bucket.put(manifestKey(key), Buffer.from(JSON.stringify({ ...manifest, key })), time);
  return key;
}

/** The keys of the snapshots that a store lists. */
export async function snapshotsIn(store: MemoryStore): Promise<string[]> {
  const keys = await Array.fromAsync(store.list(''), ({ key }) => key);
  return keys.filter((key) => key.endsWith('.snap'));
}

/** The repository in a store, as a new run opens it. It waits only briefly for a listing. */
export function repositoryIn(store: MemoryStore, location = LOCATION): Repository {
  return new Repository(store, () => location, { listingWait: 600 });
}
