/**
 * Builds the lineage of a backup: the backups that lead to it, with the acceptances and restores between them. A folder
 * can also hold the backups of clones and of other clusters, so breaks are searched only along a lineage.
 */
import { posix } from 'node:path';
import { parseObjectKey } from '../archive/keys.ts';
import { folderOf } from '../base/paths.ts';
import { acceptedName, backupName } from './acceptance.ts';
import { isFromElsewhere, shareAddress, wasTest } from './addresses.ts';
import { canBeLatest, hasOperatorOrigin, type ListedBackup } from './backup.ts';
import {
  type Acceptance,
  type History,
  isAfter,
  type PartialRestore,
  type Restore,
  restoredKey,
  timeOfRestore,
} from './history.ts';
import { acceptanceContext, inOrder, sinceAccepted } from './order.ts';
import { hasMemberAt, isOtherLog } from './raft-log.ts';

/** A restore whose servers continue the cluster. Later backups are compared with the backup that it restored. */
export interface TakeOver {
  /** The key of the restored backup, if it is known. */
  readonly key?: string | undefined;
  /** The restored backup, if the store still has it. */
  readonly restored?: ListedBackup | undefined;
  /** The cluster ID after the restore. */
  readonly clusterId?: string | undefined;
  /** When the restore happened, in milliseconds since 1970. */
  readonly time: number;
  /** The backups of later restores with an unknown result. The servers may have had their data. */
  readonly laterAttempts?: readonly ListedBackup[];
}

/** A backup that is compared with its neighbours in a lineage, and the restores that came just before it. */
export interface BackupInLineage {
  readonly backup: ListedBackup;
  /** The last take-over between the previous backup and this one. */
  readonly takeOver?: TakeOver | undefined;
  /**
   * The confirmed restores between the previous backup and this one that did not take over. They excuse no loss, but
   * they may have brought lost data back.
   */
  readonly restores?: readonly OtherRestore[] | undefined;
}

/** A restore that has not taken over. */
export interface OtherRestore extends TakeOver {
  /** Whether the snapshot was sent to the servers that made the next backup. */
  readonly isIntoOwnServers: boolean;
  /** Set for a partial restore: the short IDs of the only engines that it can have brought back. */
  readonly engines?: readonly string[] | undefined;
}

/** What the calling command knows about the cluster, besides what is in the store. */
export interface CallerContext {
  /** The value of the setting `acceptedBackup`. */
  readonly accepted?: string | undefined;
  /** The addresses of the cluster's servers. */
  readonly addresses?: readonly string[] | undefined;
  /** The address that the leader of those servers has as a member of Raft. */
  readonly raftAddress?: string | undefined;
  /** The cluster ID of those servers, if a restore is about to make them the cluster. */
  readonly clusterId?: string | undefined;
}

/** The backups that lead to one backup. */
export interface Lineage {
  /** All backups of that backup's origin, after those of the origins that it has succeeded, oldest first. */
  readonly backups: readonly ListedBackup[];
  /** The key of the last of these backups that a person has accepted. That backup may have been deleted since. */
  readonly accepted: string | undefined;
  /** The backups from the accepted one on, or all of them if none is accepted. Only these can show a break. */
  readonly compared: readonly BackupInLineage[];
}

/**
 * Builds the lineage of `newest`. The lineage includes backups of the same origin that seem to be later than `newest`,
 * because a wrong clock must not hide any backup. It leaves out the pre-restore backups of `restore --test`.
 */
export function findLineage(history: History, newest: ListedBackup, context: CallerContext): Lineage {
  const backups = [...history.backups.filter(({ key, isTest }) => key !== newest.key && isTest !== true), newest];
  const stored = new Map(backups.map(({ key, finished, stored: time = finished }) => [key, time]));
  const lineage = withSucceededOrigins(inOrder(backups, stored), newest.origin, history);
  const origins = new Set(lineage.map(({ origin }) => origin));
  const stated = history.acceptances.filter(({ origin }) => origins.has(origin)).map(({ key }) => key);
  // Of the setting and the stored acceptances, the one that leaves the fewest backups to compare is the last.
  const parts = [context.accepted, ...stated].map((key) => ({
    key,
    rest: sinceAccepted(lineage, key, stored),
  }));
  const { key, rest } = parts.reduce((last, part) => (part.rest.length < last.rest.length ? part : last));
  const takeOvers = takeOversIn(rest, history, { ...context, newest });
  const restores = otherRestoresIn(rest, history, context);
  const compared = rest.map((backup, at) => ({
    backup,
    takeOver: takeOvers.get(at),
    restores: restores.get(at),
  }));
  return { backups: lineage, accepted: key, compared };
}

