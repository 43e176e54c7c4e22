import { parseObjectKey } from '../../snapshot/keys.ts';
import type { BackupManifest } from '../../snapshot/manifest.ts';
import { isFromElsewhere, serverOf, sharesServer, type RestoreRecord } from '../../history/restores.ts';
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
  readonly problem?: string | undefined;
  /** Whether that backup is of another cluster, since the replaced one has none. */
  readonly isUnrelated?: boolean;
  /** Whether the store is a copy. The first store then has no record. */
  readonly isInCopy?: boolean;
}

type Details = Pick<Recorded, 'problem'> & Pick<RestoreRecord, 'repeated'>;

/**
 * Records a restore next to the last backup of the replaced data, or else next to the newest backup.
 * To excuse a loss, it has to be next to a pre-restore backup, unless the cluster ID has changed.
 */
export async function recordRestore(
  repository: Repository,
  replaced: Replaced,
  record: RestoreRecord,
  signal: AbortSignal,
): Promise<Recorded> {
  const backups = backupsOf(repository, replaced, signal);
  const { value: last } = await backups.next();
  const search = { repository, replaced, record, signal };
  const holder = await holderOf(search, last);
  if (holder === undefined) return { problem: notRecorded(repository, replaced, last) };
  const { key } = holder;
  const { repeated, problem } =
    last?.kind === 'pre-restore'
      ? await lookBack(repository, backups, record, signal)
      : unexcused(holder, record);
  const isStale = replaced.isPending === true && (await hasRecord(repository, key, signal));
  const text = JSON.stringify({ ...record, ...(repeated && { repeated }), time: replaced.time });
  // An earlier restore may have followed the same backup, and its record names other data than the cluster has now.
  await repository.replaceSidecar(
    { key, kind: replaced.isPending === true ? 'replacing' : 'replaced' },
    text,
    signal,
  );
  const isInCopy = await isCopy(repository, replaced, signal);
  return {
    key,
    isStale,
    isUnrelated: last === undefined,
    isInCopy,
    problem,
    ...(await withoutOrigin(search)),
  };
}

/** The advice where the cluster's store does not know of a restore. */
export const BACK_UP_NOW =
  'Make a backup now: until then, latest there may select the replaced data, and retention may delete the restored backup';

/** What a person has to know about the mark of a restore. */
export function warningsOf({ problem, isInCopy }: Recorded): string[] {
  return [
    ...(problem === undefined ? [] : [`retention may mistake this restore for a loss: ${problem}`]),
    ...(isInCopy === true
      ? [`this store is a copy, and the first store has no record of this restore. ${BACK_UP_NOW}`]
      : []),
  ];
}

/** A restore that needs a place for its record. */
interface Search {
  readonly repository: Repository;
  readonly replaced: Replaced;
  readonly record: RestoreRecord;
  readonly signal: AbortSignal;
}

/**
 * The backup that gets the record. Each has only one, and that of a test on other servers must not replace that of a real restore.
 * @param last the last backup with the replaced ID, which a clone has too
 */
async function holderOf(
  search: Search,
  last: BackupManifest | undefined,
): Promise<BackupManifest | undefined> {
  const { repository, replaced, record, signal } = search;
  if (last === undefined || (last.kind !== 'pre-restore' && record.clusterId === replaced.clusterId))
    return newestOfServers(search);
  const earlier = await repository.readRestoreRecord(last.key, signal).catch(() => undefined);
  if (earlier === undefined || sharesServer(earlier, record)) return last;
  return (await isTest(search)) ? newestOfServers(search) : last;
}

/** Whether the last ordinary backup came from other servers than the restore went to. */
async function isTest({ repository, replaced: { origin, time }, record, signal }: Search): Promise<boolean> {
  for await (const backup of backupsOf(repository, { origin, time }, signal))
    if (backup.kind !== 'pre-restore') return isFromElsewhere(backup, record.addresses);
  return false;
}

