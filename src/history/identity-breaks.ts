/**
 * Finds the identity breaks: those after which the backups come from another cluster, from other servers, or from a
 * Raft log that went back.
 */
import { nameOf } from '../archive/backup-names.ts';
import { canBeLatest, type ListedBackup } from './backup.ts';
import { type Break, type History, startOfBackup } from './history.ts';
import { type Lineage, sinceTakeOver, type TakeOver } from './lineage.ts';
import { overlap } from './order.ts';
import { isOtherLog, sharesNoMember } from './raft-log.ts';

/**
 * Returns the first identity break of each kind since the last acceptance or take-over. Only an acceptance or a
 * take-over ends such a break. A log that grows past its old end brings no data back.
 */
export function findIdentityBreaks(history: History, lineage: Lineage, newest: ListedBackup): Break[] {
  const compared = sinceTakeOver(lineage.compared);
  const eligible = compared.map(({ backup }) => backup).filter(canBeLatest);
  const own = canBeLatest(newest) ? newest : eligible.at(-1);
  if (own === undefined) return [];
  const found = [
    ...breakAfterTakeOver(compared[0]?.takeOver, eligible[0]),
    ...breaksBetween(eligible, own),
    // The newest backup is also compared with every earlier one. Otherwise a clone whose members have changed could
    // hide behind its own backups.
    ...eligible
      .flatMap((backup) => (backup.started <= own.started ? (otherIdentity(backup, own, own) ?? []) : []))
      .reverse(),
    ...sharedFolder(history, lineage, own, eligible[0] ?? own),
  ];
  return [...Map.groupBy(found, ({ kind, isOfPredecessor }) => `${kind} ${isOfPredecessor === true}`).values()].flatMap(
    (group) => group.slice(0, 1),
  );
}

/** Builds a break of the whole cluster. `message` continues a sentence that begins with the first bad backup. */
function identityBreak(kind: Break['kind'], lastGood: string, firstBad: string, message: string): Break {
  return {
    kind,
    message: `backup ${nameOf(firstBad)} ${message}`,
    lacks: describeLackedData(kind, lastGood, firstBad),
    lastGood,
    firstBad,
    keepsAll: true,
    withData: [lastGood],
  };
}

/** Describes what the backups after a break lack, if only the kind of the break is known. */
export function describeLackedData(kind: Break['kind'], lastGood: string, firstBad = lastGood): string {
  const name = nameOf(lastGood, firstBad);
  return {
    OtherCluster: `all data of the other cluster that made ${name}`,
    OtherServers: `what was written only to the servers that made ${name}`,
    LogWentBack: `what was written before the Raft log went back after ${name}`,
    SharedFolder: `the warning that the cluster of ${nameOf(firstBad)} uses this folder too`,
    EntriesLost: `data that ${name} has`,
  }[kind];
}

/**
 * Returns an identity break with the data that `newest` lacks, which is that of the side that it does not belong to.
 * If the first bad backup came from a clone, and the cluster has backed up since, that is the clone's side.
 * @param lineage oldest first
 */
export function seenFrom(newest: ListedBackup, found: Break, lineage: readonly ListedBackup[]): Break {
  if (found.kind === 'EntriesLost' || found.withData.length === 0) return found;
  const [good, bad] = [found.lastGood, found.firstBad].map((key) => lineage.find((backup) => backup.key === key));
  if (good === undefined || bad === undefined) return found;
  const side = [good, bad].find((backup) => areApart(backup, newest));
  const last =
    side && lineage.findLast((backup) => canBeLatest(backup) && !areApart(backup, side) && areApart(backup, newest));
  if (last === undefined || !areApart(good, bad)) return found;
  const kind = last.cluster.id === newest.cluster.id ? 'OtherServers' : 'OtherCluster';
  return { ...found, lacks: describeLackedData(kind, last.key, newest.key), withData: [last.key] };
}

/** Whether two backups are known to come from different clusters or servers. */
function areApart(one: ListedBackup, other: ListedBackup): boolean {
  return one.cluster.id !== other.cluster.id || isOtherLog(one, other) || sharesNoMember(one, other);
}

/** Returns a break if the first backup after a take-over does not have the cluster ID that the take-over left. */
function breakAfterTakeOver(takeOver: TakeOver | undefined, first: ListedBackup | undefined): Break[] {
  const { key, clusterId } = takeOver ?? {};
  if (key === undefined || first === undefined || first.cluster.id === clusterId) return [];
  return [
    identityBreak(
      'OtherCluster',
      key,
      first.key,
      `is of another cluster than ${nameOf(key, first.key)}, which was restored`,
    ),
  ];
}

