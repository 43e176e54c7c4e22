import { posix } from 'node:path';
import { parseObjectKey } from '../../../archive/keys.ts';
import { backupName } from '../../../history/acceptance.ts';
import { wasTest } from '../../../history/addresses.ts';
import type { ListedBackup } from '../../../history/backup.ts';
import { type History, openRestores, type Restore, restoredKey, timeOfRestore } from '../../../history/history.ts';

/** A restore that has discarded the data of a backup. */
export interface Rollback {
  /** Key of the restored backup, or the path of its file. */
  readonly key: string;
  /**
   * The time until which the restored and the discarded backup have the same values. Absent unless the discarded backup
   * is known to continue from the restored one.
   */
  readonly sharedUntil?: Date | undefined;
}

interface Known extends Pick<History, 'restores'> {
  /** The key that the backup of each restore has in this history. */
  readonly restoredKeys: ReadonlyMap<Restore, string | undefined>;
}

/** Finds the restore that has discarded the data of a backup, however many backups have followed. */
export type FindRollback = (key: string) => Rollback | undefined;

/** Prepares a history for being asked about each of its backups. */
export function rollbacksIn({ backups, restores }: Pick<History, 'backups' | 'restores'>): FindRollback {
  const listed = new Map(backups.map((backup) => [backup.key, backup]));
  const restoredKeys = new Map(restores.map((restore) => [restore, restoredKey(backups, restore)]));
  return (key) => {
    const backup = listed.get(key);
    return backup && rollbackOf({ restores, restoredKeys }, backup);
  };
}

function rollbackOf(history: Known, backup: ListedBackup): Rollback | undefined {
  const { key } = backup;
  const own = {
    ...history,
    restores: history.restores.filter((each) => each.restored !== undefined && !wasTest(each, backup)),
  };
  const later = openRestores(own, backup);
  const restore = discarding(own, key, later);
  if (restore === undefined) return undefined;
  const restored = keyBeside(own, key, restore);
  if (restored === undefined) return { key: restore.restored ?? '' };
  const between = since(own, restored).filter((each) => !later.includes(each));
  const continues = discarding(own, restored, between) === undefined;
  return { key: restored, sharedUntil: continues ? parseObjectKey(restored)?.time : undefined };
}

/**
 * The restore that has discarded a backup. A restore of a newer backup returns to that one's history, so only those
 * before it count.
 */
function discarding(history: Known, key: string, restores: readonly Restore[]): Restore | undefined {
  const last = restores.at(-1);
  if (last === undefined) return undefined;
  const restored = keyBeside(history, key, last);
  if (restored === undefined || backupName(restored) < backupName(key)) return last;
  const undone = new Set([last, ...since(history, restored)]);
  return discarding(
    history,
    key,
    restores.filter((each) => !undone.has(each)),
  );
}

/** The restores after a backup, which retention may have deleted. */
function since({ restores }: Known, key: string): Restore[] {
  return restores.filter((each) => timeOfRestore(each) >= (parseObjectKey(key)?.time.getTime() ?? Infinity));
}

/**
 * The key of a restored backup in the location of `key`. The name of any other file or backup says nothing about its
 * data.
 */
function keyBeside({ restoredKeys }: Known, key: string, restore: Restore): string | undefined {
  const restored = restoredKeys.get(restore) ?? '';
  const isHere = posix.dirname(backupName(restored)) === posix.dirname(backupName(key));
  return isHere && parseObjectKey(restored) !== undefined ? restored : undefined;
}
