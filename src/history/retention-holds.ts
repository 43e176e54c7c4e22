/**
 * The safeguards of retention, which keep backups beyond the limits: for open breaks, for restores, for missing
 * snapshots, and for servers that may be a clone.
 */
import { backupsWithLostData, type ReportedLoss } from '../api/losses.ts';
import { nameOf } from '../archive/backup-names.ts';
import { manifestKey } from '../archive/keys.ts';
import type { BackupManifest } from '../archive/manifest.ts';
import { firstNames } from '../base/first-names.ts';
import { byKey } from '../base/paths.ts';
import { formatTime } from '../base/units.ts';
import { backupName, isAccepted } from './acceptance.ts';
import { isFromElsewhere, sourceUrl } from './addresses.ts';
import { canBeLatest, hasOperatorOrigin, type ListedBackup, positionIn } from './backup.ts';
import { findBreaks } from './breaks.ts';
import { MAX_OTHER_SERVERS } from './clones.ts';
import { hasId } from './counts.ts';
import { type Break, byScope, type History, type LossPeriod, openRestores, restoredKey } from './history.ts';
import { isAlarm, lastEnds } from './kept-losses.ts';
import { byFinish } from './latest.ts';
import type { CallerContext, Lineage } from './lineage.ts';
import { advisedBackup, listLosses, type OfferedBackup } from './losses.ts';
import { acceptanceContext, isMisdatedBefore, isOriginalUpload } from './order.ts';
import { sharesNoMember } from './raft-log.ts';
import type { AssessedBackup, KeepRule } from './retention-reasons.ts';

/**
 * The report that retention keeps more than its limits allow. It names the first open break, or else missing snapshots.
 */
export interface Hold {
  readonly reason: 'OtherCluster' | 'LogWentBack' | 'EntriesLost' | 'SnapshotsMissing';
  readonly message: string;
  /** The key of the last backup that has the lost data. Absent if that backup is gone, or if snapshots are missing. */
  readonly lastGood?: string;
  /** The key of the newest backup. Accepting that backup accepts all earlier losses. */
  readonly key: string;
  /** All that a person gives up by accepting that backup. */
  readonly losses: ReportedLoss[];
  /** Set if that backup has a Shamir seal, so that no command that opens it needs a seal file. */
  readonly isShamir?: true;
}

/**
 * Returns the breaks that keep backups, now or for a period.
 * @param doubtful the keys of backups whose manifest may be wrong. The search runs with and without them, because such
 *   a manifest must neither hide a break nor be needed to see one.
 */
export function holdingBreaks(
  history: History,
  newest: ListedBackup,
  context: CallerContext,
  doubtful: ReadonlySet<string>,
): Break[] {
  const trusted = {
    ...history,
    backups: history.backups.filter(({ key }) => !doubtful.has(key)),
    marks: history.marks.filter(({ key }) => !doubtful.has(key)),
  };
  const variants = doubtful.size === 0 ? [history] : [trusted, history];
  const breaks = variants
    .flatMap((variant) => findBreaks(variant, newest, context))
    .filter(({ isOfPredecessor }) => isOfPredecessor !== true)
    .map((each) => withSoundBackup(each, trusted.backups, newest, doubtful));
  return [...new Map(breaks.map((each) => [[each.message, each.lacks, each.endedAt].join(), each])).values()].sort(
    byScope,
  );
}

/**
 * Adds the newest sound backup with the lost data to a loss whose own backups are all doubtful. The search for breaks
 * does not find one from before an acceptance.
 */
function withSoundBackup(
  found: Break,
  sound: readonly ListedBackup[],
  { origin, cluster }: ListedBackup,
  doubtful: ReadonlySet<string>,
): Break {
  const { kind, engine, withData } = found;
  if (kind !== 'EntriesLost' || withData.some((key) => !doubtful.has(key))) return found;
  const standIn = sound
    .filter((backup) => canBeLatest(backup) && backup.origin === origin && backup.cluster.id === cluster.id)
    .filter(({ key }) => withData.some((damaged) => key < damaged))
    .findLast((backup) => engine === undefined || hasId(backup, engine.id));
  return standIn === undefined ? found : { ...found, withData: [standIn.key, ...withData] };
}

/**
 * Returns the hold for the first break that needs a person, or undefined if there is none. The hold lists the losses of
 * all breaks, because an acceptance also ends those that `keepLostFor` covers.
 * @param further other losses that an acceptance gives up
 */
