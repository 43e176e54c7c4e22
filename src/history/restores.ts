import { posix } from 'node:path';
import * as z from 'zod';
import { trimSlashes } from '../base/paths.ts';
import { withoutPassword, withPlainScheme } from '../base/urls.ts';
import { SKEW } from './order.ts';
import type { BackupManifest } from '../snapshot/manifest.ts';

/** What `restore` writes next to the last backup of the data that it has replaced. */
export const restoreRecordSchema = z.object({
  /** The backup that was restored. */
  key: z.string(),
  raftIndex: z.int(),
  /** ID of the cluster after the restore. */
  clusterId: z.string(),
  /** The servers that received it. */
  addresses: z.array(z.string()).readonly(),
  /** Whether the run saw that the old data is gone. */
  proven: z.boolean(),
  /** Set if it followed another restore into these servers, with no ordinary backup between the two. */
  repeated: z.boolean().optional(),
  /** When it began, in ISO 8601. A backup and its copy can each get the record of another restore. */
  time: z.iso.datetime().optional().catch(undefined),
});

/** Evidence that a restore happened. */
export type RestoreRecord = z.output<typeof restoreRecordSchema>;

/** Whether one record takes the place of another of the same backup. It does unless their times contradict that. */
export function supersedes(one: RestoreRecord, other: RestoreRecord | undefined): boolean {
  if (one.time === undefined || other?.time === undefined) return true;
  const later = Date.parse(one.time) - Date.parse(other.time);
  return later === 0 ? one.proven || !other.proven : later > 0;
}

/** Whether two restores went to the same cluster, as far as their addresses show. */
export function sharesServer(one: RestoreRecord, other: RestoreRecord | undefined): boolean {
  return one.addresses.some((address) => other?.addresses.includes(address) === true);
}

/** A manifest, with what was learned about its backup later. */
export type KnownBackup = BackupManifest & {
  /** The restore that followed it. */
  readonly replacedBy?: RestoreRecord | undefined;
  /** The counts in a manifest of an earlier release, if `contents` was counted again from the snapshot. */
  readonly legacyContents?: BackupManifest['contents'];
};

/** A backup, and when the store received it. */
type ReceivedBackup = KnownBackup & { readonly stored?: Date | undefined };

/**
 * The restores that followed the backup at a position, in the order in which they happened. One without a backup of its own is recorded
 * beside the last backup that its store had, and a copy can get later backups from the other store.
 * @param history oldest first. `stored` is when the store received a backup, which corrects a clock that was ahead.
 */
export function restoresSince(history: readonly ReceivedBackup[], position: number): RestoreRecord[] {
  const dated = history.map((backup, at) => {
    const { finished, stored = finished, replacedBy: record } = backup;
    const made = Math.min(finished.getTime(), stored.getTime());
    const delay = record?.time === undefined ? 0 : Date.parse(record.time) - finished.getTime();
    const isMisdated = at < position && followsByStore(backup, history[position]);
    return {
      record,
      at,
      made,
      isMisdated,
      time: (isMisdated ? stored.getTime() : made) + Math.max(delay, 0),
    };
  });
  const since = dated[position]?.made ?? -Infinity;
  return dated
    .filter(
      ({ at, made, time, isMisdated }) => at >= position || isMisdated || (made <= since && since < time),
    )
    .sort((a, b) => a.time - b.time)
    .flatMap(({ record }) => record ?? []);
}

/** Whether both the store's clock and the Raft log put a pre-restore backup after an ordinary one. The restoring machine's clock may be behind. */
function followsByStore(
  { kind, cluster, raft, stored }: ReceivedBackup,
  other: ReceivedBackup | undefined,
): boolean {
  if (stored === undefined || other?.stored === undefined) return false;
  if (kind !== 'pre-restore' || other.kind === 'pre-restore' || cluster.id !== other.cluster.id) return false;
  // The times of a copy of the bucket are those of the copying.
  if (other.stored.getTime() > other.finished.getTime() + SKEW) return false;
  return stored > other.stored && raft.index >= other.raft.index;
}

/** Whether a release made the backup that neither lists engines nor records restores. */
export function isLegacy({ contents, legacyContents }: KnownBackup): boolean {
  return contents?.engines === undefined || legacyContents !== undefined;
}

