/** What retention keeps beyond its limits: for open breaks, restores, missing snapshots, and servers that may be a clone. */
import type { ReportedLoss } from '../api/losses.ts';
import { backupName, isAccepted } from './acceptance.ts';
import { isOfOperator, isOrdinary, type ListedBackup } from './backup.ts';
import { byScope, openRestores, restoredKey, type Break, type History } from './history.ts';
import { findBreaks } from './breaks.ts';
import { MAX_OTHER_SERVERS } from './clones.ts';
import type { Line, Viewpoint } from './line.ts';
import { isAlarm } from './kept-losses.ts';
import { listLosses } from './losses.ts';
import type { Rule, Assessment } from './retention-reasons.ts';
import { nameOf } from '../archive/backup-names.ts';
import { manifestKey } from '../archive/keys.ts';
import { acceptanceIn, isFirstHand } from './order.ts';
import type { BackupManifest } from '../archive/manifest.ts';
import { sharesNoMember } from './raft-log.ts';
import { serverOf, isFromElsewhere } from './addresses.ts';

/** Why retention keeps more than its limits allow: the first open break, or else missing snapshots. */
export interface Hold {
  readonly reason: 'OtherCluster' | 'LogWentBack' | 'EntriesLost' | 'SnapshotsMissing';
  readonly message: string;
  /** Key of the last backup that has the data; absent if snapshots are missing. */
  readonly lastGood?: string;
  /** The newest backup. Accepting it accepts all earlier losses. */
  readonly key: string;
  /** All that this gives up. */
  readonly losses: ReportedLoss[];
}

/**
 * The breaks that hold retention.
 * @param doubtful backups whose manifest may be wrong. It must neither hide a break nor be needed to see one.
 */
export function holdingBreaks(
  history: History,
  newest: ListedBackup,
  view: Viewpoint,
  doubtful: ReadonlySet<string>,
): Break[] {
  const trusted = {
    ...history,
    backups: history.backups.filter(({ key }) => !doubtful.has(key)),
    marks: history.marks.filter(({ key }) => !doubtful.has(key)),
  };
  const views = doubtful.size === 0 ? [history] : [trusted, history];
  const breaks = views
    .flatMap((each) => findBreaks(each, newest, view))
    .filter(({ isOfPredecessor }) => isOfPredecessor !== true);
  return [...new Map(breaks.map((each) => [each.message + each.lacks, each])).values()].sort(byScope);
}

/**
 * The first of these breaks that needs a person, as reports name it. It lists all: an acceptance also ends those that `keepLostFor` covers.
 * @param further what else an acceptance ends
 */
export function holdOf(
  breaks: readonly Break[],
  newest: ListedBackup,
  further: readonly ReportedLoss[] = [],
): Hold | undefined {
  const first = breaks.find(isAlarm);
  if (first === undefined) return undefined;
  const { kind, message, lastGood, isGone } = first;
  const losses = [
    ...listLosses(
      breaks.toSorted((a, b) => Number(isAlarm(b)) - Number(isAlarm(a))),
      newest,
    ),
    ...further,
  ];
  const more = losses.length > 1 ? `. It is the first of ${losses.length} losses` : '';
  const reason = kind === 'OtherServers' || kind === 'SharedFolder' ? 'OtherCluster' : kind;
  return { reason, message: message + more, ...(isGone !== true && { lastGood }), key: newest.key, losses };
}

/** What accepting gives up of servers that may be the cluster's, unless a break says that already. */
export function lossOfStrangers(kept: ReadonlySet<string>, breaks: readonly Break[]): ReportedLoss[] {
  if (kept.size === 0 || breaks.some(({ kind }) => kind !== 'EntriesLost')) return [];
  return [
    {
      what: `${kept.size} backup(s) of servers that share no member with the newest, up to ${nameOf([...kept].sort().at(-1) ?? '')}`,
    },
  ];
}

