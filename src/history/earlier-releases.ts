/**
 * Interprets the marks and manifests that earlier releases have stored.
 * - 0.1.0 lists no engines, counts the entries of cubbyholes, and records no restore.
 * - 0.2.0 names no Raft members, and records a restore by marks beside the backups involved.
 * - 0.2.0 and 0.3.0 count entries that the server removes by itself.
 * - Up to 0.4.0, private keys and identities are not counted separately, and the total is not held against its peak.
 * - Up to 0.5.0, no IDs are listed but those of engines, and a loss of the total ends when an engine is back.
 */
import { posix } from 'node:path';
import * as z from 'zod';
import { parseObjectKey } from '../archive/keys.ts';
import type { BackupManifest } from '../archive/manifest.ts';
import { isFromElsewhere, shareAddress } from './addresses.ts';
import type { ListedBackup } from './backup.ts';
import type { Restore } from './history.ts';
import { continues } from './raft-log.ts';
import type { StoredRecord } from './records.ts';

/**
 * The marks `.replaced`, `.replacing` and `.revised`, by which 0.2.0 records a restore. They stand beside the last
 * backup of the data that the restore has replaced.
 */
export const replacedSchema = z.object({
  /** The key of the backup that was restored. */
  key: z.string(),
  /** The cluster ID after the restore. */
  clusterId: z.string(),
  /** The addresses of the servers that received the snapshot. */
  addresses: z.array(z.string()).readonly(),
  /** Whether the run saw that the old data is gone. */
  proven: z.boolean(),
  time: z.iso.datetime().optional().catch(undefined),
});

/** The content of a mark of a restore. See {@link replacedSchema}. */
export type Replaced = z.output<typeof replacedSchema>;

/** The marks of restores that stand beside one backup. */
export interface Marks {
  readonly key: string;
  /** The marked backup. Absent if its manifest cannot be read. */
  readonly backup?: ListedBackup | undefined;
  /** The marks of the restores that followed this backup. */
  readonly replaced: readonly StoredRecord<Replaced>[];
  /**
   * The mark `.restored`, which says that this backup was restored. Only the time at which the store received it
   * counts.
   */
  readonly restored?: Omit<StoredRecord<never>, 'content'> | undefined;
}

/** Returns the recorded restores, and in addition the restores that only marks show. */
export function addRestoresOfMarks(recorded: readonly Restore[], marks: readonly Marks[]): Restore[] {
  const isRecorded = (marked: Restore): boolean =>
    recorded.some(
      (other) =>
        other.copied === true &&
        isOfSameBackup(marked, other) &&
        Number(other.time) >= Number(marked.time) &&
        other.takesOver === marked.takesOver,
    );
  const known = [...recorded, ...marks.flatMap(restoresAfter).filter((marked) => !isRecorded(marked))];
  // A mark `.restored` counts only if no other restore names its backup, because a move of the bucket changes its time.
  const restored = marks
    .flatMap(({ key, restored: mark }) =>
      mark ? { record: mark.key, restored: key, received: mark.received, beside: key } : [],
    )
    .filter((marked) => !known.some((other) => isOfSameBackup(marked, other)));
  return [...known, ...restored];
}

/**
 * Converts the marks beside a backup into the restores that followed it. A confirmed restore counts as a take-over if
 * it followed a pre-restore backup or changed the cluster ID, since 0.2.0 took such a restore as intended.
 */
function restoresAfter({ key, backup, replaced }: Marks): Restore[] {
  const {
    time: made = new Date(0),
    kind,
    clusterId: before = '',
  } = backup ? { ...backup, time: backup.started, clusterId: backup.cluster.id } : (parseObjectKey(key) ?? {});
  return replaced.map(({ key: record, content, received }) => {
    const { key: restored, clusterId = before, addresses, proven = false } = content ?? {};
    const time = new Date(Math.max(made.getTime(), Date.parse(content?.time ?? '') || 0));
    const takesOver = proven && (kind === 'pre-restore' || !clusterId.startsWith(before));
    return {
      record,
      restored,
      time,
      received,
      origin: backup?.origin,
      takesOver,
      clusterId,
      addresses,
      beside: key,
    };
  });
}

function isOfSameBackup({ restored: one }: Restore, { restored: other }: Restore): boolean {
  return one !== undefined && other !== undefined && posix.basename(one) === posix.basename(other);
}

/**
 * Whether a restore by 0.2.0 was a test, because it went to other servers than those that made a backup. That release
 * has no `--test`.
 * @param own further addresses of the backup's servers. A restore may name only the leader, while a standby sends the
 *   backups.
 */
export function wasTest({ addresses }: Restore, backup: BackupManifest, own: readonly string[] = []): boolean {
  return addresses !== undefined && isFromElsewhere(backup, addresses) && !shareAddress(addresses, own);
}

/**
 * Whether `saved`, the pre-restore backup of a restore by 0.2.0, comes from other servers. It does if `next` continues
 * `previous`, while `saved` does not.
 */
export function interrupts(
  saved: ListedBackup | undefined,
  previous: ListedBackup | undefined,
  next: ListedBackup,
): boolean {
  return (
    saved?.kind === 'pre-restore' && previous !== undefined && continues(previous, next) && !continues(previous, saved)
  );
}

/** Whether a backup was made by 0.1.0. */
export function isLegacy({ contents, legacyContents }: ListedBackup): boolean {
  return contents?.engines === undefined || legacyContents !== undefined;
}

/**
 * Whether reading a backup's snapshot would give counts that its manifest lacks. A manifest that names members but has
 * no counts does not qualify, because counting its snapshot has already failed.
 */
export function canBeRecounted(backup: ListedBackup): boolean {
  return backup.contents === undefined ? backup.raft.members === undefined : isLegacy(backup);
}

/** Whether a backup lists its engines but has no lasting counts, as those of 0.2.0 and 0.3.0 do. */
export function lacksLastingCounts(backup: ListedBackup): boolean {
  return !isLegacy(backup) && backup.contents?.lasting === undefined;
}

/** Whether a backup was counted by 0.5.0 or later. The rules that came with that release compare only such backups. */
export function hasSeparateCounts({ contents }: ListedBackup): boolean {
  return contents?.separate !== undefined;
}

/** Whether a backup was made by 0.6.0 or later, and so lists its auth methods, namespaces and keys. */
export function listsIds({ contents }: ListedBackup): boolean {
  return contents?.ids !== undefined;
}

/**
 * Whether a restore is assumed to have followed a backup. That is so for a pre-restore backup of 0.1.0, which leaves no
 * record of its restores.
 */
export function impliesRestore(backup: ListedBackup): boolean {
  return backup.kind === 'pre-restore' && isLegacy(backup);
}

/**
 * Returns the counts of `next` that can be compared with those of `older`. If `older` has only the counts of 0.1.0,
 * these are the counts that 0.1.0 gave `next`, where it has them.
 */
export function comparableContents(next: ListedBackup, older: ListedBackup): BackupManifest['contents'] {
  return older.contents?.engines === undefined ? (next.legacyContents ?? next.contents) : next.contents;
}

/**
 * Returns a backup without the counts that 0.1.0 gave it. This is for commands that do not count the snapshot again, to
 * which expired cubbyholes would look like a loss.
 */
export function withoutLegacyCounts(backup: ListedBackup): ListedBackup {
  return backup.contents?.engines === undefined ? { ...backup, contents: undefined } : backup;
}
