import type { BackupManifest } from '../archive/manifest.ts';

type RaftPosition = BackupManifest['raft'];

const byLog = (a: RaftPosition, b: RaftPosition): number => a.index - b.index || a.term - b.term;

/**
 * Whether one backup is certainly newer than another: further in the Raft log, and started later.
 *
 * Neither alone can be trusted. Clocks can be set back, and so is the log of a cluster that was restored from an old
 * snapshot: judged by one of them, the backups made since would be deleted first. If the two disagree, both are kept.
 */
export function surpasses(one: BackupManifest, other: BackupManifest): boolean {
  return byLog(one.raft, other.raft) >= 0 && byStart(one, other) > 0;
}

function byStart(a: BackupManifest, b: BackupManifest): number {
  const byKey = Number(a.key > b.key) - Number(a.key < b.key);
  return a.started.getTime() - b.started.getTime() || byLog(a.raft, b.raft) || byKey;
}

/** For each backup, how many of the others {@link surpasses} it. It sorts instead of comparing all pairs. */
export function countSurpassing(backups: readonly BackupManifest[]): Map<BackupManifest, number> {
  const counts = new Map<BackupManifest, number>();
  // Positions of the backups that started later, furthest first. Unless the log went back, this only appends.
  const later: RaftPosition[] = [];
  for (const backup of backups.toSorted((a, b) => byStart(b, a))) {
    const count = countLeading(later, (position) => byLog(position, backup.raft) >= 0);
    counts.set(backup, count);
    later.splice(count, 0, backup.raft);
  }
  return counts;
}

/** Binary search: how many items match, in a list that has all matches at its start. */
export function countLeading<T>(items: readonly T[], matches: (item: T) => boolean): number {
  let [low, high] = [0, items.length];
  while (low < high) {
    const middle = (low + high) >>> 1;
    if (matches(items[middle] as T)) low = middle + 1;
    else high = middle;
  }
  return low;
}