export function holdForBreaks(
  breaks: readonly Break[],
  offered: OfferedBackup,
  further: readonly ReportedLoss[] = [],
): Hold | undefined {
  const first = breaks.find(isAlarm);
  if (first === undefined) return undefined;
  const { kind, message, isGone } = first;
  const { newest } = offered;
  const lastGood = advisedBackup(first, breaks, offered);
  const losses = [
    ...listLosses(
      breaks.toSorted((a, b) => Number(isAlarm(b)) - Number(isAlarm(a))),
      offered,
    ),
    ...further,
  ];
  const more = losses.length > 1 ? `. It is the first of ${losses.length} losses` : '';
  const reason = kind === 'OtherServers' || kind === 'SharedFolder' ? 'OtherCluster' : kind;
  const seal = newest.seal.type === 'shamir' && ({ isShamir: true } as const);
  return { reason, message: message + more, ...(isGone !== true && { lastGood }), key: newest.key, losses, ...seal };
}

/**
 * Describes the backups of strangers (see clones.ts) that an acceptance gives up, unless an identity break covers them.
 * Those servers may be the real cluster.
 */
export function lossOfStrangers(kept: ReadonlySet<string>, breaks: readonly Break[]): ReportedLoss[] {
  if (kept.size === 0 || breaks.some(({ kind }) => kind !== 'EntriesLost')) return [];
  return [
    {
      what:
        `${kept.size} backup(s) of servers that share no member with the newest, ` +
        `up to ${nameOf([...kept].sort().at(-1) ?? '')}`,
    },
  ];
}

/** How many IDs {@link withHeldBackups} names. A report has little room, and `list` marks all of these backups. */
const NAMED_HELD_BACKUPS = 10;

/**
 * Adds to a hold the backups that none of its losses names, and that an acceptance releases too: those that stay only
 * because of it, and those from before a loss that has ended.
 */
export function withHeldBackups(hold: Hold, assessed: readonly AssessedBackup[]): Hold {
  const named = backupsWithLostData(hold);
  const ids = assessed
    .filter(({ reasons, newer }) => reasons.includes('BeforeLoss') || (reasons[0] === 'Held' && newer !== undefined))
    .toSorted((a, b) => byKey(b, a))
    .map(({ key }) => nameOf(key))
    .filter((id) => !named.includes(id));
  if (ids.length === 0) return hold;
  const what = `any data that only these older backups have: ${firstNames(ids, NAMED_HELD_BACKUPS)}`;
  return { ...hold, losses: [...hold.losses, { what }] };
}

/** Describes the data of an earlier cluster with this name that an acceptance gives up, unless a break covers it. */
export function lossOfPredecessors(earlier: readonly ListedBackup[], breaks: readonly Break[]): ReportedLoss[] {
  const isCovered = breaks.some(({ kind }) => kind === 'OtherCluster');
  if (earlier.length === 0 || isCovered) return [];
  return [{ what: `the data of an earlier cluster with this name, whose ${earlier.length} backup(s) stay` }];
}

/** Returns the rule that keeps each backup until its last period ends, unless a later backup is accepted. */
export function ruleOfPeriods(periods: readonly LossPeriod[], lineage: Lineage, now: Date): KeepRule {
  const acceptance = acceptanceContext(lineage.backups, lineage.accepted);
  const start = lineage.backups.length - lineage.compared.length;
  const isGivenUp = (key: string): boolean => {
    const at = positionIn(lineage.backups, key);
    return at < 0 ? isAccepted(key, acceptance) : at < start;
  };
  const ends = lastEnds(periods.filter(({ key, until }) => until > now && !isGivenUp(key)));
  return [
    'BeforeLoss',
    (key) => {
      const until = ends.get(key);
      return until !== undefined && ` ${formatTime(until)}`;
    },
  ];
}

/**
 * Returns the rules that keep the backups which were restored after `good`, the last good eligible backup. Until the
 * next backup is made, they may be the only ones with the live data.
 * @param among all backups that could be deleted
 */
export function rulesOfRestores(
  history: History,
  good: ListedBackup | undefined,
  among: readonly { readonly key: string }[],
): KeepRule[] {
  const open = openRestores({ restores: [...history.restores, ...(history.partialRestores ?? [])] }, good);
  const keys = new Set(open.map((restore) => restoredKey(among, restore)));
  return [
    ['Restored', (key) => keys.has(key)],
    ['MayBeRestored', () => keys.has(undefined)],
    ['ShowsRestore', (key) => key !== good?.key && !keys.has(key) && open.some(({ beside }) => beside === key)],
  ];
}

