import { parseObjectKey } from '../../snapshot/keys.ts';
import type { BackupManifest } from '../../snapshot/manifest.ts';
import { isFromElsewhere, serverOf, type RestoreRecord } from '../../snapshot/restores.ts';
import type { Repository } from '../repository/repository.ts';

/** The cluster whose data a restore has replaced. */
export interface Replaced {
  readonly origin: string | undefined;
  /** Its ID before the restore. */
  readonly clusterId: string;
  /** When the restore began. */
  readonly time: Date;
  /** Whether the cluster is not back yet. That record has its own name, since some stores never let an object be replaced. */
  readonly isPending?: boolean;
}

/** What {@link recordRestore} did. */
export interface Recorded {
  /** Key of the backup that has the record. Absent if none was written. */
  readonly key?: string;
  /** Of a pending record: whether an earlier restore followed that backup, which so lacks the data that is replaced now. */
  readonly isStale?: boolean;
  /** Why retention may mistake the restore for a loss. */
  readonly problem?: string;
}

/**
 * Records a restore next to the last backup of the replaced data, so that retention can distinguish it from a loss. That has to be
 * a pre-restore backup, unless the cluster ID has changed: other backups are not kept for long. If the replaced data was itself
 * restored into a rebuilt cluster, and has no backup since, the new record takes the place of that one.
 */
export async function recordRestore(
  repository: Repository,
  replaced: Replaced,
  record: RestoreRecord,
  signal: AbortSignal,
): Promise<Recorded> {
  const backups = backupsOf(repository, replaced, signal);
  const { value: last } = await backups.next();
  if (last === undefined) return { problem: notRecorded(repository, replaced, last) };
  const isKept = last.kind === 'pre-restore' || record.clusterId !== replaced.clusterId;
  const key = isKept ? last.key : await findEarlierRecord(repository, { last, replaced, record }, signal);
  if (key === undefined) return { problem: notRecorded(repository, replaced, last) };
  const { repeated, problem } =
    last.kind === 'pre-restore' ? await lookBack(repository, backups, record, signal) : {};
  const isStale = replaced.isPending === true && (await hasRecord(repository, key, signal));
  const text = JSON.stringify({ ...record, ...(repeated && { repeated }), time: replaced.time });
  // An earlier restore may have followed the same backup, and its record names other data than the cluster has now.
  await repository.replaceSidecar(
    { key, kind: replaced.isPending === true ? 'replacing' : 'replaced' },
    text,
    signal,
  );
  return { key, isStale, ...(problem !== undefined && { problem }) };
}

/** Key of a backup after `last` that has the record of a restore of the same cluster into the same servers. */
async function findEarlierRecord(
  repository: Repository,
  {
    last,
    replaced,
    record,
  }: { readonly last: BackupManifest; readonly replaced: Replaced; readonly record: RestoreRecord },
  signal: AbortSignal,
): Promise<string | undefined> {
  for await (const { key, origin } of repository.newestFirst(
    (each) => each > last.key,
    replaced.time,
    signal,
  )) {
    const earlier = origin === replaced.origin ? await repository.readRestoreRecord(key, signal) : undefined;
    if (earlier?.clusterId !== record.clusterId) continue;
    // A test on other servers must not replace the record of a real restore.
    if (earlier.addresses.some((address) => record.addresses.includes(address))) return key;
  }
  return undefined;
}

/** A failure to read must not prevent the new record. */
async function hasRecord(repository: Repository, key: string, signal: AbortSignal): Promise<boolean> {
  return (await repository.readRestoreRecord(key, signal).catch(() => undefined)) !== undefined;
}

function notRecorded({ prefix }: Repository, { origin }: Replaced, last: BackupManifest | undefined): string {
  const which = origin === undefined ? 'without an origin' : `with the origin ${origin}`;
  return last === undefined
    ? `it is not recorded, since ${prefix} has no backup of the replaced data ${which}. Give restore the same location and --origin as backup`
    : `it is not recorded, since the last backup ${which} is no pre-restore backup`;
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

/** What the backups back to the last ordinary one show: an earlier restore of the same servers, or other addresses. */
async function lookBack(
  repository: Repository,
  older: AsyncIterable<BackupManifest>,
  { addresses }: RestoreRecord,
  signal: AbortSignal,
): Promise<{ readonly repeated?: boolean; readonly problem?: string }> {
  let repeated = false;
  try {
    for await (const backup of older) {
      if (backup.kind === 'pre-restore') {
        const earlier = await repository.readRestoreRecord(backup.key, signal);
        repeated ||= earlier?.addresses.some((address) => addresses.includes(address)) === true;
        continue;
      }
      if (!isFromElsewhere(backup, addresses)) break;
      const problem = `backups come from ${serverOf(backup) ?? ''}, so it counts as a test unless backup is also given ${addresses.join(' or ')}`;
      return { repeated, problem };
    }
  } catch {
    // The record is more important than these details.
    signal.throwIfAborted();
  }
  return { repeated };
}
