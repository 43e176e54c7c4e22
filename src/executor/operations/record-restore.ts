import { clusterPrefix, parseObjectKey, type BackupLocation } from '../../snapshot/keys.ts';
import type { BackupManifest } from '../../snapshot/manifest.ts';
import type { RestoreRecord } from '../../snapshot/restores.ts';
import type { ObjectStore } from '../../stores/store.ts';
import { readManifest } from '../repository/manifest-io.ts';
import { sidecarKey } from '../repository/sidecars.ts';

/** The cluster whose data a restore has replaced. */
export interface Replaced {
  readonly place: BackupLocation;
  readonly origin: string | undefined;
  /** Its ID before the restore. */
  readonly clusterId: string;
  /** When the restore began. */
  readonly time: Date;
}

/**
 * Records a restore next to the last backup of the replaced data, so that retention can distinguish it from a loss. That has to be
 * a pre-restore backup, unless the cluster ID has changed: other backups are not kept for long.
 */
export async function recordRestore(
  store: ObjectStore,
  replaced: Replaced,
  record: RestoreRecord,
  signal: AbortSignal,
): Promise<void> {
  const last = await lastBackupOf(store, replaced, signal);
  if (last === undefined || (last.kind !== 'pre-restore' && record.clusterId === replaced.clusterId)) return;
  const key = sidecarKey({ key: last.key, kind: 'replaced' });
  // An earlier restore has followed the same backup. Its record may name other data than the cluster has.
  if ((await store.head(key, signal)) !== undefined) await store.delete(key, signal);
  await store.putNew(key, Buffer.from(`${JSON.stringify(record)}\n`), signal);
}

async function lastBackupOf(
  store: ObjectStore,
  { place, origin, clusterId, time }: Replaced,
  signal: AbortSignal,
): Promise<BackupManifest | undefined> {
  const keys: string[] = [];
  for await (const { key } of store.list(clusterPrefix(place), signal)) {
    const parts = parseObjectKey(key);
    if (parts !== undefined && clusterId.startsWith(parts.clusterId) && parts.time <= time) keys.push(key);
  }
  for (const key of keys.sort().reverse()) {
    const manifest = await readManifest(store, key, signal);
    if (manifest !== undefined && manifest.origin === origin) return manifest;
  }
  return undefined;
}
