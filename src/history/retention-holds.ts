/** What open breaks and restores make retention keep. */
import { backupName } from './acceptance.ts';
import { isOrdinary, type ListedBackup } from './backup.ts';
import { byScope, type Break } from './break.ts';
import { findBreaks } from './breaks.ts';
import { openRestores, restoredKey, type History } from './history.ts';
import type { Line, Viewpoint } from './line.ts';
import type { Rule } from './retention-reasons.ts';

/** Why retention keeps more than its limits allow: the first open break, or else missing snapshots. */
export interface Hold {
  readonly reason: 'OtherCluster' | 'LogWentBack' | 'EntriesLost' | 'SnapshotsMissing';
  readonly message: string;
  /** Key of the last backup that has the data; absent if snapshots are missing. */
  readonly lastGood?: string;
  /** The newest backup. Accepting it accepts all earlier losses. */
  readonly key: string;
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
  return [...new Map(breaks.map((each) => [each.message, each])).values()].sort(byScope);
}

/** The first of these breaks as reports name it, with the number of the others. */
export function holdOf(breaks: readonly Break[], { key }: ListedBackup): Hold | undefined {
  const [first] = breaks;
  if (first === undefined) return undefined;
  const { kind, message, lastGood } = first;
  const others = new Set(breaks.map((each) => each.lastGood)).size - 1;
  const reason = kind === 'OtherServers' || kind === 'SharedFolder' ? 'OtherCluster' : kind;
  return {
    reason,
    message:
      others === 0
        ? message
        : `${message}. ${others} more backup(s) have data that the newest lacks: see list`,
    lastGood,
    key,
  };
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
  { restores }: History,
  line: Line,
  unwanted: ReadonlySet<string>,
  isThinned: boolean,
): Rule[] {
  const { whole, steps, accepted = '' } = line;
  const oldest = whole.find((each) => isOrdinary(each) && !unwanted.has(each.key))?.key ?? '';
  const start = whole.length - steps.length;
  const first = whole[start]?.key ?? '';
  // Once the accepted backup is deleted, only its key is left to go by, which a wrong clock or a copy's times contradict.
  const isMisdated = start > 0 && whole.some(({ key }, at) => (at < start ? key > first : key < first));
  const isBoundary = (key: string): boolean =>
    (isMisdated && key === first) || (isThinned && key > oldest && backupName(key) === backupName(accepted));
  // The restores of earlier releases have no record of their own, and go with their backup.
  const marked = new Set(restores.flatMap(({ beside, takesOver }) => (takesOver === true ? beside : [])));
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
  ];
}
