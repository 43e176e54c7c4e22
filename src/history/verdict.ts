/** Which backup `latest` is, and what speaks against it. Every command reads this verdict, and none works it out again. */
import { isOrdinary, type ListedBackup } from './backup.ts';
import {
  isAfter,
  openRestores,
  restoredKey,
  timeOfRestore,
  type Break,
  type History,
  type Restore,
} from './history.ts';
import { findBreaks } from './breaks.ts';
import { lastOfNamedServers, strangerMessage } from './clones.ts';
import { enginesOf } from './counts.ts';
import { wasTest, withoutLegacyCounts } from './earlier-releases.ts';
import { predecessorsOn } from './identity-breaks.ts';
import { isAlarm, isOpenAt, keepLosses, keepLostForAt } from './kept-losses.ts';
import { byFinish, latestBackup, type LatestFilter } from './latest.ts';
import { lineOf, sinceTakeOver, type Line, type Viewpoint } from './line.ts';
import { isOtherLog } from './raft-log.ts';
import { nameOf } from '../archive/backup-names.ts';

/** A reason why the latest backup may not have the live data. */
export interface Doubt {
  readonly reason: Break['kind'] | 'Restored' | 'UnreadableRecord' | 'OtherOrigin';
  /** Key of the backup that may have it instead; absent if that is not known. */
  readonly alternative?: string | undefined;
  /** Set if a restore has since given the servers another cluster ID. */
  readonly isReplaced?: boolean;
  /** For people. It names both backups. */
  readonly message: string;
  /** ID of the secrets engine that it is about. */
  readonly engine?: string | undefined;
}

/** A search for the latest backup. */
export interface LatestQuery extends LatestFilter, Viewpoint {
  readonly now: Date;
}

/** What `latest` means. */
export interface Verdict {
  /** Undefined if there is no usable backup. */
  readonly latest: ListedBackup | undefined;
  /** A restore of `latest` is refused for any of them. Other commands report them. */
  readonly doubts: readonly Doubt[];
  readonly breaks: readonly Break[];
  /** The breaks and restores that are doubts. Restores come oldest first. */
  readonly against: readonly Break[];
  readonly restores: readonly Restore[];
  /** The ordinary backups on the line of `latest` since the last acceptance or take-over. */
  readonly open: readonly ListedBackup[];
  /** The backups of earlier clusters with the same name that no person has decided against. */
  readonly predecessors: readonly ListedBackup[];
}

/** Finds the latest backup, and the doubts about it. */
export function judge(history: History, query: LatestQuery): Verdict {
  const latest = latestBackup(history.backups, query.now, query);
  if (latest === undefined)
    return { latest, doubts: [], breaks: [], against: [], restores: [], open: [], predecessors: [] };
  const { before } = query;
  const backups = history.backups.filter(({ started }) => before === undefined || started < before);
  const past = { ...history, backups: backups.map(withoutLegacyCounts) };
  const chosen = isChosenLater(history, latest, query) ? { ...query, accepted: latest.key } : query;
  const line = lineOf({ ...history, backups }, latest, chosen);
  const found = findBreaks(past, withoutLegacyCounts(latest), chosen);
  const breaks = keepLosses(found, line.whole, keepLostForAt(line.whole, latest)).filter((each) =>
    isOpenAt(each, query.now),
  );
  const against = breaksAgainst(
    breaks,
    before === undefined ? line : lineOf(history, latest, chosen),
    latest,
  );
  const restores = restoresAgainst(history, latest, query);
  const doubts = [
    ...doubtsOfRestores(history, latest, restores),
    ...against.map(({ kind, message, lastGood, firstBad, engine }) => ({
      reason: kind,
      alternative: lastGood === latest.key ? firstBad : lastGood,
      message,
      ...(engine && { engine: engine.id }),
    })),
    ...doubtsOfStrangers(line, latest, against, query),
    ...doubtsOfOrigins({ ...history, backups }, latest, chosen),
  ];
  return {
    latest,
    doubts,
    breaks,
    against,
    restores,
    open: sinceTakeOver(line.steps)
      .map(({ backup }) => backup)
      .filter(isOrdinary),
    predecessors: predecessorsOn(line, latest),
  };
}

/**
 * Whether a message may advise accepting `latest` in place of an earlier cluster's data. Not if a restore has replaced its data, and not if
 * it is empty: that is the backup of a cluster that was created again, and accepting it would hide the one with the secrets.
 */
export function mayBeAccepted({ latest, doubts }: Pick<Verdict, 'latest' | 'doubts'>): boolean {
  return latest !== undefined && !seemsEmpty(latest) && doubts.every(({ reason }) => reason !== 'Restored');
}

/** Whether a backup has only what a new server has: one engine, `identity`, which has entries but no secrets. */
export function seemsEmpty(backup: ListedBackup): boolean {
  const engines = enginesOf(backup);
  return engines !== undefined && engines.size <= 1 && engines.values().every(({ secrets }) => secrets === 0);
}

/** The messages of a verdict's doubts, without the one that a message about its predecessors replaces. Lost engines share one. */
export function messagesBesidesPredecessors({
  doubts,
  predecessors,
}: Pick<Verdict, 'doubts' | 'predecessors'>): string[] {
  const [first, ...others] = doubts.filter(({ engine }) => engine !== undefined);
  const count = new Set(doubts.flatMap(({ engine }) => engine ?? [])).size - 1;
  const more = count > 0 ? `. ${count} more secrets engine(s) have lost data: see list` : '';
  return doubts
    .filter(
      (doubt) => !others.includes(doubt) && (doubt.reason !== 'OtherCluster' || predecessors.length === 0),
    )
    .map((doubt) => (doubt === first ? doubt.message + more : doubt.message));
}

