import { createHash } from 'node:crypto';
import { posix } from 'node:path';
import type { ListedBackup } from '../../../history/backup.ts';
import { isAfter, startOfBackup, timeOfRestore, type Restore } from '../../../history/history.ts';
import { latestBackup } from '../../../history/latest.ts';
import { acceptedKey, endedKey, startedKey } from '../../../archive/keys.ts';
import { ignoreRefusal } from '../../repository/small-objects.ts';
import { keyBelow } from './plan.ts';
import { ignoreGone, type Ends } from './sidecars.ts';

/**
 * Gives the destination the restores and acceptances that the source knows, before any backup: a run that is interrupted must not leave a
 * backup without the restore that has discarded it. Restores that only marks show become records there.
 * @param wanted the backups that the destination is to have
 * @returns whether it wrote anything
 */
export async function copyRecords(ends: Ends, wanted: readonly ListedBackup[]): Promise<boolean> {
  const { source, destination, from, to, signal } = ends;
  const { prefix } = destination;
  const texts = new Map<string, string | undefined>(startsToCopy(ends, wanted));
  for (const { key, origin } of from.acceptances)
    texts.set(acceptedKey(keyBelow(prefix, key)), JSON.stringify({ origin }));
  const present = new Set(to.records);
  const endings = new Set([...present, ...texts.keys()].map(endedKey));
  for (const record of from.records.filter((key) => key.endsWith('.ended'))) {
    const key = keyBelow(prefix, record);
    if (endings.has(key) && !present.has(key))
      texts.set(key, await source.readText(record, signal).catch(ignoreGone));
  }
  const missing = [...texts].filter(([key]) => !present.has(key));
  for (const [key, text] of missing)
    if (text !== undefined) await destination.add(key, text.trimEnd(), signal).catch(ignoreRefusal);
  return missing.length > 0;
}

/** The records of the restores that are open, or that followed a backup of the destination: it would delete any other. */
function startsToCopy(
  { destination, from, to, now, origin }: Ends,
  wanted: readonly ListedBackup[],
): [string, string][] {
  const latest = latestBackup(from.backups, now, { origin });
  const oldest = [...to.backups, ...wanted].reduce(
    (time, each) => Math.min(time, each.started.getTime()),
    Infinity,
  );
  return from.restores.flatMap((restore) => {
    const isOpen = latest === undefined || isAfter(restore, latest);
    if (!isOpen && (restore.time === undefined || timeOfRestore(restore) < oldest)) return [];
    // The store's own time does not travel, so what it has shown goes into the record.
    const time = new Date(Math.max(timeOfRestore(restore), isOpen && latest ? startOfBackup(latest) : 0));
    const { restored, sha256, origin: own, takesOver, shownBy, clusterId, addresses } = restore;
    const record = {
      restored,
      sha256,
      time,
      origin: own,
      takesOver,
      shownBy,
      clusterId,
      addresses,
      copied: true,
    };
    return [[keyIn(destination.prefix, restore), JSON.stringify(record)] as [string, string]];
  });
}

function keyIn(prefix: string, restore: Restore): string {
  if (restore.beside === undefined) return keyBelow(prefix, restore.record);
  const digest = createHash('sha256')
    .update(`${posix.basename(restore.record)} ${restore.restored ?? ''}`)
    .digest('hex');
  return startedKey(prefix, restore.time ?? restore.received, digest.slice(0, 8));
}
