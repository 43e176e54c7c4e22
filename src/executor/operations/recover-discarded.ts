import { posix } from 'node:path';
import { backupName } from '../../history/acceptance.ts';
import { parseObjectKey } from '../../snapshot/keys.ts';
import { isFromElsewhere, restoresSince, type RestoreRecord } from '../../history/restores.ts';
import type { ListedBackup } from '../../history/backup.ts';
import { byFinish } from '../../history/latest.ts';

/** A restore that has discarded the data of a backup. */
export interface Rollback {
  /** Key of the restored backup, or the path of its file. */
  readonly key: string;
  /** Both have the values from before this time. Absent unless the discarded backup is known to continue from the restored one. */
  readonly sharedUntil?: Date | undefined;
}

/** The restore that has discarded the data of a backup, however many backups have followed. */
export function rollbackOf(backups: readonly ListedBackup[], key: string): Rollback | undefined {
  const ordered = backups.toSorted(byFinish);
  const backup = ordered.find((each) => each.key === key);
  if (backup === undefined) return undefined;
  const isOwn = ({ addresses }: RestoreRecord): boolean => !isFromElsewhere(backup, addresses);
  const later = restoresSince(ordered, ordered.indexOf(backup)).filter(isOwn);
  const record = discarding(ordered, key, later);
  if (record === undefined) return undefined;
  const restored = keyBeside(ordered, key, record);
  if (restored === undefined) return { key: record.key };
  const between = since(ordered, restored).filter((each) => isOwn(each) && !later.includes(each));
  const continues = discarding(ordered, restored, between) === undefined;
  return { key: restored, sharedUntil: continues ? parseObjectKey(restored)?.time : undefined };
}

/** The restore that has discarded a backup. A restore of a newer backup returns to that one's history, so only those before it count. */
function discarding(
  ordered: readonly ListedBackup[],
  key: string,
  records: readonly RestoreRecord[],
): RestoreRecord | undefined {
  const last = records.at(-1);
  if (last === undefined) return undefined;
  const restored = keyBeside(ordered, key, last);
  if (restored === undefined || backupName(restored) < backupName(key)) return last;
  const undone = new Set([last, ...since(ordered, restored)]);
  const rest = records.filter((each) => !undone.has(each));
  return discarding(ordered, key, rest);
}

/** The restores after a backup, which retention may have deleted. */
function since(ordered: readonly ListedBackup[], key: string): RestoreRecord[] {
  const at = ordered.findIndex((each) => backupName(each.key) >= backupName(key));
  return at === -1 ? [] : restoresSince(ordered, at);
}

/** The key of a restored backup in the location of `key`. The name of any other file or backup says nothing about its data. */
function keyBeside(ordered: readonly ListedBackup[], key: string, record: RestoreRecord): string | undefined {
  const listed = ordered.find((each) => posix.basename(each.key) === posix.basename(record.key));
  if (listed !== undefined) return listed.key;
  const isHere = posix.dirname(backupName(record.key)) === posix.dirname(backupName(key));
  return isHere && parseObjectKey(record.key) !== undefined ? record.key : undefined;
}