/** Compares each backup with the one before it, and its Raft index with the highest index so far. */
function breaksBetween(eligible: readonly ListedBackup[], own: ListedBackup): Break[] {
  const found: Break[] = [];
  /** The backup that is furthest in the Raft log, since the cluster ID or the origin last changed. */
  let furthest: ListedBackup | undefined;
  for (const [at, next] of eligible.entries()) {
    const previous = eligible[at - 1];
    const detected = (furthest && logWentBack(furthest, next)) ?? (previous && otherIdentity(previous, next, own));
    if (detected !== undefined) found.push(detected);
    if (
      furthest?.cluster.id !== next.cluster.id ||
      furthest.origin !== next.origin ||
      next.raft.index >= furthest.raft.index
    )
      furthest = next;
  }
  return found;
}

/**
 * Returns a break if two backups come from different clusters or different servers. A new origin declares that the
 * servers may be new, so between two origins only the cluster ID is compared.
 */
function otherIdentity(earlier: ListedBackup, later: ListedBackup, own: ListedBackup): Break | undefined {
  if (earlier.cluster.id !== later.cluster.id) {
    const found = identityBreak(
      'OtherCluster',
      earlier.key,
      later.key,
      `is of another cluster than ${nameOf(earlier.key)}`,
    );
    return earlier.origin === own.origin ? found : { ...found, isOfPredecessor: true, keepsAll: false, withData: [] };
  }
  // Old disks can have the same members, and pass the Raft index of the servers that had replaced them.
  if (isBackToVault(earlier, later))
    return identityBreak(
      'OtherServers',
      earlier.key,
      later.key,
      `is of Vault, which cannot have the data of OpenBao's ${nameOf(earlier.key)}`,
    );
  if (earlier.origin !== later.origin || !isOtherLog(earlier, later)) return undefined;
  const message =
    `is of other servers than ${nameOf(earlier.key)}. ` + 'One of them is of a clone, or the servers were built again';
  return identityBreak('OtherServers', earlier.key, later.key, message);
}

/** Whether Vault has made a backup after OpenBao. A manifest without a version or members may be of either. */
function isBackToVault({ product, openbao, raft }: ListedBackup, later: ListedBackup): boolean {
  return (
    later.product === 'vault' && product !== 'vault' && openbao.version !== undefined && raft.members !== undefined
  );
}

/**
 * Returns a break if the later backup has a lower Raft index, unless the two runs overlapped. Between two origins, a
 * lower index shows a cluster that has come back on an older volume.
 */
function logWentBack(earlier: ListedBackup, later: ListedBackup): Break | undefined {
  const had = earlier.raft.index;
  const has = later.raft.index;
  if (has >= had || overlap(earlier, later) || earlier.cluster.id !== later.cluster.id || !isComparable(earlier, later))
    return undefined;
  const behind = `has Raft index ${has}, but the older ${nameOf(earlier.key)} has ${had}`;
  if (!isOtherLog(earlier, later) && !sharesNoMember(earlier, later))
    return identityBreak(
      'LogWentBack',
      earlier.key,
      later.key,
      `${behind}. The servers seem to have gone back to an older disk`,
    );
  const message =
    `${behind}. They are of other servers, so the index does not show which is right: ` +
    'check that neither is a clone';
  return {
    ...identityBreak('LogWentBack', earlier.key, later.key, message),
    lacks: describeLackedData('OtherServers', earlier.key, later.key),
  };
}

/**
 * Whether the Raft indexes of two backups are compared. They are not if the later manifest has neither members nor
 * counts, since a restore before it may have no record. Between two origins, the backups must also fit one Raft log.
 */
function isComparable(earlier: ListedBackup, later: ListedBackup): boolean {
  if (earlier.origin === later.origin) return (later.contents ?? later.raft.members) !== undefined;
  return later.raft.members !== undefined && !isOtherLog(earlier, later);
}

/**
 * Returns a break if a cluster with another ID, and an origin outside the lineage, has backed up here since `first`.
 */
function sharedFolder({ backups }: History, lineage: Lineage, own: ListedBackup, first: ListedBackup): Break[] {
  const origins = new Set(lineage.backups.map(({ origin }) => origin));
  const other = backups.findLast(
    (backup) =>
      canBeLatest(backup) &&
      !origins.has(backup.origin) &&
      backup.cluster.id !== own.cluster.id &&
      startOfBackup(backup) > startOfBackup(first),
  );
  if (other === undefined) return [];
  const message = 'is of another cluster, which backs up into the same folder. Give one of the two another prefix';
  return [{ ...identityBreak('SharedFolder', own.key, other.key, message), withData: [] }];
}

/**
 * Returns the backups of predecessors: the other cluster IDs in a lineage that no person has decided against, by an
 * acceptance or a take-over.
 */
export function findPredecessors({ backups, compared }: Lineage, { cluster }: ListedBackup): ListedBackup[] {
  const undecided = sinceTakeOver(compared);
  const eligible = undecided.map(({ backup }) => backup).filter(canBeLatest);
  const ids = new Set([undecided[0]?.takeOver?.clusterId, ...eligible.map((backup) => backup.cluster.id)]);
  return backups.filter(
    (backup) => canBeLatest(backup) && backup.cluster.id !== cluster.id && ids.has(backup.cluster.id),
  );
}