/**
 * Returns the backups of an origin, after those of the origins that it has succeeded. Another origin counts as
 * succeeded only if it made no backup after this origin's first.
 */
function withSucceededOrigins(
  ordered: readonly ListedBackup[],
  origin: string | undefined,
  past: Pick<History, 'acceptances'>,
): ListedBackup[] {
  const own = ordered.filter((backup) => backup.origin === origin);
  const start = ordered.indexOf(own.find(canBeLatest) ?? (own.at(-1) as ListedBackup));
  const others = ordered.slice(0, start).filter((backup) => backup.origin !== origin);
  const alive = new Set(
    ordered
      .filter((backup, at) => canBeLatest(backup) && (at >= start || followsAccepted(backup, origin, past)))
      .map((backup) => backup.origin),
  );
  const before = others.findLast((backup) => canBeLatest(backup) && !alive.has(backup.origin));
  if (before === undefined) return own;
  return [
    ...withSucceededOrigins(
      others.filter((backup) => !alive.has(backup.origin)),
      before.origin,
      past,
    ),
    ...own,
  ];
}

/**
 * Whether a backup is later than an accepted backup of `origin`. The acceptance still shows since when that origin has
 * existed after retention has deleted its first backups.
 */
function followsAccepted(
  { key }: ListedBackup,
  origin: string | undefined,
  { acceptances }: Pick<History, 'acceptances'>,
): boolean {
  return acceptances.some((acceptance) => acceptance.origin === origin && backupName(acceptance.key) < backupName(key));
}

/**
 * Returns the position of the first backup after a restore. A backup that is dated before its predecessor had a clock
 * that was behind, so the store's clock places it. Otherwise a take-over would excuse the loss of later data.
 */
function positionOf(restore: Restore, compared: readonly ListedBackup[]): number {
  const isMisdatedLater = ({ started, stored = started }: ListedBackup, at: number): boolean =>
    stored > restore.received &&
    compared.slice(0, at).some((earlier) => earlier.started > started && isAfter(restore, earlier));
  return compared.findLastIndex((backup, at) => isAfter(restore, backup) && !isMisdatedLater(backup, at)) + 1;
}

/** Finds the confirmed take-overs. The map's key is the position of the first backup after each take-over. */
function takeOversIn(
  compared: readonly ListedBackup[],
  { backups, restores }: History,
  { newest, addresses }: CallerContext & { readonly newest: ListedBackup },
): Map<number, TakeOver> {
  const found = new Map<number, TakeOver>();
  for (const restore of restores.filter((each) => each.takesOver === true && !isAfter(each, newest))) {
    const at = positionOf(restore, compared);
    const next = compared.slice(at).find(canBeLatest) ?? compared[at];
    if (next === undefined || !isOfRestoredServers(next, restore, backups, addresses)) continue;
    const key = restoredKey(backups, restore);
    const restored = backups.find((backup) => backup.key === key);
    const clusterId = restore.clusterId ?? confirmedBy(next, restore, restored);
    const earlier = found.get(at);
    if (clusterId !== undefined) found.set(at, { key, restored, clusterId, time: timeOfRestore(restore) });
    else if (earlier && restored)
      found.set(at, { ...earlier, laterAttempts: [...(earlier.laterAttempts ?? []), restored] });
  }
  // A take-over before the first compared backup no longer matters.
  found.delete(0);
  return found;
}

/** Finds the confirmed restores that did not take over, by the position of the first backup after each restore. */
function otherRestoresIn(
  compared: readonly ListedBackup[],
  { backups, restores, partialRestores = [] }: History,
  { addresses = [] }: CallerContext,
): Map<number, OtherRestore[]> {
  const found = new Map<number, OtherRestore[]>();
  const whole = restores.filter(({ takesOver, clusterId }) => takesOver !== true && clusterId !== undefined);
  const all: (Restore & Pick<Partial<PartialRestore>, 'engines' | 'raftAddress'>)[] = [...whole, ...partialRestores];
  for (const restore of all) {
    const { servers, engines } = restore;
    const at = positionOf(restore, compared);
    const next = compared[at];
    if (servers === undefined || next === undefined) continue;
    const key = restoredKey(backups, restore);
    const isIntoOwnServers = comesFrom(next, { ...restore, servers }, addresses);
    const restored = backups.find((backup) => backup.key === key);
    const time = timeOfRestore(restore);
    found.set(at, [...(found.get(at) ?? []), { key, restored, time, isIntoOwnServers, engines }]);
  }
  return found;
}

