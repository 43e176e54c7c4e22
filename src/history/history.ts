/**
 * The types of a cluster's history (backups, restores, acceptances and breaks), and the rules that place a restore
 * among the backups. docs/contributing/architecture.md has a glossary and a worked example.
 */
import { posix } from 'node:path';
import type { ListedBackup } from './backup.ts';
import { isOriginalUpload } from './order.ts';
/** The values of {@link Break.kind}. Marks in the bucket store them, so they must not be renamed. */
export const BREAK_KINDS = ['OtherCluster', 'OtherServers', 'LogWentBack', 'SharedFolder', 'EntriesLost'] as const;

/** A point in the history after which the backups may lack data that an earlier backup has. */
export interface Break {
  /**
   * What has happened. `EntriesLost` is a content break, and the other kinds are identity breaks.
   * - `OtherCluster`: OpenBao's cluster ID has changed.
   * - `OtherServers`: the cluster ID is the same, but the backups come from different Raft logs.
   * - `LogWentBack`: the Raft index has fallen.
   * - `SharedFolder`: another cluster backs up into the same folder.
   * - `EntriesLost`: an engine or the data as a whole has halved, or something that has an ID is gone.
   */
  readonly kind: (typeof BREAK_KINDS)[number];
  /** A sentence for people that names an affected backup, what it lacks, and the last good backup. */
  readonly message: string;
  /** What the later backups lack, as a noun phrase: `the KV 2 engine with 10 secrets (UUID eb33d05a)`. */
  readonly lacks: string;
  /**
   * The key of the last good backup, which is the last one before the break. After a slow loss, a later backup has
   * newer values, so advice begins with {@link newestWithData}.
   */
  readonly lastGood: string;
  /** The key of the first backup after the break. Absent if only an unreadable mark shows the break. */
  readonly firstBad?: string | undefined;
  /** Whether the break concerns the whole cluster. Retention then keeps all backups, since any may be the good one. */
  readonly keepsAll: boolean;
  /**
   * The keys of the backups that have the lost data, oldest first. Each of them gets a mark, which keeps the break open
   * whatever else is deleted.
   */
  readonly withData: readonly string[];
  /** The key of the last backup that still shows the loss. It stays during an alarm, whose message names it. */
  readonly evidence?: string | undefined;
  /** The engine, auth method or namespace that has lost data. `hasVanished` is true if it is known to be gone. */
  readonly engine?: { readonly id: string; readonly hasVanished: boolean } | undefined;
  /**
   * Set if the break is not reported, because a restore has ended it: the key of the backup that shows this. The break
   * still keeps its backups for a period from there.
   */
  readonly endedAt?: string | undefined;
  /** Set if the break raises no alarm. */
  readonly kept?: { readonly since: string; readonly start: Date; readonly until: Date } | undefined;
  /** Set with `kept`: until when its newest backup stays, for this or any other loss. */
  readonly staysUntil?: Date | undefined;
  /** Set for a loss that raises no alarm: of an auth method, a namespace, or only old versions of secrets. */
  readonly isQuiet?: boolean | undefined;
  /** Set if the break was read from a mark. */
  readonly isMarked?: boolean;
  /**
   * Set if only a mark shows the break, and the marked backup has vanished. The break is reported, but there is no
   * backup to keep or to choose.
   */
  readonly isGone?: boolean;
  /**
   * Set if `lastGood` has an earlier origin and another cluster ID. Retention never deletes such backups, so the break
   * causes no hold.
   */
  readonly isOfPredecessor?: boolean;
}

/** Returns the key of the newest backup that has any of the data that a break has lost. */
export function newestWithData({ withData, lastGood }: Break): string {
  return withData.at(-1) ?? lastGood;
}

/** Sorts the breaks that concern the whole cluster before the others. */
export function byScope(a: Break, b: Break): number {
  return Number(b.keepsAll) - Number(a.keepsAll);
}

/** The fields of a break that the mark `.keep` stores. */
export interface StoredBreak extends Pick<Break, 'kind' | 'firstBad' | 'keepsAll' | 'engine'> {
  /** {@link Break.isQuiet}, under the name that stored marks have for it. */
  readonly isOfOldVersions?: boolean | undefined;
}

/** Returns what the mark `.keep` stores of a break. */
export function toStoredBreak({ kind, firstBad, keepsAll, engine, isQuiet }: Break): StoredBreak {
  return { kind, firstBad, keepsAll, engine, isOfOldVersions: isQuiet };
}

/** A restore that has, or may have, replaced the cluster's data. */
export interface Restore {
  /** The key of the record or mark that shows the restore. */
  readonly record: string;
  /** The key of the restored backup, or the path of its file. Absent if the record cannot be read. */
  readonly restored?: string | undefined;
  /** The checksum of the restored snapshot, which identifies the backup under any name. */
  readonly sha256?: string | undefined;
  /** When the restore ended, or when it began if no end is recorded. Absent if only the store's time is known. */
  readonly time?: Date | undefined;
  /** When the store received the record, by the store's clock. */
  readonly received: Date;
  readonly origin?: string | undefined;
  /**
   * Whether the restored servers continue the cluster. This counts only once the restore is confirmed, by `clusterId`
   * or by the next backup.
   */
  readonly takesOver?: boolean | undefined;
  /**
   * The file name of the pre-restore backup from which the take-over was inferred, if the user did not state it. Such a
   * take-over applies only to the servers of that backup.
   */
  readonly shownBy?: string | undefined;
  /**
   * The cluster ID after the restore. Set only if the run saw that the old data is gone, which confirms the restore.
   */
  readonly clusterId?: string | undefined;
  /** The addresses that the snapshot was sent to, if they are known. */
  readonly servers?: readonly string[] | undefined;
  /**
   * The leader that received the snapshot. It shows later whether a backup comes from the restored servers, and has the
   * restored data.
   */
  readonly target?: Recipient | undefined;
  /** Takes the place of `servers` if the restore may have been a test. It then counts only for these servers. */
  readonly addresses?: readonly string[] | undefined;
  /** Whether the record was copied from another store. */
  readonly copied?: boolean | undefined;
  /** Set if the restore has no record: the key of the backup whose deletion would leave no trace of the restore. */
  readonly beside?: string | undefined;
}

