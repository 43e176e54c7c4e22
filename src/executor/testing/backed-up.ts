import { Readable } from 'node:stream';
import { manifestKey, objectKey } from '../../archive/keys.ts';
import { type BackupManifest, describeArchive } from '../../archive/manifest.ts';
import { shortId } from '../../archive/short-id.ts';
import { aManifest } from '../../archive/testing/manifest.ts';
import { verifyStream } from '../../archive/verify-stream.ts';
import type { Storage } from '../../reader/testing/storage.ts';
import { LOCATION } from './backups.ts';
import type { Folder } from './folder.ts';

/** Stores a snapshot of a storage as a backup that was made at a time. */
export async function backUp(
  folder: Folder,
  storage: Storage,
  time: Date,
  changes: Partial<BackupManifest> = {},
): Promise<{ readonly key: string; readonly id: string }> {
  const snapshot = storage.snapshot();
  const archive = describeArchive(await verifyStream(Readable.from([snapshot])), 'static');
  const manifest = aManifest({ ...archive, started: time, finished: time, ...changes });
  const key = objectKey({ ...LOCATION, time, kind: manifest.kind, clusterId: manifest.cluster.id });
  folder.put(key, snapshot, time);
  folder.put(manifestKey(key), JSON.stringify({ ...manifest, key }), time);
  return { key, id: shortId(key) };
}