/** What accepting ends of an earlier cluster with this name, unless a break says that already. */
export function lossOfPredecessors(
  earlier: readonly ListedBackup[],
  breaks: readonly Break[],
): ReportedLoss[] {
  const isTold = breaks.some(({ kind }) => kind === 'OtherCluster');
  if (earlier.length === 0 || isTold) return [];
  return [{ what: `the data of an earlier cluster with this name, whose ${earlier.length} backup(s) stay` }];
}

/**
 * Keeps the backups that were restored after the last good ordinary one: until the next, no other may have the live data.
 * @param among all backups that could be deleted
 */
export function rulesOfRestores(
  history: History,
  good: ListedBackup | undefined,
  among: readonly { readonly key: string }[],
): Rule[] {
  const open = openRestores(history, good);
  const keys = new Set(open.map((restore) => restoredKey(among, restore)));
  return [
    ['Restored', (key) => keys.has(key)],
    ['MayBeRestored', () => keys.has(undefined)],
    [
      'ShowsRestore',
      (key) => key !== good?.key && !keys.has(key) && open.some(({ beside }) => beside === key),
    ],
  ];
}

/**
 * Keeps the backups that show a decision, while one from before it is kept. Later runs would otherwise see the break again.
 * @param unwanted keys of the backups that have no other reason
 * @param isThinned whether old backups are kept while those between them are deleted
 */
export function rulesOfDecisions(
  history: History,
  line: Line,
  unwanted: ReadonlySet<string>,
  isThinned: boolean,
): Rule[] {
  const { whole, steps, accepted = '' } = line;
  const witness = witnessOfOrigin(history, line, unwanted);
  const oldest =
    whole.find((each) => isOrdinary(each) && (each.key === witness || !unwanted.has(each.key)))?.key ?? '';
  const start = whole.length - steps.length;
  const first = whole[start]?.key ?? '';
  // Once the accepted backup is deleted, only its key is left to go by, which a wrong clock or a copy's times contradict.
  const isMisdated = start > 0 && whole.some(({ key }, at) => (at < start ? key > first : key < first));
  const isBoundary = (key: string): boolean =>
    (isMisdated && key === first) ||
    ((isThinned || witness !== undefined) && key > oldest && backupName(key) === backupName(accepted));
  // The restores of earlier releases have no record of their own, and go with their backup.
  const marked = new Set(
    history.restores.flatMap(({ beside, takesOver }) => (takesOver === true ? beside : [])),
  );
  const implied = new Set(
    steps.flatMap(({ takeOver }, at) =>
      takeOver && takeOver.key === undefined ? steps[at - 1]?.backup.key : [],
    ),
  );
  return [
    ['ShowsLoss', (key) => unwanted.has(key) && isBoundary(key)],
    [
      'ShowsRestore',
      (key) => unwanted.has(key) && key > oldest && key >= first && (marked.has(key) || implied.has(key)),
    ],
    ['ShowsOrigin', (key) => key === witness],
  ];
}

/**
 * Key of a backup to keep from before the last one of each other origin with this cluster ID, such as a clone. Without it, this origin
 * would look like the successor of that one, and like having lost its data.
 * @param unwanted keys of the backups that have no other reason
 */
function witnessOfOrigin(
  { backups }: History,
  { whole }: Line,
  unwanted: ReadonlySet<string>,
): string | undefined {
  const ordinary = whole.filter(isOrdinary);
  const [origins, newest] = [new Set(whole.map(({ origin }) => origin)), ordinary.at(-1)];
  const others = backups.filter(
    (each) => isOrdinary(each) && !origins.has(each.origin) && each.cluster.id === newest?.cluster.id,
  );
  const [end = ''] = [...new Map(others.map(({ origin, key }) => [origin, key])).values()].sort();
  const before = ordinary.filter(({ origin, key }) => origin === newest?.origin && key < end);
  return before.every(({ key }) => unwanted.has(key)) ? before.at(-1)?.key : undefined;
}

