/**
 * Implements `keepLostFor`. With that setting, a loss within single engines raises no alarm, and keeps its last good
 * backup for a period. Each backup stores the setting in its manifest, so a restore or a copy on another machine comes
 * to the same result as the backup did. The loss of old versions is kept in this way without the setting too.
 */
import { canBeLatest, type ListedBackup } from './backup.ts';
import type { Break } from './history.ts';

/** For how long a backup with old versions of secrets is kept, unless `keepLostFor` says otherwise: 30 days. */
const OLD_VERSIONS_KEPT_MS = 30 * 24 * 3_600_000;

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

/** Whether a break needs a decision by a person, because `keepLostFor` does not cover it. */
export function isAlarm({ kept }: Break): boolean {
  return kept === undefined;
}

/** Whether a break still keeps its backups. A loss that `keepLostFor` covers does so until its period ends. */
export function isOpenAt({ kept }: Break, now: Date): boolean {
  return kept === undefined || kept.until > now;
}

/**
 * Returns the breaks, with `kept` set on each loss within single engines.
 * @param lineage the backups that lead to the newest backup
 * @param keepLostFor in milliseconds. Without it, only the losses of old versions are kept.
 */
export function keepLosses(
  breaks: readonly Break[],
  lineage: readonly ListedBackup[],
  keepLostFor: number | undefined,
): Break[] {
  // Engines that were lost together with half of all entries belong to that break of the whole cluster, and stay
  // alarms.
  const ofCluster = new Set(breaks.filter(({ keepsAll }) => keepsAll).map(({ firstBad }) => firstBad));
  return breaks.map((each) => {
    const { kind, firstBad, isOfOldVersions } = each;
    const period = keepLostFor ?? (isOfOldVersions === true ? OLD_VERSIONS_KEPT_MS : undefined);
    // A break without `firstBad` comes from a mark of 0.2.0, which does not say what was lost.
    if (period === undefined || kind !== 'EntriesLost' || firstBad === undefined || ofCluster.has(firstBad))
      return each;
    const since = findStartOfPeriod(firstBad, lineage);
    if (since === undefined) return each;
    // The period starts by the later of the two clocks, since either may be behind.
    const start = Math.max(since.finished.getTime(), since.stored?.getTime() ?? 0);
    return { ...each, kept: { since: since.key, until: new Date(start + period) } };
  });
}

/**
 * Returns the backup at which the period starts: the first that shows the loss and has the setting. If the period
 * started at the loss, turning the setting on could delete the last good backup of an old loss at once.
 */
function findStartOfPeriod(firstBad: string, lineage: readonly ListedBackup[]): ListedBackup | undefined {
  const later = lineage.filter(({ key }) => key >= firstBad);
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
