/** Which backup `latest` is, and what speaks against it. Every command reads this verdict, and none works it out again. */
import type { ListedBackup } from './backup.ts';
import { describeOtherServers, findOtherServers } from './breaks.ts';
import { isAfter, openRestores, restoredKey, timeOfRestore, type History, type Restore } from './history.ts';
import { latestBackup, type LatestFilter } from './latest.ts';
import { inOrder, sinceAccepted } from './order.ts';

/** A reason why the latest backup may not have the live data. `alternative` is the key of the backup that may have it instead. */
export type Doubt =
  | { readonly reason: 'Restored' | 'OtherServers'; readonly alternative: string }
  | { readonly reason: 'UnreadableRecord'; readonly record: string; readonly alternative?: undefined };

/** A search for the latest backup. */
export interface LatestQuery extends LatestFilter {
  readonly now: Date;
  /** The setting `acceptedBackup`. */
  readonly accepted?: string | undefined;
}

/** What `latest` means. */
export interface Verdict {
  /** Undefined if there is no usable backup. */
  readonly latest: ListedBackup | undefined;
  /** A restore of `latest` is refused for any of them. Other commands report them. */
  readonly doubts: readonly Doubt[];
}

/** Finds the latest backup, and the doubts about it. */
export function judge(history: History, query: LatestQuery): Verdict {
  const latest = latestBackup(history.backups, query.now, query);
  if (latest === undefined) return { latest, doubts: [] };
  const restores = restoresAgainst(history, latest, query);
  return {
    latest,
    doubts: [...doubtsOfRestores(history, latest, restores), ...doubtsOfServers(history, latest, query)],
  };
}

/** With `before`: those up to that time, and those that have since gone back behind the backup, until the next one is made. */
function restoresAgainst(
  history: History,
  latest: ListedBackup,
  { before, ...query }: LatestQuery,
): Restore[] {
  const open = openRestores(history, latest);
  if (before === undefined) return open;
  const newest = latestBackup(history.backups, query.now, query) ?? latest;
  const isBehind = (restore: Restore): boolean => (restoredKey(history.backups, restore) ?? '') < latest.key;
  return open.filter(
    (each) => timeOfRestore(each) < before.getTime() || (isAfter(each, newest) && isBehind(each)),
  );
}

/** The last restore comes first. */
function doubtsOfRestores({ backups }: History, latest: ListedBackup, restores: readonly Restore[]): Doubt[] {
  const others = new Map(restores.toReversed().map((restore) => [restoredKey(backups, restore), restore]));
  others.delete(latest.key);
  return [...others].map(([alternative, { record }]) =>
    alternative === undefined ? { reason: 'UnreadableRecord', record } : { reason: 'Restored', alternative },
  );
}

function doubtsOfServers({ backups }: History, latest: ListedBackup, { accepted }: LatestQuery): Doubt[] {
  const own = backups.filter(({ origin }) => origin === latest.origin);
  const stored = new Map(own.map(({ key, finished, stored: time = finished }) => [key, time]));
  const earlier = inOrder(own, stored).filter(
    ({ finished, key }) => key !== latest.key && finished <= latest.finished,
  );
  const other = findOtherServers(sinceAccepted([...earlier, latest], accepted, stored));
  return other === undefined ? [] : [{ reason: 'OtherServers', alternative: other.key }];
}

/** A doubt about the backup with this key, for people. */
export function describeDoubt(key: string, doubt: Doubt): string {
  switch (doubt.reason) {
    case 'Restored':
      return `${key} may have data that was discarded: ${doubt.alternative} has since been restored`;
    case 'UnreadableRecord':
      return `${key} may have data that was discarded: a restore followed, and its record ${doubt.record} cannot be read`;
    case 'OtherServers':
      return describeOtherServers(key, doubt.alternative);
  }
}

/** The doubts of a verdict, for people. */
export function describeDoubts({ latest, doubts }: Verdict): string[] {
  return doubts.map((doubt) => describeDoubt(latest?.key ?? '', doubt));
}
