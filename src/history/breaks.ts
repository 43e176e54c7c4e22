/**
 * Finds all open breaks of a cluster. identity-breaks.ts and content-breaks.ts find those that the backups show. This
 * file adds those that only a mark still shows, because the backups that showed them were deleted.
 */
import { posix } from 'node:path';
import { nameOf } from '../archive/backup-names.ts';
import { parseObjectKey } from '../archive/keys.ts';
import { folderOf } from '../base/paths.ts';
import { isAccepted } from './acceptance.ts';
import { canBeLatest, type ListedBackup } from './backup.ts';
import {
  breakWithEvidence,
  type ContentLoss,
  findLosses,
  hasReturned,
  isBack,
  isFalseAlarm,
  isUndone,
} from './content-breaks.ts';
import { describeLackedEngine } from './describe-engines.ts';
import { wasTest } from './earlier-releases.ts';
import { type Break, type BreakMark, byScope, type History, type StoredBreak } from './history.ts';
import { describeLackedData, findIdentityBreaks } from './identity-breaks.ts';
import {
  type BackupInLineage,
  type CallerContext,
  findLineage,
  keyJustAfter,
  type Lineage,
  type OtherRestore,
  restoresBefore,
  sinceTakeOver,
} from './lineage.ts';
import { acceptanceContext } from './order.ts';
import { continues } from './raft-log.ts';

/**
 * Returns the breaks that are open at the backup `newest`. Breaks of the whole cluster come first, and then the losses
 * by size, largest first.
 */
export function findBreaks(history: History, newest: ListedBackup, context: CallerContext): Break[] {
  const lineage = findLineage(history, newest, context);
  const identity = findIdentityBreaks(history, lineage, newest);
  const compared = comparableBackups(history, lineage, newest);
  const losses = findLosses(compared);
  const stored = history.marks.flatMap((mark) => storedBreaks(mark, { history, lineage, compared, losses, newest }));
  const open = losses.filter((loss) => !isUndone(loss, compared)).sort((a, b) => b.size - a.size);
  const shown = dropEndedTotalLosses(
    open.map((loss) => breakWithEvidence(loss, compared)),
    losses.map((loss) => loss.found),
  );
  const found = [...identity, ...shown];
  return [...found, ...stored.filter((each) => !found.some((other) => covers(other, each)))].sort(byScope);
}

/**
 * Whether a break that the backups show makes a break from a mark redundant. The engine is compared too, because one
 * backup can be the last good one for several engines.
 */
function covers({ withData, engine, firstBad, isOfOldVersions }: Break, stored: Break): boolean {
  // An engine that was emptied and filled again seems to lack only versions, once its empty backups are deleted.
  if (isOfOldVersions === true && stored.isOfOldVersions !== true && stored.firstBad !== firstBad) return false;
  return withData.includes(stored.lastGood) && (stored.engine === undefined || stored.engine.id === engine?.id);
}

/** Drops a loss of the total number of entries once every engine that was lost together with it is back. */
function dropEndedTotalLosses(open: readonly Break[], all: readonly Break[]): Break[] {
  const hasEngine = (breaks: readonly Break[], { firstBad }: Break): boolean =>
    breaks.some((each) => each.firstBad === firstBad && each.engine !== undefined);
  return open.filter((each) => each.kind !== 'EntriesLost' || hasEngine(open, each) || !hasEngine(all, each));
}

/**
 * Returns the part of a lineage whose contents can be compared: the backups with the present cluster ID, without the
 * pre-restore backups of other servers. The restores before a dropped backup move to the next one that stays.
 */
function comparableBackups({ restores }: History, { compared }: Lineage, newest: ListedBackup): BackupInLineage[] {
  const { id } = (
    canBeLatest(newest) ? newest : (compared.findLast(({ backup }) => canBeLatest(backup))?.backup ?? newest)
  ).cluster;
  const own: BackupInLineage[] = [];
  const pending: OtherRestore[] = [];
  let takeOver: BackupInLineage['takeOver'];
  const first = compared.find(({ backup }) => canBeLatest(backup) && backup.cluster.id === id)?.backup;
  for (const { backup, takeOver: next, restores: others = [] } of compared) {
    takeOver = next ?? takeOver;
    pending.push(...others);
    if (backup.cluster.id !== id || !isOfServers(restores, backup, own.at(-1)?.backup, first)) continue;
    own.push({ backup, takeOver, restores: pending.splice(0) });
    takeOver = undefined;
  }
  return own;
}

/**
 * Whether a backup counts as one of the cluster's own servers. An eligible backup always does. A pre-restore backup has
 * to continue the backup before it or, if there is none, to lead to the first eligible backup.
 */
function isOfServers(
  restores: History['restores'],
  backup: ListedBackup,
  previous: ListedBackup | undefined,
  first: ListedBackup | undefined,
): boolean {
  const other = previous ?? first;
  if (canBeLatest(backup) || other === undefined) return true;
  const fits = other === previous ? continues(other, backup) : continues(backup, other);
  return fits && !restores.some((restore) => restore.beside === backup.key && wasTest(restore, other));
}