/**
 * Returns the rules that keep a backup although a person has chosen it, where limits would never have reached it: the
 * one that was stored last, and the marked ones of another origin, whose breaks this run does not see.
 */
export function rulesOfChoice({ backups, marks }: History, lineage: Lineage): KeepRule[] {
  const last = backups.toSorted(byFinish).at(-1);
  const foreign = new Set(marks.map(({ key }) => key)).difference(new Set(lineage.backups.map(({ key }) => key)));
  return [
    ['Newest', (key) => key === last?.key],
    ['LostData', (key) => foreign.has(key)],
  ];
}

/**
 * Returns the rules that keep the backups which show an acceptance or a take-over, for as long as an older backup is
 * kept. Without them, later runs would find the ended break again.
 * @param unwanted the keys of the backups that have no other reason to be kept
 * @param isThinned whether old backups are kept while backups between them are deleted
 */
export function rulesOfDecisions(
  history: History,
  lineage: Lineage,
  unwanted: ReadonlySet<string>,
  isThinned: boolean,
): KeepRule[] {
  const { backups, compared, accepted = '' } = lineage;
  const witness = findBackupShowingOrigin(history, lineage, unwanted);
  const oldest =
    backups.find((backup) => canBeLatest(backup) && (backup.key === witness || !unwanted.has(backup.key)))?.key ?? '';
  const start = backups.length - compared.length;
  const first = backups[start]?.key ?? '';
  // Once the accepted backup is deleted, only its key shows which backups came before it. So that backup stays if the
  // keys are out of order, as after a wrong clock or with the times of a copy.
  const isMisdated = start > 0 && backups.some(({ key }, at) => (at < start ? key > first : key < first));
  const isBoundary = (key: string): boolean =>
    (isMisdated && key === first) ||
    ((isThinned || witness !== undefined) && key > oldest && backupName(key) === backupName(accepted));
  // A restore without a record would be forgotten with the backup that shows it.
  const marked = new Set(history.restores.flatMap(({ beside, takesOver }) => (takesOver === true ? beside : [])));
  return [
    ['ShowsLoss', (key) => unwanted.has(key) && isBoundary(key)],
    ['ShowsRestore', (key) => unwanted.has(key) && key > oldest && key >= first && marked.has(key)],
    ['ShowsOrigin', (key) => key === witness],
  ];
}

/**
 * Returns the key of a backup that has to stay to show that this origin is older than the last backup of each other
 * origin with this cluster ID, such as a clone. Without that backup, this origin would look like the successor of the
 * other one, and would seem to have lost its data. Returns undefined if no such backup exists, or one is kept anyway.
 * @param unwanted the keys of the backups that have no other reason to be kept
 */
function findBackupShowingOrigin(
  { backups }: History,
  lineage: Lineage,
  unwanted: ReadonlySet<string>,
): string | undefined {
  const eligible = lineage.backups.filter(canBeLatest);
  const origins = new Set(lineage.backups.map(({ origin }) => origin));
  const newest = eligible.at(-1);
  const others = backups.filter(
    (backup) => canBeLatest(backup) && !origins.has(backup.origin) && backup.cluster.id === newest?.cluster.id,
  );
  const [end = ''] = [...new Map(others.map(({ origin, key }) => [origin, key])).values()].sort();
  const before = eligible.filter(({ origin, key }) => origin === newest?.origin && key < end);
  return before.every(({ key }) => unwanted.has(key)) ? before.at(-1)?.key : undefined;
}

/**
 * A manifest without its snapshot. The deletion of a backup leaves one for a moment, and so does a copy by another
 * tool. Any other cause is the loss of a backup.
 */
export interface Leftover {
  /** The key of the manifest. */
  readonly key: string;
  /** When the store received the manifest. */
  readonly modified: Date;
  /** The content of the manifest. Absent if it cannot be read, or retention has deleted the snapshot. */
  readonly manifest?: ListedBackup | undefined;
}

/** The times that decide whether a leftover counts as abandoned. */
interface Grace {
  readonly now: Date;
  /** The age in milliseconds above which a leftover is abandoned. */
  readonly abandonedAfter: number;
}

const isAbandoned = ({ modified }: Leftover, { now, abandonedAfter }: Grace): boolean =>
  now.getTime() - modified.getTime() > abandonedAfter;