/** The counts of a backup that can be compared with an older one's: earlier releases include cubbyholes. */
export function comparableContents(next: KnownBackup, older: KnownBackup): BackupManifest['contents'] {
  return older.contents?.engines === undefined ? (next.legacyContents ?? next.contents) : next.contents;
}

/** Whether the data of a backup was replaced on purpose. Earlier releases leave no record, so the kind alone counts. */
export function wasReplaced(backup: KnownBackup): boolean {
  return backup.kind === 'pre-restore' && (backup.replacedBy !== undefined || isLegacy(backup));
}

/** Two backups that follow each other. */
export type Step = Readonly<Record<'previous' | 'next', KnownBackup>>;

/** Whether `good` or an older backup is known to have been restored between two backups, into the servers that made the second. */
export function restoresDataOf(good: BackupManifest, { previous, next }: Step): boolean {
  const { replacedBy: record, kind } = previous;
  if (kind !== 'pre-restore' || !record?.proven || record.clusterId !== good.cluster.id) return false;
  if (isFromElsewhere(next, record.addresses)) return false;
  return record.raftIndex <= good.raft.index && posix.basename(record.key) <= posix.basename(good.key);
}

/** The URL of the server that sent a backup, if that is known. */
export function serverOf({ source }: BackupManifest): string | undefined {
  return source && urlOf(source.address);
}

/** Whether a backup is known to come from a server that is not among these. A clone of a cluster has the same cluster ID. */
export function isFromElsewhere(backup: BackupManifest, addresses: readonly string[]): boolean {
  const server = serverOf(backup);
  return server !== undefined && !addresses.map(urlOf).includes(server);
}

/** If a restore went into one of a cluster's addresses, it went into all: it may name only the leader, and a standby sends backups. */
export function withAllAddresses(backup: KnownBackup, addresses: readonly string[]): KnownBackup {
  const { replacedBy: record } = backup;
  const own = addresses.map(urlOf);
  if (!record?.addresses.some((address) => own.includes(urlOf(address)))) return backup;
  return { ...backup, replacedBy: { ...record, addresses: [...new Set([...record.addresses, ...own])] } };
}

/**
 * Why the last restore in a history does not count, for people; undefined if it counts, or there is none.
 * @param history oldest first
 */
export function disregardedRestore(history: readonly KnownBackup[]): string | undefined {
  const at = history.findLastIndex(({ kind }) => kind === 'pre-restore');
  const [backup, next] = [history[at], history[at + 1]];
  if (backup === undefined || next === undefined) return undefined;
  const { key, replacedBy: record } = backup;
  if (record === undefined)
    return wasReplaced(backup)
      ? undefined
      : `No restore is recorded after ${key}: it failed, had another origin, or could not write the record`;
  if (isFromElsewhere(next, record.addresses))
    return `The restore after ${key} counts as a test: it went to ${record.addresses.join(', ')}, but backups come from ${serverOf(next) ?? ''}`;
  return record.proven ? undefined : `The restore after ${key} was not confirmed, so it ends no hold`;
}

/** An address without a trailing slash, and without the IP address that follows a name of several servers. */
const urlOf = (address: string): string =>
  trimSlashes(withPlainScheme(withoutPassword(address.split(' ')[0] ?? '')));

/**
 * A history without the pre-restore backups of other servers, such as scratch servers that a backup was restored into.
 * @param history oldest first
 */
export function withoutOtherServers(history: readonly KnownBackup[]): KnownBackup[] {
  const own: KnownBackup[] = [];
  for (const [at, backup] of history.entries()) {
    const previous = own.at(-1);
    const next =
      backup.kind === 'pre-restore'
        ? history.slice(at).find(({ kind }) => kind !== 'pre-restore')
        : undefined;
    if (!previous || !next || !interrupts(backup, { previous, next })) own.push(backup);
  }
  return own;
}

/** Whether the cluster continued from one backup to the next, and the backup between them does not fit. */
function interrupts({ cluster, raft, replacedBy }: KnownBackup, { previous, next }: Step): boolean {
  if (previous.cluster.id !== next.cluster.id) return false;
  if (cluster.id !== previous.cluster.id) return true;
  if (replacedBy && [previous, next].every((each) => isFromElsewhere(each, replacedBy.addresses)))
    return true;
  return raft.index < previous.raft.index && previous.raft.index <= next.raft.index;
}