/** With `before`: whether a person has since accepted the servers of this backup. It is then no empty successor and no clone. */
function isChosenLater(history: History, latest: ListedBackup, query: LatestQuery): boolean {
  const first = query.before && lineOf(history, latest, query).steps[0]?.backup;
  return (
    first !== undefined &&
    first.started > latest.started &&
    first.cluster.id === latest.cluster.id &&
    !isOtherLog(first, latest)
  );
}

/**
 * The restores that cast doubt on `latest`: all since that backup. With `before`, only restores before that time, restores of another
 * cluster's data, and restores of an older backup that no backup has followed.
 */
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
    (each) =>
      timeOfRestore(each) < before.getTime() ||
      replacesCluster(each, latest) ||
      (isAfter(each, newest) && isBehind(each)),
  );
}

function replacesCluster({ clusterId }: Restore, { cluster }: ListedBackup): boolean {
  return clusterId !== undefined && clusterId !== cluster.id;
}

/** The last restore comes first. */
export function doubtsOfRestores(
  { backups }: Pick<History, 'backups'>,
  latest: ListedBackup,
  restores: readonly Restore[],
): Doubt[] {
  const { key } = latest;
  const last = restores.findLast((each) => !wasTest(each, latest));
  const others = Map.groupBy(restores.toReversed(), (restore) => restoredKey(backups, restore));
  others.delete(key);
  const start = `backup ${nameOf(key)} may have data that was discarded`;
  // An ID is looked up in this folder, so a backup from elsewhere needs its full name.
  const named = (other: string): string =>
    backups.some((each) => each.key === other) ? nameOf(other) : other;
  return [...others].map(([alternative, [restore]]) =>
    alternative === undefined
      ? {
          reason: 'UnreadableRecord',
          message: `${start}: a restore followed, and its record ${restore?.record ?? ''} cannot be read`,
        }
      : {
          reason: 'Restored',
          alternative,
          message: `${start}: ${named(alternative)} has since been restored`,
          ...(last !== undefined &&
            restore === last &&
            replacesCluster(last, latest) && { isReplaced: true }),
        },
  );
}

/**
 * The breaks that speak against `latest`. A loss that only a later backup shows does not: `latest` still has that data.
 * @param line with the backups after `before` too
 */
function breaksAgainst(breaks: readonly Break[], { whole }: Line, latest: ListedBackup): Break[] {
  const keys = whole.map(({ key }) => key);
  const later = new Set(keys.slice(keys.indexOf(latest.key) + 1));
  const isLostLater = ({ kind, firstBad = '' }: Break): boolean =>
    kind === 'EntriesLost' && later.has(firstBad);
  return breaks.filter((each) => isAlarm(each) && each.isGone !== true && !isLostLater(each));
}

/** A clone that has grown opens no break until the cluster's next backup. Only the servers that a command names show it. */
function doubtsOfStrangers(
  line: Line,
  latest: ListedBackup,
  against: readonly Break[],
  query: LatestQuery,
): Doubt[] {
  const own = lastOfNamedServers(line, latest, query);
  if (own === undefined || against.some(({ kind }) => kind !== 'EntriesLost')) return [];
  return [{ reason: 'OtherServers', alternative: own.key, message: strangerMessage(latest, own) }];
}

/**
 * Doubts from other origins with the same cluster ID.
 * - If the query names the origin of `latest`: a newer backup may be of the same servers, whose origin has changed.
 * - Otherwise: a backup is of other servers, and the servers of `latest` were neither accepted nor took over since.
 */
function doubtsOfOrigins(history: History, latest: ListedBackup, query: LatestQuery): Doubt[] {
  const others = history.backups.filter(
    (each) => isOrdinary(each) && each.origin !== latest.origin && each.cluster.id === latest.cluster.id,
  );
  const isAsked = query.origin !== undefined && query.origin === latest.origin;
  const mayBeNewerOfSameServers = (each: ListedBackup): boolean =>
    (byFinish(each, latest) > 0 ||
      (each.raft.index > latest.raft.index && Number(each.stored) > Number(latest.stored))) &&
    !isOtherLog(each, latest);
  // Servers that were replaced hide a clone's members, but not that its index is behind.
  const isOfOtherServers = (each: ListedBackup): boolean =>
    isOtherLog(each, latest) ||
    (each.finished <= latest.started &&
      latest.raft.index < each.raft.index &&
      latest.raft.members !== undefined);
  const other = isAsked
    ? others.findLast(mayBeNewerOfSameServers)
    : others.findLast((each) => isOfOtherServers(each) && !isSuperseded(history, each, latest, query));
  if (other === undefined) return [];
  const [theirs, which] = [
    other.origin ?? 'none',
    isAsked ? 'is newer, and may be of the same servers' : 'is of other servers',
  ];
  return [
    {
      reason: 'OtherOrigin',
      alternative: other.key,
      message: `backup ${nameOf(latest.key)} has the origin ${latest.origin ?? 'none'}, but ${nameOf(other.key)}, whose origin is ${theirs}, ${which}`,
    },
  ];
}

/** Whether a take-over or an acceptance on the line of `latest` came after the other backup. */

function isSuperseded(
  history: History,
  other: ListedBackup,
  latest: ListedBackup,
  query: LatestQuery,
): boolean {
  const { whole, steps } = lineOf(history, latest, query);
  const decided =
    steps.findLast(({ takeOver }) => takeOver !== undefined) ??
    (steps.length < whole.length ? steps[0] : undefined);
  return decided !== undefined && decided.backup.started > other.started;
}
