/**
 * Decides which backup `latest` is, and what speaks against restoring it. Every command reads this verdict, so that no
 * two commands can disagree.
 */
import { nameOf } from '../archive/backup-names.ts';
import { wasTest } from './addresses.ts';
import { canBeLatest, type ListedBackup } from './backup.ts';
import { findBreaks } from './breaks.ts';
import { findStrangerDoubt, mayBeOfNamedServers } from './clones.ts';
import { hasSecrets } from './counts.ts';
import {
  type Break,
  type History,
  isAfter,
  openRestores,
  type Restore,
  restoredKey,
  timeOfRestore,
} from './history.ts';
import { findPredecessors } from './identity-breaks.ts';
import { isAlarm, isOpenAt, keepLosses } from './kept-losses.ts';
import { byFinish, latestBackup, type LatestFilter } from './latest.ts';
import { type CallerContext, findLineage, type Lineage, sinceTakeOver } from './lineage.ts';
import { advisedBackup, type OfferedBackup } from './losses.ts';
import { hasMemberAt, isOtherLog } from './raft-log.ts';

/** A reason why the latest backup may not have the live data. */
export interface Doubt {
  readonly reason: Break['kind'] | 'Restored' | 'UnreadableRecord' | 'OtherOrigin';
  /** The key of the backup that may have the live data instead. Absent if that backup is not known. */
  readonly alternative?: string | undefined;
  /** Set if a restore has since given the servers another cluster ID. */
  readonly isReplaced?: boolean;
  /** A sentence for people that names both backups. */
  readonly message: string;
  /** The ID of the secrets engine that has lost data. */
  readonly engine?: string | undefined;
}

/** The options of a search for the latest backup. */
export interface LatestQuery extends LatestFilter, CallerContext {
  readonly now: Date;
}

/** The backup that `latest` means, and the reasons to doubt it. */
export interface LatestVerdict {
  /** The latest backup, or undefined if there is no usable backup. */
  readonly latest: ListedBackup | undefined;
  /** The doubts about `latest`. A restore of `latest` is refused if there is any, and other commands report them. */
  readonly doubts: readonly Doubt[];
  /** All open breaks, including those that are no reason to doubt `latest`. */
  readonly breaks: readonly Break[];
  /** The open breaks that are reasons to doubt `latest`. */
  readonly against: readonly Break[];
  /** The restores that may have replaced the data of `latest`, oldest first. */
  readonly restores: readonly Restore[];
  /** The backups that lead to `latest`, in the order in which they were made. */
  readonly lineage: readonly ListedBackup[];
  /** The eligible backups in the lineage of `latest` since the last acceptance or take-over. */
  readonly sinceDecision: readonly ListedBackup[];
  /** The backups of earlier clusters with the same name that no person has decided against. */
  readonly predecessors: readonly ListedBackup[];
}

/** Finds the latest backup, and the doubts about it. */
export function evaluateLatest(history: History, query: LatestQuery): LatestVerdict {
  const latest = latestBackup(history.backups, query.now, query);
  if (latest === undefined)
    return {
      latest,
      doubts: [],
      breaks: [],
      against: [],
      restores: [],
      lineage: [],
      sinceDecision: [],
      predecessors: [],
    };
  const { before } = query;
  const backups = history.backups.filter(({ started }) => before === undefined || started < before);
  const past = { ...history, backups };
  const chosen = isChosenLater(history, latest, query) ? { ...query, accepted: latest.key } : query;
  const lineage = findLineage(past, latest, chosen);
  const found = findBreaks(past, latest, chosen);
  const breaks = keepLosses(found, lineage.backups, history.periods).filter((each) => isOpenAt(each, query.now));
  const against = breaksAgainst(breaks, before === undefined ? lineage : findLineage(history, latest, chosen), latest);
  const restores = restoresAgainst(history, latest, query);
  const doubts = [
    ...doubtsOfRestores(history, latest, restores),
    ...doubtsOfBreaks(against, { newest: latest, lineage: lineage.backups }),
    ...doubtsOfStrangers(lineage, latest, against, query),
    ...doubtsOfOrigins(past, latest, chosen),
  ];
  return {
    latest,
    doubts,
    breaks,
    against,
    restores,
    lineage: lineage.backups,
    sinceDecision: sinceTakeOver(lineage.compared)
      .map(({ backup }) => backup)
      .filter(canBeLatest),
    predecessors: findPredecessors(lineage, latest),
  };
}

