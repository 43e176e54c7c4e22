/** What a cluster's history consists of: backups, restores, acceptances and breaks. */
import { posix } from 'node:path';
import type { ListedBackup } from './backup.ts';
import { isFirstHand } from './order.ts';
/** The values of {@link Break.kind}. Marks store them. */
export const BREAK_KINDS = [
  'OtherCluster',
  'OtherServers',
  'LogWentBack',
  'SharedFolder',
  'EntriesLost',
] as const;

/** A point after which the backups may lack data that an earlier one has. */
export interface Break {
  /**
   * - `OtherCluster`: OpenBao's cluster ID has changed.
   * - `OtherServers`: the ID is the same, but the Raft log is another.
   * - `LogWentBack`: the Raft index has fallen.
   * - `SharedFolder`: another cluster backs up into the same folder.
   * - `EntriesLost`: an engine, or the data as a whole, has vanished or halved.
   */
  readonly kind: (typeof BREAK_KINDS)[number];
  /** Names the first affected backup, what it lacks, and the last one before it. */
  readonly message: string;
  /** What the later backups lack, as a noun: `a KV 2 engine with 10 secrets (UUID eb33d05a)`. */
  readonly lacks: string;
  /** Key of the last backup before it. */
  readonly lastGood: string;
  /** Key of the first backup after it; absent if only a mark of an earlier release shows it. */
  readonly firstBad?: string | undefined;
  /** Whether it concerns the whole cluster, so that any older backup may be the good one. */
  readonly keepsAll: boolean;
  /** Keys of the backups that have the data. Each gets a mark, which keeps the break open whatever else is deleted. */
  readonly withData: readonly string[];
  /** Key of the last backup that still shows it. */
  readonly evidence?: string | undefined;
  /** The secrets engine that it is about. `hasVanished` if only a restore can bring that one back. */
  readonly engine?: { readonly id: string; readonly hasVanished: boolean } | undefined;
  /** Set if `keepLostFor` covers it: the key of the backup from which its time runs, and when that ends. */
  readonly kept?: { readonly since: string; readonly until: Date };
  /** Set if the counts of what lasts show it. Earlier releases find a loss by all entries, also by those that expire. */
  readonly isOfLasting?: boolean | undefined;
  /** Set if only a mark shows it, whose backup has vanished. It is reported, but there is nothing to keep or to choose. */
  readonly isGone?: boolean;
  /** Set if `lastGood` is of an earlier origin and cluster ID. Retention never deletes those, so it has nothing to hold. */
  readonly isOfPredecessor?: boolean;
}

/** Sorts the breaks that concern the whole cluster before the others. */
export function byScope(a: Break, b: Break): number {
  return Number(b.keepsAll) - Number(a.keepsAll);
}

/** What the mark `.keep` has of a break. */
export type StoredBreak = Pick<Break, 'kind' | 'firstBad' | 'keepsAll' | 'engine' | 'isOfLasting'>;

/** A restore that has, or may have, replaced the cluster's data. */
export interface Restore {
  /** Key of the record or mark that shows it. */
  readonly record: string;
  /** Key of the restored backup, or the path of its file; absent if the record cannot be read. */
  readonly restored?: string | undefined;
  readonly sha256?: string | undefined;
  /** When it ended, or else began. Absent if only the store's time is known. */
  readonly time?: Date | undefined;
  /** When the store received the record, by its own clock. */
  readonly received: Date;
  readonly origin?: string | undefined;
  /** Whether its servers continue the cluster. That counts once `clusterId` confirms the restore. */
  readonly takesOver?: boolean | undefined;
  /** If the take-over was not stated: the name of the pre-restore backup that shows it. It holds only for that backup's servers. */
  readonly shownBy?: string | undefined;
  /** ID of the cluster afterwards, if the run saw that the old data is gone. */
  readonly clusterId?: string | undefined;
  /** The addresses that it was sent to. Absent in a record of 0.3.0. */
  readonly servers?: readonly string[] | undefined;
  /** What shows later whether a backup is of those servers, and has the restored data. Absent in a record of 0.3.0. */
  readonly target?: Recipient | undefined;
  /** For the mark of an earlier release: the servers that received it. */
  readonly addresses?: readonly string[] | undefined;
  /** Whether the record came from another store. */
  readonly copied?: boolean | undefined;
  /** For the mark of an earlier release: key of the backup that it goes with. */
  readonly beside?: string | undefined;
}