/**
 * Returns the backups of those leftovers whose snapshot should be in the store. A snapshot is not expected if a later
 * backup is accepted, or if the backup may still be on its way here as a copy. The store's time of the manifest stands
 * in for that of the snapshot.
 */
export function expectedBackups(
  leftovers: readonly Leftover[],
  { backups, accepted }: Lineage,
  grace: Grace,
): ListedBackup[] {
  const acceptance = acceptanceContext(backups, accepted);
  return leftovers.flatMap((leftover) => {
    const { manifest, modified } = leftover;
    if (manifest === undefined || isAccepted(manifest.key, acceptance)) return [];
    if (isMisdatedBefore(manifest, modified, accepted, backups)) return [];
    const isExpected = isOriginalUpload(manifest.finished, modified) || isAbandoned(leftover, grace);
    return isExpected ? { ...manifest, stored: modified } : [];
  });
}

/**
 * Assesses the leftovers. A leftover stays as evidence if its snapshot is reported as missing, and otherwise until it
 * is abandoned.
 * @param missing the keys of missing snapshots that the rules would keep
 */
export function assessLeftovers(
  leftovers: readonly Leftover[],
  missing: readonly string[],
  grace: Grace,
): AssessedBackup[] {
  const evidence = new Set(missing.map(manifestKey));
  return leftovers.map((leftover): AssessedBackup => {
    const { key } = leftover;
    if (evidence.has(key)) return { key, reasons: ['SnapshotMissing'] };
    return isAbandoned(leftover, grace)
      ? { key, reasons: [], exceeds: 'its snapshot no longer exists' }
      : { key, reasons: ['SnapshotPending'] };
  });
}

/**
 * Returns the hold for missing snapshots, or undefined if none is missing. The hold ends when the snapshots are back,
 * or when a later backup is accepted.
 */
export function holdForMissingSnapshots(
  missing: readonly string[],
  { key }: ListedBackup,
  further: readonly ReportedLoss[],
): Hold | undefined {
  const last = missing.toSorted().at(-1);
  if (last === undefined) return undefined;
  const others = missing.length > 1 ? `, like those of ${missing.length - 1} more` : '';
  return {
    reason: 'SnapshotsMissing',
    message: `${last}: its snapshot is missing${others}, although retention keeps it`,
    key,
    losses: [{ what: `${missing.length} backup(s) up to ${nameOf(last)}, whose snapshots are missing` }, ...further],
  };
}

/**
 * What a run knows for {@link lastOfOtherServers} and {@link isFirstOfNewServers}. They guard against a clone whose
 * snapshots look like those of the cluster, or like those of servers that were replaced.
 */
interface Run {
  /** The addresses of the cluster's servers, as far as this run knows them. */
  readonly addresses?: readonly string[] | undefined;
  readonly accepted?: string | undefined;
}

/**
 * Returns the key of the last backup from each server that is not known to be the cluster's, unless a later backup is
 * accepted. Only the last {@link MAX_OTHER_SERVERS} such servers count.
 * @param history the backups of one origin, oldest first, up to the verified backup
 */
export function lastOfOtherServers(
  history: readonly BackupManifest[],
  verified: BackupManifest,
  { addresses = [], accepted }: Run,
): Set<string> {
  const server = sourceUrl(verified);
  if (hasOperatorOrigin(verified) || server === undefined) return new Set();
  const own = [server, ...addresses];
  const others = history.filter(
    (backup) =>
      backup.kind !== 'pre-restore' && backup.cluster.id === verified.cluster.id && isFromElsewhere(backup, own),
  );
  const acceptance = acceptanceContext(history, accepted);
  const last = [...new Map(others.map((backup) => [sourceUrl(backup), backup.key])).values()].sort();
  return new Set(last.slice(-MAX_OTHER_SERVERS).filter((key) => !isAccepted(key, acceptance)));
}

/**
 * Whether the verified backup has no member in common with the backup before it, and is not accepted. It may come from
 * a clone, so its run deletes nothing.
 */
export function isFirstOfNewServers(
  history: readonly BackupManifest[],
  verified: BackupManifest,
  { accepted }: Run,
): boolean {
  const before = history.findLast(({ key, kind }) => key !== verified.key && kind !== 'pre-restore');
  return (
    before !== undefined &&
    sharesNoMember(before, verified) &&
    !isAccepted(before.key, acceptanceContext(history, accepted))
  );
}