function doubtsOfBreaks(against: readonly Break[], offered: OfferedBackup): Doubt[] {
  return against.map((each) => ({
    reason: each.kind,
    alternative: each.lastGood === offered.newest.key ? each.firstBad : advisedBackup(each, against, offered),
    message: each.message,
    ...(each.engine && { engine: each.engine.id }),
  }));
}

/**
 * Whether a message may advise accepting `latest` in place of an earlier cluster's data. It may not if a restore has
 * replaced the data of `latest`, or if `latest` is empty. An empty backup comes from a cluster that was created again,
 * and accepting it would hide the backup with the secrets.
 */
export function mayBeAccepted({ latest, doubts }: Pick<LatestVerdict, 'latest' | 'doubts'>): boolean {
  return latest !== undefined && hasSecrets(latest) !== false && doubts.every(({ reason }) => reason !== 'Restored');
}

/**
 * Returns the messages of a verdict's doubts. It leaves out `OtherCluster` if there are predecessors, which get a
 * message of their own. All lost engines share one message.
 */
export function messagesBesidesPredecessors({
  doubts,
  predecessors,
}: Pick<LatestVerdict, 'doubts' | 'predecessors'>): string[] {
  const [first, ...others] = doubts.filter(({ engine }) => engine !== undefined);
  const count = new Set(doubts.flatMap(({ engine }) => engine ?? [])).size - 1;
  const more = count > 0 ? `. ${count} more secrets engine(s) have lost data: see list` : '';
  return doubts
    .filter((doubt) => !others.includes(doubt) && (doubt.reason !== 'OtherCluster' || predecessors.length === 0))
    .map((doubt) => (doubt === first ? doubt.message + more : doubt.message));
}

/**
 * Whether a person has accepted a later backup of the same servers as `latest`, which can happen only with `before`.
 * `latest` is then known to be neither an empty successor nor a clone.
 */
function isChosenLater(history: History, latest: ListedBackup, query: LatestQuery): boolean {
  const first = query.before && findLineage(history, latest, query).compared[0]?.backup;
  return (
    first !== undefined &&
    first.started > latest.started &&
    first.cluster.id === latest.cluster.id &&
    !isOtherLog(first, latest)
  );
}

/**
 * Returns the restores that cast doubt on `latest`, which are all restores since that backup. With `before`, only these
 * count:
 * - restores before that time,
 * - restores of another cluster's data,
 * - restores of a backup older than `latest`, if no backup has followed them.
 */
function restoresAgainst(history: History, latest: ListedBackup, { before, ...query }: LatestQuery): Restore[] {
  const open = openRestores(history, latest);
  if (before === undefined) return open;
  const newest = latestBackup(history.backups, query.now, query) ?? latest;
  const isBehind = (restore: Restore): boolean => (restoredKey(history.backups, restore) ?? '') < latest.key;
  return open.filter(
    (restore) =>
      timeOfRestore(restore) < before.getTime() ||
      replacesCluster(restore, latest) ||
      (isAfter(restore, newest) && isBehind(restore)),
  );
}

function replacesCluster({ clusterId }: Restore, { cluster }: ListedBackup): boolean {
  return clusterId !== undefined && clusterId !== cluster.id;
}

/** Returns one doubt for each backup other than `latest` that these restores have restored, the last restore first. */
export function doubtsOfRestores(
  { backups }: Pick<History, 'backups'>,
  latest: ListedBackup,
  restores: readonly Restore[],
): Doubt[] {
  const { key } = latest;
  const last = restores.findLast((restore) => !wasTest(restore, latest));
  const others = Map.groupBy(restores.toReversed(), (restore) => restoredKey(backups, restore));
  others.delete(key);
  const start = `backup ${nameOf(key)} may have data that was discarded`;
  // A short ID is looked up in this folder, so a backup from elsewhere needs its full name.
  const named = (other: string): string => (backups.some((backup) => backup.key === other) ? nameOf(other) : other);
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
          ...(last !== undefined && restore === last && replacesCluster(last, latest) && { isReplaced: true }),
        },
  );
}

/**
 * Returns the breaks that speak against `latest`. A loss that only a later backup shows does not, because `latest`
 * still has that data.
 * @param lineage must include the backups after `before`
 */
