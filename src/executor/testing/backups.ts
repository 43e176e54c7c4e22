import { manifestKey, objectKey } from '../../snapshot/keys.ts';
import type { BackupManifest } from '../../snapshot/manifest.ts';
import { aManifest } from '../../snapshot/testing/manifest.ts';
import { MemoryStore } from '../../stores/testing/memory-store.ts';

/** The time that it is in tests. */
export const NOW = new Date('2026-12-18T03:00:00Z');
/** Where the backups are. */
export const LOCATION = { pathPrefix: '', namespace: 'security', cluster: 'prod' };

/** The moment `age` milliseconds before {@link NOW}. */
export const ago = (age: number): Date => new Date(NOW.getTime() - age);

/** What a backup that was made `age` milliseconds ago says of itself. */
export function backup(age: number): BackupManifest {
  const { kind, cluster } = aManifest();
  const [started, finished] = [ago(age), ago(age)];
  const key = objectKey({ ...LOCATION, time: started, kind, clusterId: cluster.id });
  return aManifest({ key, bytes: 4, started, finished });
}

/** A store that took these backups when they were made. */
export function storeWith(...backups: BackupManifest[]): MemoryStore {
  const store = new MemoryStore();
  for (const each of backups) {
    store.set(each.key, Buffer.from('snap'), each.finished);
    store.set(manifestKey(each.key), Buffer.from(JSON.stringify(each)), each.finished);
  }
  return store;
}