/** Whether a backup is known to come from the servers of a restore. @param addresses those of the cluster */
function comesFrom(
  backup: ListedBackup,
  { servers, raftAddress }: Pick<PartialRestore, 'servers' | 'raftAddress'>,
  addresses: readonly string[],
): boolean {
  const own = [...addresses, backup.source?.address ?? []].flat();
  return shareAddress(servers, own) || (raftAddress !== undefined && hasMemberAt(backup, raftAddress));
}

/**
 * Whether the first backup after a restore may come from the servers that received the restore. It need not, because a
 * clone may have backed up first.
 */
function isOfRestoredServers(
  next: ListedBackup,
  restore: Restore,
  backups: readonly ListedBackup[],
  addresses: CallerContext['addresses'],
): boolean {
  const shown = backups.find(({ key }) => posix.basename(key) === restore.shownBy);
  if ((shown !== undefined && isOtherLog(shown, next)) || lacksTarget(next, restore)) return false;
  return next.origin === restore.origin && !wasTest(restore, next, addresses);
}

/**
 * Whether a backup certainly does not come from the server that a restore was sent to. The backup has neither that
 * member nor its address, and the backup's members have not changed since, so they cannot have replaced that server.
 */
function lacksTarget(next: ListedBackup, { target, servers = [] }: Restore): boolean {
  if (target?.raftAddress === undefined || hasOperatorOrigin(next)) return false;
  const { membersIndex = Infinity } = next.raft;
  return !hasMemberAt(next, target.raftAddress) && isFromElsewhere(next, servers) && membersIndex <= target.raftIndex;
}

/**
 * Returns the cluster ID after a take-over, if the next backup confirms it: the servers have exchanged their own ID for
 * that of the restored backup. This is for a run that could not wait for the result, as when people have to unseal.
 */
function confirmedBy(
  { cluster: { id } }: ListedBackup,
  { target }: Restore,
  restored: ListedBackup | undefined,
): string | undefined {
  const hasChanged = target?.clusterId !== undefined && target.clusterId !== id;
  return hasChanged && (restored?.cluster.id ?? id) === id ? id : undefined;
}

/**
 * Whether a take-over may have restored a backup that is older than the key `limit`. The result is true for a snapshot
 * file whose name has no date, since it may be of any time.
 */
export function restoresBefore({ key = '', restored }: TakeOver, limit: string): boolean {
  return (
    (restored === undefined && !/\d/.test(posix.basename(key).charAt(0))) || posix.basename(key) < posix.basename(limit)
  );
}

/** Returns a key that sorts right after the key of a backup. */
export const keyJustAfter = (key: string): string => `${key}~`;

/**
 * Returns the compared backups from the last confirmed take-over on. Earlier backups no longer show which servers are
 * the cluster.
 */
export function sinceTakeOver(compared: readonly BackupInLineage[]): readonly BackupInLineage[] {
  return compared.slice(
    Math.max(
      0,
      compared.findLastIndex(({ takeOver }) => takeOver !== undefined),
    ),
  );
}

/**
 * Returns the acceptance that the setting `acceptedBackup` makes, if the store has no record of it yet. Retention may
 * have deleted the accepted backup since an alarm has named it.
 * @param newest the backup whose lineage the run has compared
 */
export function newlyAccepted(
  history: History,
  accepted = '',
  newest = history.backups.at(-1),
): Acceptance | undefined {
  const isNamed = ({ key }: Acceptance): boolean => backupName(key) === backupName(accepted);
  if (accepted === '' || newest === undefined || history.acceptances.some(isNamed)) return undefined;
  return history.backups.find(isNamed) ?? acceptanceOfDeleted(findLineage(history, newest, { accepted }), accepted);
}

function acceptanceOfDeleted({ backups, compared, accepted: last }: Lineage, accepted: string): Acceptance | undefined {
  const next = compared[0]?.backup;
  if (next === undefined || last !== accepted || acceptedName(acceptanceContext(backups, accepted)) === undefined)
    return undefined;
  const previous = backups[backups.indexOf(next) - 1];
  // A record needs a whole name. One that was cut off has the effect of accepting the next backup.
  if (parseObjectKey(accepted) === undefined) return previous && next;
  return { key: folderOf(next.key) + posix.basename(accepted), origin: (previous ?? next).origin };
}
