import { manifestKey, objectKey } from '../../snapshot/keys.ts';
import type { BackupManifest } from '../../snapshot/manifest.ts';
import { aManifest } from '../../snapshot/testing/manifest.ts';
import { MemoryStore } from '../../stores/testing/memory-store.ts';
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
  const [started, finished] = [ago(age), ago(age)];
  const key = objectKey({ ...LOCATION, time: started, kind, clusterId: cluster.id });
  return aManifest({ key, bytes: 4, started, finished });
}

/** A store that received these backups when they were made. */
export function storeWith(...backups: BackupManifest[]): MemoryStore {
  const store = new MemoryStore();
  for (const each of backups) {
    store.set(each.key, Buffer.from('snap'), each.finished);
    store.set(manifestKey(each.key), Buffer.from(JSON.stringify(each)), each.finished);
  }
  return store;
}

/** The repository in a store, as a new run opens it. */
export function repositoryIn(store: MemoryStore, location = LOCATION): Repository {
  return new Repository(store, () => location);
}
