/**
 * Gives a period to each break that raises no alarm: one that a restore has ended, one that is quiet, and with
 * `keepLostFor` any loss within single engines. Its backups stay until the period ends. Each backup stores the setting
 * in its manifest, so a restore or a copy on another machine comes to the same result as the backup did.
 */
import { canBeLatest, type ListedBackup } from './backup.ts';
import { type Break, newestWithData } from './history.ts';

/** The period, unless `keepLostFor` says otherwise: 30 days. */
const KEPT_MS = 30 * 24 * 3_600_000;

/**
 * Returns the milliseconds for which losses are kept, as stored in the last eligible backup up to `newest`. Returns
 * undefined if that backup has no such setting, so that losses raise an alarm.
 */
export function keepLostForAt(lineage: readonly ListedBackup[], newest: ListedBackup): number | undefined {
  const last = canBeLatest(newest)
    ? newest
    : lineage.findLast((backup) => canBeLatest(backup) && backup.key < newest.key);
  return last?.keepLostSeconds === undefined ? undefined : last.keepLostSeconds * 1_000;
}

/** Whether a break needs a decision by a person, because it has no period. */
export function isAlarm({ kept }: Break): boolean {
  return kept === undefined;
}

/** Whether a break still keeps its backups. One without an alarm does so until its period ends. */
export function keepsBackupsAt({ kept }: Break, now: Date): boolean {
  return kept === undefined || kept.until > now;
}

/** Whether a break is reported, as an alarm or as a kept loss. */
export function isOpenAt(found: Break, now: Date): boolean {
  return found.endedAt === undefined && keepsBackupsAt(found, now);
}

/**
 * Returns the breaks, with `kept` set on each that raises no alarm.
 * @param lineage the backups that lead to the newest backup
 * @param keepLostFor in milliseconds
 */
export function keepLosses(
  breaks: readonly Break[],
  lineage: readonly ListedBackup[],
  keepLostFor: number | undefined,
): Break[] {
  // Engines that were lost together with half of all entries belong to that break of the whole cluster, and stay
  // alarms.
  const ofCluster = new Set(
    breaks.flatMap(({ keepsAll, endedAt, firstBad }) => (keepsAll && !endedAt ? firstBad : [])),
  );
  return breaks.map((each) => {
    const { kind, firstBad, isQuiet, endedAt } = each;
    const isCovered = kind === 'EntriesLost' && (keepLostFor !== undefined || isQuiet === true);
    // A break without `firstBad` comes from a mark of 0.2.0, which does not say what was lost.
    const from = endedAt ?? (isCovered && !ofCluster.has(firstBad) ? firstBad : undefined);
    const since = from === undefined ? undefined : findStartOfPeriod(from, each, lineage);
    if (since === undefined) return each;
    // The period starts by the later of the two clocks, since either may be behind.
    const start = Math.max(since.finished.getTime(), since.stored?.getTime() ?? 0);
    return { ...each, kept: { since: since.key, until: new Date(start + (keepLostFor ?? KEPT_MS)) } };
  });
}

/**
 * Returns the backup at which a period starts: the first from the key `from` on that has the setting. Otherwise turning
 * the setting on could delete the last good backup of an old loss at once. A clock that was behind gives `from` an
 * early key, so only backups after those with the lost data count.
 */
function findStartOfPeriod(from: string, found: Break, lineage: readonly ListedBackup[]): ListedBackup | undefined {
  const after = lineage.findIndex(({ key }) => key === newestWithData(found));
  const at = lineage.findIndex(({ key }) => key === from);
  const later = at < 0 ? lineage.slice(after + 1).filter(({ key }) => key > from) : lineage.slice(at);
  return later.find(({ keepLostSeconds }) => keepLostSeconds !== undefined) ?? later[0];
}

/**
 * Returns the keys of the backups at which the periods of kept losses start. Retention keeps these backups, or a period
 * would start again with a later backup. One backup is enough for all periods that have ended. It is needed while the
 * calendar or a pin keeps an older backup with the lost data.
 */
export function backupsDatingLosses(breaks: readonly Break[], now: Date): Set<string> {
  const { running = [], ended = [] } = Object.groupBy(
    breaks.flatMap(({ kept }) => kept ?? []),
    ({ until }) => (until > now ? 'running' : 'ended'),
  );
  return new Set([
    ...running.map(({ since }) => since),
    ...ended
      .map(({ since }) => since)
      .sort()
      .slice(-1),
  ]);
}
