/**
 * What the marks and manifests of earlier releases mean. Their executors may still run beside later ones.
 * - 0.1.0 lists no engines, counts cubbyholes, and records no restore.
 * - 0.2.0 names no members, and marks the backups around a restore.
 * - 0.2.0 and 0.3.0 count entries that the server removes by itself.
 */
import { posix } from 'node:path';
import { parseObjectKey } from '../archive/keys.ts';
import type { BackupManifest } from '../archive/manifest.ts';
import { isFromElsewhere, shareAddress } from './addresses.ts';
import type { ListedBackup } from './backup.ts';
import type { Restore } from './history.ts';
import { continues } from './raft-log.ts';
import type { Stored } from './records.ts';
import * as z from 'zod';

/** `.replaced`, `.replacing` and `.revised`, beside the last backup of the data that a restore has replaced. */
export const replacedSchema = z.object({
  /** The backup that was restored. */
  key: z.string(),
  /** ID of the cluster after the restore. */
  clusterId: z.string(),
  /** The servers that received it. */
  addresses: z.array(z.string()).readonly(),
  /** Whether the run saw that the old data is gone. */
  proven: z.boolean(),
  time: z.iso.datetime().optional().catch(undefined),
});

/** See {@link replacedSchema}. */
export type Replaced = z.output<typeof replacedSchema>;

/** The marks beside one backup. */
export interface Marks {
  readonly key: string;
  /** Absent if its manifest cannot be read. */
  readonly backup?: ListedBackup | undefined;
  /** Restores that followed this backup. */
  readonly replaced: readonly Stored<Replaced>[];
  /** `.restored`: this backup was restored. It has no content but its time. */
  readonly restored?: Omit<Stored<never>, 'content'> | undefined;
}

/** The restores of the records, and those that only marks show. */
export function addRestoresOfMarks(recorded: readonly Restore[], marks: readonly Marks[]): Restore[] {
  const isRecorded = (one: Restore): boolean =>
    recorded.some(
      (other) =>
        other.copied === true &&
        isOfSameBackup(one, other) &&
        Number(other.time) >= Number(one.time) &&
        other.takesOver === one.takesOver,
    );
  const known = [...recorded, ...marks.flatMap(restoresAfter).filter((one) => !isRecorded(one))];
  // A move of the bucket changes the time of a mark, so it counts only where nothing else names its backup.
  const restored = marks
    .flatMap(({ key, restored: mark }) =>
      mark ? { record: mark.key, restored: key, received: mark.received, beside: key } : [],
    )
    .filter((one) => !known.some((other) => isOfSameBackup(one, other)));
  return [...known, ...restored];
}

/** A restore was taken as meant if it followed a pre-restore backup, or changed the cluster ID. */
function restoresAfter({ key, backup, replaced }: Marks): Restore[] {
  const {
    time: made = new Date(0),
    kind,
    clusterId: before = '',
  } = backup
    ? { ...backup, time: backup.started, clusterId: backup.cluster.id }
    : (parseObjectKey(key) ?? {});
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
 * Whether a restore of 0.2.0, which has no `--test`, went to other servers than those of a backup.
 * @param own further addresses of those servers: a restore may name only the leader, and a standby sends backups
 */
export function wasTest(
  { addresses }: Restore,
  backup: BackupManifest,
  own: readonly string[] = [],
): boolean {
  return addresses !== undefined && isFromElsewhere(backup, addresses) && !shareAddress(addresses, own);
}

/** Whether the pre-restore backup of such a restore does not fit between two backups of one cluster, and so is of other servers. */
export function interrupts(
  saved: ListedBackup | undefined,
  previous: ListedBackup | undefined,
  next: ListedBackup,
): boolean {
  return (
    saved?.kind === 'pre-restore' &&
    previous !== undefined &&
    continues(previous, next) &&
    !continues(previous, saved)
  );
}

/** Whether 0.1.0 has made a backup. */
export function isLegacy({ contents, legacyContents }: ListedBackup): boolean {
  return contents?.engines === undefined || legacyContents !== undefined;
}

/** Whether reading a backup gives counts that its manifest lacks. One with members has none only if counting has failed. */
export function canBeRecounted(backup: ListedBackup): boolean {
  return backup.contents === undefined ? backup.raft.members === undefined : isLegacy(backup);
}

/** Whether a backup lists its engines, but not what lasts of them. */
export function lacksLastingCounts(backup: ListedBackup): boolean {
  return !isLegacy(backup) && backup.contents?.lasting === undefined;
}

/** Whether a restore counts as having followed a backup, although there is no record: 0.1.0 leaves none. */
export function impliesRestore(backup: ListedBackup): boolean {
  return backup.kind === 'pre-restore' && isLegacy(backup);
}

/** The counts of a backup that can be compared with an older one's. */
export function comparableContents(next: ListedBackup, older: ListedBackup): BackupManifest['contents'] {
  return older.contents?.engines === undefined ? (next.legacyContents ?? next.contents) : next.contents;
}

/** A backup without the counts of 0.1.0, for a command that does not count again: expired cubbyholes would look like a loss. */
export function withoutLegacyCounts(backup: ListedBackup): ListedBackup {
  return backup.contents?.engines === undefined ? { ...backup, contents: undefined } : backup;
}
