import { parseObjectKey } from '../../snapshot/keys.ts';
import type { BackupManifest } from '../../snapshot/manifest.ts';
import { restoreRecordSchema, type RestoreRecord } from '../../snapshot/restores.ts';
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
  const backups = backupsOf(repository, replaced, signal);
  const { value: last } = await backups.next();
  if (last === undefined || (last.kind !== 'pre-restore' && record.clusterId === replaced.clusterId)) return;
  const repeated = last.kind === 'pre-restore' && (await followsRestore(repository, backups, record, signal));
  const text = JSON.stringify({ ...record, ...(repeated && { repeated }) });
  // An earlier restore may have followed the same backup, and its record names other data than the cluster has now.
  await repository.replaceSidecar({ key: last.key, kind: 'replaced' }, text, signal);
}

/** The backups of the replaced data, newest first. */
async function* backupsOf(
  repository: Repository,
  { origin, clusterId, time }: Replaced,
  signal: AbortSignal,
): AsyncGenerator<BackupManifest, undefined> {
  const matches = (key: string): boolean => {
    const parts = parseObjectKey(key);
    return parts !== undefined && clusterId.startsWith(parts.clusterId) && parts.time <= time;
  };
  for await (const manifest of repository.newestFirst(matches, time, signal)) {
    if (manifest.origin === origin) yield manifest;
  }
}

/** Whether the same servers were restored before, with no ordinary backup since. If that cannot be read, it counts as no. */
async function followsRestore(
  repository: Repository,
  older: AsyncIterable<BackupManifest>,
  { addresses }: RestoreRecord,
  signal: AbortSignal,
): Promise<boolean> {
  try {
    for await (const { key, kind } of older) {
      if (kind !== 'pre-restore') return false;
      const earlier = await repository.readSidecar({ key, kind: 'replaced' }, restoreRecordSchema, signal);
      if (earlier?.addresses.some((address) => addresses.includes(address))) return true;
    }
  } catch {
    signal.throwIfAborted();
  }
  return false;
}