/** The leader that a restore was sent to. */
interface Recipient {
  /** The ID that its cluster had before. */
  readonly clusterId?: string | undefined;
  /** Its address as a member of Raft. */
  readonly raftAddress?: string | undefined;
  /** The index of the snapshot. Its log continues after that. */
  readonly raftIndex: number;
}

/** A backup that a person has declared right. No break before it is open. */
export interface Acceptance {
  readonly key: string;
  readonly origin?: string | undefined;
}

/** The mark `.keep`, beside the last backup before a break. */
export interface BreakMark {
  readonly key: string;
  /** Absent in a mark of an earlier release, and in one that cannot be read. */
  readonly breaks?: readonly StoredBreak[] | undefined;
  /** Whether the snapshot of that backup is gone. */
  readonly isOrphan?: boolean;
}

/** What a store shows of one cluster besides its backups. */
export interface Past {
  /** Oldest first. */
  readonly restores: readonly Restore[];
  readonly acceptances: readonly Acceptance[];
  readonly marks: readonly BreakMark[];
}

/** A past in which nothing has happened. */
export const EMPTY_PAST: Past = { restores: [], acceptances: [], marks: [] };

/** All that the rules in this folder judge by. */
export interface History extends Past {
  /** The oldest key comes first. */
  readonly backups: readonly ListedBackup[];
}

/** Milliseconds by which stores round their times. */
const ROUNDING = 1_000;

/** Nothing happened after the store received it. This corrects a clock that was ahead. */
const capped = (time: Date, received: Date): number =>
  Math.min(time.getTime(), received.getTime() + ROUNDING);

/** When a restore happened, in milliseconds since 1970. */
export function timeOfRestore({ time, received }: Restore): number {
  return capped(time ?? received, received);
}

/** When a backup began, on the scale of {@link timeOfRestore}. */
export function startOfBackup({ started, stored = started }: ListedBackup): number {
  return capped(started, stored);
}

/** Whether a restore came after the start of a backup, by their own times or by the store's. The backup then says nothing of its result. */
export function isAfter(restore: Restore, backup: ListedBackup): boolean {
  const { finished, stored = finished, firstStored } = backup;
  const delay = restore.received.getTime() - stored.getTime();
  if (restore.time === undefined) return delay > 0;
  const isComparable = firstStored === undefined && restore.copied !== true && isFirstHand(finished, stored);
  return timeOfRestore(restore) >= startOfBackup(backup) || (isComparable && delay > ROUNDING);
}

/** The restores that a backup has not closed; all without one. Each counts, since a later one may have been a test. */
export function openRestores(
  { restores }: Pick<History, 'restores'>,
  backup: ListedBackup | undefined,
): Restore[] {
  return restores.filter((restore) => backup === undefined || isAfter(restore, backup));
}

/** The key that the backup of a restore has here, by its name or else by its bytes: a copy has another prefix, and a file any name. */
export function restoredKey(
  backups: readonly { readonly key: string; readonly sha256?: string }[],
  { restored, sha256 }: Restore,
): string | undefined {
  if (restored === undefined) return undefined;
  const name = posix.basename(restored);
  const named = backups.find(({ key }) => posix.basename(key) === name);
  return (
    (named ?? backups.findLast((each) => sha256 !== undefined && each.sha256 === sha256))?.key ?? restored
  );
}

/** Keys of those of these backups that were restored since one of the history. Until the next, no other may have the live data. */
export function restoredSince(
  history: Pick<History, 'restores'>,
  backup: ListedBackup | undefined,
  among: Parameters<typeof restoredKey>[0],
): Set<string> {
  return new Set(openRestores(history, backup).flatMap((restore) => restoredKey(among, restore) ?? []));
}