/** What {@link findBreaks} has worked out before it reads the marks. */
interface Findings {
  readonly history: History;
  readonly lineage: Lineage;
  readonly compared: readonly BackupInLineage[];
  readonly losses: readonly ContentLoss[];
  readonly newest: ListedBackup;
}

/**
 * Returns the breaks in a mark that are still open. A mark without content, as earlier releases write it, counts as a
 * loss of unknown data, unless the backups show which loss it meant.
 */
function storedBreaks({ key, breaks, isOrphan }: BreakMark, findings: Findings): Break[] {
  const { history, losses, newest } = findings;
  if (key === newest.key || (breaks === undefined && losses.some((loss) => loss.found.withData.includes(key))))
    return [];
  const good = history.backups.find((backup) => backup.key === key);
  const all = (breaks ?? [{ kind: 'EntriesLost', keepsAll: false }]).map((stored) =>
    breakFromMark(key, good, stored, newest),
  );
  const open = dropEndedTotalLosses(
    all.filter((each) => (good ? isOpen(each, findings) : isOpenWithoutManifest(each, findings))),
    all,
  );
  return isOrphan === true && good === undefined ? open.map(withoutBackup) : open;
}

/** Turns a break into one whose last good backup has vanished from the store. */
function withoutBackup(stored: Break): Break {
  const message = `${stored.message}, which is no longer in the store`;
  return { ...stored, message, withData: [], isGone: true };
}

/** Rebuilds a break from the fields that its mark stores. */
function breakFromMark(
  lastGood: string,
  good: ListedBackup | undefined,
  { kind, firstBad: named, keepsAll, engine, isOfLasting, isOfOldVersions }: StoredBreak,
  newest: ListedBackup,
): Break {
  // A copied mark has the key from the first store, whose prefix may sort anywhere, so only the file name is used.
  const firstBad = named && folderOf(lastGood) + posix.basename(named);
  // Retention may delete the first bad backup of a loss, so the message does not name it.
  const message =
    kind === 'EntriesLost'
      ? `a later backup lacks data of the older ${nameOf(lastGood)}`
      : `backup ${nameOf(firstBad ?? newest.key)} does not continue the older ${nameOf(lastGood)}`;
  return {
    kind,
    message,
    lacks: engine ? describeLackedEngine(engine.id, good) : describeLackedData(kind, lastGood, firstBad),
    lastGood,
    firstBad,
    keepsAll,
    withData: [lastGood],
    engine,
    isOfLasting,
    isOfOldVersions,
  };
}

/** Whether a break from a mark is still open, if the manifest of its last good backup is available. */
function isOpen(stored: Break, { lineage, compared }: Findings): boolean {
  const isGood = ({ backup }: BackupInLineage): boolean => backup.key === stored.lastGood;
  if (stored.kind !== 'EntriesLost') return sinceTakeOver(lineage.compared).slice(0, -1).some(isGood);
  const at = compared.findIndex(isGood);
  const good = compared[at]?.backup;
  if (good === undefined || at === compared.length - 1) return false;
  if (isFalseAlarm(stored, good, compared.find(({ backup }) => backup.key === stored.firstBad)?.backup)) return false;
  // The search starts after the first bad backup, because the backups before it still have the engine if the loss was
  // slow.
  const before = compared.findLastIndex(({ backup }) => backup.key <= (stored.firstBad ?? ''));
  return !isBack(stored, good, compared.slice(Math.max(at, before) + 1));
}

/**
 * Whether a break from a mark is still open, if its last good backup is archived, damaged or gone. Only the key of that
 * backup is known then.
 */
function isOpenWithoutManifest(stored: Break, { lineage, newest }: Findings): boolean {
  const { lastGood, firstBad = lastGood } = stored;
  if (newest.key > firstBad && hasReturned(stored, newest)) return false;
  if (lastGood > newest.key || parseObjectKey(lastGood)?.clusterId !== parseObjectKey(newest.key)?.clusterId)
    return false;
  const isRestored = lineage.compared.some(
    ({ backup, takeOver }) =>
      backup.key > lastGood && takeOver?.key !== undefined && restoresBefore(takeOver, keyJustAfter(lastGood)),
  );
  return !isRestored && !isAccepted(lastGood, acceptanceContext(lineage.backups, lineage.accepted));
}

/**
 * Returns the last backup of an origin if it shows that a restore goes into the cluster's own servers. It does if it is
 * a pre-restore backup of servers with this cluster ID, and there is no identity break up to it.
 */
export function backupShowingTakeOver(
  history: History,
  origin: string | undefined,
  clusterId: string | undefined,
  context: CallerContext,
): ListedBackup | undefined {
  const last = history.backups.findLast((backup) => backup.origin === origin && backup.isTest !== true);
  if (last === undefined || canBeLatest(last) || last.cluster.id !== clusterId) return undefined;
  const asEligible = { ...last, kind: 'manual' } as const;
  return findIdentityBreaks(history, findLineage(history, asEligible, context), asEligible).length === 0
    ? last
    : undefined;
}
