import { createHash } from 'node:crypto';
import { posix } from 'node:path';
import type { ListedBackup } from '../../history/backup.ts';
import { isAfter, startOfBackup, timeOfRestore, type Restore } from '../../history/history.ts';
import { latestBackup } from '../../history/latest.ts';
import type { Started } from '../../history/records.ts';
import { startedKey } from '../../snapshot/keys.ts';
import { ignoreRefusal } from '../repository/small-objects.ts';
import { keyBelow } from './copy-plan.ts';
import type { Ends } from './copy-sidecars.ts';

/**
 * Gives the destination the restores that the source knows, before any backup: a run that is interrupted must not leave a backup
 * without the restore that has discarded it. Those that only marks show become records there.
 * @param wanted the backups that the destination is to have
 * @returns whether it wrote anything
 */
export async function copyRecords(ends: Ends, wanted: readonly ListedBackup[]): Promise<boolean> {
  const { destination, from, to, now, origin, signal } = ends;
  const latest = latestBackup(from.backups, now, { origin });
  const present = new Set(to.records);
  const oldest = [...to.backups, ...wanted].reduce(
    (time, each) => Math.min(time, each.started.getTime()),
    Infinity,
  );
  let hasWritten = false;
  for (const restore of from.restores) {
    const isOpen = latest === undefined || isAfter(restore, latest);
    const key = keyIn(destination.prefix, restore);
    if (present.has(key) || !(isOpen || (restore.beside === undefined && timeOfRestore(restore) >= oldest)))
      continue;
    // The store's own time does not travel, so what it has shown goes into the record.
    const time = new Date(Math.max(timeOfRestore(restore), isOpen && latest ? startOfBackup(latest) : 0));
    await destination.add(key, JSON.stringify(recordOf(restore, time)), signal).catch(ignoreRefusal);
    hasWritten = true;
  }
  return hasWritten;
}

function recordOf({ restored, sha256 }: Restore, time: Date): Started {
  return { restored, sha256, time, copied: true };
}

function keyIn(prefix: string, restore: Restore): string {
  if (restore.beside === undefined) return keyBelow(prefix, restore.record);
  const digest = createHash('sha256').update(posix.basename(restore.record)).digest('hex');
  return startedKey(prefix, restore.time ?? restore.received, digest.slice(0, 8));
}
