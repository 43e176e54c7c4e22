/**
 * `keepLostFor`: a loss within single engines keeps its last good backup for a time, and needs no person. Each backup stores the
 * setting in its manifest, so a restore or a copy on another machine judges as the backup did.
 */
import { isOrdinary, type ListedBackup } from './backup.ts';
import type { Break } from './history.ts';

/** Milliseconds for which losses are kept, by the last ordinary backup up to `newest`; undefined if they raise an alarm. */
export function keepLostForAt(line: readonly ListedBackup[], newest: ListedBackup): number | undefined {
  const last = isOrdinary(newest)
    ? newest
    : line.findLast((each) => isOrdinary(each) && each.key < newest.key);
  return last?.keepLostSeconds === undefined ? undefined : last.keepLostSeconds * 1_000;
}

/** Whether a break needs a person. */
export function isAlarm({ kept }: Break): boolean {
  return kept === undefined;
}

/** Whether a break still keeps its backups. */
export function isOpenAt({ kept }: Break, now: Date): boolean {
  return kept === undefined || kept.until > now;
}

/**
 * Gives the losses within single engines their end.
 * @param line the backups that lead to the newest
 * @param period milliseconds; without it, the breaks stay as they are
 */
export function keepLosses(
  breaks: readonly Break[],
  line: readonly ListedBackup[],
  period: number | undefined,
): Break[] {
  // The engines that went with half of all entries are part of that break.
  const ofCluster = new Set(breaks.filter(({ keepsAll }) => keepsAll).map(({ firstBad }) => firstBad));
  return breaks.map((each) => {
    const { kind, firstBad } = each;
    // The mark of 0.2.0 does not say what was lost.
    if (period === undefined || kind !== 'EntriesLost' || firstBad === undefined || ofCluster.has(firstBad))
      return each;
    const since = startOf(firstBad, line);
    if (since === undefined) return each;
    // The later of two clocks, since either may be behind.
    const start = Math.max(since.finished.getTime(), since.stored?.getTime() ?? 0);
    return { ...each, kept: { since: since.key, until: new Date(start + period) } };
  });
}

/** The time runs from the first backup that shows the loss and has the setting. Setting it must not delete an old loss at once. */
function startOf(firstBad: string, line: readonly ListedBackup[]): ListedBackup | undefined {
  const later = line.filter(({ key }) => key >= firstBad);
  return later.find(({ keepLostSeconds }) => keepLostSeconds !== undefined) ?? later[0];
}

/**
 * Keys of the backups that show since when losses are kept. Without them the time would begin again with a later backup. One is
 * enough for all losses that have ended, while a calendar or a pin keeps a backup with their data.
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
