import { parseObjectKey } from '../../snapshot/keys.ts';
import type { BackupManifest } from '../../snapshot/manifest.ts';
import type { RestoreRecord } from '../../snapshot/restores.ts';
import type { Repository } from '../repository/repository.ts';

/** The cluster whose data a restore has replaced. */
export interface Replaced {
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
  repository: Repository,
  replaced: Replaced,
  record: RestoreRecord,
  signal: AbortSignal,
): Promise<void> {
  const last = await lastBackupOf(repository, replaced, signal);
  if (last === undefined || (last.kind !== 'pre-restore' && record.clusterId === replaced.clusterId)) return;
  // An earlier restore may have followed the same backup, and its record names other data than the cluster has now.
  await repository.replaceSidecar({ key: last.key, kind: 'replaced' }, JSON.stringify(record), signal);
}

async function lastBackupOf(
  repository: Repository,
  { origin, clusterId, time }: Replaced,
  signal: AbortSignal,
): Promise<BackupManifest | undefined> {
  const matches = (key: string): boolean => {
    const parts = parseObjectKey(key);
    return parts !== undefined && clusterId.startsWith(parts.clusterId) && parts.time <= time;
  };
  for await (const manifest of repository.newestFirst(matches, time, signal)) {
    if (manifest.origin === origin) return manifest;
  }
  return undefined;
}
