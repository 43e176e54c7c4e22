import { createHash } from 'node:crypto';
import { posix } from 'node:path';
import { acceptedKey, endedKey, keyBelow, startedKey } from '../../../archive/keys.ts';
import type { ListedBackup } from '../../../history/backup.ts';
import { isAfter, type Restore, startOfBackup, timeOfRestore } from '../../../history/history.ts';
import { latestBackup } from '../../../history/latest.ts';
import { type Ended, periodBelow } from '../../../history/records.ts';
import type { Catalogue } from '../../repository/catalogue.ts';
import { isDamage } from '../../repository/object-faults.ts';
import { recordOfPeriod } from '../../repository/periods.ts';
import type { Repository } from '../../repository/repository.ts';
import { sidecarKey } from '../../repository/sidecars.ts';
import { ignoreRefusal } from '../../repository/small-objects.ts';
import type { CopyPlanning } from './plan.ts';

/** Both ends of a copy, and what they had when the run began. */
export interface Ends extends Pick<CopyPlanning, 'now' | 'origin'> {
  readonly source: Repository;
  readonly destination: Repository;
  readonly from: Catalogue;
  readonly to: Catalogue;
  readonly signal: AbortSignal;
}

/** Whether the destination lacks a backup's mark `.keep`, the one sidecar that is true of its copy too. */
export function lacksKeepMark({ destination, from, to }: Ends, { key }: ListedBackup): boolean {
  const markOf = (backup: string): string => sidecarKey({ key: backup, kind: 'keep' });
  return from.sidecars.has(markOf(key)) && !to.sidecars.has(markOf(keyBelow(destination.prefix, key)));
}

/** Copies that mark if the destination lacks it. A break is found after its last good backup may have been copied. */
export async function copyKeepMark(ends: Ends, backup: ListedBackup): Promise<void> {
  const { source, destination, signal } = ends;
  if (!lacksKeepMark(ends, backup)) return;
  const text = await source.readText(sidecarKey({ key: backup.key, kind: 'keep' }), signal).catch(ignoreGone);
  const key = keyBelow(destination.prefix, backup.key);
  if (text !== undefined) await destination.addSidecar({ key, kind: 'keep' }, text.trimEnd(), signal);
}

/** For `catch`: ignores a sidecar or record that has been removed or archived since the listing. */
function ignoreGone(error: unknown): undefined {
  if (!isDamage(error)) throw error;
}

/**
 * Gives the destination the restores, acceptances and periods that the source knows, before any backup: a run
 * that is interrupted must not leave a backup without the restore that has discarded it. Restores that only marks
 * show become records there.
 * @param wanted the backups that the destination is to have
 * @returns whether it wrote anything
 */
export async function copyRecords(ends: Ends, wanted: readonly ListedBackup[]): Promise<boolean> {
  const { destination, from, to, signal } = ends;
  const { prefix } = destination;
  const oldest = [...to.backups, ...wanted].reduce((time, each) => Math.min(time, each.started.getTime()), Infinity);
  const texts = new Map<string, string | undefined>([...startsToCopy(ends, oldest), ...partialsToCopy(ends, oldest)]);
  for (const { key, origin } of from.acceptances)
    texts.set(acceptedKey(keyBelow(prefix, key)), JSON.stringify({ origin }));
  for (const [key, text] of periodsToCopy(ends, wanted)) texts.set(key, text);
  const present = new Set(to.records);
  const endings = new Set([...present, ...texts.keys()].map(endedKey));
  for (const record of from.records.filter((key) => key.endsWith('.ended'))) {
    const key = keyBelow(prefix, record);
    if (endings.has(key) && !present.has(key)) texts.set(key, await endToCopy(ends, record));
  }
  const missing = [...texts].filter(([key]) => !present.has(key));
  for (const [key, text] of missing)
    if (text !== undefined) await destination.add(key, text.trimEnd(), signal).catch(ignoreRefusal);
  return missing.length > 0;
}

/**
 * The records of the restores that are open, or that followed a backup of the destination: it would delete any other.
 * @param oldest the start of the oldest backup that the destination has or is to have, in milliseconds since 1970
 */
function startsToCopy({ destination, from, now, origin }: Ends, oldest: number): [string, string][] {
  const latest = latestBackup(from.backups, now, { origin });
  return from.restores.flatMap((restore) => {
    const isOpen = latest === undefined || isAfter(restore, latest);
    if (!isOpen && (restore.time === undefined || timeOfRestore(restore) < oldest)) return [];
    // The store's own time does not travel, so what it has shown goes into the record.
    const time = new Date(Math.max(timeOfRestore(restore), isOpen && latest ? startOfBackup(latest) : 0));
    const { restored, sha256, origin: own, takesOver, shownBy, servers, target, clusterId, addresses } = restore;
    const record = {
      restored,
      sha256,
      time,
      origin: own,
      takesOver,
      shownBy,
      servers,
      target,
      clusterId,
      addresses,
      copied: true,
    };
    return [[keyIn(destination.prefix, restore), JSON.stringify(record)] as [string, string]];
  });
}

/**
 * The record of a restore's end, with the time that the source's clock has corrected. In the copy, a time that is ahead
 * would put the restore after all backups that were made before the copying.
 */
async function endToCopy({ source, from, signal }: Ends, key: string): Promise<string | undefined> {
  const restore = from.restores.find(({ record }) => endedKey(record) === key);
  if (restore === undefined) return source.readText(key, signal).catch(ignoreGone);
  const ended: Ended = { time: new Date(timeOfRestore(restore)), applied: true, clusterId: restore.clusterId };
  return JSON.stringify(ended);
}

function partialsToCopy({ destination, from: { partialRestores = [] } }: Ends, oldest: number): [string, string][] {
  return partialRestores
    .filter((restore) => timeOfRestore(restore) >= oldest)
    .map((restore) => {
      const { record, restored, sha256, servers, raftAddress, engines } = restore;
      const time = new Date(timeOfRestore(restore));
      const copy = { restored, sha256, time, servers, raftAddress, engines, copied: true };
      return [keyBelow(destination.prefix, record), JSON.stringify(copy)];
    });
}

function periodsToCopy(
  { destination: { prefix }, from, to }: Ends,
  wanted: readonly ListedBackup[],
): [string, string][] {
  const keys = new Set([...to.modified.keys(), ...wanted.map(({ key }) => keyBelow(prefix, key))]);
  const periods = (from.periods ?? []).map((period) => periodBelow(prefix, period));
  return periods.filter(({ key }) => keys.has(key)).map(recordOfPeriod);
}

function keyIn(prefix: string, restore: Restore): string {
  if (restore.beside === undefined) return keyBelow(prefix, restore.record);
  const digest = createHash('sha256')
    .update(`${posix.basename(restore.record)} ${restore.restored ?? ''}`)
    .digest('hex');
  return startedKey(prefix, restore.time ?? restore.received, digest.slice(0, 8));
}
