/** The backups that lead to one backup, and the decisions of people between them. Breaks are found along this line. */
import { posix } from 'node:path';
import { backupName } from './acceptance.ts';
import { isFromElsewhere, shareAddress } from './addresses.ts';
import { isOfOperator, isOrdinary, type ListedBackup } from './backup.ts';
import { impliesRestore, interrupts, wasTest } from './earlier-releases.ts';
import { isAfter, restoredKey, type History, type Restore } from './history.ts';
import { inOrder, sinceAccepted } from './order.ts';
import { hasMemberAt, isOtherLog } from './raft-log.ts';

/** A restore whose servers continue the cluster. What it restored is the new baseline. */
export interface TakeOver {
  /** Key of the restored backup, if it is known. */
  readonly key?: string | undefined;
  /** That backup, if the store still has it. */
  readonly restored?: ListedBackup | undefined;
  /** Absent if it is only known that a restore was tried. That excuses lost data, but says nothing of who the cluster is. */
  readonly clusterId?: string | undefined;
}

/** A backup in a line. */
export interface Step {
  readonly backup: ListedBackup;
  /** The last one since the step before. */
  readonly takeOver?: TakeOver | undefined;
  /** The confirmed restores since the step before that did not take over. They excuse no loss, but may have brought lost data back. */
  readonly restores?: readonly OtherRestore[] | undefined;
}

/** A restore that has not taken over. */
export interface OtherRestore extends TakeOver {
  /** Whether it was sent to the servers of the next backup. */
  readonly isIntoOwnServers: boolean;
}

/** What a command knows besides the store. */
export interface Viewpoint {
  /** The setting `acceptedBackup`. */
  readonly accepted?: string | undefined;
  /** The addresses of the cluster's servers. */
  readonly addresses?: readonly string[] | undefined;
  /** The address that their leader has as a member of Raft. */
  readonly raftAddress?: string | undefined;
}

/** The line of a backup. */
export interface Line {
  /** All backups of its origin, after those of the origins that it has succeeded. Oldest first. */
  readonly whole: readonly ListedBackup[];
  /** The last backup of these that a person has accepted. It may have been deleted since. */
  readonly accepted: string | undefined;
  /** The part from there on. */
  readonly steps: readonly Step[];
}

/** The line that a backup is on. It includes later backups of that origin: a wrong clock must not hide any. */
export function lineOf(history: History, newest: ListedBackup, view: Viewpoint): Line {
  const backups = [
    ...history.backups.filter(({ key, isTest }) => key !== newest.key && isTest !== true),
    newest,
  ];
  const stored = new Map(backups.map(({ key, finished, stored: time = finished }) => [key, time]));
  const whole = lineageOf(inOrder(backups, stored), newest.origin, history);
  const origins = new Set(whole.map(({ origin }) => origin));
  const stated = history.acceptances.filter(({ origin }) => origins.has(origin)).map(({ key }) => key);
  const parts = [view.accepted, ...stated].map((key) => ({ key, open: sinceAccepted(whole, key, stored) }));
  const { key, open } = parts.reduce((last, each) => (each.open.length < last.open.length ? each : last));
  const takeOvers = takeOversIn(open, history, { ...view, newest });
  const restores = otherRestoresIn(open, history, view);
  const steps = open.map((backup, at) => ({
    backup,
    takeOver: takeOvers.get(at),
    restores: restores.get(at),
  }));
  return { whole, accepted: key, steps };
}

/** The backups of an origin, after those of the origins that it succeeded. An origin that still makes backups was not succeeded. */
function lineageOf(
  ordered: readonly ListedBackup[],
  origin: string | undefined,
  past: Pick<History, 'acceptances'>,
): ListedBackup[] {
  const own = ordered.filter((each) => each.origin === origin);
  const start = ordered.indexOf(own.find(isOrdinary) ?? (own.at(-1) as ListedBackup));
  const others = ordered.slice(0, start).filter((each) => each.origin !== origin);
  const alive = new Set(
    ordered
      .filter((each, at) => isOrdinary(each) && (at >= start || followsAccepted(each, origin, past)))
      .map((each) => each.origin),
  );
  const before = others.findLast((each) => isOrdinary(each) && !alive.has(each.origin));
  if (before === undefined) return own;
  return [
    ...lineageOf(
      others.filter((each) => !alive.has(each.origin)),
      before.origin,
      past,
    ),
    ...own,
  ];
}

/** An acceptance still shows how long an origin has been there when retention has deleted its first backups. */
function followsAccepted(
  { key }: ListedBackup,
  origin: string | undefined,
  { acceptances }: Pick<History, 'acceptances'>,
): boolean {
  return acceptances.some((each) => each.origin === origin && backupName(each.key) < backupName(key));
}