function breaksAgainst(breaks: readonly Break[], lineage: Lineage, latest: ListedBackup): Break[] {
  const keys = lineage.backups.map(({ key }) => key);
  const later = new Set(keys.slice(keys.indexOf(latest.key) + 1));
  const isLostLater = ({ kind, firstBad = '' }: Break): boolean => kind === 'EntriesLost' && later.has(firstBad);
  return breaks.filter((each) => isAlarm(each) && each.isGone !== true && !isLostLater(each));
}

/**
 * Returns a doubt if `latest` comes from strangers to the servers that the command names (see clones.ts). A clone whose
 * members have changed opens no break until the cluster's next backup, so only the named servers can reveal it.
 */
function doubtsOfStrangers(
  lineage: Lineage,
  latest: ListedBackup,
  against: readonly Break[],
  query: LatestQuery,
): Doubt[] {
  const doubt = findStrangerDoubt(lineage, latest, query);
  if (doubt === undefined || against.some(({ kind }) => kind !== 'EntriesLost')) return [];
  return [{ reason: 'OtherServers', ...doubt }];
}

/**
 * Returns a doubt if a backup of another origin, with the same cluster ID, may be the right one.
 * - If the query names the origin of `latest`, that is a newer backup which may come from the same servers, after their
 *   origin has changed, or which a person has accepted in place of `latest`. Or it is a backup of the named servers,
 *   if `latest` is not.
 * - Otherwise it is a backup of other servers, unless the servers of `latest` were accepted or have taken over since.
 */
function doubtsOfOrigins(history: History, latest: ListedBackup, query: LatestQuery): Doubt[] {
  const others = history.backups.filter(
    (backup) => canBeLatest(backup) && backup.origin !== latest.origin && backup.cluster.id === latest.cluster.id,
  );
  const isAsked = query.origin !== undefined && query.origin === latest.origin;
  const mayBeNewerOfSameServers = (backup: ListedBackup): boolean =>
    (byFinish(backup, latest) > 0 ||
      (backup.raft.index > latest.raft.index && Number(backup.stored) > Number(latest.stored))) &&
    !isOtherLog(backup, latest);
  const wasAcceptedInstead = (backup: ListedBackup): boolean =>
    byFinish(backup, latest) > 0 &&
    history.acceptances.some(({ key }) => key === backup.key) &&
    findLineage(history, backup, {}).backups.some(({ key }) => key === latest.key);
  // A clone that has replaced its servers no longer shows another log, but its Raft index is still behind.
  const isOfOtherServers = (backup: ListedBackup): boolean =>
    isOtherLog(backup, latest) ||
    mayBeOfNamedServers(backup, latest, query) ||
    (backup.finished <= latest.started && latest.raft.index < backup.raft.index && latest.raft.members !== undefined);
  const newer = isAsked
    ? others.findLast((each) => mayBeNewerOfSameServers(each) || wasAcceptedInstead(each))
    : undefined;
  const { raftAddress = '' } = query;
  const isOfNamed = (backup: ListedBackup): boolean =>
    hasMemberAt(backup, raftAddress) && !hasMemberAt(latest, raftAddress);
  const isRival = isAsked ? isOfNamed : isOfOtherServers;
  const other = newer ?? others.findLast((backup) => isRival(backup) && !isSuperseded(history, backup, latest, query));
  if (other === undefined) return [];
  const theirs = other.origin ?? 'none';
  const which = newer
    ? `is newer, and ${wasAcceptedInstead(other) ? 'was accepted' : 'may be of the same servers'}`
    : 'is of other servers';
  return [
    {
      reason: 'OtherOrigin',
      alternative: other.key,
      message:
        `backup ${nameOf(latest.key)} has the origin ${latest.origin ?? 'none'}, but ${nameOf(other.key)}, ` +
        `whose origin is ${theirs}, ${which}`,
    },
  ];
}

/** Whether a take-over or an acceptance in the lineage of `latest` came after the other backup. */
function isSuperseded(history: History, other: ListedBackup, latest: ListedBackup, query: LatestQuery): boolean {
  const { backups, compared } = findLineage(history, latest, query);
  const decided =
    compared.findLast(({ takeOver }) => takeOver !== undefined) ??
    (compared.length < backups.length ? compared[0] : undefined);
  return decided !== undefined && decided.backup.started > other.started;
}