/** A restore of a part of the data. It is never taken for a whole one, and so casts no doubt on `latest`. */
export interface PartialRestore extends Pick<
  Restore,
  'record' | 'restored' | 'sha256' | 'time' | 'received' | 'copied'
> {
  /** The addresses that the snapshot was sent to. */
  readonly servers: readonly string[];
  /** The address of their leader as a member of Raft. */
  readonly raftAddress?: string | undefined;
  /** The short IDs of the engines, auth methods and namespaces. */
  readonly engines: readonly string[];
}

/** The leader that a restore was sent to. */
interface Recipient {
  /** The cluster ID that the leader had before the restore. */
  readonly clusterId?: string | undefined;
  /** The leader's address as a member of Raft. */
  readonly raftAddress?: string | undefined;
  /** The Raft index of the restored snapshot. The leader's log continues after this index. */
  readonly raftIndex: number;
}

/** A backup whose data a person has declared right. No break before that backup is open. */
export interface Acceptance {
  readonly key: string;
  readonly origin?: string | undefined;
}

/** The mark `.keep`, which stands beside the last good backup of a break. */
export interface BreakMark {
  readonly key: string;
  /** The breaks that the mark stores. Absent if it cannot be read. */
  readonly breaks?: readonly StoredBreak[] | undefined;
  /** Whether the snapshot of the marked backup is gone. */
  readonly isOrphan?: boolean;
}

/** The date until which a backup stays after a loss. Only `key` and `until` are known if its record cannot be read. */
export interface LossPeriod {
  readonly key: string;
  readonly until: Date;
  /** The ID of the engine, or else the kind of the break. */
  readonly subject?: string | undefined;
  /** The key of the backup with which the period began, and that backup's time. */
  readonly since?: string | undefined;
  readonly start?: Date | undefined;
  /** Set if a restore has ended a marked break: the key of its first bad backup. */
  readonly ends?: string | undefined;
}

/** What a store has recorded about one cluster, besides its backups. */
export interface Past {
  /** The restores, oldest first. */
  readonly restores: readonly Restore[];
  readonly partialRestores?: readonly PartialRestore[] | undefined;
  readonly acceptances: readonly Acceptance[];
  readonly marks: readonly BreakMark[];
  readonly periods?: readonly LossPeriod[] | undefined;
}

/** A past in which nothing has happened. */
export const EMPTY_PAST: Past = { restores: [], acceptances: [], marks: [] };

/** The backups of a cluster with its recorded past. This is the input of the rules in this folder. */
export interface History extends Past {
  /** The backups, sorted by key, oldest first. */
  readonly backups: readonly ListedBackup[];
}

/** The amount by which a store may round its times. */
const ROUNDING_MS = 1_000;

/** Limits a time to the moment at which the store received the object. This corrects a clock that was ahead. */
const capped = (time: Date, received: Date): number => Math.min(time.getTime(), received.getTime() + ROUNDING_MS);

/** Returns when a restore happened, in milliseconds since 1970. */
export function timeOfRestore({ time, received }: Restore): number {
  return capped(time ?? received, received);
}

/** Returns when a backup began, in milliseconds since 1970 that can be compared with {@link timeOfRestore}. */
export function startOfBackup({ started, stored = started }: ListedBackup): number {
  return capped(started, stored);
}

/**
 * Whether a restore came after the start of a backup, by their own times or by the store's clock. Such a backup does
 * not show the result of the restore.
 */
export function isAfter(restore: Restore, backup: ListedBackup): boolean {
  const { finished, stored = finished, firstStored } = backup;
  const delay = restore.received.getTime() - stored.getTime();
  if (restore.time === undefined) return delay > 0;
  const isComparable = firstStored === undefined && restore.copied !== true && isOriginalUpload(finished, stored);
  return timeOfRestore(restore) >= startOfBackup(backup) || (isComparable && delay > ROUNDING_MS);
}

/**
 * Returns the restores that came after a backup, or all restores if there is no backup. Every one of them counts, not
 * just the last, because the last may have been a test.
 */
export function openRestores({ restores }: Pick<History, 'restores'>, backup: ListedBackup | undefined): Restore[] {
  return restores.filter((restore) => backup === undefined || isAfter(restore, backup));
}

/**
 * Returns the key that a restored backup has among these backups, or else the key in the record. It searches by file
 * name and then by checksum, because a copy has another prefix, and a file can have any name.
 */
export function restoredKey(
  backups: readonly { readonly key: string; readonly sha256?: string }[],
  { restored, sha256 }: Restore,
): string | undefined {
  if (restored === undefined) return undefined;
  const name = posix.basename(restored);
  const named = backups.find(({ key }) => posix.basename(key) === name);
  return (named ?? backups.findLast((backup) => sha256 !== undefined && backup.sha256 === sha256))?.key ?? restored;
}

/**
 * Returns the keys of the backups that were restored after `backup`, as they are named in `among`. Until the next
 * backup is made, these may be the only ones with the live data.
 */
export function restoredSince(
  history: Pick<History, 'restores'>,
  backup: ListedBackup | undefined,
  among: Parameters<typeof restoredKey>[0],
): Set<string> {
  return new Set(openRestores(history, backup).flatMap((restore) => restoredKey(among, restore) ?? []));
}