/** A manifest without its snapshot. Deleting a backup leaves one for a moment, and so does a copy by another tool. Anything else is a loss. */
export interface Leftover {
  /** Key of the manifest. */
  readonly key: string;
  /** When the store received it. */
  readonly modified: Date;
  /** Absent if it cannot be read. */
  readonly manifest?: ListedBackup | undefined;
}

/** When a leftover counts as abandoned. */
interface Grace {
  readonly now: Date;
  /** Milliseconds. */
  readonly abandonedAfter: number;
}

const isAbandoned = ({ modified }: Leftover, { now, abandonedAfter }: Grace): boolean =>
  now.getTime() - modified.getTime() > abandonedAfter;

/** The backups of leftovers whose snapshot should be there: no later backup is accepted, and they are not being copied here. */
export function expectedBackups(
  leftovers: readonly Leftover[],
  { whole, accepted }: Line,
  grace: Grace,
): ListedBackup[] {
  const acceptance = acceptanceIn(whole, accepted);
  return leftovers.flatMap((leftover) => {
    const { manifest, modified } = leftover;
    if (manifest === undefined || isAccepted(manifest.key, acceptance)) return [];
    return isFirstHand(manifest.finished, modified) || isAbandoned(leftover, grace) ? manifest : [];
  });
}

/**
 * A leftover stays as evidence if its snapshot is missing, and otherwise until it is abandoned.
 * @param missing keys of the snapshots that the rules would keep
 */
export function assessLeftovers(
  leftovers: readonly Leftover[],
  missing: readonly string[],
  grace: Grace,
): Assessment[] {
  const evidence = new Set(missing.map(manifestKey));
  return leftovers.map((leftover): Assessment => {
    const { key } = leftover;
    if (evidence.has(key)) return { key, reasons: ['SnapshotMissing'] };
    return isAbandoned(leftover, grace)
      ? { key, reasons: [], exceeds: 'its snapshot no longer exists' }
      : { key, reasons: ['SnapshotPending'] };
  });
}

/** The report of missing snapshots; undefined if there are none. It ends when they are back, or a later backup is accepted. */
export function holdOfMissing(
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
    losses: [
      { what: `${missing.length} backup(s) up to ${nameOf(last)}, whose snapshots are missing` },
      ...further,
    ],
  };
}

/** For the safeguards against a clone that has grown since its restore: its snapshots look like those of servers that were replaced. */
interface Run {
  /** The addresses of the cluster's servers, as far as this run knows them. */
  readonly addresses?: readonly string[] | undefined;
  readonly accepted?: string | undefined;
}

/**
 * Keys of the last backups from servers that are not known to be the cluster's, unless a later one is accepted.
 * @param history the backups of one origin, oldest first, up to the verified one
 */
export function lastOfOtherServers(
  history: readonly BackupManifest[],
  verified: BackupManifest,
  { addresses = [], accepted }: Run,
): Set<string> {
  const server = serverOf(verified);
  if (isOfOperator(verified) || server === undefined) return new Set();
  const own = [server, ...addresses];
  const others = history.filter(
    (each) =>
      each.kind !== 'pre-restore' && each.cluster.id === verified.cluster.id && isFromElsewhere(each, own),
  );
  const acceptance = acceptanceIn(history, accepted);
  const last = [...new Map(others.map((each) => [serverOf(each), each.key])).values()].sort();
  return new Set(last.slice(-MAX_OTHER_SERVERS).filter((key) => !isAccepted(key, acceptance)));
}

/** Whether the verified backup has no member in common with the one before it, and is not accepted. Its run deletes nothing. */
export function isFirstOfNewServers(
  history: readonly BackupManifest[],
  verified: BackupManifest,
  { accepted }: Run,
): boolean {
  const before = history.findLast(({ key, kind }) => key !== verified.key && kind !== 'pre-restore');
  return (
    before !== undefined &&
    sharesNoMember(before, verified) &&
    !isAccepted(before.key, acceptanceIn(history, accepted))
  );
}