/** The newest backup of the restored servers, back to the last ordinary one. Tests leave pre-restore backups of other servers. */
async function newestOfServers(search: Search): Promise<BackupManifest | undefined> {
  const { repository, record, signal } = search;
  const { origin, time } = search.replaced;
  let isNewest = true;
  for await (const backup of backupsOf(repository, { origin, time }, signal)) {
    const earlier = await repository.readRestoreRecord(backup.key, signal);
    const isOwn = earlier
      ? sharesServer(earlier, record)
      : !isFromElsewhere(backup, record.addresses) && (isNewest || serverOf(backup) !== undefined);
    if (isOwn) return backup;
    if (backup.kind !== 'pre-restore') break;
    isNewest = false;
  }
  return undefined;
}

/** Whether the last ordinary backup was copied here. */
async function isCopy(
  repository: Repository,
  { origin, time }: Replaced,
  signal: AbortSignal,
): Promise<boolean> {
  try {
    for await (const { kind, firstStored } of backupsOf(repository, { origin, time }, signal))
      if (firstStored !== undefined || kind !== 'pre-restore') return firstStored !== undefined;
  } catch {
    // The record is written already.
  }
  return false;
}

/** A restore without an origin is recorded apart from the backups that have one. The file of a copy often names none. */
async function withoutOrigin(search: Search): Promise<Pick<Recorded, 'problem' | 'isInCopy'>> {
  if (search.replaced.origin !== undefined) return {};
  // The record is written already.
  const last = await lastOfAnyOrigin(search).catch(() => undefined);
  if (last?.origin === undefined) return {};
  return {
    problem: `backups have the origin ${last.origin} and restore was given none, so it counts as a test. Give restore the same --origin as backup`,
    isInCopy: last.firstStored !== undefined,
  };
}

/** The last ordinary backup that has no origin or is from the restored servers, or else the last of all. */
async function lastOfAnyOrigin(search: Search): Promise<BackupManifest | undefined> {
  const { repository, replaced, record, signal } = search;
  const isEarlier = (key: string): boolean => {
    const parts = parseObjectKey(key);
    return parts !== undefined && parts.time <= replaced.time;
  };
  let newest: BackupManifest | undefined;
  for await (const backup of repository.newestFirst(isEarlier, replaced.time, signal)) {
    if (backup.kind === 'pre-restore') continue;
    if (backup.origin === undefined || !isFromElsewhere(backup, record.addresses)) return backup;
    newest ??= backup;
  }
  return newest;
}

function unexcused({ kind, cluster }: BackupManifest, { clusterId }: RestoreRecord): Details {
  const isExcused = kind === 'pre-restore' || cluster.id !== clusterId;
  return isExcused ? {} : { problem: 'the last backup is no pre-restore backup' };
}

/** A failure to read must not prevent the new record. */
async function hasRecord(repository: Repository, key: string, signal: AbortSignal): Promise<boolean> {
  return (await repository.readRestoreRecord(key, signal).catch(() => undefined)) !== undefined;
}

function notRecorded({ prefix }: Repository, { origin }: Replaced, last: BackupManifest | undefined): string {
  const which = origin === undefined ? 'without an origin' : `with the origin ${origin}`;
  return last === undefined
    ? `it is not recorded, since ${prefix} has no backup of the replaced data ${which}. Give restore the same location and --origin as backup`
    : `it is not recorded, since it has no pre-restore backup, and the last backup ${which} is from other servers`;
}

/** The backups of an origin from before the restore, newest first. With an ID, only that cluster's. */
async function* backupsOf(
  repository: Repository,
  { origin, clusterId, time }: Pick<Replaced, 'origin' | 'time'> & { readonly clusterId?: string },
  signal: AbortSignal,
): AsyncGenerator<BackupManifest, undefined> {
  const matches = (key: string): boolean => {
    const parts = parseObjectKey(key);
    return parts !== undefined && clusterId?.startsWith(parts.clusterId) !== false && parts.time <= time;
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
): Promise<Details> {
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