/** The take-overs, each by the position of the first backup after it. */
function takeOversIn(
  open: readonly ListedBackup[],
  { backups, restores }: History,
  { newest, addresses }: Viewpoint & { readonly newest: ListedBackup },
): Map<number, TakeOver> {
  const found = new Map(
    open.flatMap((each, at) => (impliesRestore(each) ? [[at + 1, impliedTakeOver(open, at)] as const] : [])),
  );
  for (const restore of restores.filter((each) => each.takesOver === true && !isAfter(each, newest))) {
    const at = open.findLastIndex((each) => isAfter(restore, each)) + 1;
    const next = open.slice(at).find(isOrdinary) ?? open[at];
    if (next === undefined || !isOfRestoredServers(next, restore, backups, addresses)) continue;
    if (
      interrupts(
        open.find(({ key }) => key === restore.beside),
        open.slice(0, at).findLast(isOrdinary),
        next,
      )
    )
      continue;
    const key = restoredKey(backups, restore);
    const restored = backups.find((each) => each.key === key);
    const clusterId = restore.clusterId ?? confirmedBy(next, restore, restored);
    if (clusterId !== undefined) found.set(at, { key, restored, clusterId });
  }
  // What came before the accepted backup no longer matters.
  found.delete(0);
  return found;
}

/** The confirmed restores that did not take over, by the position of the first backup after each. */
function otherRestoresIn(
  open: readonly ListedBackup[],
  { backups, restores }: History,
  { addresses = [] }: Viewpoint,
): Map<number, OtherRestore[]> {
  const found = new Map<number, OtherRestore[]>();
  for (const restore of restores) {
    const { servers, takesOver, clusterId } = restore;
    if (servers === undefined || takesOver === true || clusterId === undefined) continue;
    const at = open.findLastIndex((each) => isAfter(restore, each)) + 1;
    const key = restoredKey(backups, restore);
    const own = [...addresses, open[at]?.source?.address ?? []].flat();
    const restored = backups.find((each) => each.key === key);
    found.set(at, [
      ...(found.get(at) ?? []),
      { key, restored, isIntoOwnServers: shareAddress(servers, own) },
    ]);
  }
  return found;
}

/** Whether the first backup after a restore may be of the servers that received it. A clone's may come first. */
function isOfRestoredServers(
  next: ListedBackup,
  restore: Restore,
  backups: readonly ListedBackup[],
  addresses: Viewpoint['addresses'],
): boolean {
  const shown = backups.find(({ key }) => posix.basename(key) === restore.shownBy);
  if ((shown !== undefined && isOtherLog(shown, next)) || lacksTarget(next, restore)) return false;
  return next.origin === restore.origin && !wasTest(restore, next, addresses);
}

/** Whether a backup is not of the server that a restore was sent to, and its members have not changed since, so that they cannot have replaced it. */
function lacksTarget(next: ListedBackup, { target, servers = [] }: Restore): boolean {
  if (target?.raftAddress === undefined || isOfOperator(next)) return false;
  const { membersIndex = Infinity } = next.raft;
  return (
    !hasMemberAt(next, target.raftAddress) &&
    isFromElsewhere(next, servers) &&
    membersIndex <= target.raftIndex
  );
}

/**
 * The cluster ID after a take-over that its run could not wait for, as when people have to unseal. The next backup confirms it if its
 * servers have traded their own ID for that of the restored backup.
 */
function confirmedBy(
  { cluster: { id } }: ListedBackup,
  { target }: Restore,
  restored: ListedBackup | undefined,
): string | undefined {
  const hasChanged = target?.clusterId !== undefined && target.clusterId !== id;
  return hasChanged && (restored?.cluster.id ?? id) === id ? id : undefined;
}

/** Without a record, only a cluster ID that returns shows whose data was restored. */
function impliedTakeOver(open: readonly ListedBackup[], at: number): TakeOver {
  const ids = open
    .slice(0, at)
    .filter(isOrdinary)
    .map(({ cluster }) => cluster.id);
  const id = open.slice(at).find(isOrdinary)?.cluster.id ?? '';
  return ids.includes(id) && ids.at(-1) !== id ? { clusterId: id } : {};
}

/** Whether a take-over may have restored a backup from before the one with this key. That of a file may be of any time. */
export function restoresBefore({ key = '', restored }: TakeOver, limit: string): boolean {
  return (
    (restored === undefined && !/\d/.test(posix.basename(key).charAt(0))) ||
    posix.basename(key) < posix.basename(limit)
  );
}

/** A key that sorts right after a backup's. */
export const after = (key: string): string => `${key}~`;

/** The steps from the last take-over on. Nothing before it says who the cluster is. */
export function sinceTakeOver(steps: readonly Step[]): readonly Step[] {
  return steps.slice(
    Math.max(
      0,
      steps.findLastIndex(({ takeOver }) => takeOver?.clusterId !== undefined),
    ),
  );
}

/** The backup that the setting `acceptedBackup` names, if the store does not know yet that it is accepted. */
export function newlyAccepted({ backups, acceptances }: History, accepted = ''): ListedBackup | undefined {
  const isNamed = ({ key }: { readonly key: string }): boolean => backupName(key) === backupName(accepted);
  return acceptances.some(isNamed) ? undefined : backups.find(isNamed);
}
